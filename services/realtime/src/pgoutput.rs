//! Messages of the output plugin `pgoutput`, version 1 of its protocol.
//! <https://www.postgresql.org/docs/current/protocol-logicalrep-message-formats.html>

use anyhow::{Context, bail, ensure};
use axum::body::Bytes;
use axum::extract::ws::Utf8Bytes;
use bytes::Buf;

/// One message of a transaction's changes.
#[derive(Debug)]
pub enum Message {
    Begin(Transaction),
    /// The WAL position at which the transaction ends.
    Commit(u64),
    /// Sent before a table's first change, and again after its definition changes.
    Relation(Relation),
    Change {
        relation: u32,
        change: Change,
    },
    Truncate(Vec<u32>),
    /// From `pg_logical_emit_message`.
    Logical {
        prefix: String,
        content: Bytes,
    },
    /// A message that is irrelevant to clients.
    Other,
}

/// A transaction that was committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Transaction {
    /// In microseconds since 2000.
    pub committed_at: i64,
    pub id: u32,
}

/// A table at the time of a change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Relation {
    pub id: u32,
    pub schema: String,
    pub name: String,
    pub columns: Vec<Column>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Column {
    pub name: String,
    /// The OID of the column's type.
    pub type_id: u32,
}

/// A row change. The table's replica identity determines what an old row contains.
#[derive(Debug)]
pub enum Change {
    Insert(Row),
    Update { old: Option<Row>, new: Row },
    Delete(Row),
}

/// Values in the order of the table's columns.
pub type Row = Vec<Value>;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Value {
    Null,
    /// Not replicated: an unchanged TOAST value, or a non-key column of an old row.
    Unknown,
    Text(Utf8Bytes),
}

impl Value {
    /// The text, unless the value is null or unknown.
    pub fn text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            Self::Null | Self::Unknown => None,
        }
    }
}

/// Parses a message.
///
/// # Errors
/// When it is not valid in protocol version 1.
pub fn read(mut bytes: Bytes) -> anyhow::Result<Message> {
    let bytes = &mut bytes;
    Ok(match bytes.try_get_u8()? {
        b'B' => {
            bytes.try_get_u64()?;
            Message::Begin(Transaction {
                committed_at: bytes.try_get_i64()?,
                id: bytes.try_get_u32()?,
            })
        }
        b'C' => {
            bytes.try_get_u8()?;
            bytes.try_get_u64()?;
            Message::Commit(bytes.try_get_u64()?)
        }
        b'R' => Message::Relation(relation(bytes)?),
        b'I' => Message::Change {
            relation: bytes.try_get_u32()?,
            change: Change::Insert(new_row(bytes)?),
        },
        b'U' => Message::Change {
            relation: bytes.try_get_u32()?,
            change: update(bytes)?,
        },
        b'D' => Message::Change {
            relation: bytes.try_get_u32()?,
            change: Change::Delete(old_row(bytes)?.context("a deletion without its row")?),
        },
        b'T' => {
            let count = bytes.try_get_u32()?;
            bytes.try_get_u8()?;
            let ids = (0..count).map(|_| bytes.try_get_u32());
            Message::Truncate(ids.collect::<Result<_, _>>()?)
        }
        b'M' => {
            let _flags = bytes.try_get_u8()?;
            let _position = bytes.try_get_u64()?;
            let prefix = string(bytes)?;
            let _length = bytes.try_get_u32()?;
            Message::Logical {
                prefix,
                content: bytes.clone(),
            }
        }
        _ => Message::Other,
    })
}

fn relation(bytes: &mut Bytes) -> anyhow::Result<Relation> {
    let id = bytes.try_get_u32()?;
    let (schema, name) = (string(bytes)?, string(bytes)?);
    let _replica_identity = bytes.try_get_u8()?;
    let columns = (0..bytes.try_get_u16()?).map(|_| {
        let _is_key = bytes.try_get_u8()?;
        let column = Column {
            name: string(bytes)?,
            type_id: bytes.try_get_u32()?,
        };
        let _modifier = bytes.try_get_u32()?;
        Ok(column)
    });
    Ok(Relation {
        id,
        columns: columns.collect::<anyhow::Result<_>>()?,
        // Empty for pg_catalog.
        schema: match schema.as_str() {
            "" => "pg_catalog".to_owned(),
            _ => schema,
        },
        name,
    })
}

fn update(bytes: &mut Bytes) -> anyhow::Result<Change> {
    let old = old_row(bytes)?;
    let mut new = new_row(bytes)?;
    for (new, old) in new.iter_mut().zip(old.iter().flatten()) {
        if *new == Value::Unknown {
            new.clone_from(old);
        }
    }
    Ok(Change::Update { old, new })
}

fn new_row(bytes: &mut Bytes) -> anyhow::Result<Row> {
    ensure!(bytes.try_get_u8()? == b'N', "a change without its new row");
    row(bytes, Value::Null)
}

/// Parses an old row, which is complete or has only its key.
fn old_row(bytes: &mut Bytes) -> anyhow::Result<Option<Row>> {
    let missing = match bytes.first() {
        Some(b'O') => Value::Null,
        // Non-key columns are sent as null.
        Some(b'K') => Value::Unknown,
        _ => return Ok(None),
    };
    bytes.advance(1);
    row(bytes, missing).map(Some)
}

fn row(bytes: &mut Bytes, null: Value) -> anyhow::Result<Row> {
    let count = bytes.try_get_u16()?;
    let values = (0..count).map(|_| {
        Ok(match bytes.try_get_u8()? {
            b'n' => null.clone(),
            b'u' => Value::Unknown,
            b't' => {
                let length = bytes.try_get_u32()? as usize;
                ensure!(length <= bytes.len(), "a value is truncated");
                Value::Text(bytes.split_to(length).try_into()?)
            }
            other => bail!("a value of the unknown kind {other}"),
        })
    });
    values.collect()
}

fn string(bytes: &mut Bytes) -> anyhow::Result<String> {
    let end = bytes.iter().position(|byte| *byte == 0);
    let text = bytes.split_to(end.context("a name is not terminated")?);
    bytes.advance(1);
    Ok(std::str::from_utf8(&text)?.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A row of three columns: `a`, an unchanged large value, null.
    const ROW: &[u8] = b"\0\x03t\0\0\0\x01aun";

    fn text(value: &str) -> Value {
        Value::Text(value.into())
    }

    fn change(kind: u8, rows: &[&[u8]]) -> Change {
        let message = [&[kind, 0, 0, 0, 7][..], &rows.concat()].concat();
        match read(message.into()).expect("a message") {
            Message::Change { relation, change } => {
                assert_eq!(relation, 7);
                change
            }
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn unchanged_large_value_comes_from_the_old_row() {
        let whole = b"O\0\x03t\0\0\0\x01bt\0\0\0\x01cn";
        let Change::Update { old, new } = change(b'U', &[whole, b"N", ROW]) else {
            panic!("no update");
        };
        assert_eq!(old, Some(vec![text("b"), text("c"), Value::Null]));
        assert_eq!(new, [text("a"), text("c"), Value::Null]);

        let Change::Update { old, new } = change(b'U', &[b"N", ROW]) else {
            panic!("no update");
        };
        assert_eq!(old, None);
        assert_eq!(new, [text("a"), Value::Unknown, Value::Null]);
    }

    #[test]
    fn key_only_row_has_unknown_other_columns() {
        let Change::Delete(old) = change(b'D', &[b"K", ROW]) else {
            panic!("no deletion");
        };
        assert_eq!(old, [text("a"), Value::Unknown, Value::Unknown]);
    }

    #[test]
    fn truncated_message_is_an_error() {
        let relation = b"R\0\0\0\x07devart\0tasks\0d\0\x01\x01id\0\0\0\x0b\x86\xff\xff\xff\xff";
        let insert = [b"I\0\0\0\x07N", ROW].concat();
        for whole in [&relation[..], &insert] {
            let whole = Bytes::copy_from_slice(whole);
            assert!(read(whole.clone()).is_ok());
            for length in 0..whole.len() {
                assert!(
                    read(whole.slice(..length)).is_err(),
                    "{length} of {whole:?}"
                );
            }
        }
    }
}
