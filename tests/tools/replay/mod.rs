//! Acting once although requests change. Every request here has another time in its system prompt,
//! and the model rewords every tool call.

mod answers;
mod by_code;
mod changes;
mod conversation;
mod forks;
mod gemini;
mod guard;
mod hidden_context;
mod in_place;
mod lists;
mod matching;
mod names;
mod nested;
mod policies;
mod questions;
mod random;
mod reasoning;
mod repetitions;
mod steps;
mod threads;

use std::collections::HashMap;

use uuid::Uuid;

use self::conversation::{Conversation, ROUTES, Response};
use super::*;
use crate::support::gateway::add_model;

/// Five model calls. `send_email` runs once, and `delete_all` needs approval.
const PLAN: &str = r#"call look_up {"order": 1}
call send_email {"to": "ada", "text": "We are sorry."}
call delete_all {"reason": "Ada asked for it."}
call look_up {"order": 1}"#;

async fn start() -> Result<World> {
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({"upstream": "mock:reword"})).await?;
    world
        .sql("select devart.set_tool_rule('mail/send_email', 'allow')")
        .await?;
    Ok(world)
}

/// A sentence that differs every time.
fn the_time() -> String {
    format!("It is {}.", chrono::Utc::now().to_rfc3339())
}

/// Has one supervisor request a standing grant, and another approve it.
async fn grant(world: &World, pattern: &str, uses: u32) -> Result<()> {
    for statement in [
        format!("select devart.request_grant('command', '{pattern}', {uses}, now() + '1h')"),
        "select devart.decide_approval(id, 'approve') from devart.approvals
            where subject = 'grant' and status = 'PENDING'"
            .to_owned(),
    ] {
        let supervisor = world.db.person("supervisor").await?;
        run_sql(&mut world.db.session_as(supervisor).await?, statement).await?;
    }
    Ok(())
}

/// `PLAN` in a user message that differs every time, so that nothing matches.
fn unmatched() -> Conversation {
    Conversation::new(&format!("It is {}.\n{PLAN}", Uuid::now_v7()))
}

/// An assistant's message with one tool call.
fn tool_call(tool: &str, arguments: &Value) -> Value {
    let function = json!({"name": tool, "arguments": arguments.to_string()});
    let call = json!({"id": Uuid::now_v7(), "type": "function", "function": function});
    json!({"role": "assistant", "tool_calls": [call]})
}

/// Calls a model that would give this reply. Returns the message, or `None` if the task now waits.
async fn ask_scripted(
    attempt: &Attempt<'_>,
    messages: &[Value],
    tools: &[&str],
    reply: Value,
) -> Result<Option<Value>> {
    let response = json!({"choices": [{"message": reply}]});
    attempt.world.provider.respond_once(response.to_string());
    let tool = |name: &&str| json!({"type": "function", "function": {"name": name}});
    let tools: Value = tools.iter().map(tool).collect();
    let request =
        json!({"model": "smart", "max_tokens": 200, "messages": messages, "tools": tools});
    let response = attempt.client.post("/v1/chat/completions", request).await?;
    if response.header("x-devart-error") == "attempt_differs" {
        assert_eq!(response.header("x-devart-task-status"), "AWAITING_APPROVAL");
        return Ok(None);
    }
    Ok(Some(response.expect(200)["choices"][0]["message"].take()))
}

/// An agent's attempt at a task.
struct Attempt<'a> {
    world: &'a World,
    claim: Claim,
    client: Http,
    /// Whether its tools are those of the server `mail`, or functions.
    uses_server: bool,
    wait: Option<i32>,
    /// The digests of the context that its function tools have.
    context: Value,
    occurrences: HashMap<String, i32>,
}

impl<'a> Attempt<'a> {
    async fn first(world: &'a World, uses_server: bool) -> Result<Self> {
        queue::create(&world.db.owner, json!({"title": "t", "max_retries": 20})).await?;
        Self::claim(world, uses_server).await
    }

    async fn claim(world: &'a World, uses_server: bool) -> Result<Self> {
        let (claim, client) = world.claim().await?;
        Ok(Self {
            world,
            claim,
            client,
            uses_server,
            wait: None,
            context: json!({}),
            occurrences: HashMap::new(),
        })
    }

    async fn next(&mut self) -> Result<()> {
        (self.claim, self.client) = self.world.claim().await?;
        self.occurrences.clear();
        Ok(())
    }

    async fn crash(&mut self) -> Result<()> {
        queue::expire_lease(&self.world.db.owner, self.claim.task_id).await?;
        self.world.db.maintain().await?;
        self.next().await
    }

    /// Reports a failure. A permanent one is retried by hand.
    async fn fail(&mut self, is_retryable: bool) -> Result<()> {
        let db = &self.world.db;
        queue::fail(&db.owner, &self.claim, is_retryable).await?;
        if is_retryable {
            queue::make_due(&db.owner, self.claim.task_id).await?;
            db.maintain().await?;
        } else {
            self.value("select devart.retry_task(TASK)").await?;
        }
        self.next().await
    }

    async fn vote(&self, decision: &str) -> Result<()> {
        let vote = format!("decide_approval(id, '{decision}', 'Decided.')");
        Ok(self.world.vote(&vote).await?)
    }

    async fn decide(&mut self, decision: &str) -> Result<()> {
        self.vote(decision).await?;
        self.next().await
    }

    /// The value of a query in which `TASK` and `LEASE` stand for this attempt's.
    async fn value(&self, query: &str) -> Result<Value> {
        let query = query.replace("TASK", &format!("'{}'", self.claim.task_id));
        let query = query.replace("LEASE", &format!("'{}'", self.claim.lease_token));
        self.world.value(&query).await
    }

    async fn status(&self) -> Result<String> {
        Ok(queue::status(&self.world.db.owner, self.claim.task_id).await?)
    }

    async fn pending(&self) -> Result<Value> {
        self.value(
            "select a from devart.approvals a where subject_id = TASK and status = 'PENDING'",
        )
        .await
    }

    /// The text of the pending request.
    async fn shown(&self) -> Result<String> {
        let action = "select convert_from(action, 'UTF8') from devart.approvals
            where subject_id = TASK and status = 'PENDING'";
        Ok(self.value(action).await?.to_string())
    }

    /// Sends a conversation's changed request, and answers that it is the same work.
    async fn accept(&mut self, talk: &Conversation) -> Result<()> {
        let path = format!("/v1/{}", talk.route);
        let refusal = self.client.post(&path, talk.request()).await?;
        assert_eq!(refusal.header("x-devart-error"), "attempt_differs");
        self.decide("same_work").await
    }

    /// The paid model calls, the emails, the approval requests and the deletions.
    async fn counts(&self) -> Result<Value> {
        self.value(
            "select array[
                 (select count(*) from devart.model_calls where task_id = TASK and not replayed),
                 count(*) filter (where tool = 'send_email'),
                 (select count(*) from devart.approvals where subject_id = TASK),
                 count(*) filter (where tool = 'delete_all')]
             from devart.tool_calls
             where task_id = TASK and attempt > 0 and replay_of is null
               and outcome not in ('waiting', 'rejected', 'refused')",
        )
        .await
    }

    async fn begin(&mut self, tool: &str, arguments: &Value) -> Result<Value> {
        let effect = if tool == "look_up" { "pure" } else { "once" };
        self.begin_as(tool, arguments, effect, tool == "delete_all")
            .await
    }

    async fn begin_as(
        &mut self,
        tool: &str,
        arguments: &Value,
        effect: &str,
        asks: bool,
    ) -> Result<Value> {
        let key = format!("'{tool}', '{arguments}'");
        let occurrence = self.occurrences.get(&key).unwrap_or(&0) + 1;
        let (wait, context) = (json!(self.wait), &self.context);
        let call = format!(
            "TASK, LEASE, {key}, {occurrence}, '{effect}', {asks}, {wait}, context => '{context}'"
        );
        let permit = self
            .value(&format!("select devart.begin_tool_call({call})"))
            .await?;
        if permit["verdict"] != "pending" {
            self.occurrences.insert(key, occurrence);
        }
        Ok(permit)
    }

    async fn finish(&self, permit: &Value, outcome: &str) -> Result<()> {
        let id = permit["call_id"].as_str().context("an id")?;
        self.value(&format!(
            "select devart.finish_tool_call(TASK, LEASE, '{id}', {outcome})"
        ))
        .await
        .map(drop)
    }

    /// The result or error of a tool. `None` if the call waits for a user, or the attempt has ended.
    async fn call(&mut self, tool: &str, arguments: &Value) -> Result<Option<String>> {
        if self.uses_server {
            let text = call(&self.client, &format!("mail/{tool}"), arguments.clone()).await?;
            return Ok((self.status().await? == "IN_PROGRESS").then_some(text));
        }
        let permit = self.begin(tool, arguments).await?;
        if permit["verdict"] == "run" {
            let result = permit["call_id"].to_string();
            self.finish(&permit, &format!("'{result}'")).await?;
            return Ok(Some(result));
        }
        let text = permit["result"].as_str().or(permit["error"].as_str());
        Ok(text
            .filter(|_| permit["verdict"] != "waiting")
            .map(str::to_owned))
    }

    /// Runs a response's tool call. Returns whether the conversation goes on.
    async fn act(&mut self, talk: &mut Conversation, response: &Response) -> Result<bool> {
        let Some(tool) = &response.tool else {
            return Ok(false);
        };
        let result = self.call(tool, &response.arguments).await?;
        Ok(result.map(|it| talk.answer(response, &it)).is_some())
    }

    /// Runs the agent's loop for up to so many turns, and returns the last response.
    async fn run(&mut self, talk: &mut Conversation, mut turns: u64) -> Result<Response> {
        loop {
            let response = talk.ask(self).await?;
            turns -= 1;
            if !self.act(talk, &response).await? || turns == 0 {
                return Ok(response);
            }
        }
    }

    async fn run_plan(&mut self) -> Result<Response> {
        self.run(&mut Conversation::new(PLAN), 9).await
    }

    /// Commits the calls so far, and crashes.
    async fn commit(&mut self) -> Result<()> {
        self.value("select devart.begin_step(TASK, LEASE, 'publish', 'once')")
            .await?;
        self.crash().await
    }

    async fn complete(self) -> Result<()> {
        queue::complete(&self.world.db.owner, &self.claim).await?;
        Ok(())
    }
}
