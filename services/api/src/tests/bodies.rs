//! Parsing of request bodies, with the types of real endpoints.

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use devart_api_admin::settings::model::SettingValue;
use devart_api_base::intake::body::{Bounds, NoBody, deserialize, parse, read};
use devart_api_base::model::Validate;
use devart_api_money::services::model::NewCharge;
use devart_api_tasks::tasks::model::NewTask;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

fn refusal<T: DeserializeOwned + Validate>(body: &str) -> Value {
    let mut headers = HeaderMap::new();
    let json = HeaderValue::from_static("application/json; charset=utf-8");
    headers.insert(header::CONTENT_TYPE, json);
    match parse::<T>(&headers, body.as_bytes()) {
        Ok(_) => json!({"status": 200}),
        Err(error) => error.document(),
    }
}

#[test]
fn malformed_json_is_a_400() {
    assert_eq!(refusal::<NewTask>(r#"{"title": "#)["status"], 400);
    assert_eq!(refusal::<NewTask>(r#"{"title": "a"} x"#)["status"], 400);
}

#[test]
fn wrong_members_are_a_422_naming_the_field() {
    for (body, field) in [
        (r#"{"title": "a", "priority": "URGENT"}"#, "priority"),
        (r#"{"title": "a", "titel": "b"}"#, "titel"),
        (r#"{"title": 5}"#, "title"),
        (r#"{}"#, "title"),
        (
            r#"{"title": "a", "parent_task_id": "123"}"#,
            "parent_task_id",
        ),
        (r#"{"title": "a", "depends_on": ["x"]}"#, "depends_on[0]"),
        (r#"{"title": "a", "run_at": "tomorrow"}"#, "run_at"),
        (
            r#"{"title": "a", "estimated_cost_usd": "much"}"#,
            "estimated_cost_usd",
        ),
    ] {
        let document = refusal::<NewTask>(body);
        assert_eq!(document["status"], 422, "{body}");
        assert_eq!(document["field"], field, "{body}: {document}");
    }
}

#[test]
fn money_in_a_body_is_exact() {
    let body = br#"{"amount_usd": 0.123456}"#;
    let charge: NewCharge = deserialize(body).expect("a charge");
    assert_eq!(charge.amount_usd.0.to_string(), "0.123456");
    let tiny = format!(r#"{{"amount_usd": 0.{}1}}"#, "0".repeat(40));
    let charge: NewCharge = deserialize(tiny.as_bytes()).expect("a charge");
    assert!(!charge.amount_usd.0.is_zero(), "what is not free is not 0");
}

#[tokio::test]
async fn a_body_that_is_too_large_is_refused() {
    let read = async |size: usize, bounds| read(Body::from(vec![b' '; size]), bounds).await;
    for bounds in [Bounds::USUAL, Bounds::SIGN_IN] {
        let kept = read(bounds.kept, bounds).await.map(|bytes| bytes.len());
        assert_eq!(kept, Ok(bounds.kept));
        for size in [bounds.kept + 1, bounds.read + 1] {
            let refused = read(size, bounds).await.expect_err("too large");
            assert_eq!(refused.status(), StatusCode::PAYLOAD_TOO_LARGE);
        }
    }
}

#[test]
fn an_empty_body_is_an_empty_object() {
    assert!(parse::<NoBody>(&HeaderMap::new(), b"").is_ok());
    assert_eq!(refusal::<NoBody>(r#"{"a": 1}"#)["field"], "a");
}

#[test]
fn array_is_refused_in_place_of_an_object() {
    assert_eq!(refusal::<NoBody>(" []")["status"], 422);
    assert_eq!(refusal::<SettingValue>("[5]")["status"], 422);
    assert_eq!(refusal::<SettingValue>("[5")["status"], 400);
}

#[test]
fn a_body_must_be_declared_as_json() {
    let error = parse::<NoBody>(&HeaderMap::new(), b"{}").expect_err("refused");
    assert_eq!(error.status(), StatusCode::UNSUPPORTED_MEDIA_TYPE);
}
