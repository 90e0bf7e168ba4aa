//! Validation of waits.

use devart_api_base::model::Validate;
use devart_api_tasks::steps::model::NewWait;
use serde_json::{Value, json};
use uuid::Uuid;

fn wait(mut body: Value) -> Result<(), String> {
    body["lease_token"] = json!(Uuid::nil());
    let wait: NewWait = serde_json::from_value(body).map_err(|error| error.to_string())?;
    let checked = wait.validate();
    checked.map_err(|error| error.document()["field"].to_string())
}

#[test]
fn wait_has_exactly_one_target() {
    let at = "2026-01-31T12:00:00Z";
    for body in [
        json!({"event": "paid", "key": "7", "otherwise": {}, "expires_at": at}),
        json!({"until": at}),
        json!({"children": true, "expires_at": at}),
    ] {
        assert_eq!(wait(body), Ok(()));
    }
    for (body, field) in [
        (json!({}), "event"),
        (json!({"event": "paid", "children": true}), "event"),
        (json!({"children": true, "key": "7"}), "event"),
        (json!({"until": at, "expires_at": at}), "expires_at"),
    ] {
        assert_eq!(wait(body), Err(format!("\"{field}\"")));
    }
}
