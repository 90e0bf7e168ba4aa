//! Compares the contexts of tool calls, which are known only by the digests of their fields.

use std::collections::BTreeMap;

/// Each field's one or two digests, separated by a space. The second ignores any current time.
pub type Context = BTreeMap<String, String>;

/// Whether two contexts have the same value in a field. `None` if one of them lacks it.
pub fn agree(one: &Context, other: &Context, field: &str) -> Option<bool> {
    let (one, other) = (one.get(field)?, other.get(field)?);
    let has = |digest| other.split_whitespace().any(|it| it == digest);
    Some(one.split_whitespace().any(has))
}

/// The fields that both contexts have, with different values.
pub fn differing_fields<'a>(recorded: &'a Context, context: &Context) -> Vec<&'a str> {
    let names = recorded.keys().map(String::as_str);
    names
        .filter(|it| agree(recorded, context, it) == Some(false))
        .collect()
}
