//! An incoming call, and the channel for its response.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::http::HeaderMap;
use axum::response::Response;
use tokio::sync::oneshot;
use uuid::Uuid;

use crate::credential::Credential;
use crate::named_input::NamedInput;
use crate::request::ModelRequest;
use crate::tags::Tags;

/// A request, and the parts of its head that are passed on.
#[derive(Clone)]
pub struct Call {
    pub caller: Credential,
    pub request: Arc<ModelRequest>,
    pub query: Option<String>,
    pub headers: HeaderMap,
    pub tags: Tags,
    /// The advisors and fallbacks that the request names.
    pub other_models: BTreeSet<String>,
    /// The stored objects that it refers to.
    pub objects: Vec<Uuid>,
    /// Those of `objects` that were created outside the gateway, such as files.
    pub uploads: Vec<Uuid>,
    /// The units of its tools that the provider bills for each use.
    pub billed_tools: BTreeSet<&'static str>,
    pub named_input: Option<NamedInput>,
    pub is_codex: bool,
    /// The client says that it has sent this request before.
    pub is_retry: bool,
    /// The model that this call tests. Such a call has no key.
    pub test_of: Option<Uuid>,
}

/// The channel for the response. It is closed when the client has disconnected.
pub type Client = oneshot::Sender<Response>;
