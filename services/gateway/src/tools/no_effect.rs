//! Recognizes the errors with which a server refuses a call before its tool runs.

use rmcp::model::{ErrorCode, ErrorData};

/// Version 1 of the TypeScript SDK starts its messages with this, and version 2 does not.
const CODE_PREFIX: &str = "MCP error -32602: ";

/// The words of an error that arises after the tool has started.
const LATE_WORDS: [&str; 6] = [
    "result",
    "output",
    "response",
    "structured",
    "structuredcontent",
    "elicitation",
];

/// Whether a JSON-RPC error means that the tool did not run. The TypeScript SDK also sends
/// "invalid params" for an invalid result.
pub fn refuses_request(error: &ErrorData) -> bool {
    error.code == ErrorCode::INVALID_PARAMS
        && (is_about_arguments(&error.message) || !is_about_result(&error.message))
}

/// Reads only up to the first colon, because the details can name any argument.
fn is_about_result(error: &str) -> bool {
    let message = error.trim_start_matches(CODE_PREFIX).to_lowercase();
    let subject = message.split(':').next().unwrap_or_default();
    subject
        .split_whitespace()
        .any(|it| LATE_WORDS.contains(&it))
}

/// Whether an error is about invalid arguments, which the official SDKs for TypeScript and Python
/// report as the tool's own error.
pub fn is_about_arguments(error: &str) -> bool {
    let first_line = error.lines().next().unwrap_or_default();
    let message = first_line.trim_start_matches(CODE_PREFIX);
    first_line.starts_with("MCP error -32602: Input validation error")
        || message.starts_with("Input validation error: Invalid arguments for tool ")
        || message.starts_with("Invalid arguments for tool ")
        || first_line.starts_with("Error executing tool ")
            && first_line.contains(" validation error")
            && first_line.ends_with("Arguments")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_both_versions(message: &str) -> [String; 2] {
        [format!("{CODE_PREFIX}{message}"), message.to_owned()]
    }

    #[test]
    fn an_invalid_result_may_follow_an_effect() {
        let messages = [
            "Invalid tools/call result: expected array",
            "Invalid task creation result: expected object",
            "Output validation error: Invalid structured content for tool refund: id",
            "Invalid structured content for tool refund: id",
            "Tool refund has an output schema but no structured content was provided",
            "Elicitation response content does not match requested schema: id",
        ];
        for message in messages.into_iter().flat_map(in_both_versions) {
            let error = ErrorData::invalid_params(message.clone(), None);
            assert!(!refuses_request(&error), "{message}");
            assert!(!is_about_arguments(&message), "{message}");
        }
    }

    #[test]
    fn other_invalid_params_have_no_effect() {
        let messages = [
            "Invalid tools/call request: expected object",
            "Invalid arguments for tool output: result is required",
            "Invalid params: output is required",
            "max_results must be positive",
            "Tool refund not found",
        ];
        for message in messages.into_iter().flat_map(in_both_versions) {
            let error = ErrorData::invalid_params(message.clone(), None);
            assert!(refuses_request(&error), "{message}");
            assert!(!refuses_request(&ErrorData::internal_error(message, None)));
        }
    }

    #[test]
    fn a_tools_error_has_no_effect_only_in_the_words_of_an_sdk() {
        let messages = [
            "Input validation error: Invalid arguments for tool refund: expected number",
            "Invalid arguments for tool refund: arguments contain more than the maximum",
        ];
        for message in messages.into_iter().flat_map(in_both_versions) {
            assert!(is_about_arguments(&message), "{message}");
        }
        let python = "Error executing tool refund: 1 validation error for refund";
        assert!(is_about_arguments(&format!("{python}Arguments\ndollars")));
        assert!(!is_about_arguments(&format!("{python}Output\nresult")));
        assert!(!is_about_arguments(
            "Input validation error: too many tokens"
        ));
        assert!(!is_about_arguments("HTTP 429 Too Many Requests"));
    }
}
