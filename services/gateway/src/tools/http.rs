//! The HTTP client for tool servers.
//!
//! The protocol prescribes 404 for a session that a server has forgotten, and `rmcp` then opens a
//! new one. Many servers respond with 400 instead, which this client translates.

use std::collections::HashMap;
use std::sync::Arc;

use reqwest::header::{HeaderName, HeaderValue};
use reqwest::redirect::{Action, Attempt, Policy};
use reqwest::{Client, StatusCode, Url};
use rmcp::model::{
    ClientJsonRpcMessage, ClientRequest, ErrorData, JsonRpcMessage, PingRequest, RequestId,
};
use rmcp::transport::common::client_side_sse::BoxedSseResponse;
use rmcp::transport::streamable_http_client::{
    StreamableHttpClient, StreamableHttpError, StreamableHttpPostResponse as Posted,
    StreamableHttpResponseLimits as Limits,
};
use uuid::Uuid;

use crate::config::Config;
use crate::providers::client_builder;

/// A longer message is not read. Above the largest result, which gets an error of its own.
pub const LARGEST_MESSAGE: usize = 32 * 1024 * 1024;

const MOST_REDIRECTS: usize = 5;

pub type Error = StreamableHttpError<reqwest::Error>;
type Headers = HashMap<HeaderName, HeaderValue>;

#[derive(Clone)]
pub struct Http(Client);

impl Http {
    pub fn new(url: &str, config: &Config) -> anyhow::Result<Self> {
        let builder = client_builder(&Url::parse(url)?, config)?;
        Ok(Self(builder.redirect(Policy::custom(redirect)).build()?))
    }
}

/// Another origin must not get the credentials, and other statuses would drop the request's body.
fn redirect(attempt: Attempt) -> Action {
    let (status, origin) = (attempt.status().as_u16(), attempt.url().origin());
    let problem = if attempt.previous().iter().any(|it| it.origin() != origin) {
        format!("to another origin, {}", origin.ascii_serialization())
    } else if !matches!(status, 307 | 308) {
        format!("with the status {status}")
    } else if attempt.previous().len() > MOST_REDIRECTS {
        "too often".to_owned()
    } else {
        return attempt.follow();
    };
    attempt.error(format!(
        "it redirects {problem}; put its final URL in GATEWAY_MCP_CONFIG"
    ))
}

/// The text of an error that blames the session.
fn session_error(response: &Result<Posted, Error>) -> Option<String> {
    let text = match response {
        Ok(Posted::Json(JsonRpcMessage::Error(it), _)) => it.error.message.to_lowercase(),
        Err(Error::UnexpectedServerResponse(it)) if it.starts_with("HTTP 4") => it.to_lowercase(),
        _ => return None,
    };
    (text.contains("session") || text.contains("not initialized")).then_some(text)
}

/// Whether `rmcp` made up this error because the session ended during the call, which may have run.
/// Only its text tells it apart from a server's error.
pub fn is_interruption(error: &ErrorData) -> bool {
    ["streamable HTTP ", "Session expired (HTTP 404)"]
        .iter()
        .any(|it| error.message.starts_with(it))
}

fn ping() -> ClientJsonRpcMessage {
    let id = RequestId::String(Uuid::new_v4().to_string().into());
    JsonRpcMessage::request(ClientRequest::PingRequest(PingRequest::default()), id)
}

impl StreamableHttpClient for Http {
    type Error = reqwest::Error;

    async fn post_message(
        &self,
        uri: Arc<str>,
        message: ClientJsonRpcMessage,
        session: Option<Arc<str>>,
        token: Option<String>,
        headers: Headers,
    ) -> Result<Posted, Error> {
        let post = |message| {
            let mut limits = Limits::default();
            limits.max_sse_event_size = LARGEST_MESSAGE;
            limits.max_json_response_size = LARGEST_MESSAGE;
            self.0.post_message_with_response_limits(
                uri.clone(),
                message,
                session.clone(),
                token.clone(),
                headers.clone(),
                limits,
            )
        };
        let id = match &message {
            JsonRpcMessage::Request(request) => Some(request.id.clone()),
            _ => return post(message).await,
        };
        let response = post(message).await;
        // A tool that ran can blame a session too. Only if a ping gets the same error was the
        // request turned away before it reached a tool, so that it is safe to send again.
        let refusal = session_error(&response).filter(|_| session.is_some());
        if refusal.is_some() && refusal == session_error(&post(ping()).await) {
            return Err(Error::SessionExpired);
        }
        match response {
            // Without the request's id it would be ignored, and the caller would wait.
            Ok(Posted::Json(JsonRpcMessage::Error(it), _)) if it.id != id => {
                Err(Error::UnexpectedServerResponse(it.error.message))
            }
            other => other,
        }
    }

    async fn get_stream(
        &self,
        uri: Arc<str>,
        session: Option<Arc<str>>,
        last_event: Option<String>,
        token: Option<String>,
        headers: Headers,
    ) -> Result<BoxedSseResponse, Error> {
        let stream = self.0.get_stream_with_max_sse_event_size(
            uri,
            session,
            last_event,
            token,
            headers,
            LARGEST_MESSAGE,
        );
        stream.await.map_err(|error| match error {
            // Ends the attempts to resume a response that a restart cut off.
            Error::Client(it) if it.status() == Some(StatusCode::BAD_REQUEST) => {
                Error::ServerDoesNotSupportSse
            }
            other => other,
        })
    }

    async fn delete_session(
        &self,
        uri: Arc<str>,
        session: Arc<str>,
        token: Option<String>,
        headers: Headers,
    ) -> Result<(), Error> {
        self.0.delete_session(uri, session, token, headers).await
    }
}
