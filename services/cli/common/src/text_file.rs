//! Text files: UTF-8, or UTF-16 with a byte order mark. An encoding is never guessed.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use encoding_rs::{Encoding, UTF_8};

const ADVICE: &str = "save it as UTF-8";

/// No prompt, definition or setting is this large.
const MAX_BYTES: u64 = 64 << 20;

/// Reads a file as [`decode`] does. Errors name the file.
pub fn read(path: &Path) -> Result<String> {
    read_within(path, MAX_BYTES, "64 MiB")
}

/// Stops reading after `most` bytes, and then names the `limit`.
pub fn read_within(path: &Path, most: u64, limit: &str) -> Result<String> {
    let (name, mut bytes) = (path.display(), Vec::new());
    let read = File::open(path).and_then(|it| it.take(most + 1).read_to_end(&mut bytes));
    let size = read.with_context(|| format!("reading {name}"))?;
    ensure!(
        size as u64 <= most,
        "{name} is too large: it may have {limit}"
    );
    decode(&bytes, None).with_context(|| name.to_string())
}

/// The text without a byte order mark, with `\n` as its line ending. `named` is the encoding that
/// the user or the file itself names. A byte order mark overrides it.
///
/// # Errors
/// When the bytes are not text in that encoding, which is UTF-8 by default.
pub fn decode(bytes: &[u8], named: Option<&'static Encoding>) -> Result<String> {
    let (text, encoding, is_malformed) = named.unwrap_or(UTF_8).decode(bytes);
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    ensure!(
        !text.contains('\0'),
        "it has NUL characters, as in a binary file, UTF-32, or UTF-16 without a byte order mark; \
         {ADVICE}"
    );
    if is_malformed {
        let valid = text.split(char::REPLACEMENT_CHARACTER).next();
        let line = 1 + valid.unwrap_or_default().matches('\n').count();
        bail!("line {line} is not valid {}; {ADVICE}", encoding.name());
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use encoding_rs::{SHIFT_JIS, WINDOWS_1251, WINDOWS_1252};

    use super::*;

    fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(unit).collect()
    }

    #[test]
    fn each_form_of_unicode_and_each_line_ending_gives_the_same_text() {
        for bytes in [
            "Gebühr\n5 €\n".as_bytes().to_vec(),
            "\u{feff}Gebühr\r\n5 €\r\n".as_bytes().to_vec(),
            "Gebühr\r5 €\r".as_bytes().to_vec(),
            utf16("\u{feff}Gebühr\r\n5 €\r\n", u16::to_le_bytes),
            utf16("\u{feff}Gebühr\n5 €\n", u16::to_be_bytes),
        ] {
            assert_eq!(decode(&bytes, None).expect("text"), "Gebühr\n5 €\n");
        }
    }

    #[test]
    fn a_named_encoding_is_used_unless_there_is_a_byte_order_mark() {
        for (encoding, text) in [
            (WINDOWS_1252, "It’s a “café” – £5"),
            (WINDOWS_1251, "да"),
            (SHIFT_JIS, "返金できます。"),
        ] {
            let marked = format!("\u{feff}{text}");
            for bytes in [&*encoding.encode(text).0, marked.as_bytes()] {
                assert_eq!(decode(bytes, Some(encoding)).expect(text), text);
            }
        }
    }

    #[test]
    fn any_other_file_is_refused_with_the_cause_and_the_remedy() {
        for (bytes, cause) in [
            (
                &b"Geb\xc3\xbchr\r\nGeb\xfchr"[..],
                "line 2 is not valid UTF-8",
            ),
            (b"Die Geb\x9fhr betr\x8agt", "line 1 is not valid UTF-8"),
            (b"\xff\xfea\0\0\xd8", "not valid UTF-16LE"),
            (&utf16("Gebühr", u16::to_le_bytes), "without a byte order"),
            (b"\xff\xfe\0\0a\0\0\0", "UTF-32"),
            (b"\x7fELF\x02\x01\x01\0", "binary"),
        ] {
            let refusal = decode(bytes, None).expect_err(cause).to_string();
            assert!(
                refusal.contains(cause) && refusal.ends_with(ADVICE),
                "{refusal}"
            );
        }
    }
}
