//! Fingerprints, with which the gateway finds a runner's secrets in a request. The runner appends
//! them to a task's gateway token, so the gateway neither learns a secret nor stores anything.

use std::fmt;
use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;
use sha2::{Digest, Sha256};

/// Replaces a secret in a model's input. Unlike `[token]`, it does not occur in ordinary code.
pub const MASK: &str = "[devart:masked]";
/// A shorter value could occur in any text.
pub const MIN_BYTES: usize = 8;
/// With this many, the token still fits into the 8 kB that proxies allow for a header.
pub const MAX_FINGERPRINTS: usize = 256;
/// Begins the encoded fingerprints.
const VERSION: &str = "01";

/// A task's tokens differ in each attempt. They are found by their form, so that a replayed request
/// and a continued session are masked in the same way as before.
static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new("dv[gt]_[0-9a-f]{32}_[0-9A-Za-z_]{32,}").expect("the pattern is valid")
});

/// Whether the gateway masks this secret without a fingerprint.
pub fn is_task_token(secret: &str) -> bool {
    TOKEN
        .find(secret)
        .is_some_and(|it| it.len() == secret.len())
}

/// A search has taken more steps than it was allowed.
#[derive(Debug)]
pub struct TooCostly;

struct Fingerprint {
    /// A short hash of the secret's last bytes, which can be computed at every position of a text.
    anchor: u16,
    length: u16,
    digest: [u8; 8],
}

/// The secrets of one task.
pub struct Fingerprints {
    salt: [u8; 16],
    /// Sorted by anchor.
    all: Vec<Fingerprint>,
}

impl Fingerprints {
    /// `salt` is the task's id. The first [`MAX_FINGERPRINTS`] secrets count.
    pub fn of(secrets: &[String], salt: [u8; 16]) -> Self {
        let fingerprint = |secret: &String| {
            let bytes = &secret.as_bytes()[..secret.len().min(u16::MAX.into())];
            Some(Fingerprint {
                anchor: anchor(*bytes.last_chunk()?),
                length: bytes.len().try_into().ok()?,
                digest: digest(&salt, bytes),
            })
        };
        let others = secrets.iter().filter(|it| !is_task_token(it));
        Self::sorted(others.filter_map(fingerprint).take(MAX_FINGERPRINTS), salt)
    }

    /// Reads what `to_string` has written.
    pub fn parse(text: &str, salt: [u8; 16]) -> Option<Self> {
        let bytes = hex::decode(text.strip_prefix(VERSION)?).ok()?;
        let (entries, rest) = bytes.as_chunks::<12>();
        let fingerprint = |&[a, b, c, d, digest @ ..]: &[u8; 12]| Fingerprint {
            anchor: u16::from_be_bytes([a, b]),
            length: u16::from_be_bytes([c, d]),
            digest,
        };
        (rest.is_empty() && entries.len() <= MAX_FINGERPRINTS)
            .then(|| Self::sorted(entries.iter().map(fingerprint), salt))
    }

    fn sorted(all: impl Iterator<Item = Fingerprint>, salt: [u8; 16]) -> Self {
        let mut all = Vec::from_iter(all);
        all.sort_by_key(|it| it.anchor);
        Self { salt, all }
    }

    /// The text with [`MASK`] for each secret and task token, or `None` if it has neither. The
    /// client chooses both the fingerprints and the text, so `allowance` limits the bytes to hash.
    pub fn mask(&self, text: &str, allowance: &mut usize) -> Result<Option<String>, TooCostly> {
        let mut spans = self.find(text.as_bytes(), allowance)?;
        spans.extend(TOKEN.find_iter(text).map(|it| it.range()));
        if spans.is_empty() {
            return Ok(None);
        }
        spans.sort_by_key(|it| it.start);
        let (mut masked, mut end) = (String::new(), 0);
        for span in spans {
            let start = text.floor_char_boundary(span.start);
            // Overlapping secrets share a mask.
            if start >= end {
                masked.extend([&text[end..start], MASK]);
            }
            end = end.max(text.ceil_char_boundary(span.end));
        }
        Ok(Some(masked + &text[end..]))
    }

    fn find(&self, text: &[u8], allowance: &mut usize) -> Result<Vec<Range<usize>>, TooCostly> {
        let mut spans = Vec::new();
        if self.all.is_empty() {
            return Ok(spans);
        }
        for (end, last) in (MIN_BYTES..).zip(text.array_windows()) {
            let anchor = anchor(*last);
            let first = self.all.partition_point(|it| it.anchor < anchor);
            for candidate in self.all[first..]
                .iter()
                .take_while(|it| it.anchor == anchor)
            {
                let length = usize::from(candidate.length);
                *allowance = allowance.checked_sub(length.max(64)).ok_or(TooCostly)?;
                if let Some(start) = end.checked_sub(length)
                    && digest(&self.salt, &text[start..end]) == candidate.digest
                {
                    spans.push(start..end);
                }
            }
        }
        Ok(spans)
    }
}

impl fmt::Display for Fingerprints {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(VERSION)?;
        self.all.iter().try_for_each(|it| {
            let digest = hex::encode(it.digest);
            write!(formatter, "{:04x}{:04x}{digest}", it.anchor, it.length)
        })
    }
}

/// Fibonacci hashing.
fn anchor(last: [u8; MIN_BYTES]) -> u16 {
    (u64::from_le_bytes(last).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 48) as u16
}

fn digest(salt: &[u8; 16], secret: &[u8]) -> [u8; 8] {
    let whole = Sha256::new_with_prefix(salt)
        .chain_update(secret)
        .finalize();
    std::array::from_fn(|index| whole[index])
}
