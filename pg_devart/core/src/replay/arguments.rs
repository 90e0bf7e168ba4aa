//! Compares the arguments of two tool calls, each the JSON text of an object.

use std::collections::{BTreeMap, BTreeSet};

use rust_decimal::Decimal;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;

use super::present::Period;
use super::{generated, lenient, messages};

/// Deeper values are compared as a whole.
const DEEPEST: usize = 8;

type Fields<'a> = BTreeMap<String, &'a RawValue>;

/// An argument that differs, with excerpts of its values. `None` if a call lacks it.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct Changed {
    pub name: String,
    pub before: Option<String>,
    pub now: Option<String>,
}

/// The number of fields that are equal, including those of nested objects and lists.
pub fn shared(one: &str, other: &str) -> usize {
    shared_fields(&lenient::members(one), &lenient::members(other), 1)
}

fn shared_fields(one: &Fields, other: &Fields, depth: usize) -> usize {
    let pairs = one
        .iter()
        .filter_map(|(name, own)| Some((*own, *other.get(name)?)));
    let count = |(own, other)| match (fields(own, depth), fields(other, depth)) {
        (Some(own), Some(other)) => shared_fields(&own, &other, depth + 1),
        _ => usize::from(is_equal(own, other)),
    };
    pairs.map(count).sum()
}

/// Whether calls of two tools may be one call before and after a rename: they have the same
/// parameters, or a text or number in common under any name.
pub fn resemble(one: &str, other: &str) -> bool {
    let calls = [one, other].map(lenient::members);
    let [one, other] = [&calls[0], &calls[1]].map(|it| values(it, 1));
    calls[0].keys().eq(calls[1].keys()) || !one.is_disjoint(&other)
}

/// Whether two calls of a tool have a text or number in common within the same argument.
pub fn share_value(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(lenient::members);
    one.into_iter().any(|(name, own)| {
        let Some(others) = other.get(&name).copied() else {
            return false;
        };
        let [one, other] = [own, others].map(|it| values(&Fields::from([(String::new(), it)]), 1));
        !one.is_disjoint(&other) || !one.is_empty() && is_equal(own, others)
    })
}

fn values<'a>(members: &Fields<'a>, depth: usize) -> BTreeSet<&'a str> {
    let within = |value: &&'a RawValue| match fields(value, depth) {
        Some(members) => values(&members, depth + 1),
        None => BTreeSet::from([value.get().trim_matches('"')]),
    };
    let is_telling = |it: &&str| !["", "null", "true", "false", "[]", "{}"].contains(it);
    let all = members.values().flat_map(within);
    all.filter(is_telling).collect()
}

/// Whether two calls have different values at one of these paths, such as `payment.invoice`. A
/// value that is missing or null distinguishes nothing, and a number equals its text.
pub fn differ_at(one: &str, other: &str, paths: &[String]) -> bool {
    let calls = [one, other].map(lenient::members);
    paths.iter().any(
        |path| match [&calls[0], &calls[1]].map(|it| value_at(it, path)) {
            [Some(one), Some(other)] => {
                !is_equal(one, other)
                    && one.get().trim_matches('"') != other.get().trim_matches('"')
            }
            _ => false,
        },
    )
}

fn value_at<'a>(arguments: &Fields<'a>, path: &str) -> Option<&'a RawValue> {
    let mut names = path.split('.');
    let argument = *arguments.get(names.next()?)?;
    let value = names.try_fold(argument, |it, name| fields(it, 1)?.remove(name))?;
    (value.get() != "null").then_some(value)
}

/// A call's arguments, and when they were computed.
#[derive(Deserialize)]
struct Timed {
    arguments: String,
    period: Period,
}

/// Whether a call is the one that a user was `shown` beside a `run`, in a later attempt. Only the
/// fields that had changed then may have changed again, and only in uuids and the current time, so
/// that no other item takes the answer. `shown` and `call` are the JSON of a `Timed`.
pub fn is_variant(run: &str, shown: &str, call: &str, is_approved: bool) -> bool {
    let [Ok(shown), Ok(call)] = [shown, call].map(serde_json::from_str::<Timed>) else {
        return false;
    };
    let calls = [run, &shown.arguments, &call.arguments].map(lenient::members);
    are_variants(&calls, [shown.period, call.period], is_approved, 1)
}

fn are_variants(
    calls: &[Fields; 3],
    periods: [Period; 2],
    is_approved: bool,
    depth: usize,
) -> bool {
    let [run, shown, call] = calls;
    let fits = |((name, shown), call): ((&String, &&RawValue), &&RawValue)| {
        let run = run.get(name).copied();
        if let (Some(shown), Some(call)) = (fields(shown, depth), fields(call, depth)) {
            let run = run.and_then(|it| fields(it, depth)).unwrap_or_default();
            return are_variants(&[run, shown, call], periods, is_approved, depth + 1);
        }
        let is_new = |value| !run.is_some_and(|it| is_equal(it, value));
        is_equal(shown, call)
            || is_new(shown)
                && (!is_approved || is_new(call))
                && generated::is_only_difference([shown.get(), call.get()], periods)
    };
    shown.keys().eq(call.keys()) && shown.iter().zip(call.values()).all(fits)
}

/// The members of an object, or the elements of a list by their index. `None` if it has none.
fn fields(value: &RawValue, depth: usize) -> Option<Fields<'_>> {
    let fields: Fields = match value.get().as_bytes().first() {
        Some(b'{') if depth < DEEPEST => lenient::members(value.get()),
        Some(b'[') if depth < DEEPEST => {
            let items: Vec<&RawValue> = serde_json::from_str(value.get()).ok()?;
            (0_usize..).map(|it| it.to_string()).zip(items).collect()
        }
        _ => return None,
    };
    (!fields.is_empty()).then_some(fields)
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
