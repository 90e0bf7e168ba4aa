//! `devart outbox`: list, replay and purge pending and dead-lettered messages.

use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use serde::Deserialize;
use serde_json::{Value, json};
use sqlx::Connection;
use time::OffsetDateTime;

use crate::names;
use crate::remote::Remote;
use crate::table::{self, Format};

/// The subcommands of `devart outbox`.
#[derive(Debug, Subcommand)]
pub enum Outbox {
    /// List topics, or individual messages with --topic or --buried
    List(List),
    /// Redeliver dead letters: by ID, by topic, or all
    Replay(Replay),
    /// Delete dead letters, or any messages by ID
    Purge(Purge),
}

/// The arguments of `devart outbox list`.
#[derive(Debug, Args)]
pub struct List {
    /// List the messages of this topic
    #[arg(long, value_parser = names::name)]
    topic: Option<String>,
    /// List only dead letters
    #[arg(long)]
    buried: bool,
    /// Maximum number of messages
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(i32).range(1..))]
    limit: i32,
    #[command(flatten)]
    format: Format,
}

/// The arguments of `devart outbox replay`.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub struct Replay {
    /// IDs of dead letters
    ids: Vec<i64>,
    /// All dead letters of this topic
    #[arg(long, value_parser = names::name)]
    topic: Option<String>,
    /// All dead letters
    #[arg(long)]
    all: bool,
}

/// The arguments of `devart outbox purge`.
#[derive(Debug, Args)]
pub struct Purge {
    /// Ids of messages, whatever their state
    #[arg(required_unless_present = "buried", conflicts_with_all = ["buried", "topic"])]
    ids: Vec<i64>,
    /// All dead letters
    #[arg(long)]
    buried: bool,
    /// Only those of this topic
    #[arg(long, requires = "buried", value_parser = names::name)]
    topic: Option<String>,
}

/// Runs the command.
pub async fn run(command: Outbox) -> Result<()> {
    match command {
        Outbox::List(it) if it.topic.is_some() || it.buried || it.format.json => {
            messages(&Remote::to_operate(true).await?, &it).await
        }
        Outbox::List(_) => topics(&Remote::to_operate(true).await?).await,
        Outbox::Replay(it) => replay(&Remote::to_operate(false).await?, &it).await,
        Outbox::Purge(it) => purge(&it).await,
    }
}

#[derive(Deserialize)]
struct Topic {
    topic: String,
    waiting: i64,
    leased: i64,
    buried: i64,
    #[serde(with = "time::serde::rfc3339::option")]
    oldest_at: Option<OffsetDateTime>,
    last_error: Option<String>,
}

async fn topics(remote: &Remote) -> Result<()> {
    let topics = Vec::<Topic>::deserialize(&remote.get("/api/health").await?["outbox"])?;
    if topics.is_empty() {
        say!("The outbox is empty.");
        return Ok(());
    }
    say!(
        "{:<24} {:>9} {:>7} {:>7} {:>8}  LAST ERROR",
        "TOPIC",
        "WAITING",
        "LEASED",
        "BURIED",
        "OLDEST"
    );
    for it in topics {
        let oldest = it.oldest_at.map_or_else(|| "-".to_owned(), age);
        let error = one_line(it.last_error.as_deref().unwrap_or_default());
        say!(
            "{:<24} {:>9} {:>7} {:>7} {:>8}  {error}",
            it.topic,
            it.waiting,
            it.leased,
            it.buried,
            oldest
        );
    }
    Ok(())
}

#[derive(Deserialize)]
struct Message {
    id: i64,
    topic: String,
    key: Option<String>,
    state: String,
    attempt: i32,
    #[serde(with = "time::serde::rfc3339")]
    created_at: OffsetDateTime,
    last_error: Option<String>,
    payload: Value,
}

async fn messages(remote: &Remote, list: &List) -> Result<()> {
    let filter = json!({"topic": list.topic, "buried": list.buried, "limit": list.limit});
    let messages = remote.list("/api/outbox", &filter).await?.into();
    if list.format.json {
        table::print_json(&messages);
        return Ok(());
    }
    let messages = Vec::<Message>::deserialize(messages)?;
    if messages.is_empty() {
        say!("There are no such messages.");
    }
    for it in messages {
        let key = it.key.map(|key| format!(", key {key}")).unwrap_or_default();
        say!(
            "{} {} {}, {} old, {} failed attempts{key}",
            it.id,
            it.topic,
            it.state,
            age(it.created_at),
            it.attempt
        );
        if let Some(error) = it.last_error {
            say!("    error    {}", one_line(&error));
        }
        say!("    payload  {}", one_line(&it.payload.to_string()));
    }
    Ok(())
}

/// The most messages that one request or statement changes.
const STEP: usize = 1000;

/// Takes the dead letters that exist when it starts. A replayed message may fail again, and the
/// command would otherwise never end.
async fn replay(remote: &Remote, it: &Replay) -> Result<()> {
    let mut ids = it.ids.clone();
    if ids.is_empty() {
        let filter = json!({"topic": it.topic, "buried": true});
        let dead_letters = remote.list("/api/outbox", &filter).await?;
        ids.extend(dead_letters.iter().filter_map(|it| it["id"].as_i64()));
    }
    let mut count = 0;
    for step in ids.chunks(STEP) {
        let replayed = remote
            .post("/api/outbox/replay", &json!({"ids": step}))
            .await?;
        count += replayed["count"].as_i64().unwrap_or_default();
    }
    say!("{count} messages will be delivered again");
    missing(&it.ids, count, "buried")
}

/// Uses the database, because the API deletes only dead letters.
async fn purge(it: &Purge) -> Result<()> {
    let mut connection = super::connect_to_change().await?;
    let ids: Vec<i64> = match it.buried {
        true => sqlx::query_scalar("select devart_private.buried_outbox_ids($1)")
            .bind(&it.topic)
            .fetch_one(&mut connection)
            .await
            .context("reading the outbox")?,
        false => it.ids.clone(),
    };
    let mut count = 0;
    for step in ids.chunks(STEP) {
        let deleted: i32 = sqlx::query_scalar("select devart_private.purge_outbox(null, $1, $2)")
            .bind(step)
            .bind(it.buried)
            .fetch_one(&mut connection)
            .await
            .context("changing the outbox")?;
        count += i64::from(deleted);
    }
    connection.close().await.context("closing the connection")?;
    say!("{count} messages deleted");
    missing(&it.ids, count, "there")
}

fn missing(ids: &[i64], count: i64, what: &str) -> Result<()> {
    let mut ids = ids.to_vec();
    ids.sort_unstable();
    ids.dedup();
    let missing = ids.len() as i64 - count;
    if missing > 0 {
        bail!("{missing} of the ids were not {what}");
    }
    Ok(())
}

/// Formats an age in a single unit, which is precise enough for a table.
fn age(since: OffsetDateTime) -> String {
    let seconds = (OffsetDateTime::now_utc() - since).whole_seconds().max(0);
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        7_200..172_800 => format!("{} h", seconds / 3_600),
        _ => format!("{} d", seconds / 86_400),
    }
}

const LONGEST_LINE: usize = 200;

/// Truncates untrusted text and replaces its control characters, so that it cannot break the table
/// or control the terminal.
fn one_line(text: &str) -> String {
    let text: String = text
        .chars()
        .map(|c| if c.is_control() { ' ' } else { c })
        .take(LONGEST_LINE + 1)
        .collect();
    match text.char_indices().nth(LONGEST_LINE) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Program {
        #[command(subcommand)]
        command: Outbox,
    }

    fn is_accepted(line: &str) -> bool {
        Program::try_parse_from(line.split(' ')).is_ok()
    }

    #[test]
    fn replay_and_purge_require_a_selection() {
        assert!(!is_accepted("outbox replay"));
        assert!(!is_accepted("outbox purge"));
        assert!(!is_accepted("outbox purge --topic t"));
        assert!(!is_accepted("outbox purge 1 --buried"));
        assert!(!is_accepted("outbox replay 1 --all"));
    }

    #[test]
    fn explicit_selection_is_accepted() {
        assert!(is_accepted("outbox replay 1 2"));
        assert!(is_accepted("outbox replay --topic t"));
        assert!(is_accepted("outbox replay --all"));
        assert!(is_accepted("outbox purge 1 2"));
        assert!(is_accepted("outbox purge --buried --topic t"));
        assert!(is_accepted("outbox list --buried"));
    }

    #[test]
    fn external_errors_stay_on_one_line() {
        assert_eq!(one_line("a\nb\u{1b}[31m"), "a b [31m");
        assert_eq!(one_line(&"ü".repeat(300)).chars().count(), LONGEST_LINE + 3);
    }
}
