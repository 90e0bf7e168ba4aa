//! Names what an assignment would lack, with the command that adds each.

use anyhow::{Context, Result, ensure};
use devart_common::output::one_line;
use serde_json::{Value, json};

use super::New;
use crate::remote::Remote;
use crate::table::plain;
use crate::target::Target;

/// What distinguishes some work from that of a coding agent.
#[derive(Clone, Copy, Default)]
pub struct Needs {
    pub is_dry_run: bool,
    pub calls_no_model: bool,
    pub changes_workflows: bool,
    /// Whether the command starts a runner itself, with a model.
    pub has_runner: bool,
}

impl Needs {
    pub fn of(it: &New, instructions: &Value) -> Self {
        let mut texts = ["prompt", "goal", "script"]
            .into_iter()
            .filter_map(|it| instructions[it].as_str());
        Self {
            has_runner: false,
            is_dry_run: it.dry_run,
            calls_no_model: it.dry_run || instructions["prompt"].is_null(),
            changes_workflows: !it.ignore_workflows
                && (!it.dry_run || it.instructions.script.is_some())
                && texts.any(|it| it.contains(".github/workflows")),
        }
    }
}

/// Prints everything that is missing, and fails if any of it prevents an assignment. For a
/// pattern, that is what any repository of its owner would lack.
pub async fn report(remote: &Remote, repository: &str, needs: Needs) -> Result<()> {
    let owner = repository.split('/').next().filter(|it| !it.contains('*'));
    let owner = owner.unwrap_or("OWNER");
    let example = repository.contains('*').then(|| format!("{owner}/NAME"));
    let mut problems = list(remote, example.as_deref().unwrap_or(repository), needs).await?;
    problems.retain(|it| !needs.has_runner || it["is_blocking"] == true);
    // A runner that is registered in a clone belongs to a placeholder.
    let owns_no_runner = problems.iter().any(|it| it["code"] == "runner")
        && Target::find().is_ok_and(|it| it.is_of_clone())
        && Remote::instead_of_database(true)?.is_none();
    for it in &problems {
        if it["code"] == "self_approval" && (owns_no_runner || needs.is_dry_run) {
            continue;
        }
        let [problem, fix] = ["problem", "fix"].map(|name| {
            let text = one_line(&plain(&it[name]));
            match &example {
                Some(example) => text.replace(example, &format!("'{owner}/*'")),
                None => text,
            }
        });
        warn!("{problem}\n    {fix}");
        if it["code"] == "workflows" {
            warn!("    If the work does not change them, add --ignore-workflows.");
        }
    }
    ensure!(
        problems.iter().all(|it| it["is_blocking"] != true),
        "nothing was assigned. Run the commands above, and then this one again"
    );
    Ok(())
}

async fn list(remote: &Remote, repository: &str, needs: Needs) -> Result<Vec<Value>> {
    let filter = json!({
        "repository": repository, "needs_model": !needs.calls_no_model,
        "changes_workflows": needs.changes_workflows,
    });
    let problems = remote.get_filtered("/api/assignments/problems", &filter);
    serde_json::from_value(problems.await?).context("the problems are no list")
}
