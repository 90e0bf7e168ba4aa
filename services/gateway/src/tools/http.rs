//! The HTTP client for tool servers.
//!
//! The protocol prescribes 404 for a session that a server has forgotten, and `rmcp` then opens a
//! new one. Many servers respond with 400 instead, which this client translates. With an account,
//! it adds the token, and after a 401 sends the request once more with a new one.

use std::collections::HashMap;
use std::sync::Arc;

use reqwest::header::{HeaderName, HeaderValue};
use reqwest::redirect::{Action, Attempt, Policy};
use reqwest::{Client, StatusCode, Url};
use rmcp::model::{
    ClientJsonRpcMessage, ClientRequest, ErrorData, JsonRpcMessage, PingRequest, RequestId,
};
use rmcp::service::ServiceError;
use rmcp::transport::auth::AuthError;
use rmcp::transport::common::client_side_sse::BoxedSseResponse;
use rmcp::transport::streamable_http_client::{
    StreamableHttpClient, StreamableHttpError, StreamableHttpPostResponse as Posted,
    StreamableHttpResponseLimits as Limits,
};
use uuid::Uuid;

use super::oauth::Account;
use crate::config::Config;
use crate::providers::client_builder;

/// The longest message that is read. It exceeds the result size limit, which has its own error.
pub const LARGEST_MESSAGE: usize = 32 * 1024 * 1024;

const MOST_REDIRECTS: usize = 5;

pub type Error = StreamableHttpError<reqwest::Error>;
type Headers = HashMap<HeaderName, HeaderValue>;

#[derive(Clone)]
pub struct Http {
    client: Client,
    account: Option<Arc<Account>>,
}

impl Http {
    pub fn new(url: &str, config: &Config) -> anyhow::Result<Self> {
        let builder = client_builder(&Url::parse(url)?, config)?;
        Ok(Self {
            client: builder.redirect(Policy::custom(redirect)).build()?,
            account: None,
        })
    }

    pub fn with_account(&self, account: Option<Arc<Account>>) -> Self {
        Self {
            client: self.client.clone(),
            account,
        }
    }

    fn last_token(&self) -> Option<String> {
        self.account.as_ref()?.last_token()
    }

    async fn post_with_token<F: Future<Output = Result<Posted, Error>>>(
        &self,
        post: impl Fn(Option<String>) -> F,
    ) -> Result<Posted, Error> {
        let Some(account) = &self.account else {
            return post(None).await;
        };
        let turned_away = |cause: String| Error::Auth(AuthError::OAuthError(cause));
        let mut refused = None;
        for _ in 0..2 {
            let token = account.token(refused.as_deref()).await;
            let token = token.map_err(|error| turned_away(error.to_string()))?;
            match post(Some(token.clone())).await {
                Err(error) if is_unauthorized(&error) => refused = Some(token),
                Err(Error::InsufficientScope(error)) => {
                    let scope = error
                        .required_scope
                        .map(|it| format!(" It needs the scope {it}."));
                    return Err(turned_away(format!(
                        "the account may not do this.{} Check oauth.scopes, and connect the account \
                         again",
                        scope.unwrap_or_default()
                    )));
                }
                Ok(posted) => {
                    account.note_use(true).await;
                    return Ok(posted);
                }
                other => return other,
            }
        }
        account.note_use(false).await;
        Err(turned_away(
            "it also refuses a new token. If that lasts, disconnect the account".to_owned(),
        ))
    }
}

pub fn is_unauthorized(error: &Error) -> bool {
    match error {
        Error::AuthRequired(_) => true,
        Error::UnexpectedServerResponse(it) => it.starts_with("HTTP 401"),
        _ => false,
    }
}

/// Whether a request reached no tool, because it had no token that the server accepts, or because
/// the endpoint responded with 429.
pub fn was_turned_away(error: &ServiceError) -> bool {
    let ServiceError::TransportSend(sent) = error else {
        return false;
    };
    match sent.error.downcast_ref::<Error>() {
        Some(Error::Auth(_)) => true,
        Some(Error::HttpStatus(it)) => it.status == StatusCode::TOO_MANY_REQUESTS.as_u16(),
        _ => false,
    }
}

/// The redirect policy: only 307 and 308 within the origin. Another origin must not get the
/// credentials, and other statuses would drop the request's body.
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
        _: Option<String>,
        headers: Headers,
    ) -> Result<Posted, Error> {
        let send = |message, token| {
            let mut limits = Limits::default();
            limits.max_sse_event_size = LARGEST_MESSAGE;
            limits.max_json_response_size = LARGEST_MESSAGE;
            self.client.post_message_with_response_limits(
                uri.clone(),
                message,
                session.clone(),
                token,
                headers.clone(),
                limits,
            )
        };
        let post = |message: ClientJsonRpcMessage| {
            self.post_with_token(move |token| send(message.clone(), token))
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
            // An error without the request's id would be ignored, and the caller would keep
            // waiting.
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
        _: Option<String>,
        headers: Headers,
    ) -> Result<BoxedSseResponse, Error> {
        let stream = self.client.get_stream_with_max_sse_event_size(
            uri,
            session,
            last_event,
            self.last_token(),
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
        _: Option<String>,
        headers: Headers,
    ) -> Result<(), Error> {
        self.client
            .delete_session(uri, session, self.last_token(), headers)
            .await
    }
}
