//! The fields of OTLP's stable trace messages that devart uses. The crate `opentelemetry-proto`
//! would bring in the whole SDK; the tests decode with the official definitions instead.

use std::collections::BTreeMap;

use prost::Message;
use serde_json::Value;

pub const KIND_INTERNAL: i32 = 1;
pub const KIND_CLIENT: i32 = 3;
pub const STATUS_ERROR: i32 = 2;

/// Encodes a request. The concatenation of several is a valid request too.
pub fn encode(resource: &BTreeMap<String, String>, spans: Vec<Span>) -> Vec<u8> {
    let attributes = resource
        .iter()
        .map(|(name, value)| KeyValue::new(name.clone(), value.as_str().into()))
        .collect();
    let scope = Some(InstrumentationScope {
        name: "devart".to_owned(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
    });
    let resource_spans = vec![ResourceSpans {
        resource: Some(Resource { attributes }),
        scope_spans: vec![ScopeSpans { scope, spans }],
    }];
    ExportTraceServiceRequest { resource_spans }.encode_to_vec()
}

#[derive(Message)]
struct ExportTraceServiceRequest {
    #[prost(message, repeated, tag = "1")]
    resource_spans: Vec<ResourceSpans>,
}

#[derive(Message)]
struct ResourceSpans {
    #[prost(message, optional, tag = "1")]
    resource: Option<Resource>,
    #[prost(message, repeated, tag = "2")]
    scope_spans: Vec<ScopeSpans>,
}

#[derive(Message)]
struct Resource {
    #[prost(message, repeated, tag = "1")]
    attributes: Vec<KeyValue>,
}

#[derive(Message)]
struct ScopeSpans {
    #[prost(message, optional, tag = "1")]
    scope: Option<InstrumentationScope>,
    #[prost(message, repeated, tag = "2")]
    spans: Vec<Span>,
}

#[derive(Message)]
struct InstrumentationScope {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, tag = "2")]
    version: String,
}

#[derive(Message)]
pub struct Span {
    #[prost(bytes = "vec", tag = "1")]
    pub trace_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    pub span_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "4")]
    pub parent_span_id: Vec<u8>,
    #[prost(string, tag = "5")]
    pub name: String,
    #[prost(int32, tag = "6")]
    pub kind: i32,
    #[prost(fixed64, tag = "7")]
    pub start_time_unix_nano: u64,
    #[prost(fixed64, tag = "8")]
    pub end_time_unix_nano: u64,
    #[prost(message, repeated, tag = "9")]
    pub attributes: Vec<KeyValue>,
    #[prost(message, optional, tag = "15")]
    pub status: Option<Status>,
}

#[derive(Message)]
pub struct Status {
    #[prost(string, tag = "2")]
    pub message: String,
    #[prost(int32, tag = "3")]
    pub code: i32,
}

#[derive(Message)]
pub struct KeyValue {
    #[prost(string, tag = "1")]
    key: String,
    #[prost(message, optional, tag = "2")]
    value: Option<AnyValue>,
}

/// Exactly one field is set.
#[derive(Message)]
struct AnyValue {
    #[prost(string, optional, tag = "1")]
    string: Option<String>,
    #[prost(bool, optional, tag = "2")]
    boolean: Option<bool>,
    #[prost(int64, optional, tag = "3")]
    integer: Option<i64>,
    #[prost(double, optional, tag = "4")]
    double: Option<f64>,
}

impl KeyValue {
    /// Arrays and objects become JSON text, which all backends accept.
    pub fn new(key: String, json: Value) -> Self {
        let mut value = AnyValue::default();
        match json {
            Value::String(text) => value.string = Some(text),
            Value::Bool(flag) => value.boolean = Some(flag),
            Value::Number(number) if number.is_i64() => value.integer = number.as_i64(),
            Value::Number(number) => value.double = number.as_f64(),
            other => value.string = Some(other.to_string()),
        }
        Self {
            key,
            value: Some(value),
        }
    }
}
