//! The tools that a server lists for one caller, before the rules apply.

use std::sync::Arc;
use std::time::Instant;

use rmcp::ErrorData;
use rmcp::model::Tool;
use serde_json::json;

use super::call::{Call, POLL_INTERVAL};
use super::store::Verdict;
use crate::error::GatewayError;

impl Call {
    /// Lists the tools. The inner error is for the MCP client. The outer one becomes an HTTP
    /// status.
    pub async fn list(&self) -> Result<Result<Arc<[Tool]>, ErrorData>, GatewayError> {
        let Self { server, caller, .. } = self;
        let unavailable = |error| ErrorData::internal_error(error, None);
        if server.account_kind().is_none() {
            return Ok(server.tools().await.map_err(unavailable));
        }
        let (state, started) = (self.state().await?, Instant::now());
        let (code, cause) = loop {
            let verdict = server.store.connection(caller, &server.name, &state).await;
            match verdict.map_err(|it| GatewayError::database(&it))? {
                Verdict::Connect { grant_id } => {
                    match server.open_session(caller, grant_id).await {
                        Ok(Some(session)) => return Ok(Ok(Arc::clone(&session.tools))),
                        Ok(None) => {}
                        Err(error) => return Ok(Err(unavailable(error))),
                    }
                }
                Verdict::AwaitingConnection => {
                    let cause = "the task is waiting for an account to be connected.";
                    break ("awaiting_connection", cause.to_owned());
                }
                Verdict::Busy if started.elapsed() < server.timeout => {
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
                Verdict::Busy => {
                    let cause = "an account cannot be requested while a step of the task runs.";
                    break ("step_running", cause.to_owned());
                }
                Verdict::Respond(reply) => {
                    break ("not_connected", reply.error.unwrap_or_default());
                }
                _ => return Err(caller.rejected()),
            }
        };
        // Not an HTTP status, whose message most MCP clients drop.
        let message = format!("The tools of {} cannot be listed: {cause}", server.name);
        Ok(Err(ErrorData::internal_error(
            message,
            Some(json!({"code": code})),
        )))
    }
}
