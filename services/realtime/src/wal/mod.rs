//! Reads committed changes by logical decoding. The slot is temporary, so a dead process retains no
//! WAL. After a disconnect, clients refetch.

mod address;
mod connection;
mod deleted_task;
mod tls;

use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use axum::body::Bytes;
use bytes::{Buf, BufMut};
use devart_kit::reconnect::Pauses;
use tokio::sync::watch;
use tokio::time::timeout;
use uuid::Uuid;

pub use address::Address;
use connection::{Connection, Refusal};
use deleted_task::DeletedTask;

use crate::access_changes;
pub use crate::backlog::{Backlog, Event, Told, Waiting, backlog};
use crate::pgoutput::{self, Message, Transaction};
use crate::registry::Registry;
use crate::table::Table;

const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

/// An idle server is pinged after this time, because a network partition raises no error.
const ASK_AFTER_SILENCE: Duration = Duration::from_secs(15);
/// The timeout for creating a slot, which waits for all earlier transactions to end.
const SLOT_TIMEOUT: Duration = Duration::from_secs(300);
/// The response timeout. The server does not respond while it decodes a large transaction.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(60);

/// A transaction's changes are passed on in batches of this size.
const PORTION: usize = 500;

/// The seconds between the Unix epoch and the Postgres epoch (2000).
const EPOCH_2000_S: i64 = 946_684_800;

/// The SQLSTATE for an insufficient wal_level, among other causes.
const OBJECT_NOT_IN_PREREQUISITE_STATE: &str = "55000";
const INSUFFICIENT_PRIVILEGE: &str = "42501";

/// The state of the change stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Stream {
    Live,
    /// The stream is unavailable, for this reason.
    Away(String),
}

/// Reads the WAL for as long as the process lives.
pub struct Reader {
    pub address: Address,
    /// Determines which tables have subscribers.
    pub registry: Arc<Registry>,
    pub backlog: Backlog,
    pub stream: watch::Sender<Stream>,
}

impl Reader {
    /// Reads, and connects again when the connection is lost.
    pub async fn run(self) {
        let mut pauses = Pauses::new(FIRST_PAUSE, LONGEST_PAUSE);
        loop {
            let began_at = Instant::now();
            let Err(error) = self.read().await;
            let trouble = trouble(&error);
            tracing::warn!("the change stream is unavailable: {trouble}");
            metrics::counter!("devart_realtime_connections_lost_total").increment(1);
            self.stream.send_replace(Stream::Away(trouble));
            self.backlog.interrupt();
            tokio::time::sleep(pauses.after(began_at.elapsed())).await;
        }
    }

    async fn read(&self) -> anyhow::Result<Infallible> {
        let mut connection = Connection::open(&self.address).await?;
        let slot = format!("devart_realtime_{}", Uuid::new_v4().simple());
        let waiting = "waiting for earlier transactions to end";
        self.stream.send_replace(Stream::Away(format!(
            "WAL streaming has not started: {waiting}"
        )));
        let create = format!(
            "CREATE_REPLICATION_SLOT {slot} TEMPORARY LOGICAL pgoutput (SNAPSHOT 'nothing')"
        );
        let created = timeout(SLOT_TIMEOUT, connection.run(&create)).await;
        created.context("timed out waiting for earlier transactions")??;
        connection
            .begin_copy(&format!(
                "START_REPLICATION SLOT {slot} LOGICAL 0/0 (proto_version '1', \
                 publication_names 'supabase_realtime,devart_realtime', messages 'true')"
            ))
            .await?;
        tracing::info!("changes come");
        self.stream.send_replace(Stream::Live);
        let mut session = Session {
            reader: self,
            tables: HashMap::new(),
            transaction: None,
            deleted_task: DeletedTask::default(),
            portion: Vec::new(),
            portion_bytes: 0,
            seen: 0,
            owes_answer: false,
        };
        loop {
            let Ok(piece) = timeout(ASK_AFTER_SILENCE, connection.receive()).await else {
                connection.send(&session.status(true)).await?;
                let answer = timeout(ANSWER_TIMEOUT, connection.receive()).await;
                session.take(answer.context("the database stopped responding")??)?;
                continue;
            };
            session.take(piece?)?;
            while let Some(piece) = connection.receive_now()? {
                session.take(piece)?;
            }
            // Send one status update for the whole batch.
            if std::mem::take(&mut session.owes_answer) {
                connection.send(&session.status(false)).await?;
            }
        }
    }
}

/// The state of one replication connection.
struct Session<'a> {
    reader: &'a Reader,
    tables: HashMap<u32, Arc<Table>>,
    transaction: Option<Transaction>,
    deleted_task: DeletedTask,
    portion: Vec<Told>,
    portion_bytes: usize,
    /// The WAL position that has been processed.
    seen: u64,
    owes_answer: bool,
}

impl Session<'_> {
    fn take(&mut self, mut piece: Bytes) -> anyhow::Result<()> {
        match piece.try_get_u8()? {
            b'w' => {
                ensure!(piece.len() > 24, "a WAL message is truncated");
                piece.advance(24);
                self.take_message(piece)
            }
            b'k' => {
                self.seen = self.seen.max(piece.try_get_u64()?);
                self.owes_answer = true;
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn take_message(&mut self, bytes: Bytes) -> anyhow::Result<()> {
        if self.is_for_nobody(&bytes) {
            self.deleted_task = DeletedTask::default();
            return Ok(());
        }
        let length = bytes.len();
        match pgoutput::read(bytes)? {
            Message::Begin(transaction) => self.transaction = Some(transaction),
            Message::Commit(end) => {
                self.hand_on();
                self.seen = self.seen.max(end);
                self.owes_answer = true;
            }
            Message::Relation(relation) => {
                let table = Table::new(relation);
                self.tables.insert(table.relation.id, Arc::new(table));
            }
            Message::Logical { prefix, content } => self.deleted_task.note(&prefix, content),
            Message::Change { relation, change } => {
                let table = self.tables.get(&relation);
                let mut told = Told {
                    table: Arc::clone(table.context("received a change for an unknown table")?),
                    change,
                    transaction: self
                        .transaction
                        .context("received a change outside a transaction")?,
                };
                self.deleted_task.complete(&mut told);
                self.portion.push(told);
                self.portion_bytes += length;
                if self.portion.len() >= PORTION {
                    self.hand_on();
                }
            }
            Message::Truncate(relations) => {
                self.hand_on();
                let tables = relations.iter().filter_map(|id| self.tables.get(id));
                for table in tables {
                    self.reader.backlog.truncate(Arc::clone(table));
                }
            }
            Message::Other => {}
        }
        Ok(())
    }

    /// Whether a change can be skipped without parsing, because its table has no subscribers and
    /// does not affect access. Most changes can.
    fn is_for_nobody(&self, message: &[u8]) -> bool {
        let [b'I' | b'U' | b'D', a, b, c, d, ..] = *message else {
            return false;
        };
        let table = self.tables.get(&u32::from_be_bytes([a, b, c, d]));
        table.is_some_and(|table| {
            let (schema, name) = (&table.relation.schema, &table.relation.name);
            !access_changes::decides(schema, name)
                && !self.reader.registry.is_followed(schema, name)
        })
    }

    fn hand_on(&mut self) {
        if !self.portion.is_empty() {
            let portion = std::mem::take(&mut self.portion);
            let bytes = std::mem::take(&mut self.portion_bytes);
            self.reader.backlog.push(portion, bytes);
        }
    }

    /// Builds a standby status update. Changes already in memory are reported as flushed, so the
    /// server can release their WAL.
    fn status(&self, wants_answer: bool) -> Vec<u8> {
        let mut status = vec![b'r'];
        for _written_flushed_applied in 0..3 {
            status.put_u64(self.seen);
        }
        status.put_i64(now_in_microseconds());
        status.put_u8(wants_answer.into());
        status
    }
}

/// The current time in microseconds since the Postgres epoch.
pub fn now_in_microseconds() -> i64 {
    let now = time::OffsetDateTime::now_utc() - time::Duration::seconds(EPOCH_2000_S);
    i64::try_from(now.unix_timestamp_nanos() / 1_000).unwrap_or(i64::MAX)
}

/// Converts microseconds since the Postgres epoch to a timestamp.
pub fn moment(microseconds: i64) -> time::OffsetDateTime {
    let since_1970 = i128::from(microseconds) * 1_000 + i128::from(EPOCH_2000_S) * 1_000_000_000;
    time::OffsetDateTime::from_unix_timestamp_nanos(since_1970)
        .unwrap_or(time::OffsetDateTime::UNIX_EPOCH)
}

/// Describes an error for operators.
fn trouble(error: &anyhow::Error) -> String {
    let Some(refusal) = error.downcast_ref::<Refusal>() else {
        return format!("the WAL cannot be read: {error:#}");
    };
    match refusal.sqlstate.as_str() {
        OBJECT_NOT_IN_PREREQUISITE_STATE if refusal.message.contains("wal_level") => {
            "wal_level of the database is too low, and realtime needs logical: \
             alter system set wal_level = logical, then restart Postgres"
                .to_owned()
        }
        INSUFFICIENT_PRIVILEGE => {
            "the login may not read the WAL: alter role devart_realtime replication".to_owned()
        }
        _ => format!("the WAL cannot be read: {}", refusal.message),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_use_the_postgres_epoch() {
        assert_eq!(moment(0).date().to_string(), "2000-01-01");
        let now = moment(now_in_microseconds());
        assert!((time::OffsetDateTime::now_utc() - now).abs() < time::Duration::minutes(1));
    }
}
