//! One tool call, from the database's verdict to its record.

use std::sync::Arc;
use std::time::{Duration, Instant};

use rmcp::model::{CallToolRequestParams, CallToolResult, JsonObject};
use rmcp::service::ServiceError;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::http;
use super::no_effect::{is_about_arguments, refuses_request};
use super::secrets::Secrets;
use super::server::Server;
use super::session::Session;
use super::store::{CallState, Reply, Verdict};
use crate::credential::Credential;
use crate::error::GatewayError;
use crate::state::Gateway;
use crate::tags::Tags;

const LARGEST_RESULT: usize = 8 * 1024 * 1024;
pub const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The longest wait for a rate limit. MCP clients have short timeouts.
const LIMIT_WAIT: Duration = Duration::from_secs(10);
const LIMIT_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// How many times recording a call is tried, a second apart, while the database is unavailable.
const FINISH_ATTEMPTS: u32 = 300;

/// A caller and the tool server that it calls.
#[derive(Clone)]
pub struct Call {
    pub gateway: Arc<Gateway>,
    pub server: Arc<Server>,
    pub caller: Arc<Credential>,
    pub tags: Tags,
    /// The agent continues a session of an earlier attempt instead of starting over.
    pub resumed: bool,
    /// The steps and function tools that enclose the call. `None` if the client does not say.
    pub within: Option<Vec<String>>,
    /// Cancelled when the client stops waiting.
    pub abandoned: CancellationToken,
}

impl Call {
    /// The initial state of this request, for the database.
    pub async fn state(&self) -> Result<CallState, GatewayError> {
        let account = self.server.account_kind();
        if account.is_some() {
            let announced = self.server.announce_once().await;
            announced.map_err(|it| GatewayError::database(&it))?;
        }
        Ok(CallState {
            hold_seconds: self.gateway.store.hold_seconds,
            resumed: self.resumed,
            within: self.within.clone(),
            tags: self.tags.clone(),
            account,
            public_url: self.server.oauth.as_ref().map(|it| it.public_url.clone()),
            url_digest: self.server.oauth.as_ref().map(|it| it.url_digest.clone()),
            ..CallState::default()
        })
    }

    pub async fn run(self, tool: String, arguments: JsonObject) -> Result<Reply, GatewayError> {
        let Self { server, caller, .. } = &self;
        // A `Value` is written with sorted keys and no spaces.
        let canonical = json!(arguments).to_string();
        let (mut session, started) = (server.session(caller, None), Instant::now());
        let mut state = self.state().await?;
        state.identified_by = server.config.identified_by.get(&tool).cloned();
        if !server.config.lists.serves(&tool) {
            state.connect_error = Some("GATEWAY_MCP_CONFIG turns it off.".to_owned());
        }
        let error = loop {
            state.abandoned = self.abandoned.is_cancelled();
            state.timed_out = started.elapsed() >= server.timeout;
            state.connected = session.is_some();
            state.may_wait = started.elapsed() < LIMIT_WAIT.min(self.gateway.hold_wait);
            let verdict = server
                .store
                .begin(caller, &server.name, &tool, &canonical, &state);
            match verdict.await.map_err(|it| GatewayError::database(&it))? {
                Verdict::Unauthenticated => return Err(caller.rejected()),
                Verdict::Respond(reply) => return Ok(reply),
                Verdict::Run { call_id } => {
                    let session = session.take().expect("only a connected call is admitted");
                    let request = CallToolRequestParams::new(tool.clone());
                    let request = request.with_arguments(arguments.clone());
                    match self.send_and_record(call_id, &session, request).await {
                        Ok(reply) => return Ok(reply),
                        // The grant has ended, so the next verdict asks for a new connection.
                        Err(_) if session.account.as_ref().is_some_and(|it| it.has_ended()) => {}
                        Err(cause) => break format!("The tool {tool} did not run: {cause}"),
                    }
                }
                Verdict::Connect { grant_id } => {
                    state.grant_id = grant_id;
                    match server.open_session(caller, grant_id).await {
                        Ok(opened) => session = opened,
                        Err(error) => state.connect_error = Some(error),
                    }
                }
                Verdict::AwaitingConnection => {
                    break format!(
                        "The tool {tool} did not run yet. The task is waiting for an account to be \
                         connected. Stop now, and repeat this call when the task continues."
                    );
                }
                Verdict::Waiting { approval_id } => {
                    break format!(
                        "The tool {tool} did not run yet. The task is waiting for approval \
                         {approval_id}. Stop now, and repeat this call when the task continues."
                    );
                }
                Verdict::Busy if !state.timed_out => {
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
                Verdict::Busy => {
                    break format!(
                        "The tool {tool} did not run. It needs approval or an account, which cannot \
                         be requested while another step of the task is running. Call it again."
                    );
                }
                Verdict::WaitForLimit => {
                    tokio::time::sleep(LIMIT_POLL_INTERVAL).await;
                    if self.abandoned.is_cancelled() {
                        break format!("The tool {tool} did not run: it was waiting for a limit.");
                    }
                }
                Verdict::Running { call_id } => {
                    state.awaited_id = Some(call_id);
                    tokio::time::sleep(POLL_INTERVAL).await;
                    if self.abandoned.is_cancelled() {
                        break format!("An identical call of {tool} is still running.");
                    }
                }
            }
        };
        Ok(Reply::error(error))
    }

    /// The client gets no result before it is stored, so that a replay gives it the same. An error
    /// says why the call reached no tool.
    async fn send_and_record(
        &self,
        call_id: Uuid,
        session: &Session,
        request: CallToolRequestParams,
    ) -> Result<Reply, String> {
        let (flight, store) = (self.gateway.in_flight.add(call_id), &self.server.store);
        let sent = self.send(session, request, &flight.unwanted).await;
        let sent = sent
            .map_err(|cause| format!("the server {} is unavailable: {cause}", self.server.name));
        for _ in 0..FINISH_ATTEMPTS {
            let abandoned = self.abandoned.is_cancelled();
            let recorded = match &sent {
                Ok((outcome, reply)) => store.finish(call_id, outcome, reply, abandoned).await,
                Err(cause) => store.withdraw(call_id, cause).await,
            };
            match recorded {
                Ok(()) => break,
                Err(error) => {
                    tracing::warn!(%call_id, %error, "cannot record a tool call: {error}")
                }
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        sent.map(|(_, reply)| reply)
    }

    async fn send(
        &self,
        session: &Session,
        request: CallToolRequestParams,
        unwanted: &CancellationToken,
    ) -> Result<(&'static str, Reply), String> {
        let (server, seconds) = (&self.server, self.server.timeout.as_secs());
        let account = session.account.as_deref();
        if let Some(account) = account {
            // Get the token before the call's timeout starts, since a timeout makes the outcome
            // unknown.
            let token = account.token(None).await;
            token.map_err(|error| server.explain(&error, Some(account)))?;
        }
        let stop = async {
            match tokio::time::timeout(server.timeout, unwanted.cancelled()).await {
                Ok(()) => "the task was stopped".to_owned(),
                Err(_) => format!("it did not respond within {seconds} s"),
            }
        };
        let result = session.call(request, stop).await;
        let secrets = server.secrets(account);
        Ok(match result {
            Ok(result) => received(&result, &secrets),
            Err(error) if http::was_turned_away(&error) => {
                return Err(server.explain(&error.into(), account));
            }
            Err(ServiceError::McpError(error)) if http::is_interruption(&error) => {
                self.unknown("its session ended during the call")
            }
            Err(ServiceError::McpError(error)) => {
                let mut reply = Reply::error(secrets.redact(&error.message));
                reply.had_no_effect = refuses_request(&error);
                ("failed", reply)
            }
            Err(ServiceError::TransportClosed) => {
                self.unknown("it exited or closed the connection")
            }
            Err(ServiceError::ResponseTooLarge { .. }) => too_large(),
            Err(ServiceError::Cancelled { reason: Some(it) }) => self.unknown(&secrets.redact(&it)),
            Err(error) => self.unknown(&server.explain(&error.into(), account)),
        })
    }

    /// The reply for a call with an unknown outcome. Closes the caller's sessions, which may be
    /// stuck.
    fn unknown(&self, cause: &str) -> (&'static str, Reply) {
        self.server.close_sessions(&self.caller);
        let name = &self.server.name;
        let text = format!("The server {name} returned no result: {cause}. The tool may have run.");
        ("unknown", Reply::error(text))
    }
}

fn received(result: &CallToolResult, secrets: &Secrets) -> (&'static str, Reply) {
    let mut json = json!(result);
    secrets.redact_json(&mut json);
    let text = json.to_string();
    if text.len() > LARGEST_RESULT {
        return too_large();
    }
    let error = (result.is_error == Some(true)).then(|| {
        let message = json.pointer("/content/0/text").and_then(Value::as_str);
        message.unwrap_or("The tool failed.").replace('\0', "")
    });
    let outcome = if error.is_some() {
        "failed"
    } else {
        "succeeded"
    };
    (
        outcome,
        Reply {
            result: Some(text),
            had_no_effect: error.as_deref().is_some_and(is_about_arguments),
            error,
        },
    )
}

fn too_large() -> (&'static str, Reply) {
    let text = "The tool ran, but its result is larger than 8 MiB and was discarded.";
    ("failed", Reply::error(text.to_owned()))
}
