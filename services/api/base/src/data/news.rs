//! The query that polls for new output and status changes of tasks.

use devart_kit::db::{self, OneTrip, Pool};
use sqlx::FromRow;
use uuid::Uuid;

use crate::model::output::TaskOutput;

/// A reader's position in a task's output.
#[derive(Clone, Default)]
pub struct Position {
    pub task_id: Uuid,
    pub version: i64,
    /// The number of chunks already read, or `None` if the reader does not want chunks.
    pub seq: Option<i64>,
    pub state: String,
}

/// The changes since a reader's position.
#[derive(FromRow)]
pub struct News {
    /// The reader's number in the poll, from 1.
    pub place: i64,
    pub version: Option<i64>,
    pub is_reset: bool,
    pub chunks: Vec<String>,
    /// None if the task is deleted.
    pub state: Option<String>,
    /// The task's output as JSON text, if the state has changed and no more chunks are stored.
    output: Option<String>,
}

impl News {
    /// Parses the output. Each reader does this itself, so that one bad row cannot fail the whole
    /// poll.
    pub fn output(&self) -> serde_json::Result<Option<TaskOutput>> {
        self.output.as_deref().map(serde_json::from_str).transpose()
    }
}

pub async fn poll(pool: &Pool, readers: &[&Position]) -> sqlx::Result<Vec<News>> {
    db::retrying(pool, || {
        sqlx::query_as("select * from devart_private.poll_streams($1, $2, $3, $4)")
            .bind(Vec::from_iter(readers.iter().map(|it| it.task_id)))
            .bind(Vec::from_iter(readers.iter().map(|it| it.version)))
            .bind(Vec::from_iter(readers.iter().map(|it| it.seq)))
            .bind(Vec::from_iter(readers.iter().map(|it| it.state.as_str())))
            .fetch_all(OneTrip::Alone(pool))
    })
    .await
}
