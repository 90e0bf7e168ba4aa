//! The numbers of list items as letters and Roman numerals. Those out of range stay decimal.

const ROMAN: [(i64, &str); 13] = [
    (1000, "m"),
    (900, "cm"),
    (500, "d"),
    (400, "cd"),
    (100, "c"),
    (90, "xc"),
    (50, "l"),
    (40, "xl"),
    (10, "x"),
    (9, "ix"),
    (5, "v"),
    (4, "iv"),
    (1, "i"),
];

/// i, ii, iii, iv.
pub fn roman(mut number: i64) -> String {
    if !(1..4000).contains(&number) {
        return number.to_string();
    }
    let mut text = String::new();
    for (value, letters) in ROMAN {
        text += &letters.repeat((number / value) as usize);
        number %= value;
    }
    text
}

/// z, aa, ab, as in HTML.
pub fn letters(number: i64) -> String {
    match number {
        ..=0 => number.to_string(),
        1..=26 => last_letter(number),
        _ => letters((number - 1) / 26) + &last_letter(number),
    }
}

/// z, aa, bb, as in Word.
pub fn repeated_letters(number: i64) -> String {
    match number {
        1..=780 => last_letter(number).repeat((number as usize).div_ceil(26)),
        _ => number.to_string(),
    }
}

fn last_letter(number: i64) -> String {
    char::from(b'a' + ((number - 1) % 26) as u8).to_string()
}
