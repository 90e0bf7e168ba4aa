//! Tells a provider's outage, for which a turn waits, from other failures of a command.

use devart_common::output::one_line;
use serde_json::Value;

const UNAVAILABLE: &str = "the model's provider is unavailable";

/// Whether a turn's last request is more than its model or the provider's rate limit ever takes.
/// Another attempt would continue the same session. Within a stream, only the words show it.
pub fn is_too_large(last_call: &Value) -> bool {
    let error = last_call["error"].as_str().unwrap_or_default();
    last_call["status_code"] == 413 || error.starts_with("Request too large")
}

/// The reason to decline a turn whose command failed after this model call, if it should wait.
pub fn reason(last_call: &Value) -> Option<String> {
    let error = last_call["error"].as_str().unwrap_or_default();
    let is_temporary = match last_call["status_code"].as_u64() {
        _ if is_too_large(last_call) => false,
        // Without a status, the provider is unreachable or has asked the gateway to wait.
        None | Some(408 | 429 | 500 | 502..) => true,
        // An error within a stream may also be about the request, such as its length.
        Some(200) => error.to_lowercase().contains("overloaded"),
        Some(_) => false,
    };
    (is_temporary && last_call["outcome"] == "provider_error")
        .then(|| format!("{UNAVAILABLE} ({})", one_line(error)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_turn_waits_only_for_a_transient_error() {
        for (outcome, status, error, waits) in [
            ("provider_error", Some(529), "", true),
            ("provider_error", Some(429), "", true),
            ("provider_error", Some(429), "Request too large for", false),
            ("provider_error", None, "", true),
            ("provider_error", Some(200), "Overloaded", true),
            ("provider_error", Some(200), "The input is too long", false),
            ("provider_error", Some(400), "", false),
            ("provider_error", Some(402), "", false),
            ("refused", None, "", false),
        ] {
            let call = json!({"outcome": outcome, "status_code": status, "error": error});
            assert_eq!(reason(&call).is_some(), waits, "{call}");
        }
        assert_eq!(reason(&Value::Null), None);
    }
}
