//! Text files in the encodings in which editors save them.

use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// How many non-ASCII bytes are needed to trust a detected encoding other than Windows-1252.
/// Single-byte encodings are easily confused: one Russian sentence can pass for Hebrew.
const SINGLE_BYTE_EVIDENCE: usize = 200;
const MULTI_BYTE_EVIDENCE: usize = 16;
/// Punctuation and symbols of Windows-1252 that English text uses.
const SYMBOLS: &str = "‘’“”–—…•€£°±©®™§×¼½¾\u{a0}";
const ADVICE: &str = "save it as UTF-8";

/// Reads a file as [`decode`] does. Errors name the file.
pub fn read(path: &Path) -> Result<String> {
    let name = path.display();
    let bytes = std::fs::read(path).with_context(|| format!("reading {name}"))?;
    decode(&bytes, None).with_context(|| name.to_string())
}

/// The text without a byte order mark, with `\n` as its line ending. `declared` is the encoding
/// that the file itself names, as an HTML page does; valid UTF-8 overrides it.
///
/// # Errors
/// When the encoding cannot be determined, or the bytes are not text.
pub fn decode(bytes: &[u8], declared: Option<&str>) -> Result<String> {
    let text = characters(bytes, declared)?;
    let is_control = |it: &char| it.is_control() && !"\t\n\r\x0b\x0c\x1a\x1b".contains(*it);
    let controls = text.chars().filter(is_control).count();
    ensure!(
        controls <= 2 + text.len() / 100,
        "it is not text, or its encoding cannot be determined; {ADVICE}"
    );
    Ok(text.replace("\r\n", "\n").replace('\r', "\n"))
}

fn characters(bytes: &[u8], declared: Option<&str>) -> Result<String> {
    let is_utf32 = bytes.starts_with(b"\xff\xfe\0\0") || bytes.starts_with(b"\0\0\xfe\xff");
    ensure!(!is_utf32, "it is encoded as UTF-32; {ADVICE}");
    if let Some((encoding, length)) = Encoding::for_bom(bytes) {
        return strictly(encoding, &bytes[length..]);
    }
    if let Some(encoding) = unmarked_utf16(bytes) {
        return strictly(encoding, bytes);
    }
    let invalid_at = match str::from_utf8(bytes) {
        Ok(text) => return Ok(text.to_owned()),
        Err(error) => error.valid_up_to(),
    };
    let line = 1 + bytes[..invalid_at]
        .iter()
        .filter(|it| **it == b'\n')
        .count();
    ensure!(
        !is_mostly_utf8(bytes),
        "it mixes UTF-8 with another encoding in line {line}; {ADVICE}"
    );
    let declared = declared.and_then(|label| Encoding::for_label(label.as_bytes()));
    let declared = declared.filter(|it| it.output_encoding() != encoding_rs::UTF_8);
    match declared.or_else(|| legacy_encoding(bytes)) {
        Some(encoding) => strictly(encoding, bytes),
        None => bail!("line {line} is not UTF-8, and its encoding cannot be determined; {ADVICE}"),
    }
}

fn strictly(encoding: &'static Encoding, bytes: &[u8]) -> Result<String> {
    let text = encoding.decode_without_bom_handling_and_without_replacement(bytes);
    let text = text.with_context(|| format!("it is not valid {}; {ADVICE}", encoding.name()))?;
    Ok(text.into_owned())
}

/// Detects UTF-16 without a byte order mark, from the zero bytes of its ASCII characters.
fn unmarked_utf16(bytes: &[u8]) -> Option<&'static Encoding> {
    let zeros = |side| {
        bytes
            .iter()
            .skip(side)
            .step_by(2)
            .filter(|it| **it == 0)
            .count()
    };
    let (even, odd) = (zeros(0), zeros(1));
    let is_likely = bytes.len().is_multiple_of(2)
        && even.max(odd) >= 2.max(bytes.len() / 50)
        && even.min(odd) * 10 <= even.max(odd);
    is_likely.then_some(if odd > even { UTF_16LE } else { UTF_16BE })
}

fn is_mostly_utf8(bytes: &[u8]) -> bool {
    let (mut valid, mut invalid) = (0, 0);
    for chunk in bytes.utf8_chunks() {
        valid += chunk.valid().chars().filter(|it| !it.is_ascii()).count();
        invalid += chunk.invalid().len();
    }
    valid >= invalid
}

fn legacy_encoding(bytes: &[u8]) -> Option<&'static Encoding> {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, true);
    let guess = detector.guess(None, Utf8Detection::Deny);
    let text = |encoding: &'static Encoding| encoding.decode_without_bom_handling(bytes).0;
    let evidence = bytes.iter().filter(|it| !it.is_ascii()).count();
    let needed = match guess.is_single_byte() {
        true => SINGLE_BYTE_EVIDENCE,
        false => MULTI_BYTE_EVIDENCE,
    };
    let (guessed, western) = (text(guess), text(WINDOWS_1252));
    if guessed == western {
        return (!is_mac_or_dos(&western)).then_some(guess);
    }
    if has_only_symbols(&western) || (guessed.contains('Ł') && has_pound_prices(&western)) {
        return Some(WINDOWS_1252);
    }
    (evidence >= needed).then_some(guess)
}

fn neighbors(text: &str) -> impl Iterator<Item = (char, char)> {
    text.chars().zip(text.chars().skip(1))
}

/// Whether all non-ASCII characters are symbols, in which case the encoding detector cannot decide.
/// Next to a letter, £ and ± do not count, because their bytes may be Polish letters.
fn has_only_symbols(western: &str) -> bool {
    let is_letter = |sign: char, other: char| "£±".contains(sign) && other.is_alphabetic();
    western
        .chars()
        .all(|it| it.is_ascii() || SYMBOLS.contains(it))
        && !neighbors(western).any(|(a, b)| is_letter(a, b) || is_letter(b, a))
}

/// Whether most pound signs start a price. Windows-1250 has Ł at the same byte.
fn has_pound_prices(western: &str) -> bool {
    let prices = neighbors(western).filter(|(a, b)| *a == '£' && b.is_ascii_digit());
    2 * prices.count() > western.matches('£').count()
}

/// Whether the text seems to be in Mac Roman or a DOS code page. Read as Windows-1252, their
/// accented letters become control characters, or capitals inside a word.
fn is_mac_or_dos(western: &str) -> bool {
    western.chars().any(|it| !it.is_ascii() && it.is_control())
        || neighbors(western).any(|(a, b)| a.is_ascii_lowercase() && "ŠŽŸ".contains(b))
}

#[cfg(test)]
mod tests {
    use encoding_rs::{GBK, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251};

    use super::*;

    const RUSSIAN: &str = "Возврат возможен в течение тридцати дней. Чтобы вернуть покупку, \
        напишите в службу поддержки и укажите номер заказа. Мы отвечаем по рабочим дням. Деньги \
        будут перечислены на ту же карту, с которой была произведена оплата. Стоимость доставки \
        не возмещается.";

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
            utf16("Gebühr\n5 €\n", u16::to_le_bytes),
            utf16("Gebühr\n5 €\n", u16::to_be_bytes),
        ] {
            assert_eq!(decode(&bytes, None).expect("text"), "Gebühr\n5 €\n");
        }
    }

    #[test]
    fn legacy_encodings_are_detected() {
        for (encoding, text) in [
            (WINDOWS_1252, "Gebühr"),
            (WINDOWS_1252, "Die Gebühr beträgt 5 €."),
            (WINDOWS_1252, "It’s a “café” – £5"),
            (WINDOWS_1252, "It’s “fine” – £5"),
            (WINDOWS_1252, "Keep at 20°C ± 2"),
            (WINDOWS_1252, "The fee is £5."),
            (WINDOWS_1252, &"Item 1,£1.50\n".repeat(250)),
            (
                WINDOWS_1250,
                &"Zażółć gęślą jaźń. Opłata za przesyłkę wynosi pięć złotych, proszę.\n".repeat(15),
            ),
            (WINDOWS_1251, RUSSIAN),
            (GBK, "购买后三十天内可以申请退款。"),
            (SHIFT_JIS, "購入後三十日以内であれば返金できます。"),
        ] {
            assert_eq!(decode(&encoding.encode(text).0, None).expect(text), text);
        }
        let declared = decode(&WINDOWS_1251.encode("да").0, Some("windows-1251"));
        assert_eq!(declared.expect("text"), "да");
    }

    #[test]
    fn an_encoding_that_cannot_be_determined_is_refused() {
        for (bytes, cause) in [
            (
                &b"Geb\xc3\xbchr\nGeb\xfchr"[..],
                "another encoding in line 2",
            ),
            (
                &WINDOWS_1251
                    .encode("Возврат возможен в течение тридцати дней.")
                    .0,
                "cannot be determined",
            ),
            (b"Die Geb\x9fhr betr\x8agt f\x9fnf", "cannot be determined"),
            (b"Die Geb\x81hr betr\x84gt f\x81nf", "cannot be determined"),
            (b"\xff\xfea\0\0\xd8", "not valid UTF-16LE"),
            (b"\x01\x02\x03\x04\x05\x06\x07", "not text"),
        ] {
            let refusal = decode(bytes, None).expect_err(cause).to_string();
            assert!(refusal.contains(cause), "{refusal}");
        }
    }
}
