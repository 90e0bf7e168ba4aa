//! Secrets, and which answers and logs tell them.

use std::collections::{BTreeSet, HashMap};

use anyhow::{Context, Result};
use devart_core::api_key;
use serde_json::Value;

use super::database::Database;
use super::http::Answer;

/// What is stored of secrets, or is one, by the names of columns.
const STORED: &str = "
    select format('%I.%I', n.nspname, c.relname), a.attname::text
    from pg_attribute a
    join pg_class c on c.oid = a.attrelid and c.relkind in ('r', 'p')
    join pg_namespace n on n.oid = c.relnamespace and n.nspname in ('auth', 'devart_private')
    where a.attnum > 0 and not a.attisdropped
      and a.attname ~ '(sha256|_hash|password|sealed|secret|lease_token)$'";

const UNSEALED: &str = "devart_private.unseal_lease_token(lease_token)";

/// Members of answers to changes that show something new, once, to who made it.
const NEW: [&str; 3] = ["api_key", "access_token", "refresh_token"];

/// Secrets by what they are.
#[derive(Default)]
pub struct Secrets(Vec<(String, String)>);

impl Secrets {
    pub fn add(&mut self, name: &str, secret: &str) {
        self.0.push((name.to_owned(), secret.to_owned()));
    }

    /// Adds a member of an answer.
    pub fn add_from(&mut self, answer: &Value, member: &str) -> Result<String> {
        let secret = answer[member].as_str().context("a secret")?;
        self.add(member, secret);
        Ok(secret.to_owned())
    }

    /// Adds what the database has of secrets at this moment.
    pub async fn add_stored(&mut self, db: &Database) -> Result<()> {
        let columns: Vec<(String, String)> = sqlx::query_as(STORED).fetch_all(&db.owner).await?;
        for (table, column) in columns {
            let value = match (table.as_str(), column.as_str()) {
                // It is sealed, as in the row of its task.
                ("devart_private.sandbox_identities", "lease_token") => UNSEALED,
                _ => &column,
            };
            let values =
                format!("select {value}::text from {table} where length({value}::text) > 10");
            let values = sqlx::query_scalar::<_, String>(sqlx::AssertSqlSafe(values));
            for value in values.fetch_all(&db.owner).await? {
                let value = value.trim_start_matches("\\x");
                self.add(&format!("{table}.{column}"), value);
            }
        }
        Ok(())
    }

    /// Whether there is one whose name ends with this.
    pub fn has(&self, name: &str) -> bool {
        self.0.iter().any(|(known, _)| known.ends_with(name))
    }

    /// Those that are in a text, by name: the failure of a test must not tell them again.
    pub fn in_text(&self, text: &str) -> BTreeSet<String> {
        let told = self.0.iter().filter(|(_, secret)| text.contains(secret));
        told.map(|(name, _)| name.clone()).collect()
    }

    /// The same, and others of their kinds.
    pub fn told_by(&self, text: &str) -> BTreeSet<String> {
        let others = words(text).filter_map(kind_of).map(str::to_owned);
        self.in_text(text).into_iter().chain(others).collect()
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    let is_part = |letter: char| letter.is_ascii_alphanumeric() || "_-.$".contains(letter);
    text.split(move |letter: char| !is_part(letter))
}

/// What a word is that nobody should read, whosever it is.
fn kind_of(word: &str) -> Option<&'static str> {
    let is_token = word.starts_with("eyJ") && word.matches('.').count() == 2;
    match word {
        _ if api_key::parse(word).is_ok() => Some("an API key"),
        _ if word.starts_with("$argon2") => Some("a password's hash"),
        _ if is_token => Some("a token"),
        _ => None,
    }
}

/// Answers that are kept until all are there, since each change stores other secrets.
#[derive(Default)]
pub struct Answers(Vec<(String, String)>);

impl Answers {
    /// Keeps the answer to whoever asked this. What a change shows because it is new does not count.
    pub fn keep(&mut self, method: &str, asked: String, answer: &Answer) {
        let mut text = format!("{:?} {}", answer.headers, answer.text);
        if method != "GET" {
            let new = NEW.iter().filter_map(|name| answer.body[name].as_str());
            text = new.fold(text, |text, new| text.replace(new, ""));
        }
        self.0.push((asked, text));
    }

    /// Which of them tell what: of these secrets, of what is stored by now, or of any of their kinds.
    pub async fn told(&self, db: &Database, secrets: &Secrets) -> Result<BTreeSet<String>> {
        let mut stored = Secrets::default();
        stored.add_stored(db).await?;
        // There are thousands of both: each word is looked up, instead of each secret looked for.
        let stored: HashMap<&str, &str> = stored
            .0
            .iter()
            .map(|(name, secret)| (secret.as_str(), name.as_str()))
            .collect();
        let mut told = BTreeSet::new();
        for (asked, text) in &self.0 {
            // Bytes are written as \x and digits.
            let hashes = words(text).filter_map(|word| stored.get(word.trim_start_matches('x')));
            let hashes = hashes.map(|name| (*name).to_owned());
            let all = secrets.told_by(text).into_iter().chain(hashes);
            told.extend(all.map(|secret| format!("{asked}: {secret}")));
        }
        Ok(told)
    }
}
