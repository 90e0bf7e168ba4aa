//! Percent-encoding, as libpq reads it.

use std::fmt::Write;

use super::LibpqUrlError;

/// Percent-encodes `text` and appends it to `url`.
pub(super) fn encode(text: &str, url: &mut String) {
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() {
            url.push(char::from(byte));
        } else {
            let _ = write!(url, "%{byte:02X}");
        }
    }
}

/// Percent-decodes `text`. `what` names that part of the URL in errors.
pub(super) fn decode(what: &str, text: &str) -> Result<String, LibpqUrlError> {
    let wrong = || LibpqUrlError::Encoding(what.to_owned());
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.bytes();
    while let Some(byte) = rest.next() {
        if byte != b'%' {
            bytes.push(byte);
            continue;
        }
        let mut digit = || char::from(rest.next()?).to_digit(16);
        let code = digit().zip(digit()).map(|(high, low)| high * 16 + low);
        match code.and_then(|code| u8::try_from(code).ok()) {
            None | Some(0) => return Err(wrong()),
            Some(code) => bytes.push(code),
        }
    }
    String::from_utf8(bytes).map_err(|_| wrong())
}
