//! Sort keys for semantic versions (semver.org), which Postgres can store in a column.

/// The maximum length of a version.
const MOST_BYTES: usize = 100;

/// The tag bytes that begin each part of the key. The end of a pre-release sorts before any further
/// identifier, numbers sort before words, and a release sorts after its pre-releases.
const END: u8 = 0;
const NUMBER: u8 = 1;
const WORD: u8 = 2;
const RELEASE: u8 = 3;

/// Returns bytes that sort in version order: `1.2.0-rc.1` < `1.2.0` < `1.10.0`.
///
/// Returns `None` for an invalid version. Build metadata (`1.0.0+linux`) is rejected too, because
/// two versions that differ only in metadata would have equal precedence.
pub fn precedence(version: &str) -> Option<Vec<u8>> {
    if version.len() > MOST_BYTES {
        return None;
    }
    let (release, before_it) = match version.split_once('-') {
        Some((release, before_it)) => (release, Some(before_it)),
        None => (version, None),
    };
    let numbers = release
        .split('.')
        .map(number)
        .collect::<Option<Vec<u64>>>()?;
    let mut key: Vec<u8> = numbers.iter().copied().flat_map(u64::to_be_bytes).collect();
    match before_it {
        None => key.push(RELEASE),
        Some(parts) => add_parts(&mut key, parts)?,
    }
    (numbers.len() == 3).then_some(key)
}

/// Parses a number without leading zeros, as semver requires.
fn number(text: &str) -> Option<u64> {
    let is_written_so = text == "0" || !text.starts_with(['0', '+']);
    text.parse().ok().filter(|_| is_written_so)
}

fn add_parts(key: &mut Vec<u8>, parts: &str) -> Option<()> {
    for part in parts.split('.') {
        let is_word_byte = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
        if part.is_empty() || !part.bytes().all(is_word_byte) {
            return None;
        }
        if part.bytes().all(|byte| byte.is_ascii_digit()) {
            key.push(NUMBER);
            key.extend(number(part)?.to_be_bytes());
        } else {
            key.push(WORD);
            key.extend(part.bytes());
            key.push(END);
        }
    }
    key.push(END);
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_in_the_order_of_semver() {
        // The last seven are the example of semver.org, paragraph 11.
        let in_order = [
            "0.0.1",
            "0.9.10",
            "0.10.0",
            "1.0.0-alpha",
            "1.0.0-alpha.1",
            "1.0.0-alpha.beta",
            "1.0.0-beta",
            "1.0.0-beta.2",
            "1.0.0-beta.11",
            "1.0.0-rc.1",
            "1.0.0",
            "1.0.1-0",
            "18446744073709551615.0.0",
        ];
        let keys = in_order.map(|version| precedence(version).expect("a version"));
        assert!(keys.is_sorted_by(|left, right| left < right));
    }

    #[test]
    fn invalid_semver_has_no_sort_order() {
        for text in [
            "",
            "1",
            "1.0",
            "1.0.0.0",
            "v1.0.0",
            "01.0.0",
            "1.0.+1",
            "1.0.0-",
            "1.0.0-a..b",
            "1.0.0-01",
            "1.0.0+linux",
            "1.0.0-ä",
            " 1.0.0",
            "1.0.0\n",
            "-1.0.0",
            "18446744073709551616.0.0",
        ] {
            assert_eq!(precedence(text), None, "{text}");
        }
        assert_eq!(precedence(&format!("1.0.0-{}", "a".repeat(100))), None);
    }
}
