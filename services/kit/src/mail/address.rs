//! Validates email addresses.

use lettre::Address;

/// SMTP's maximum address length.
const LONGEST: usize = 254;

/// Returns the address in lowercase, as accounts store it, or `None` if it is invalid. The input
/// must be visible ASCII, which prevents header injection and lookalike addresses.
pub fn address(text: &str) -> Option<String> {
    let text = text.trim().to_ascii_lowercase();
    let is_plain = text.len() <= LONGEST && text.bytes().all(|byte| byte.is_ascii_graphic());
    (is_plain && text.parse::<Address>().is_ok()).then_some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_is_lowercased() {
        assert_eq!(
            address(" Ada@Example.org").as_deref(),
            Some("ada@example.org")
        );
        assert!(address("admin@devart.local").is_some());
    }

    #[test]
    fn address_with_extra_syntax_is_refused() {
        for text in [
            "",
            "ada",
            "@example.org",
            "ada@",
            "ada@example.org\r\nBcc: eve@example.org",
            "ada@example.org, eve@example.org",
            "Ada <ada@example.org>",
            "ada@example.org\0",
            "\u{430}da@example.org",
            // Elsewhere the lowercase of these is an i, and a k.
            "\u{130}da@example.org",
            "\u{212a}ate@example.org",
            &format!("{}@example.org", "a".repeat(250)),
        ] {
            assert_eq!(address(text), None, "{text:?}");
        }
    }
}
