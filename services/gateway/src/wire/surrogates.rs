//! A stream can split an emoji between two events, as `\ud83c` and `\udf89`. Each half is valid
//! JSON but not a valid Rust string, so it is kept as a private-use character until the reply is
//! assembled.

use std::ops::RangeInclusive;

const SURROGATES: RangeInclusive<u32> = 0xD800..=0xDFFF;

/// Maps the surrogates to the end of the last private-use plane.
const SHIFT: u32 = 0x10_F800 - 0xD800;

/// The JSON with a placeholder for each escaped surrogate. `None` if it has none.
pub fn hide(json: &str) -> Option<String> {
    let (mut hidden, mut rest) = (String::new(), json);
    while let Some((before, escape)) = rest.split_once('\\') {
        hidden.push_str(before);
        let digits = escape.strip_prefix('u').and_then(|it| it.get(..4));
        let unit = digits.and_then(|it| u32::from_str_radix(it, 16).ok());
        if let Some(unit) = unit.filter(|it| SURROGATES.contains(it)) {
            hidden.push(char::from_u32(unit + SHIFT)?);
            rest = &escape[5..];
        } else {
            let mut chars = escape.chars();
            hidden.extend(['\\', chars.next()?]);
            rest = chars.as_str();
        }
    }
    hidden.push_str(rest);
    (hidden != json).then_some(hidden)
}

/// Joins the placeholders into characters. A half without its partner becomes U+FFFD.
pub fn restore(json: &str) -> String {
    let mut units = Vec::with_capacity(json.len());
    for letter in json.chars() {
        match u32::from(letter).checked_sub(SHIFT) {
            Some(unit) if SURROGATES.contains(&unit) => units.push(unit as u16),
            _ => units.extend_from_slice(letter.encode_utf16(&mut [0; 2])),
        }
    }
    String::from_utf16_lossy(&units)
}
