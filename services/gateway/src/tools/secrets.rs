//! A tool server's credentials, which are removed from everything that it returns.

use std::cmp::Reverse;

use reqwest::Url;
use serde_json::Value;

/// A shorter value would match ordinary words.
const SHORTEST: usize = 8;

/// Parts of the names of variables, headers, options and URL parameters that hold a credential.
const NAME_PARTS: [&str; 7] = [
    "auth",
    "cookie",
    "credential",
    "key",
    "pass",
    "secret",
    "token",
];

/// The values to remove, longest first.
#[derive(Clone, Default)]
pub struct Secrets(Vec<String>);

impl Secrets {
    pub fn add(&mut self, value: &str) {
        let whole = value.trim();
        // Also without a scheme such as "Bearer".
        let token = whole.split_once(' ').map(|(_, token)| token);
        for value in token.into_iter().chain([whole]) {
            if value.len() >= SHORTEST && !std::path::Path::new(whole).exists() {
                self.0.push(value.to_owned());
            }
        }
        self.0.sort_by_key(|it| Reverse(it.len()));
    }

    /// Adds the value if its name suggests a credential, and the credentials in a URL.
    pub fn add_setting(&mut self, name: &str, value: &str) {
        let name = name.to_lowercase();
        let name = name.replace("author_", "");
        if NAME_PARTS.iter().any(|part| name.contains(part)) {
            self.add(value);
        }
        if let Ok(url) = Url::parse(value) {
            self.add(url.password().unwrap_or_default());
            for (name, value) in url.query_pairs() {
                self.add_setting(&name, &value);
            }
        }
    }

    /// The text without credentials, and without null characters, which Postgres cannot store.
    pub fn redact(&self, text: &str) -> String {
        self.replace(text.replace('\0', ""))
    }

    pub fn redact_json(&self, value: &mut Value) {
        match value {
            Value::String(text) => *text = self.replace(std::mem::take(text)),
            Value::Array(items) => items.iter_mut().for_each(|it| self.redact_json(it)),
            Value::Object(members) => members.values_mut().for_each(|it| self.redact_json(it)),
            _ => {}
        }
    }

    fn replace(&self, text: String) -> String {
        let replace = |text: String, secret: &String| text.replace(secret, "[redacted]");
        self.0.iter().fold(text, replace)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_credential_with_spaces_is_removed_whole() {
        let mut secrets = Secrets::default();
        secrets.add("abcd efgh ijkl mnop");
        assert_eq!(secrets.redact("<abcd efgh ijkl mnop>"), "<[redacted]>");
    }
}
