//! `devart task answer`.

use anyhow::{Result, ensure};
use clap::Args;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::api;
use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::{Column, Format};

const FIELDS: &[Column] = &[
    ("id", "id"),
    ("question", "text"),
    ("arguments", "arguments"),
    ("schema", "schema"),
    ("expires", "expires_at"),
];

/// A question and its answer.
#[derive(Debug, Args)]
pub struct Answer {
    /// Task ID or its last 8 characters, or a question's ID from `devart inbox`
    id: GivenId,
    /// Text, or JSON if the question's schema asks for another type
    #[arg(allow_negative_numbers = true)]
    answer: Option<String>,
    #[command(flatten)]
    format: Format,
}

pub async fn answer(it: &Answer) -> Result<()> {
    let remote = match it.answer {
        Some(_) => Remote::to_change().await?,
        None => Remote::to_read().await?,
    };
    let question = find(&remote, remote.resolve(&it.id, &["task"]).await?).await?;
    ensure!(question.is_object(), "the task has no open question");
    let Some(text) = &it.answer else {
        it.format.fields(&question, FIELDS);
        return Ok(());
    };
    let schema = &question["schema"];
    let is_choice = schema["enum"]
        .as_array()
        .is_some_and(|all| all.contains(&json!(text)));
    let answer = match schema.is_null() || schema["type"] == "string" || is_choice {
        true => json!(text),
        false => serde_json::from_str(text).unwrap_or_else(|_| json!(text)),
    };
    let (task_id, id) = (
        api::text(&question, "task_id")?,
        api::text(&question, "id")?,
    );
    let path = format!("/api/tasks/{task_id}/questions/{id}/answer");
    remote.post(&path, &json!({"answer": answer})).await?;
    say!("answered the question of task {task_id}");
    Ok(())
}

/// The open question with this id, or of the task with this id.
async fn find(remote: &Remote, id: Uuid) -> Result<Value> {
    let before = Uuid::from_u128(id.as_u128().saturating_sub(1));
    let filter = json!({"kind": "question", "cursor": before, "limit": 1});
    let mut holder = match remote.first("/api/inbox", &filter).await?.pop() {
        Some(item) if item["id"] == id.to_string() => item,
        _ => remote.get(&format!("/api/tasks/{id}/output")).await?,
    };
    if holder["waits_for"] == "people" {
        // The task's output has only questions for the customer. A request to connect a user's
        // account is only in the inbox.
        let questions = remote
            .list("/api/inbox", &json!({"kind": "question"}))
            .await?;
        let is_its = |it: &Value| it["question"]["task_id"] == id.to_string();
        holder = questions.into_iter().find(is_its).unwrap_or(holder);
    }
    Ok(holder["question"].take())
}
