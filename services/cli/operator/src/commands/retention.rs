//! `devart retention`: shows or changes a project's retention periods.

use anyhow::Result;
use clap::Args;
use serde_json::Value;

use crate::remote::Remote;
use crate::table::{Format, print_json};

const PATH: &str = "/api/retention";

/// The periods to change. Each is a number of days, or `default`.
#[derive(Debug, Args)]
pub struct Retention {
    /// Days to keep finished tasks and runs, or "default"
    #[arg(long, value_name = "DAYS", value_parser = days)]
    tasks: Option<Value>,
    /// Days to keep failed tasks and runs, or "default"
    #[arg(long, value_name = "DAYS", value_parser = days)]
    failed_tasks: Option<Value>,
    /// Days to keep prompts and responses, or "default"
    #[arg(long, value_name = "DAYS", value_parser = days)]
    prompts: Option<Value>,
    #[command(flatten)]
    format: Format,
}

fn days(text: &str) -> Result<Value, &'static str> {
    if text == "default" {
        return Ok(Value::Null);
    }
    let days = text.parse::<u16>().map(Value::from);
    days.map_err(|_| "it must be a number of days, or \"default\"")
}

/// Runs the command through the API.
pub async fn run(command: Retention) -> Result<()> {
    let periods = [
        (
            "task_days",
            command.tasks,
            "Tasks",
            "the setting retention_days_tasks",
        ),
        (
            "failed_task_days",
            command.failed_tasks,
            "Failed tasks",
            "forever",
        ),
        (
            "model_body_days",
            command.prompts,
            "Prompts",
            "the setting retention_days_model_bodies",
        ),
    ];
    let mut retention = Remote::to_read().await?.get(PATH).await?;
    for (member, change, ..) in &periods {
        if let Some(days) = change {
            retention[*member] = days.clone();
        }
    }
    if periods.iter().any(|it| it.1.is_some()) {
        Remote::to_change().await?.put(PATH, &retention).await?;
    }
    if command.format.json {
        print_json(&retention);
        return Ok(());
    }
    for (member, _, label, default) in periods {
        match retention[member].as_i64() {
            Some(1) => say!("{label:14}1 day"),
            Some(days) => say!("{label:14}{days} days"),
            None => say!("{label:14}{default}"),
        }
    }
    Ok(())
}
