//! Password hashing with Argon2id, in PHC string format. Each hash takes 19 MiB and tens of
//! milliseconds of CPU, so the API limits their concurrency (services/api/base/src/password.rs).

use std::ops::RangeInclusive;
use std::sync::LazyLock;

use argon2::Argon2;
use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher, PasswordVerifier};

/// The allowed password lengths, in characters.
pub const LENGTHS: RangeInclusive<usize> = 8..=1_000;

/// Checked when there is no account, so that timing does not reveal whether one exists.
static NOBODYS_HASH: LazyLock<Option<String>> = LazyLock::new(|| hash("nobody's password").ok());

/// Whether a password's length is within [`LENGTHS`].
pub fn has_right_length(password: &str) -> bool {
    LENGTHS.contains(&password.chars().count())
}

/// Hashes a password for storage.
///
/// # Errors
/// When there is not enough memory.
pub fn hash(password: &str) -> anyhow::Result<String> {
    let hash = Argon2::default().hash_password(password.as_bytes());
    let hash = hash.map_err(|error| anyhow::anyhow!("hashing the password: {error}"))?;
    Ok(hash.to_string())
}

/// Whether the password matches the stored hash. Always false if there is no hash.
pub fn matches(password: &str, stored: Option<&str>) -> bool {
    let account_exists = stored.is_some();
    let Some(hash) = stored.or(NOBODYS_HASH.as_deref()) else {
        return false;
    };
    let Ok(hash) = PasswordHash::new(hash) else {
        tracing::error!("a stored password hash is not in PHC string format");
        return false;
    };
    let matched = Argon2::default().verify_password(password.as_bytes(), &hash);
    account_exists && matched.is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_right_password_matches() {
        let stored = hash("correct horse").expect("hashed");
        assert!(stored.starts_with("$argon2id$"));
        assert!(matches("correct horse", Some(&stored)));
        assert!(!matches("wrong horse", Some(&stored)));
    }

    #[test]
    fn without_an_account_or_with_a_broken_hash_nothing_matches() {
        assert!(!matches("nobody's password", None));
        assert!(!matches("x", Some("plain")));
    }

    #[test]
    fn a_password_is_counted_in_characters() {
        assert!(has_right_length("üüüüüüüü"));
        assert!(!has_right_length("üüüüüüü"));
        assert!(!has_right_length(&"x".repeat(1_001)));
    }
}
