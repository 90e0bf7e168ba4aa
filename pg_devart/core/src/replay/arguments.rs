//! Compares the arguments of two tool calls, each the JSON text of an object.

use std::collections::{BTreeMap, BTreeSet};

use rust_decimal::Decimal;
use serde::Serialize;
use serde_json::Value;
use serde_json::value::RawValue;

use super::{lenient, messages};

/// Deeper values are compared as a whole.
const DEEPEST: usize = 8;

/// The length of the shortest id or time that counts as generated, such as `14:07:20`.
const SHORTEST_GENERATED: usize = 8;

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

/// Whether a call is the one that a user was `shown` beside a `run`, in a later attempt. Only the
/// fields that had changed then may have changed again. If the user let the shown call run, they
/// may differ from it only in generated ids and times, so that no other amount or recipient runs.
pub fn is_variant(run: &str, shown: &str, call: &str, is_approved: bool) -> bool {
    are_variants(&[run, shown, call].map(lenient::members), is_approved, 1)
}

fn are_variants(calls: &[Fields; 3], is_approved: bool, depth: usize) -> bool {
    let [run, shown, call] = calls;
    let fits = |((name, shown), call): ((&String, &&RawValue), &&RawValue)| {
        let run = run.get(name).copied();
        if let (Some(shown), Some(call)) = (fields(shown, depth), fields(call, depth)) {
            let run = run.and_then(|it| fields(it, depth)).unwrap_or_default();
            return are_variants(&[run, shown, call], is_approved, depth + 1);
        }
        let is_new = |value| !run.is_some_and(|it| is_equal(it, value));
        let is_regenerated = || is_new(call) && constant_part(shown) == constant_part(call);
        is_equal(shown, call) || is_new(shown) && (!is_approved || is_regenerated())
    };
    shown.keys().eq(call.keys()) && shown.iter().zip(call.values()).all(fits)
}

/// The text of a value without what looks like a uuid, a hexadecimal id, a date or a time.
fn constant_part(value: &RawValue) -> String {
    let is_part = |it: char| it.is_ascii_hexdigit() || "-:".contains(it);
    // An amount is shorter than a Unix time.
    let shortest = |it: &str| match it.bytes().all(|it| it.is_ascii_digit()) {
        true => "1772719640".len(),
        false => SHORTEST_GENERATED,
    };
    let mut is_fraction = false;
    let pieces = value.get().split_inclusive(|it| !is_part(it));
    let kept = pieces.map(|piece| {
        let end = piece.trim_start_matches(is_part);
        let start = &piece[..piece.len() - end.len()];
        let is_generated = is_fraction || start.len() >= shortest(start);
        is_fraction = is_generated && end == ".";
        if is_generated { end } else { piece }
    });
    kept.collect()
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
