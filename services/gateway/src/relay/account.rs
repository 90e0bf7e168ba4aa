//! Errors that concern the account at a provider, although their status blames the request.

use super::error_message;
use crate::wire;

const CODES: [&str; 5] = [
    "insufficient_quota",
    "billing_hard_limit_reached",
    "billing_not_active",
    "billing_error",
    "enforced_spend_limit_reached",
];

/// The beginnings of account error messages. The rest is ignored, since it can quote the request.
const BEGINNINGS: [&str; 10] = [
    "credit balance is too low",
    "you have reached your specified",
    "this organization has been disabled",
    "insufficient balance",
    "prepayment credits are depleted",
    "project has exceeded its monthly spending cap",
    "billing account has exceeded its monthly spending cap",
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
    let codes = [
        &error["code"],
        &error["type"],
        &error["details"]["error_code"],
    ];
    CODES.iter().any(|it| codes.iter().any(|code| *code == it))
        || BEGINNINGS.iter().any(|it| message.starts_with(it))
}
