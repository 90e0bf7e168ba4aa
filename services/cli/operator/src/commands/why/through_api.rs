//! `devart why TASK` for a user who is logged in.

use anyhow::Result;

use super::Answer;
use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::{self, Format, plain};

pub(super) async fn tell(remote: &Remote, task: &GivenId, format: Format) -> Result<()> {
    let id = remote.resolve(task, &["task"]).await?;
    let answer = remote.get(&format!("/api/tasks/{id}/why")).await?;
    if format.json {
        table::print_json(&answer);
        return Ok(());
    }
    let answer: Answer = serde_json::from_value(answer)?;
    answer.lines().iter().for_each(|line| say!("{line}"));
    let mut events = remote.all(&format!("/api/tasks/{id}/events")).await?;
    events.retain(|it| it["from_status"] == "IN_PROGRESS" && !it["detail"]["error"].is_null());
    events.sort_by_key(|it| it["id"].as_i64());
    for event in events {
        let error = plain(&event["detail"]["error"]).replace('\t', "    ");
        let lines: Vec<&str> = error.trim().lines().collect();
        say!("\nAttempt {}: {}", event["attempt"], lines.join("\n    "));
    }
    Ok(())
}
