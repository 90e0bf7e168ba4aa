//! Errors that concern the account at a provider, although their status blames the request.

use super::error_message;
use crate::wire;

const CODES: [&str; 4] = [
    "insufficient_quota",
    "billing_hard_limit_reached",
    "billing_not_active",
    "billing_error",
];

/// Only the beginning counts, since the rest of a message can quote the request.
const BEGINNINGS: [&str; 7] = [
    "credit balance is too low",
    "you have reached your specified",
    "this organization has been disabled",
    "insufficient balance",
    "api key not valid",
    "api key expired",
    "incorrect api key",
];

/// Whether an error's body says that the account has no credit or no valid key.
pub fn is_unusable(body: &str) -> bool {
    let error = &wire::parse(body)["error"];
    let message = error
        .as_str()
        .map_or_else(|| error_message(body), str::to_owned);
    let message = message.to_lowercase();
    let message = message.trim_start_matches("your ");
    CODES
        .iter()
        .any(|it| error["code"] == *it || error["type"] == *it)
        || BEGINNINGS.iter().any(|it| message.starts_with(it))
}
