//! Percent-encoding, as libpq reads it.

use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::LibpqUrlError;

/// Percent-encodes `text` and appends it to `url`.
pub(super) fn encode(text: &str, url: &mut String) {
    url.extend(utf8_percent_encode(text, NON_ALPHANUMERIC));
}

/// Percent-decodes `text`. `what` names that part of the URL in errors.
pub(super) fn decode(what: &str, text: &str) -> Result<String, LibpqUrlError> {
    // The crate keeps a malformed escape as text, whereas libpq refuses it.
    let is_valid = |escape: &str| match escape.as_bytes() {
        [b'0', b'0', ..] => false,
        [high, low, ..] => high.is_ascii_hexdigit() && low.is_ascii_hexdigit(),
        _ => false,
    };
    match percent_decode_str(text).decode_utf8() {
        Ok(decoded) if text.split('%').skip(1).all(is_valid) => Ok(decoded.into_owned()),
        _ => Err(LibpqUrlError::Encoding(what.to_owned())),
    }
}
