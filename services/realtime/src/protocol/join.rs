//! Parses the subscriptions of a channel join.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use serde::Deserialize;
use serde_json::{Value, json};

/// The limit per channel, because every change is matched against each binding.
const MOST_BINDINGS: usize = 100;

/// Supabase's default and maximum for `postgres_changes_options.timeout`, in milliseconds.
const DEFAULT_WAIT_MS: f64 = 15_000.0;
const MAX_WAIT_MS: f64 = 20_000.0;

/// The payload of `phx_join`.
#[derive(Debug)]
pub struct Join {
    pub bindings: Vec<Binding>,
    /// The user's or agent's token. If absent, the connection's key is used.
    pub access_token: Option<String>,
    /// If set, the join fails unless all bindings are subscribed within this time.
    pub wait: Option<Duration>,
}

/// A subscription to one kind of change: an entry of `postgres_changes`.
#[derive(Debug, Clone)]
pub struct Binding {
    /// A hash of the entry, so that clients with the same entry can share a message.
    pub id: u64,
    /// `None` for all events.
    pub event: Option<Happening>,
    pub schema: String,
    /// `*` for all tables of the schema.
    pub table: String,
    pub filter: Option<String>,
    /// The selected columns, or `None` for all.
    pub select: Option<Vec<String>>,
    /// The entry as the client sent it.
    entry: Value,
}

/// The kind of a row change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Happening {
    Insert,
    Update,
    Delete,
}

impl Happening {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Insert => "INSERT",
            Self::Update => "UPDATE",
            Self::Delete => "DELETE",
        }
    }

    fn parse(event: &str) -> anyhow::Result<Option<Self>> {
        let all = [Self::Insert, Self::Update, Self::Delete];
        let found = all
            .into_iter()
            .find(|it| it.as_str().eq_ignore_ascii_case(event));
        ensure!(
            event == "*" || found.is_some(),
            "event must be *, INSERT, UPDATE or DELETE"
        );
        Ok(found)
    }
}

#[derive(Deserialize)]
struct Payload {
    #[serde(default)]
    config: Option<Config>,
    #[serde(default)]
    access_token: Option<String>,
}

#[derive(Default, Deserialize)]
struct Config {
    #[serde(default)]
    postgres_changes: Option<Vec<Value>>,
    #[serde(default)]
    postgres_changes_options: Value,
}

#[derive(Deserialize)]
struct Entry {
    event: String,
    schema: Option<String>,
    table: Option<String>,
    filter: Option<String>,
    select: Option<Vec<String>>,
}

impl Join {
    /// Parses a payload, ignoring unknown fields.
    ///
    /// # Errors
    /// When it is invalid. The message is meant for the client.
    pub fn read(payload: &Value) -> anyhow::Result<Self> {
        let payload =
            Payload::deserialize(payload).context("the payload of phx_join is invalid")?;
        let config = payload.config.unwrap_or_default();
        let entries = config.postgres_changes.unwrap_or_default();
        if entries.len() > MOST_BINDINGS {
            bail!("a channel may have at most {MOST_BINDINGS} postgres_changes entries");
        }
        let options = &config.postgres_changes_options;
        let wait = (options["wait"] == true && !entries.is_empty()).then(|| {
            let asked = options["timeout"].as_f64().filter(|it| *it > 0.0);
            Duration::from_secs_f64(asked.unwrap_or(DEFAULT_WAIT_MS).min(MAX_WAIT_MS) / 1000.0)
        });
        let bindings = entries.into_iter().map(Binding::read);
        Ok(Self {
            bindings: bindings.collect::<anyhow::Result<_>>()?,
            access_token: payload.access_token,
            wait,
        })
    }

    /// The reply to an admitted join. The client compares its entries with its own.
    pub fn response(bindings: &[Binding]) -> Value {
        let entries: Vec<_> = bindings.iter().map(Binding::answer).collect();
        json!({ "postgres_changes": entries })
    }
}

impl Binding {
    fn read(entry: Value) -> anyhow::Result<Self> {
        let read = Entry::deserialize(&entry).context("an entry of postgres_changes is invalid")?;
        let mut hasher = DefaultHasher::new();
        entry.to_string().hash(&mut hasher);
        let given = |text: Option<String>| text.filter(|it| !it.is_empty());
        Ok(Self {
            // Fits in a JavaScript number, and is never zero.
            id: (hasher.finish() >> 12) | 1,
            event: Happening::parse(&read.event)?,
            schema: given(read.schema).unwrap_or_else(|| "public".to_owned()),
            table: given(read.table).unwrap_or_else(|| "*".to_owned()),
            filter: given(read.filter),
            select: read.select.filter(|it| !it.is_empty()),
            entry,
        })
    }

    fn answer(&self) -> Value {
        let mut answer = self.entry.clone();
        answer["id"] = json!(self.id);
        answer
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn join(entries: &Value) -> anyhow::Result<Join> {
        Join::read(&json!({"config": {"postgres_changes": entries, "presence": {}}, "new": 1}))
    }

    #[test]
    fn bindings_are_echoed_with_an_id() {
        let entries = json!([
            {"event": "*", "schema": "devart", "table": "tasks", "filter": "status=eq.TODO"},
            {"event": "INSERT", "schema": "devart"},
            {"event": "INSERT", "schema": "devart"},
        ]);
        let bindings = join(&entries).expect("valid").bindings;
        assert_eq!(bindings[1].table, "*");
        assert_eq!(bindings[1].event, Some(Happening::Insert));
        let response = Join::response(&bindings);
        let mut answered = response["postgres_changes"]
            .as_array()
            .expect("a list")
            .clone();
        let ids: Vec<_> = answered
            .iter_mut()
            .map(|it| it.as_object_mut().expect("an object").remove("id"))
            .collect();
        assert_eq!(Value::from(answered), entries);
        assert_eq!(ids[1], ids[2]);
        assert_ne!(ids[0], ids[1]);
    }

    #[test]
    fn invalid_bindings_are_refused() {
        for entries in [
            json!([{"event": "TRUNCATE", "schema": "devart"}]),
            json!([{"schema": "devart"}]),
            json!([7]),
            json!("*"),
            Value::from(vec![json!({"event": "*"}); MOST_BINDINGS + 1]),
        ] {
            assert!(join(&entries).is_err(), "{entries}");
        }
        for payload in [json!({}), json!({"config": null, "access_token": null})] {
            assert!(Join::read(&payload).expect("valid").bindings.is_empty());
        }
    }
}
