//! Compares the arguments of two tool calls, each the JSON text of an object.

use std::collections::BTreeSet;

use rust_decimal::Decimal;
use serde::Serialize;
use serde_json::Value;
use serde_json::value::RawValue;

use super::{lenient, messages};

/// An argument that differs, with excerpts of its values. `None` if a call lacks it.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct Changed {
    pub name: String,
    pub before: Option<String>,
    pub now: Option<String>,
}

/// The number of arguments that are equal.
pub fn shared(one: &str, other: &str) -> usize {
    let other = lenient::members(other);
    let is_shared = |(name, own): &(String, &RawValue)| {
        other.get(name).is_some_and(|other| is_equal(own, other))
    };
    lenient::members(one).into_iter().filter(is_shared).count()
}

/// The arguments that are not equal, by name.
pub fn differing(before: &str, now: &str) -> Vec<Changed> {
    let (before, now) = (lenient::readable(before), lenient::readable(now));
    let (before, now) = (lenient::members(&before), lenient::members(&now));
    let changed = |name: &String| {
        let (old, new) = (before.get(name), now.get(name));
        if old.zip(new).is_some_and(|(old, new)| is_equal(old, new)) {
            return None;
        }
        let [old, new] = [old, new].map(|it| it.map(|it| it.get()));
        Some(Changed {
            name: name.clone(),
            before: old.map(|it| messages::differing_part(it, new)),
            now: new.map(|it| messages::differing_part(it, old)),
        })
    };
    let names: BTreeSet<_> = before.keys().chain(now.keys()).collect();
    names.into_iter().filter_map(changed).collect()
}

fn is_equal(one: &RawValue, other: &RawValue) -> bool {
    let texts = [one.get(), other.get()];
    if texts[0] == texts[1] {
        return true;
    }
    match texts.map(Decimal::from_str_exact) {
        [Ok(one), Ok(other)] => one == other,
        _ => match texts.map(lenient::parse) {
            [Value::Null | Value::Number(_), _] => false,
            [one, other] => one == other,
        },
    }
}
