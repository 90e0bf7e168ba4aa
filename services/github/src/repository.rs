//! A repository name that is safe to use in a URL path.

use std::fmt;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Deserializer, de};

/// Everything except the unreserved URL characters.
const SPECIAL: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~');

/// `owner/name`.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Repository(String);

impl Repository {
    pub fn owner(&self) -> &str {
        self.0.split('/').next().unwrap_or_default()
    }

    /// The name without its owner.
    pub fn name(&self) -> &str {
        self.0.rsplit('/').next().unwrap_or_default()
    }

    /// Returns `None` unless the text is `owner/name` with two plain path segments.
    pub fn parse(text: &str) -> Option<Self> {
        let (owner, name) = text.split_once('/')?;
        let is_plain = |part: &str| {
            let is_known = |it: char| it.is_ascii_alphanumeric() || "._-".contains(it);
            !matches!(part, "" | "." | "..") && part.chars().all(is_known)
        };
        (is_plain(owner) && is_plain(name)).then(|| Self(text.to_owned()))
    }
}

impl fmt::Display for Repository {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Repository {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let repository = Self::parse(&text);
        repository.ok_or_else(|| de::Error::custom(format!("invalid repository name: {text}")))
    }
}

/// Percent-encodes a URL component.
pub fn encoded(text: &str) -> String {
    utf8_percent_encode(text, SPECIAL).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repository_name_that_alters_the_url_is_refused() {
        for text in ["octo-org/hello.world", "a/_"] {
            assert!(Repository::parse(text).is_some(), "{text}");
        }
        for text in [
            "", "a", "a/", "/a", "a/b/c", "a/..", "../a", "a/b?c", "a/b#c", "a/b%2fc", "a b/c",
        ] {
            assert!(Repository::parse(text).is_none(), "{text}");
        }
    }
}
