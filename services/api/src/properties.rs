//! What holds whatever clients send. The tests below draw it, the targets in `tests/fuzz/` let a fuzzer
//! find it; it is compiled for these alone.

use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use devart_api_admin::settings::model::SettingFilter;
use devart_api_base::auth::session::Credential;
use devart_api_base::error::ApiResult;
use devart_api_base::http::url;
use devart_api_base::intake::body;
use devart_api_base::model::json::{StorableText, TaskJson};
use devart_api_tasks::tasks::history::HistoryQuery;
use devart_api_tasks::tasks::model::{NewTask, TaskFilter};
use serde_json::Value;

/// JSON that is taken can be read again, and a text can be stored.
pub fn json(text: &str) {
    if serde_json::from_str::<TaskJson>(text).is_ok() {
        assert!(serde_json::from_str::<Value>(text).is_ok());
    }
    if let Ok(StorableText(stored)) = serde_json::from_str(text) {
        assert!(!stored.contains('\0'));
    }
}

/// A body is taken, or refused as malformed or for one of its members.
pub fn bodies(bytes: &[u8]) {
    let json = HeaderValue::from_static("application/json");
    let headers = HeaderMap::from_iter([(header::CONTENT_TYPE, json)]);
    if let Some(status) = refusal(body::parse::<NewTask>(&headers, bytes)) {
        assert!([400, 422].contains(&status.as_u16()), "{status}");
    }
}

/// A list's query is taken, or refused as malformed; its cursor goes on where the page before ended.
pub fn queries(query: &str) {
    let refusals = [
        refusal(url::parse_query::<HistoryQuery>(query)),
        refusal(url::parse_query::<SettingFilter>(query)),
        refusal(url::parse_query::<TaskFilter>(query)),
    ];
    for status in refusals.into_iter().flatten() {
        assert_eq!(status, StatusCode::BAD_REQUEST);
    }
    let cursor = |query: &str| url::parse_query::<TaskFilter>(query).ok()?.cursor;
    if let Some(place) = cursor(query) {
        assert_eq!(cursor(&format!("cursor={place}")), Some(place));
    }
}

/// In the header for tokens only a bearer's counts; all else is refused as nobody's.
pub fn credentials(value: &[u8]) {
    // What is no header's value is refused before our code sees it.
    let Ok(value) = HeaderValue::from_bytes(value) else {
        return;
    };
    let scheme = value.as_bytes().get(..7).unwrap_or_default();
    let is_bearer = scheme.eq_ignore_ascii_case(b"bearer ");
    let headers = HeaderMap::from_iter([(header::AUTHORIZATION, value)]);
    match Credential::of(&headers) {
        Ok(_) => assert!(is_bearer),
        Err(error) => assert_eq!(error.status(), StatusCode::UNAUTHORIZED),
    }
}

fn refusal<T>(taken: ApiResult<T>) -> Option<StatusCode> {
    taken.err().map(|error| error.status())
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    const NUMBER: &str = "-?(0|[1-9][0-9]{0,3})(\\.[0-9]{1,3})?([eE][+-]?[0-9]{1,4})?";
    /// Also with NUL, with halves of characters, and with names that serde_json takes for its own.
    const TEXT: &str =
        r#""(\\u[0dD][08cC][0-9a-f]{2}|\\[nrt"\\/]|\$serde_json::private::|[a-z ü]){0,6}""#;
    const QUERY: &str =
        r"((cursor|limit|status|%71)=(-?[0-9]{0,20}|[0-9a-f]{32}|TODO|%[0-9a-f]{2}|\PC)&?){0,4}";

    fn documents() -> impl Strategy<Value = String> {
        let leaf = prop_oneof![NUMBER, TEXT, "null|true"];
        leaf.prop_recursive(5, 24, 4, |inner| {
            let items = vec(inner.clone(), 0..4);
            let members = vec((TEXT, inner), 0..4);
            prop_oneof![
                items.prop_map(|items| format!("[{}]", items.join(","))),
                members.prop_map(|members| {
                    let members = members
                        .iter()
                        .map(|(name, value)| format!("{name}:{value}"));
                    format!("{{{}}}", members.collect::<Vec<_>>().join(","))
                }),
            ]
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn accepted_json_can_be_parsed_again(text in documents()) {
            super::json(&text);
        }

        #[test]
        fn body_parses_or_fails_with_a_reason(payload in documents(), length in 0..200_usize) {
            let body = format!(r#"{{"title": "t", "payload": {payload}}}"#);
            super::bodies(body.as_bytes());
            super::bodies(&body.as_bytes()[..length.min(body.len())]);
        }

        #[test]
        fn query_is_accepted_or_refused_as_malformed(query in QUERY) {
            super::queries(&query);
        }

        #[test]
        fn only_bearer_credentials_parse(value in "([bB]earer|Basic)?[ \t]{0,2}(dvs_)?\\PC{0,5}") {
            super::credentials(value.as_bytes());
        }
    }
}
