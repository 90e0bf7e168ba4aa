//! Recognizes the parts of an argument that code generates anew in each attempt: uuids and the
//! current time. Anything else may be data, such as an account or an invoice's number.

use super::present::{Period, Times};

/// In a shape, `x` is a hexadecimal digit and `9` is a decimal one.
const UUIDS: [&str; 2] = [
    "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx",
    "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx",
];

/// These can have a fraction.
const SECONDS: [&str; 3] = ["9999-99-99T99:99:99", "99:99:99", "9999999999"];

const OTHER_TIMES: [&str; 8] = [
    "9999-99-99T99:99",
    "9999-99-99",
    "9999/99/99",
    "99/99/9999",
    "99.99.9999",
    "99999999",
    "99:99",
    "9999999999999",
];

#[derive(PartialEq)]
enum Part<'a> {
    Uuid,
    /// It has the shape of a time, which may not be the current one.
    Time(&'a str),
    Constant(char),
}

/// Whether two texts differ only in uuids, and where each has the time of its own period.
pub fn is_only_difference(texts: [&str; 2], periods: [Period; 2]) -> bool {
    let [mut one, mut other] = texts.map(parts);
    let times = periods.map(Times::of);
    loop {
        match (one.next(), other.next()) {
            (None, None) => return true,
            (one, other) if one == other => {}
            (Some(Part::Time(one)), Some(Part::Time(other))) => {
                let old = times[0].readings(&one.to_ascii_lowercase());
                let new = times[1].readings(&other.to_ascii_lowercase());
                if old.iter().zip(new).all(|(old, new)| old & new == 0) {
                    return false;
                }
            }
            _ => return false,
        }
    }
}

fn parts(text: &str) -> impl Iterator<Item = Part<'_>> {
    let mut at = 0;
    std::iter::from_fn(move || {
        let (before, rest) = text.split_at(at);
        let first = rest.chars().next()?;
        let find = |shapes: &[&str], continues: fn(&char) -> bool| {
            let fits = |shape: &&&str| {
                starts_with_shape(rest, shape)
                    && !before.ends_with(|it| continues(&it))
                    && !rest[shape.len()..].starts_with(|it| continues(&it))
            };
            shapes.iter().find(fits).map(|it| &rest[..it.len()])
        };
        let uuid = find(&UUIDS, char::is_ascii_alphanumeric).filter(|it| digits(it) < it.len());
        let (part, length) = if let Some(uuid) = uuid {
            (Part::Uuid, uuid.len())
        } else if let Some(time) = find(&SECONDS, char::is_ascii_digit) {
            let fraction = rest[time.len()..].strip_prefix('.').map_or(0, digits);
            let length = time.len() + usize::from(fraction > 0) + fraction;
            (Part::Time(&rest[..length]), length)
        } else if let Some(time) = find(&OTHER_TIMES, char::is_ascii_digit) {
            (Part::Time(time), time.len())
        } else {
            (Part::Constant(first), first.len_utf8())
        };
        at += length;
        Some(part)
    })
}

fn starts_with_shape(text: &str, shape: &str) -> bool {
    let fits = |(byte, wanted): (u8, u8)| match wanted {
        b'x' => byte.is_ascii_hexdigit(),
        b'9' => byte.is_ascii_digit(),
        _ => byte == wanted,
    };
    text.len() >= shape.len() && text.bytes().zip(shape.bytes()).all(fits)
}

/// The number of digits at the start of a text.
fn digits(text: &str) -> usize {
    text.bytes().take_while(u8::is_ascii_digit).count()
}
