//! Validates names on the command line: one line, without control characters.

/// The maximum length of a name, in characters.
const LONGEST: usize = 200;

/// A clap parser for a name.
pub fn name(text: &str) -> Result<String, String> {
    line(text, LONGEST)
}

/// A clap parser for a single line of at most `longest` characters.
pub fn line(text: &str, longest: usize) -> Result<String, String> {
    if text.trim().is_empty() {
        return Err("it must not be empty".to_owned());
    }
    if text.chars().any(is_unprintable) {
        return Err("it must not contain line breaks or other control characters".to_owned());
    }
    if text.chars().count() > longest {
        return Err(format!("it must have at most {longest} characters"));
    }
    Ok(text.to_owned())
}

/// A clap parser for an email address.
pub fn email(text: &str) -> Result<String, String> {
    let text = name(text)?;
    let is_address = text
        .split_once('@')
        .is_some_and(|(user, host)| !user.is_empty() && !host.is_empty());
    if !is_address || text.contains(char::is_whitespace) {
        return Err("it must be an email address, such as name@example.org".to_owned());
    }
    Ok(text)
}

/// A clap parser for a new account's email address, which must be valid for signing in.
pub fn new_email(text: &str) -> Result<String, String> {
    let address = devart_kit::mail::address(text);
    address.ok_or_else(|| "it must be an email address, such as name@example.org".to_owned())
}

/// Whether `c` is a control character, or a line or paragraph separator.
fn is_unprintable(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}' | '\u{2029}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_one_line() {
        for text in [
            "a\nb",
            "a\rb",
            "\n",
            "",
            " ",
            "a\u{1b}[31m",
            "a\u{85}b",
            "a\u{2028}b",
        ] {
            assert!(name(text).is_err(), "{text:?}");
        }
        assert!(name(&"ü".repeat(201)).is_err());
        for text in ["a", "Ünal's agent no. 7", &"ü".repeat(200)] {
            assert_eq!(name(text).as_deref(), Ok(text));
        }
    }

    #[test]
    fn email_address_needs_two_parts_and_no_spaces() {
        for text in ["a", "@b", "a@", "a b@c", "a@b\n"] {
            assert!(email(text).is_err(), "{text:?}");
        }
        assert!(email("a@b").is_ok());
        assert!(email("\u{fc}nal@example.org").is_ok());
        assert!(new_email("\u{fc}nal@example.org").is_err());
        assert_eq!(
            new_email("Ada@Example.org").as_deref(),
            Ok("ada@example.org")
        );
    }
}
