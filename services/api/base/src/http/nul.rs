//! Naming the member of a body that contains U+0000. Postgres refuses such a text without saying
//! which argument it was.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

use crate::error::ApiError;

const ESCAPE: &str = r"\u0000";

/// A member of the body that contains U+0000, if there is one.
pub fn member_with_nul(body: &[u8]) -> Option<String> {
    let body = str::from_utf8(body).ok().filter(|it| it.contains(ESCAPE))?;
    let members: BTreeMap<String, &RawValue> = serde_json::from_str(body).ok()?;
    let has_nul = |value: &RawValue| value.get().replace(r"\\", "").contains(ESCAPE);
    let mut members = members.into_iter();
    members.find_map(|(name, value)| has_nul(value).then_some(name))
}

/// Adds the member's name to Postgres' refusal of the character.
pub fn name_member(error: ApiError, member: Option<String>) -> ApiError {
    match member {
        Some(member) if error.field().is_none() && error.detail().contains("U+0000") => {
            let detail = format!("{member} contains U+0000 (NUL), which cannot be stored");
            ApiError::invalid(member, detail)
        }
        _ => error,
    }
}
