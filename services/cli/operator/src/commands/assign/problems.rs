//! Names what an assignment would lack, with the command that adds each.

use anyhow::{Context, Result, ensure};
use devart_common::output::one_line;
use serde_json::{Value, json};

use crate::remote::Remote;
use crate::table::plain;
use crate::target::Target;

/// Prints everything that is missing, and fails if any of it prevents an assignment. For a
/// pattern, that is what any repository of its owner would lack.
pub async fn report(remote: &Remote, repository: &str, is_dry_run: bool) -> Result<()> {
    let owner = repository.split('/').next().filter(|it| !it.contains('*'));
    let owner = owner.unwrap_or("OWNER");
    let example = repository.contains('*').then(|| format!("{owner}/NAME"));
    let problems = list(remote, example.as_deref().unwrap_or(repository)).await?;
    // A runner that is registered in a clone belongs to a placeholder.
    let owns_no_runner = problems.iter().any(|it| it["code"] == "runner")
        && Target::find().is_ok_and(|it| it.is_of_clone())
        && Remote::instead_of_database(true)?.is_none();
    for it in &problems {
        if it["code"] == "self_approval" && (owns_no_runner || is_dry_run) {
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
    }
    ensure!(
        problems.iter().all(|it| it["is_blocking"] != true),
        "nothing was assigned. Run the commands above, and then this one again"
    );
    Ok(())
}

async fn list(remote: &Remote, repository: &str) -> Result<Vec<Value>> {
    let filter = json!({"repository": repository});
    let problems = remote.get_filtered("/api/assignments/problems", &filter);
    serde_json::from_value(problems.await?).context("the problems are no list")
}
