//! Measures how long a binary jsonb value would be as text, without building the text. For example,
//! 1e131071 takes ten bytes in jsonb and 131,072 as text.

use crate::json::{JsonProblem, Measure};

// The header of a container, and that of each of its entries (utils/jsonb.h).
const COUNT: u32 = 0x0FFF_FFFF;
const IS_SCALAR: u32 = 0x1000_0000;
const IS_OBJECT: u32 = 0x2000_0000;
const OFFSET_OR_LENGTH: u32 = 0x0FFF_FFFF;
const HAS_OFFSET: u32 = 0x8000_0000;
const TYPE: u32 = 0x7000_0000;
const TYPE_STRING: u32 = 0;
const TYPE_NUMERIC: u32 = 0x1000_0000;
const TYPE_FALSE: u32 = 0x2000_0000;
const TYPE_TRUE: u32 = 0x3000_0000;
const TYPE_NULL: u32 = 0x4000_0000;

const WORD: usize = size_of::<u32>();
/// The number of decimal digits in one base-10000 digit of a numeric.
const DIGITS: i64 = 4;

/// Checks a jsonb container against the limits, with at most `most` bytes of text.
///
/// # Errors
/// The first [`JsonProblem`].
pub fn check(container: &[u8], most: usize) -> Result<(), JsonProblem> {
    check_container(container, &mut Measure::new(most))
}

/// Whether the container is an object.
pub fn is_object(container: &[u8]) -> bool {
    word(container, 0).is_ok_and(|header| header & IS_OBJECT != 0)
}

fn check_container(bytes: &[u8], measure: &mut Measure) -> Result<(), JsonProblem> {
    let header = word(bytes, 0)?;
    let count = (header & COUNT) as usize;
    let is_object = header & IS_OBJECT != 0;
    measure.values(count)?;
    // A top-level scalar is stored in an array that does not appear in the text.
    let is_written = header & IS_SCALAR == 0;
    if is_written {
        measure.enter()?;
        measure.add(punctuation(count, is_object))?;
    }
    // An object stores all of its keys first, then all of its values.
    let entries = if is_object { 2 * count } else { count };
    let data = part(bytes, WORD + WORD * entries, bytes.len())?;
    let mut start = 0;
    for index in 0..entries {
        let entry = word(bytes, WORD + WORD * index)?;
        let number = (entry & OFFSET_OR_LENGTH) as usize;
        let end = match entry & HAS_OFFSET {
            0 => start + number,
            _ => number,
        };
        match is_object && index < count {
            true => measure.name(part(data, start, end)?)?,
            false => check_value(entry & TYPE, data, (start, end), measure)?,
        }
        start = end;
    }
    if is_written {
        measure.leave();
    }
    Ok(())
}

/// Counts the brackets, the ", " between members and the ": " after keys.
fn punctuation(count: usize, is_object: bool) -> usize {
    2 + 2 * count.saturating_sub(1) + if is_object { 2 * count } else { 0 }
}

fn check_value(
    kind: u32,
    data: &[u8],
    (start, end): (usize, usize),
    measure: &mut Measure,
) -> Result<(), JsonProblem> {
    let aligned = || part(data, start.next_multiple_of(WORD), end);
    match kind {
        TYPE_STRING => measure.text(part(data, start, end)?),
        TYPE_NUMERIC => measure.number(number_chars(aligned()?)?),
        TYPE_NULL | TYPE_TRUE => measure.add(4),
        TYPE_FALSE => measure.add(5),
        _ => check_container(aligned()?, measure),
    }
}

/// How many characters `numeric_out` writes (NumericChoice in utils/adt/numeric.c).
fn number_chars(varlena: &[u8]) -> Result<usize, JsonProblem> {
    let first = *varlena.first().ok_or(JsonProblem::Damaged)?;
    let has_short_header = match cfg!(target_endian = "little") {
        true => first & 0x01 != 0,
        false => first & 0x80 != 0,
    };
    let number = part(
        varlena,
        if has_short_header { 1 } else { WORD },
        varlena.len(),
    )?;
    let header = half_word(number, 0)?;
    let (is_negative, scale, weight, digits) = match header & 0xC000 {
        // NaN or infinity, which JSON cannot represent.
        0xC000 => return Err(JsonProblem::Damaged),
        0x8000 => {
            let weight = i64::from(header & 0x3F) - i64::from(header & 0x40);
            (header & 0x2000 != 0, (header & 0x1F80) >> 7, weight, 2)
        }
        sign => {
            let weight = i64::from(half_word(number, 2)? as i16);
            (sign != 0, header & 0x3FFF, weight, 4)
        }
    };
    let whole = match half_word(number, digits) {
        Ok(first) if weight >= 0 => weight * DIGITS + i64::from(first.max(1).ilog10()) + 1,
        _ => 1,
    };
    let point = i64::from(scale > 0);
    let chars = i64::from(is_negative) + whole + point + i64::from(scale);
    usize::try_from(chars).map_err(|_| JsonProblem::Damaged)
}

fn part(bytes: &[u8], start: usize, end: usize) -> Result<&[u8], JsonProblem> {
    bytes.get(start..end).ok_or(JsonProblem::Damaged)
}

fn word(bytes: &[u8], at: usize) -> Result<u32, JsonProblem> {
    let word = bytes.get(at..).and_then(|rest| rest.first_chunk());
    word.map(|word| u32::from_ne_bytes(*word))
        .ok_or(JsonProblem::Damaged)
}

fn half_word(bytes: &[u8], at: usize) -> Result<u16, JsonProblem> {
    let half = bytes.get(at..).and_then(|rest| rest.first_chunk());
    half.map(|half| u16::from_ne_bytes(*half))
        .ok_or(JsonProblem::Damaged)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Values as they lie in a page of Postgres 15, where numbers begin with their lowest byte,
    /// without the header in front of each; and their text.
    const STORED: [(&str, &str); 8] = [
        ("00000040", "[]"),
        ("010000500400008074657874", r#""text""#),
        ("0100004006000090180000000080", "[0]"),
        ("01000050080000902000000001800100", "10000"),
        ("010000500800009020000000ff810a00", "0.001"),
        ("010000500a0000902800000000a10c008813", "-12.50"),
        (
            "01000020010000800b000010610000002000000000800100",
            r#"{"a": 1}"#,
        ),
        (
            concat!(
                "020000200100008006000000140000500e000050626c6f6e6765720003000040000000b0",
                "0000004003000000780a790001000020010000800000002063",
            ),
            r#"{"b": [true, null, "x\ny"], "longer": {"c": false}}"#,
        ),
    ];
    /// Plenty for all that is here.
    const MOST: usize = 500;

    fn container(stored: &str) -> Vec<u8> {
        hex::decode(stored).expect("hexadecimal digits")
    }

    #[test]
    fn a_value_takes_as_many_bytes_as_its_text() {
        for (stored, text) in STORED {
            let (container, too_few) = (container(stored), text.len() - 1);
            assert_eq!(check(&container, text.len()), Ok(()), "{text}");
            let too_long = Err(JsonProblem::TooLong(too_few));
            assert_eq!(check(&container, too_few), too_long, "{text}");
            assert_eq!(is_object(&container), text.starts_with('{'), "{text}");
        }
    }

    #[test]
    fn truncated_value_is_reported_as_damaged() {
        for (stored, text) in STORED {
            let container = container(stored);
            for end in 0..container.len() {
                let cut = check(&container[..end], MOST);
                assert_eq!(cut, Err(JsonProblem::Damaged), "{end} bytes of {text}");
            }
        }
    }

    #[test]
    fn number_length_limit_applies_to_its_text_form() {
        for (stored, expected) in [
            // 1e399, 1e400, 1e131071
            ("010000400a0000902800000000006300e803", Ok(())),
            (
                "010000400a00009028000000000064000100",
                Err(JsonProblem::LongNumber),
            ),
            (
                "010000400a000090280000000000ff7fe803",
                Err(JsonProblem::LongNumber),
            ),
        ] {
            assert_eq!(check(&container(stored), MOST), expected, "{stored}");
        }
    }

    #[test]
    fn key_reserved_by_serde_json_is_refused() {
        let stored = concat!(
            "010000201c000080010000002473657264655f6a736f6e3a3a707269766174653a3a4e",
            "756d62657231",
        );
        let refused = Err(JsonProblem::ReservedName);
        assert_eq!(check(&container(stored), MOST), refused);
    }
}
