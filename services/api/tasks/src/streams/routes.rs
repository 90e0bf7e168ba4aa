//! The output streams of tasks.

use std::convert::Infallible;
use std::time::Duration;

use axum::body::Body;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};
use devart_api_base::auth::TaskAccess;
use devart_api_base::data::news::{News, Position};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::Id;
use devart_api_base::keyed_semaphore::KeyedPermit;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use futures::{StreamExt, stream};
use serde_json::json;
use tokio::time::{Instant, timeout_at};
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{StreamEvent, StreamResults, StreamWrites};
use crate::outputs;

const KEEP_ALIVE: Duration = Duration::from_secs(15);
const COMMENT: &str = ":\n\n";

pub fn router() -> OpenApiRouter<AppState> {
    routes![write, read]
}

/// Write to output streams
///
/// Each attempt writes its whole output from offset 0, up to 16 MiB and 500,000 chunks. Readers do
/// not get the chunks that repeat an earlier attempt's.
#[utoipa::path(
    post, path = "/api/streams", tag = "agent work", operation_id = "write_streams",
    request_body = StreamWrites, responses((status = 200, body = StreamResults), Problems),
)]
async fn write(change: Change<StreamWrites>) -> ApiResult<Response> {
    change
        .run(async |db, body| {
            let results = data::write(db, &body.writes).await?;
            Reply::ok(&StreamResults { results })
        })
        .await
}

/// Follow a task's output
///
/// Server-sent events with JSON data: `chunk`; `reset` (discard all chunks so far); `status`, which
/// also closes any open question; `question`; and `end`, with the task's output. If the response
/// ends without `end`, reconnect with `Last-Event-ID`. Chunks are deleted a day after the task
/// ends. Accepts the task's access token.
#[utoipa::path(
    get, path = "/api/tasks/{id}/stream", tag = "applications", operation_id = "read_stream",
    params(("id" = Uuid, Path), ("Last-Event-ID" = Option<String>, Header)),
    responses((status = 200, body = StreamEvent, content_type = "text/event-stream"), Problems),
)]
async fn read(
    State(state): State<AppState>,
    mut access: TaskAccess,
    Id(task_id): Id,
    headers: HeaderMap,
) -> ApiResult<Response> {
    let until = Instant::now() + access.stream_time();
    let (version, seq) = last_event(&headers).ok_or_else(|| {
        ApiError::invalid("Last-Event-ID", "Last-Event-ID must be the id of an event")
    })?;
    outputs::data::check_content(&mut *access.begin().await?, task_id, access.token()).await?;
    let reader = Reader {
        _permit: access.last(&state).await?,
        state,
        until,
        position: Position {
            task_id,
            version: version.into(),
            seq: Some(seq.into()),
            state: String::new(),
        },
    };
    let events = stream::unfold(reader, |mut reader| async {
        Some((reader.next().await?, reader))
    });
    let body = stream::iter([COMMENT.to_owned()]).chain(events);
    let headers = [
        ("content-type", "text/event-stream"),
        ("x-accel-buffering", "no"),
    ];
    Ok((headers, Body::from_stream(body.map(Ok::<_, Infallible>))).into_response())
}

/// Parses `Last-Event-ID` into the stream's version and the number of chunks already read.
fn last_event(headers: &HeaderMap) -> Option<(u32, u32)> {
    let Some(id) = headers.get("last-event-id").filter(|id| !id.is_empty()) else {
        return Some((0, 0));
    };
    let (version, seq) = id.to_str().ok()?.split_once('-')?;
    version.parse().ok().zip(seq.parse().ok())
}

struct Reader {
    state: AppState,
    position: Position,
    until: Instant,
    _permit: KeyedPermit,
}

impl Reader {
    /// The next events; none when the response is over.
    async fn next(&mut self) -> Option<String> {
        let now = Instant::now();
        if now >= self.until {
            return None;
        }
        let news = self.state.task_watch.next(self.position.clone());
        let news = timeout_at(self.until.min(now + KEEP_ALIVE), news);
        match self.state.shutdown.run_until_cancelled(news).await? {
            Ok(news) => self.events(&news?),
            Err(_) => Some(COMMENT.to_owned()),
        }
    }

    fn events(&mut self, news: &News) -> Option<String> {
        let state = news.state.as_ref()?;
        let version = news.version.unwrap_or(self.position.version);
        let mut seq = self.position.seq?;
        let mut text = String::new();
        if news.is_reset {
            seq = 0;
            text += &format!("id: {version}-0\n{}", event("reset", "{}"));
        }
        for chunk in &news.chunks {
            seq += 1;
            text += &format!("id: {version}-{seq}\n{}", event("chunk", chunk));
        }
        (self.position.version, self.position.seq) = (version, Some(seq));
        if let Some(output) = news.output().ok()? {
            self.position.state.clone_from(state);
            let mut status = json!({"status": output.status, "waits_for": output.waits_for});
            if let Some(recovering) = output.recovering {
                status["recovering"] = recovering.into();
            }
            text += &event("status", &status.to_string());
            if let Some(question) = &output.question {
                text += &event("question", &serde_json::to_string(question).ok()?);
            }
            if output.status.has_ended() {
                text += &event("end", &serde_json::to_string(&output).ok()?);
                self.until = Instant::now();
            }
        }
        Some(text)
    }
}

/// Formats a server-sent event. Line breaks can be replaced, because in JSON text they are only
/// whitespace.
fn event(name: &str, json: &str) -> String {
    let line = json.replace('\n', " ");
    format!("event: {name}\ndata: {}\n\n", line.replace('\r', " "))
}
