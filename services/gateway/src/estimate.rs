//! Token counts without a tokenizer, for holds and for calls whose provider reported no usage.

/// English prose has about four bytes per token; code, JSON and other scripts have fewer.
const BYTES_PER_TOKEN: usize = 3;

/// Providers scale an image down to about this many tokens.
const TOKENS_PER_ATTACHMENT: u64 = 1600;

/// What precedes an inline image or file.
const ATTACHMENT_MARKS: [&str; 3] = [";base64,", "\"data\":\"", "\"data\": \""];

/// Shorter base64 is counted as text.
const SHORTEST_ATTACHMENT: usize = 4096;

/// The tokens in so many bytes of text.
pub fn tokens(bytes: usize) -> u64 {
    bytes.div_ceil(BYTES_PER_TOKEN) as u64
}

/// The input tokens of a request's body.
pub fn input_tokens(body: &str) -> u64 {
    let (mut text_bytes, mut attachments) = (body.len(), 0);
    // `contains` is much faster than `match_indices`, and most requests have no attachment.
    for mark in ATTACHMENT_MARKS.into_iter().filter(|it| body.contains(it)) {
        for (at, _) in body.match_indices(mark) {
            let rest = body.as_bytes()[at + mark.len()..].iter();
            let is_base64 = |byte: &&u8| byte.is_ascii_alphanumeric() || b"+/=".contains(byte);
            let length = rest.take_while(is_base64).count();
            if length >= SHORTEST_ATTACHMENT {
                text_bytes = text_bytes.saturating_sub(length);
                attachments += 1;
            }
        }
    }
    tokens(text_bytes) + attachments * TOKENS_PER_ATTACHMENT
}

/// The unit to hold the input in: a request that asks for caching may write all of it.
pub fn input_unit(body: &str) -> &'static str {
    match body.contains("\"cache_control\"") {
        true if body.contains("\"1h\"") => "cache_write_1h_token",
        true => "cache_write_token",
        false => "input_token",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_inline_image_counts_the_same_whatever_its_size() {
        let image = "QUJD".repeat(100_000);
        for mark in ["\"url\":\"data:image/png;base64,", "\"data\": \""] {
            let tokens = input_tokens(&format!("{{{mark}{image}\"}}"));
            assert!((1600..1620).contains(&tokens), "{tokens}");
        }
        assert!(input_tokens(&format!("{{\"text\":\"{image}\"}}")) > 130_000);
    }
}
