//! A span as the database returns it.

use serde_json::{Map, Value};
use sqlx::types::Json;
use time::OffsetDateTime;
use uuid::Uuid;

use super::otlp::{KeyValue, STATUS_ERROR, Span, Status};
use super::{binary, content};

/// The maximum length of a tool's arguments or result, in characters.
const LONGEST_TOOL_TEXT: usize = 100_000;

#[derive(sqlx::FromRow)]
pub struct StoredSpan {
    trace_id: Uuid,
    span_id: Vec<u8>,
    parent_id: Option<Vec<u8>>,
    name: String,
    started_at: OffsetDateTime,
    ended_at: OffsetDateTime,
    error: Option<String>,
    attributes: Json<Map<String, Value>>,
    request: Option<String>,
    response: Option<String>,
}

impl StoredSpan {
    pub fn into_otlp(self, kind: i32) -> Span {
        let mut attributes = self.attributes.0;
        for name in ["gen_ai.tool.call.arguments", "gen_ai.tool.call.result"] {
            if let Some(Value::String(text)) = attributes.get_mut(name) {
                *text = binary::omit(text, LONGEST_TOOL_TEXT);
            }
        }
        if let Some(messages) = self.request.as_deref().and_then(content::input) {
            attributes.insert("gen_ai.input.messages".to_owned(), messages);
        }
        if let Some(messages) = self.response.as_deref().and_then(content::output) {
            attributes.insert("gen_ai.output.messages".to_owned(), messages);
        }
        Span {
            trace_id: self.trace_id.as_bytes().to_vec(),
            span_id: self.span_id,
            parent_span_id: self.parent_id.unwrap_or_default(),
            name: self.name,
            kind,
            start_time_unix_nano: nanoseconds(self.started_at),
            end_time_unix_nano: nanoseconds(self.ended_at),
            attributes: attributes
                .into_iter()
                .map(|(key, value)| KeyValue::new(key, value))
                .collect(),
            status: self.error.map(|message| Status {
                message,
                code: STATUS_ERROR,
            }),
        }
    }
}

fn nanoseconds(at: OffsetDateTime) -> u64 {
    u64::try_from(at.unix_timestamp_nanos()).unwrap_or_default()
}
