//! The headers that a provider gets with every request, in place of the client's.

use axum::http::{HeaderMap, HeaderName, HeaderValue};

/// The headers that the gateway sets itself.
const RESERVED: [&str; 6] = [
    "authorization",
    "content-encoding",
    "content-length",
    "content-type",
    "host",
    "transfer-encoding",
];

/// A header that is a list, to which the client and the gateway add their own entries.
const ADDITIVE: &str = "anthropic-beta";

pub struct FixedHeaders(HeaderMap);

impl FixedHeaders {
    /// Reads `NAME=VALUE` pairs, separated by commas. The error repeats no value.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut headers = HeaderMap::new();
        for pair in text.split(',').filter(|it| !it.trim().is_empty()) {
            let header = pair.split_once('=').and_then(|(name, value)| {
                let name = HeaderName::try_from(name.trim()).ok()?;
                Some((name, HeaderValue::from_bytes(value.trim().as_bytes()).ok()?))
            });
            let (name, mut value) =
                header.ok_or("must be NAME=VALUE pairs, separated by commas")?;
            if RESERVED.contains(&name.as_str()) {
                return Err(format!("cannot set {name}"));
            }
            value.set_sensitive(true);
            headers.append(name, value);
        }
        Ok(Self(headers))
    }

    pub fn apply(&self, headers: &mut HeaderMap) {
        for name in self.0.keys().filter(|it| *it != ADDITIVE) {
            headers.remove(name);
        }
        for (name, value) in &self.0 {
            headers.append(name, value.clone());
        }
    }

    /// The values that are credentials, going by their names.
    pub fn secrets(&self) -> impl Iterator<Item = &str> {
        let is_secret = |name: &str| {
            ["auth", "key", "secret", "token"]
                .iter()
                .any(|it| name.contains(it))
        };
        let secrets = self.0.iter().filter(move |it| is_secret(it.0.as_str()));
        secrets.filter_map(|it| it.1.to_str().ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_may_be_any_text() {
        let headers = FixedHeaders::parse("X-Title=Bäckerei").expect("headers");
        assert_eq!(headers.0["x-title"].as_bytes(), "Bäckerei".as_bytes());
    }
}
