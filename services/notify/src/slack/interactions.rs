//! Slash commands, clicks and dialogs (sql/idempotent/slack/slack_actions.sql).

use std::sync::Arc;

use anyhow::Result;
use devart_kit::db::{OneTrip, Pool};
use devart_messages::replay_question::ANSWERS;
use serde_json::{Value, json};

use super::api::Api;
use super::blocks::{self, Target};

const USAGE: &str = "Use /devart link CODE or /devart unlink. Get a code in the console or with \
     \"devart slack link\".";

#[derive(Clone)]
pub struct Interactions {
    pub api: Arc<Api>,
    pub pool: Pool,
}

impl Interactions {
    /// Runs `/devart`, and returns the reply.
    pub async fn command(&self, payload: &Value) -> Value {
        let user = slack_user(&payload["team_id"], &payload["user_id"]);
        let words: Vec<&str> = text(&payload["text"]).split_whitespace().collect();
        let query = match words[..] {
            ["link", code] => sqlx::query_scalar::<sqlx::Postgres, String>(
                "select devart_private.link_slack_user($1, $2)",
            )
            .bind(user)
            .bind(code),
            ["unlink"] => {
                sqlx::query_scalar("select devart_private.unlink_slack_user($1)").bind(user)
            }
            _ => return blocks::reply(USAGE),
        };
        let reply = query.fetch_one(OneTrip::Alone(&self.pool)).await;
        blocks::reply(&reply.unwrap_or_else(|error| failed(&error)))
    }

    /// Handles a click or a submitted dialog, and ignores anything else.
    pub async fn act(&self, payload: &Value) -> Result<()> {
        let (action, view) = (&payload["actions"][0], &payload["view"]);
        match (text(&payload["type"]), text(&action["action_id"])) {
            ("block_actions", name) if name == "approve" || ANSWERS.contains(&name) => {
                let target: Target = serde_json::from_str(text(&action["value"]))?;
                self.vote(payload, target, name, None).await
            }
            ("block_actions", "reject") => {
                let target: Target = serde_json::from_str(text(&action["value"]))?;
                let dialog = blocks::rejection_dialog(&target);
                let body = json!({"trigger_id": payload["trigger_id"], "view": dialog});
                self.api.call("views.open", &body).await?;
                Ok(())
            }
            ("view_submission", _) => {
                let target: Target = serde_json::from_str(text(&view["private_metadata"]))?;
                let reason = view["state"]["values"]["reason"]["reason"]["value"].as_str();
                self.vote(payload, target, "reject", reason).await
            }
            _ => Ok(()),
        }
    }

    async fn vote(
        &self,
        payload: &Value,
        target: Target,
        decision: &str,
        reason: Option<&str>,
    ) -> Result<()> {
        // In an Enterprise organization, `user.team_id` is not the workspace that commands name.
        let (team, user) = (&payload["team"], &payload["user"]);
        let refusal: sqlx::Result<Option<String>> =
            sqlx::query_scalar("select devart_private.decide_by_slack($1, $2, $3, $4, $5)")
                .bind(slack_user(&team["id"], &user["id"]))
                .bind(target.approval)
                .bind(target.digest)
                .bind(decision)
                .bind(reason)
                .fetch_one(OneTrip::Alone(&self.pool))
                .await;
        if let Some(refusal) = refusal.unwrap_or_else(|error| Some(failed(&error))) {
            let mut reply = blocks::reply(&refusal);
            reply["channel"] = json!(target.channel);
            reply["user"] = user["id"].clone();
            self.api.call("chat.postEphemeral", &reply).await?;
        }
        Ok(())
    }
}

fn slack_user(team: &Value, user: &Value) -> Option<String> {
    Some(format!("{}/{}", team.as_str()?, user.as_str()?))
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn failed(error: &sqlx::Error) -> String {
    tracing::warn!(%error, "cannot record a Slack user's action");
    "That did not work because of a database error. Try again.".to_owned()
}
