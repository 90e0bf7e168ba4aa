//! API keys. An agent's key is `dva_<key id, 12>_<secret, 32>_<checksum, 6>`, all base62. A service
//! account's key begins with `dvs`, so that users and secret scanners can distinguish them.
//!
//! The checksum is the CRC-32 of everything before it, as in GitHub's tokens. It lets scanners and
//! the API reject a mistyped key without a query. Only the SHA-256 of a whole key is stored.

use rand::RngExt;
use sha2::{Digest, Sha256};

const KEY_ID_LEN: usize = 12;
const SECRET_LEN: usize = 32;
const CHECKSUM_LEN: usize = 6;
const BASE62: &[u8; 62] = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/// The kind of principal that owns a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Holder {
    Agent,
    /// A non-human account for automation.
    ServiceAccount,
}

impl Holder {
    const ALL: [Self; 2] = [Self::Agent, Self::ServiceAccount];

    /// The prefix of this holder's keys.
    pub const fn prefix(self) -> &'static str {
        match self {
            Self::Agent => "dva",
            Self::ServiceAccount => "dvs",
        }
    }
}

/// Why a string is not an API key. The error never contains the string itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    #[error(
        "API key must have the form <prefix>_<key id>_<secret>_<checksum>, with a prefix such as \
         dva or dvs"
    )]
    Malformed,
    #[error("API key has an invalid checksum: it was mistyped or truncated")]
    WrongChecksum,
}

/// The public part of a key with a correct format and checksum. The key may still be unknown or
/// revoked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiKey {
    pub holder: Holder,
    /// Identifies the key in lists and logs. Not secret.
    pub key_id: String,
}

/// Generates a key for an agent.
pub fn generate() -> String {
    generate_for(Holder::Agent)
}

/// Generates a key with a 190-bit secret, using a generator seeded by the operating system.
pub fn generate_for(holder: Holder) -> String {
    let mut rng = rand::rng();
    let body = format!(
        "{}_{}_{}",
        holder.prefix(),
        random_base62(&mut rng, KEY_ID_LEN),
        random_base62(&mut rng, SECRET_LEN)
    );
    let checksum = checksum(&body);
    format!("{body}_{checksum}")
}

/// Checks the format and checksum of a key.
///
/// # Errors
/// [`KeyError::Malformed`] or [`KeyError::WrongChecksum`].
pub fn parse(key: &str) -> Result<ApiKey, KeyError> {
    let parts: Vec<&str> = key.split('_').collect();
    let [prefix, key_id, secret, check] = parts[..] else {
        return Err(KeyError::Malformed);
    };
    let mut holders = Holder::ALL.into_iter();
    let holder = holders.find(|holder| holder.prefix() == prefix);
    let holder = holder.ok_or(KeyError::Malformed)?;
    let well_formed = is_base62(key_id, KEY_ID_LEN)
        && is_base62(secret, SECRET_LEN)
        && is_base62(check, CHECKSUM_LEN);
    if !well_formed {
        return Err(KeyError::Malformed);
    }
    if checksum(&key[..key.len() - CHECKSUM_LEN - 1]) != check {
        return Err(KeyError::WrongChecksum);
    }
    Ok(ApiKey {
        holder,
        key_id: key_id.to_owned(),
    })
}

/// Returns the SHA-256 of a whole key, which the database stores and compares.
pub fn sha256(key: &str) -> [u8; 32] {
    Sha256::digest(key.as_bytes()).into()
}

fn random_base62(rng: &mut impl rand::Rng, len: usize) -> String {
    (0..len)
        .map(|_| BASE62[rng.random_range(0..BASE62.len())] as char)
        .collect()
}

fn is_base62(text: &str, len: usize) -> bool {
    text.len() == len && text.bytes().all(|b| b.is_ascii_alphanumeric())
}

fn checksum(body: &str) -> String {
    let mut rest = crc32fast::hash(body.as_bytes()) as usize;
    let mut digits = [b'0'; CHECKSUM_LEN];
    for digit in digits.iter_mut().rev() {
        *digit = BASE62[rest % BASE62.len()];
        rest /= BASE62.len();
    }
    digits.iter().map(|&b| b as char).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_generated_key_parses_and_names_its_id() {
        let key = generate();
        let parsed = parse(&key).expect("a fresh key is well-formed");
        assert_eq!(parsed.key_id, key[4..16]);
        assert_eq!(key.len(), 3 + 1 + 12 + 1 + 32 + 1 + 6);
    }

    #[test]
    fn key_prefix_identifies_the_holder_kind() {
        for holder in Holder::ALL {
            let key = generate_for(holder);
            assert_eq!(parse(&key).map(|key| key.holder), Ok(holder));
            let other = match holder {
                Holder::Agent => key.replacen("dva", "dvs", 1),
                Holder::ServiceAccount => key.replacen("dvs", "dva", 1),
            };
            assert_eq!(parse(&other), Err(KeyError::WrongChecksum));
        }
    }

    #[test]
    fn two_keys_differ() {
        assert_ne!(generate(), generate());
    }

    #[test]
    fn every_single_typo_in_the_secret_is_refused() {
        let key = generate();
        for position in 17..49 {
            let mut typo = key.clone().into_bytes();
            typo[position] = if typo[position] == b'x' { b'y' } else { b'x' };
            let typo = String::from_utf8(typo).expect("still ascii");
            assert_eq!(parse(&typo), Err(KeyError::WrongChecksum));
        }
    }

    #[test]
    fn malformed_keys_are_refused() {
        for text in [
            "",
            "dva",
            "dva_a_b_c",
            "ghp_000000000000_x_y",
            "dva____",
            "é",
        ] {
            assert_eq!(parse(text), Err(KeyError::Malformed), "{text:?}");
        }
    }

    #[test]
    fn the_hash_is_sha256_of_the_whole_key() {
        assert_eq!(
            hex::encode(sha256("abc")),
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
        );
    }
}
