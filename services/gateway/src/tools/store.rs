//! The functions of `sql/idempotent/tools`, one round trip each.

use devart_kit::db::{OneTrip, Pool};
use rmcp::model::Tool;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sqlx::types::Json;
use uuid::Uuid;

use super::config_file::ServerConfig;
use super::oauth::OAuth;
use crate::credential::Credential;
use crate::tags::Tags;

const REPORT: &str = "select devart_private.report_tool_server($1, $2, $3, $4, $5, $6, $7)";
const OFFERED: &str = "select devart_private.gateway_tools($1, $2, $3, $4)";
const SERVERS: &str = "select devart_private.gateway_tool_servers($1, $2, $3, $4)";
const BEGIN: &str = "select devart_private.begin_server_call($1, $2, $3, $4, $5, $6, $7)";
const CONNECTION: &str = "select devart_private.gateway_tool_connection($1, $2, $3, $4, $5)";
const WITHDRAW: &str = "select devart_private.withdraw_server_call($1, $2)";
const FINISH: &str = "select devart_private.finish_server_call($1, $2, $3, $4, $5, $6)";

/// The gateway's state of a call, as `begin_server_call` needs it.
#[derive(Default, Serialize)]
pub struct CallState {
    pub hold_seconds: f64,
    pub resumed: bool,
    pub tags: Tags,
    pub connected: bool,
    pub may_wait: bool,
    /// The client has stopped waiting.
    pub abandoned: bool,
    /// The gateway does not ask again after the verdict `Busy`.
    pub timed_out: bool,
    pub within: Option<Vec<String>>,
    pub identified_by: Option<Vec<String>>,
    pub connect_error: Option<String>,
    pub awaited_id: Option<Uuid>,
    pub account: Option<&'static str>,
    pub public_url: Option<String>,
    pub url_digest: Option<String>,
    /// The grant that the session uses.
    pub grant_id: Option<Uuid>,
}

/// The decision of `begin_server_call`.
#[derive(Deserialize)]
#[serde(tag = "verdict", rename_all = "snake_case")]
pub enum Verdict {
    Run {
        call_id: Uuid,
    },
    #[serde(rename = "replay", alias = "rejected", alias = "refused")]
    Respond(Reply),
    Waiting {
        approval_id: Uuid,
    },
    Running {
        call_id: Uuid,
    },
    Busy,
    WaitForLimit,
    Connect {
        grant_id: Option<Uuid>,
    },
    AwaitingConnection,
    Unauthenticated,
}

/// The result of `begin_server_call`.
#[derive(Deserialize)]
struct Decision {
    #[serde(flatten)]
    verdict: Verdict,
    /// A policy has just denied the call.
    #[serde(default)]
    denied: bool,
}

/// The response to a call, as it is stored.
#[derive(Clone, Deserialize)]
pub struct Reply {
    /// The server's result, as JSON.
    pub result: Option<String>,
    pub error: Option<String>,
    /// Whether the server refused the call before the tool started.
    #[serde(skip)]
    pub had_no_effect: bool,
}

impl Reply {
    pub fn error(text: String) -> Self {
        Self {
            result: None,
            error: Some(text),
            had_no_effect: false,
        }
    }
}

/// The database.
#[derive(Clone)]
pub struct Store(pub Pool);

impl Store {
    pub async fn report(
        &self,
        name: &str,
        config: &ServerConfig,
        oauth: Option<&OAuth>,
        tools: Result<&[Tool], &String>,
    ) -> sqlx::Result<()> {
        let describe = |tool: &Tool| {
            let description = tool.description.as_deref().map(|it| it.replace('\0', ""));
            json!({"name": tool.name, "description": description, "effect": effect(tool)})
        };
        sqlx::query(REPORT)
            .bind(name)
            .bind(config.untrusted)
            .bind(config.replay.unwrap_or(true))
            .bind(
                tools
                    .ok()
                    .map(|all| Value::from_iter(all.iter().map(describe))),
            )
            .bind(tools.err())
            .bind(oauth.and_then(OAuth::account))
            .bind(oauth.map(|it| &it.url_digest))
            .execute(OneTrip::Alone(&self.0))
            .await
            .map(drop)
    }

    /// The tools that the caller is offered. `None` if its key is not valid.
    pub async fn offered_tools(
        &self,
        caller: &Credential,
        server: &str,
    ) -> sqlx::Result<Option<Vec<String>>> {
        sqlx::query_scalar(OFFERED)
            .bind(caller.task_id)
            .bind(&caller.key_id)
            .bind(&caller.secret[..])
            .bind(server)
            .fetch_one(OneTrip::Alone(&self.0))
            .await
    }

    /// Filters the servers to those that the caller's project may use. `None` if its key is not
    /// valid.
    pub async fn usable_servers(
        &self,
        caller: &Credential,
        names: Vec<String>,
    ) -> sqlx::Result<Option<Vec<String>>> {
        sqlx::query_scalar(SERVERS)
            .bind(caller.task_id)
            .bind(&caller.key_id)
            .bind(&caller.secret[..])
            .bind(names)
            .fetch_one(OneTrip::Alone(&self.0))
            .await
    }

    pub async fn begin(
        &self,
        caller: &Credential,
        server: &str,
        tool: &str,
        arguments: &str,
        state: &CallState,
    ) -> sqlx::Result<Verdict> {
        let Json(Decision { verdict, denied }) = sqlx::query_scalar(BEGIN)
            .bind(caller.task_id)
            .bind(&caller.key_id)
            .bind(&caller.secret[..])
            .bind(server)
            .bind(tool.replace('\0', "\u{fffd}"))
            .bind(arguments)
            .bind(Json(state))
            .fetch_one(OneTrip::Alone(&self.0))
            .await?;
        if denied {
            devart_kit::telemetry::count_denied_tool_call();
        }
        Ok(verdict)
    }

    /// Finds the caller's connection, for a listing.
    pub async fn connection(
        &self,
        caller: &Credential,
        server: &str,
        state: &CallState,
    ) -> sqlx::Result<Verdict> {
        let Json(verdict) = sqlx::query_scalar(CONNECTION)
            .bind(caller.task_id)
            .bind(&caller.key_id)
            .bind(&caller.secret[..])
            .bind(server)
            .bind(Json(state))
            .fetch_one(OneTrip::Alone(&self.0))
            .await?;
        Ok(verdict)
    }

    /// Withdraws a call that reached no tool. Safe to repeat.
    pub async fn withdraw(&self, call_id: Uuid, reason: &str) -> sqlx::Result<()> {
        let withdraw = sqlx::query(WITHDRAW).bind(call_id).bind(reason);
        withdraw.execute(OneTrip::Alone(&self.0)).await.map(drop)
    }

    /// Settles and records a call. Safe to repeat.
    pub async fn finish(
        &self,
        call_id: Uuid,
        outcome: &str,
        reply: &Reply,
        abandoned: bool,
    ) -> sqlx::Result<()> {
        sqlx::query(FINISH)
            .bind(call_id)
            .bind(outcome)
            .bind(&reply.result)
            .bind(&reply.error)
            .bind(abandoned)
            .bind(reply.had_no_effect)
            .execute(OneTrip::Alone(&self.0))
            .await
            .map(drop)
    }
}

fn effect(tool: &Tool) -> &'static str {
    match &tool.annotations {
        Some(hints) if hints.read_only_hint == Some(true) => "pure",
        Some(hints) if hints.idempotent_hint == Some(true) => "idempotent",
        _ => "once",
    }
}
