//! Token counts without a tokenizer, for holds and for calls whose provider reported no usage.

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;

/// English prose has about four bytes per token; code, JSON and other scripts have fewer.
const BYTES_PER_TOKEN: usize = 3;

/// A usual image. `sql/idempotent/gateway/named_input.sql` has the most that one can cost.
const TOKENS_PER_IMAGE: u64 = 1600;

/// No provider takes fewer pixels for a token than a square of this side. Pixtral does, and adds a
/// token for each row.
const PIXELS_PER_PATCH: u64 = 16;

/// Providers bill a base price even for one pixel.
const LEAST_IMAGE_TOKENS: u64 = 100;

/// The base64 in which an image's size is looked for. A JPEG's can follow a thumbnail.
const LONGEST_IMAGE_HEADER: usize = 256 * 1024;

/// A page of a PDF is billed as its text and as an image.
const TOKENS_PER_PAGE: u64 = 3000;

/// Used to estimate the pages of a PDF whose page list is compressed. The estimate is capped,
/// because large files consist mostly of images.
const BYTES_PER_PAGE: usize = 5000;
const MOST_GUESSED_PAGES: usize = 100;

/// 32 tokens per second at 64 kbit/s.
const AUDIO_BYTES_PER_TOKEN: usize = 250;

/// The text that precedes an inline image or file.
const ATTACHMENT_MARKS: [&str; 2] = [";base64,", "data\""];

/// The text that precedes the URL of an image that the provider fetches.
const LINK_MARKS: [&str; 2] = ["url\":\"http", "url\": \"http"];

/// Shorter base64 is counted as text.
const SHORTEST_ATTACHMENT: usize = 4096;

/// Estimates the tokens in `bytes` bytes of text.
pub fn tokens(bytes: usize) -> u64 {
    bytes.div_ceil(BYTES_PER_TOKEN) as u64
}

/// The estimate of a request's input.
#[derive(Debug, Default)]
pub struct Input {
    pub tokens: u64,
    /// The number of images, which may cost more than their estimate.
    pub images: u64,
    /// For each of them whose size is known, the most tokens for that size.
    pub sized_images: Vec<u64>,
    /// Whether it has inline audio or video, whose size in bytes says little about its length.
    pub has_audio: bool,
    pub has_video: bool,
}

/// Estimates the input of a request's body.
pub fn input(body: &str) -> Input {
    let (mut text_bytes, mut input) = (body.len(), Input::default());
    // `contains` is much faster than `match_indices`, and most requests have no attachment.
    for mark in ATTACHMENT_MARKS.into_iter().filter(|it| body.contains(it)) {
        for (at, _) in body.match_indices(mark) {
            let rest =
                body[at + mark.len()..].trim_start_matches([' ', '\n', '\r', '\t', ':', '"']);
            let (base64, length) = read_base64(rest.as_bytes());
            let before = String::from_utf8_lossy(&body.as_bytes()[at.saturating_sub(40)..at]);
            // A data URL within a text is billed as text, whatever its image's size.
            let is_member = mark != ";base64," || before.contains("url\"");
            let by_size = is_member.then(|| tokens_by_size(&base64)).flatten();
            if length >= SHORTEST_ATTACHMENT
                || base64.starts_with(b"JVBER")
                || mark == ";base64,"
                || by_size.is_some()
            {
                let after = rest[length..].chars().take_while(|it| *it != '}');
                let around: String = before.chars().chain(after.take(40)).collect();
                text_bytes = text_bytes.saturating_sub(length);
                input.add_attachment(&base64, &around, by_size);
            }
        }
    }
    for mark in LINK_MARKS.into_iter().filter(|it| body.contains(it)) {
        let is_image = |at: usize| {
            body.as_bytes()[at.saturating_sub(60)..at]
                .windows(5)
                .any(|it| it == b"image")
        };
        let images = body.match_indices(mark).filter(|(at, _)| is_image(*at));
        let images = images.count() as u64;
        input.images += images;
        input.tokens += images * TOKENS_PER_IMAGE;
    }
    input.tokens += tokens(text_bytes);
    input
}

/// Adds what providers bill beside the request: a chat template, often with a default system
/// prompt, and instructions for using tools. In a tiny prompt these are most of the input.
pub fn with_framing(tokens: u64, has_tools: bool) -> u64 {
    (tokens + 32).max(80) + if has_tools { 600 } else { 0 }
}

/// The base64 at the start of a JSON string, without escapes and padding, and its length as
/// written.
fn read_base64(json: &[u8]) -> (Vec<u8>, usize) {
    let (mut base64, mut at) = (Vec::new(), 0);
    loop {
        let (byte, length) = match json[at..] {
            [
                byte @ (b'A'..=b'Z' | b'a'..=b'z' | b'0'..=b'9' | b'+' | b'/'),
                ..,
            ] => (Some(byte), 1),
            // Google's Python client uses the URL-safe alphabet.
            [b'-', ..] => (Some(b'+'), 1),
            [b'_', ..] => (Some(b'/'), 1),
            [b'=', ..] => (None, 1),
            [b'\\', b'/', ..] => (Some(b'/'), 2),
            [b'\\', b'n' | b'r', ..] => (None, 2),
            [b'\\', b'u', b'0', b'0', b'2', b'B' | b'b', ..] => (Some(b'+'), 6),
            [b'\\', b'u', b'0', b'0', b'2', b'F' | b'f', ..] => (Some(b'/'), 6),
            _ => return (base64, at),
        };
        base64.extend(byte);
        at += length;
    }
}

impl Input {
    /// `around` is the surrounding text, which has the attachment's media type.
    fn add_attachment(&mut self, base64: &[u8], around: &str, by_size: Option<u64>) {
        let bytes = base64.len() / 4 * 3;
        self.tokens += if let Some(most) = by_size {
            self.images += 1;
            self.sized_images.push(most);
            TOKENS_PER_IMAGE.min(most)
        } else if base64.starts_with(b"JVBER") {
            let pdf = STANDARD_NO_PAD.decode(&base64[..base64.len() / 4 * 4]);
            pdf_pages(&pdf.unwrap_or_default()) as u64 * TOKENS_PER_PAGE
        } else if around.contains("audio") || around.contains("video") {
            self.has_audio |= around.contains("audio");
            self.has_video |= around.contains("video");
            (bytes / AUDIO_BYTES_PER_TOKEN) as u64
        } else if around.replace('\\', "").contains("text/") || around.contains("/json") {
            tokens(bytes)
        } else {
            self.images += 1;
            // A tiny image costs less.
            TOKENS_PER_IMAGE.min(base64.len() as u64)
        };
    }
}

/// The most tokens of an image on a model that bills by its size. `None` if it is no image, or one
/// of another format.
fn tokens_by_size(base64: &[u8]) -> Option<u64> {
    let header = &base64[..base64.len().min(LONGEST_IMAGE_HEADER) / 4 * 4];
    let size = imagesize::blob_size(&STANDARD_NO_PAD.decode(header).ok()?).ok()?;
    let [columns, rows] =
        [size.width, size.height].map(|it| (it as u64).div_ceil(PIXELS_PER_PATCH));
    // A JPEG with a height of 0 states it later.
    (columns > 0 && rows > 0).then(|| LEAST_IMAGE_TOKENS.max((columns + 1) * rows))
}

fn pdf_pages(pdf: &[u8]) -> usize {
    let names = || pdf.split(|byte| *byte == b'/');
    let is_page = |(key, value): &(&[u8], &[u8])| {
        key.trim_ascii() == b"Type"
            && value.starts_with(b"Page")
            && !value.get(4).is_some_and(u8::is_ascii_alphabetic)
    };
    let pages = names().zip(names().skip(1)).filter(is_page).count();
    match pages == 0 || names().any(|it| it.starts_with(b"ObjStm")) {
        true => (pdf.len() / BYTES_PER_PAGE)
            .clamp(1, MOST_GUESSED_PAGES)
            .max(pages),
        false => pages,
    }
}

/// The unit in which the input is reserved. A request that asks for caching may write all of its
/// input to the cache.
pub fn input_unit(body: &str) -> &'static str {
    let openai = ["\"prompt_cache_options\"", "\"prompt_cache_breakpoint\""];
    let is_openai = openai.iter().any(|it| body.contains(it));
    match is_openai || body.contains("\"cache_control\"") {
        true if is_openai && body.contains("\"12h\"") => "cache_write_12h_token",
        true if body.contains("\"1h\"") => "cache_write_1h_token",
        true => "cache_write_token",
        false => "input_token",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_openais_cache_is_held_for_12_hours() {
        let openai = r#"{"prompt_cache_options": {"ttl": "12h"}}"#;
        assert_eq!(input_unit(openai), "cache_write_12h_token");
        let anthropic = r#"{"cache_control": {"type": "ephemeral"}, "enum": ["12h"]}"#;
        assert_eq!(input_unit(anthropic), "cache_write_token");
        assert_eq!(input_unit(r#"{"enum": ["12h"]}"#), "input_token");
    }

    #[test]
    fn an_inline_image_is_measured_by_its_header() {
        let png = |side: u32| {
            let (start, side) = (b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR", side.to_be_bytes());
            STANDARD_NO_PAD.encode([&start[..], &side, &side, &[0; 9]].concat())
        };
        for (mark, side, expected) in [
            (r#""image_url": "data:image/png;base64,"#, 1, &[100][..]),
            (r#""url":"data:image/png;base64,"#, 4000, &[62_750]),
            (r#""data": ""#, 512, &[1056]),
            (r#""data": ""#, 0, &[]),
            (r#""text": "<img src=\"data:image/png;base64,"#, 1, &[]),
        ] {
            let found = input(&format!("{{{mark}{}\"}}", png(side)));
            assert_eq!(found.sized_images, expected, "{mark} {side}");
        }
    }

    #[test]
    fn an_inline_image_counts_the_same_whatever_its_size() {
        let image = "QUJD".repeat(100_000);
        for mark in ["\"url\":\"data:image/png;base64,", "\"data\": \""] {
            let tokens = input(&format!("{{{mark}{image}\"}}")).tokens;
            assert!((1600..1620).contains(&tokens), "{tokens}");
        }
        assert!(input(&format!("{{\"text\":\"{image}\"}}")).tokens > 130_000);
    }
}
