//! What 0.7.0 added to a database still works: transcripts, replaced turns, OAuth connections,
//! restored work and replay's requests.
//!
//! Each waiting task's payload lists the calls that its last attempt made.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{keeps_each_value, status, value};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::cli::Folder;
use crate::support::gateway::{Gateway, MockProvider};
use crate::support::notes_server::OAUTH_KEY;
use crate::support::queue::{Claim, claim, complete};
use crate::support::statements::sql;
use crate::support::wait::eventually;

const NEW_OAUTH_KEY: &str = "e2b74d09a6c1f8537b0d9e4a2c6f1b85";

/// The titles of the tasks whose question is about other work, or about a repeated effect.
const QUESTIONS: [&str; 8] = [
    "request",
    "field",
    "message",
    "reworded",
    "failed",
    "restarted",
    "renamed",
    "earlier_turn",
];

/// The requests must not expire as the dump grows older.
pub const RENEW_REQUESTS: &str = "
    set local session_replication_role = replica;
    update devart.approvals set expires_at = now() + interval '1 day' where status = 'PENDING'";

struct Upgraded {
    gateway: Gateway,
    agent: Uuid,
    db: Database,
}

#[tokio::test]
async fn requests_of_replay_a_conversation_a_connection_and_a_pause_survive() -> Result<()> {
    let db = keeps_each_value("0.7.0").await?;
    sql(&db, RENEW_REQUESTS).await?;
    let provider = MockProvider::start(0).await?;
    let keys = format!("{NEW_OAUTH_KEY},{OAUTH_KEY}");
    let folder = Folder::new()?;
    let notes = json!({"url": provider.url, "oauth": {"account": "customer"}});
    let servers = json!({"mcpServers": {"notes": notes}});
    let servers = folder.write("mcp.json", servers.to_string())?;
    let variables = [
        ("GATEWAY_OAUTH_KEY", keys.as_str()),
        ("GATEWAY_MCP_CONFIG", &servers),
        ("API_PUBLIC_URL", "http://127.0.0.1"),
    ];
    let agent = value(&db, "select id from devart.agents where name = 'shop'").await?;
    let it = Upgraded {
        gateway: Gateway::start_with(&db, &provider.url, &variables).await?,
        agent: serde_json::from_value(agent)?,
        db,
    };
    it.the_conversation_and_the_connection_are_readable()
        .await?;
    it.each_request_can_be_answered().await?;
    it.the_restored_task_stays_paused_and_then_asks().await?;
    assert_eq!(provider.served().calls, 1, "only for the task `claimed`");
    Ok(())
}

impl Upgraded {
    async fn the_conversation_and_the_connection_are_readable(&self) -> Result<()> {
        let settings = [("API_MAINTAIN_INTERVAL_MS", "0")];
        let api = Api::start_with(&self.db.authenticator_url(), &settings).await?;
        let admin = api.client(self.db.person("admin").await?);
        let turns = admin.get("/api/transcripts?conversation=ada-1").await?;
        let turns = turns.expect(200)["items"].take();
        assert_eq!(turns[0]["message"], "earlier_turn");
        // The replaced turn was between these two.
        assert_eq!(turns[1]["chunks"], json!(["It arrives on Friday."]));
        assert_eq!(turns[2], Value::Null);

        let connections = admin.get("/api/tool-connections").await?.expect(200);
        assert_eq!(connections["items"][0]["owner"], "ada");
        assert_eq!(connections["items"][0]["status"], "connected");
        let is_rotated = async || {
            self.gateway
                .log()
                .contains("encrypted 1 OAuth")
                .then_some(())
        };
        eventually("the gateway decrypts the grant", is_rotated).await;

        // The grant adopts the entry's URL, and is found for that URL only.
        let verdict = async |digest: &str| {
            let query = format!(
                "select devart_private.require_connection(
                     jsonb_populate_record(null::devart.tool_calls, jsonb_build_object(
                         'project_id', devart.default_project(), 'server', 'notes',
                         'tags', jsonb_build_object('devart:customer', 'ada'))),
                     jsonb_build_object('account', 'customer', 'url_digest', {digest})
                 ) ->> 'verdict' from devart.tool_servers s where s.name = 'notes'"
            );
            value(&self.db, &query).await
        };
        eventually("the grant is bound to a URL", async || {
            (verdict("'another'").await.ok()? == "refused").then_some(())
        })
        .await;
        assert_eq!(verdict("s.url_digest").await?, "connect");
        let connections = admin.get("/api/tool-connections").await?.expect(200);
        assert_eq!(connections["items"][0]["status"], "connected");
        Ok(())
    }

    async fn each_request_can_be_answered(&self) -> Result<()> {
        for title in QUESTIONS {
            self.decide(title, "reject").await?;
            let (task, verdict) = self.repeat_last_attempt().await?;
            assert_eq!(verdict, "replay", "{title}");
            assert_eq!(complete(&self.db.owner, &task).await?, "DONE", "{title}");
        }
        // The changed request keeps the response, so the original one goes to the model.
        self.decide("claimed", "reject").await?;
        // 0.7.0 did not ask about the change itself.
        assert_eq!(self.repeat_last_attempt().await?.1, "waiting");
        self.decide("claimed", "reject").await?;
        assert_eq!(self.repeat_last_attempt().await?.1, "run");
        self.decide("unmade", "reject").await?;
        assert_eq!(status(&self.db, "unmade").await?, "DONE");
        self.decide("interrupted", "approve").await?;
        assert_eq!(self.repeat_last_attempt().await?.1, "run");
        self.decide("Send the letter", "approve").await?;
        let children = "select count(*) from devart.tasks
            where title = 'Send the letter' and status = 'TODO'";
        assert_eq!(value(&self.db, children).await?, 2);
        Ok(())
    }

    async fn the_restored_task_stays_paused_and_then_asks(&self) -> Result<()> {
        assert!(claim(&self.db.owner, self.agent).await?.is_none());
        sql(&self.db, "select devart_private.resume_restored_work()").await?;
        assert_eq!(self.repeat_last_attempt().await?.1, "waiting");
        assert_eq!(status(&self.db, "Restored").await?, "AWAITING_APPROVAL");
        Ok(())
    }

    async fn decide(&self, title: &str, decision: &str) -> Result<()> {
        let decide = format!(
            "select (devart.decide_approval(a.id, '{decision}', 'Decided.')).decision
             from devart.approvals a join devart.tasks t on t.id = a.subject_id
             where t.title = '{title}' and a.status = 'PENDING'"
        );
        assert_eq!(value(&self.db, &decide).await?, decision, "{title}");
        Ok(())
    }

    /// Claims the only ready task and makes its calls again. Returns the last call's verdict.
    async fn repeat_last_attempt(&self) -> Result<(Claim, Value)> {
        let db = &self.db;
        let task = claim(&db.owner, self.agent).await?.context("a task")?;
        let (id, lease) = (task.task_id, task.lease_token);
        let token = value(db, &format!("devart.gateway_token('{id}', '{lease}')")).await?;
        let token = token.as_str().context("a token")?;
        let client = self.gateway.http.with_token(token);
        let calls = format!("select payload -> 'calls' from devart.tasks where id = '{id}'");
        let mut verdict = Value::Null;
        for call in value(db, &calls).await?.as_array().context("calls")? {
            if let Some(request) = call.get("request") {
                let response = client.post("/v1/chat/completions", request.clone()).await?;
                if response.header("x-devart-error") == "attempt_differs" {
                    return Ok((task, json!("waiting")));
                }
                let is_replayed = response.header("x-devart-replayed") == "true";
                response.expect(200);
                verdict = json!(if is_replayed { "replay" } else { "run" });
                continue;
            }
            let begin = format!(
                "select verdict from jsonb_to_record('{call}') c (tool text, arguments text, context jsonb),
                     devart.begin_tool_call('{id}', '{lease}', c.tool, c.arguments,
                         effect => 'once', context => c.context)"
            );
            verdict = value(db, &begin).await?;
        }
        Ok((task, verdict))
    }
}
