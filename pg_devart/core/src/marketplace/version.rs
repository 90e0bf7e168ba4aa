//! Sort keys for semantic versions (semver.org), which Postgres can store in a column.

use semver::Version;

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
    let version = Version::parse(version).ok();
    let version = version.filter(|it| it.build.is_empty())?;
    let numbers = [version.major, version.minor, version.patch];
    let mut key: Vec<u8> = numbers.into_iter().flat_map(u64::to_be_bytes).collect();
    if version.pre.is_empty() {
        key.push(RELEASE);
        return Some(key);
    }
    for part in version.pre.split('.') {
        if part.bytes().all(|byte| byte.is_ascii_digit()) {
            key.push(NUMBER);
            key.extend(part.parse::<u64>().ok()?.to_be_bytes());
        } else {
            key.push(WORD);
            key.extend(part.bytes());
            key.push(END);
        }
    }
    key.push(END);
    Some(key)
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
