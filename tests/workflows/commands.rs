//! `devart workflow` and `devart schedule`.

use std::fs;
use std::process::{Command, Output};

use anyhow::Result;
use serde_json::json;

use super::{World, template};
use crate::support::{Database, program};

fn devart(db: &Database, arguments: &[&str]) -> Result<Output> {
    let mut command = Command::new(program::path("devart")?);
    command.args(arguments).envs(db.clone_variables()?);
    Ok(command.output()?)
}

fn said(output: &Output) -> String {
    let both = [&output.stdout[..], &output.stderr].concat();
    String::from_utf8_lossy(&both).trim().to_owned()
}

#[tokio::test]
async fn error_names_the_file_line_and_template() -> Result<()> {
    let world = World::create().await?;
    let db = &world.db;
    let file = std::env::temp_dir().join(format!("{}.yaml", db.name()));
    let path = file.to_str().expect("plain text");
    let write = |text: &str| fs::write(&file, text);
    for (text, told) in [
        ("name: w\ntemplates: [", format!("{path}, line ")),
        (
            "name: w\ntemplates:\n  - key: a\n    title_template: A\n    condition: tasks.b.status\n",
            format!(
                "{path}, line 5: templates.a.condition reads tasks.b, which it does not depend on"
            ),
        ),
        (
            "name: w\ntemplates:\n  - key: a\n    title: A\n",
            format!("{path}, line 4: templates.a.title"),
        ),
        (
            "name: w\n",
            format!("{path}: definition cannot be read: missing field `templates`"),
        ),
    ] {
        write(text)?;
        let output = devart(db, &["workflow", "apply", path])?;
        assert!(!output.status.success());
        assert!(said(&output).contains(&told), "{}", said(&output));
    }
    write("name: w\ntemplates:\n  - key: a\n    title_template: A\n")?;
    assert!(said(&devart(db, &["workflow", "apply", path])?).starts_with("w, version 1, can be"));
    assert_eq!(
        devart(db, &["workflow", "apply", path])?.stdout,
        b"w, version 1, is unchanged\n"
    );
    for which in [path, "w"] {
        let shown = devart(db, &["workflow", "show", which])?;
        let shown: serde_json::Value = serde_json::from_slice(&shown.stdout)?;
        let templates = json!([{"key": "a", "title_template": "A"}]);
        assert_eq!(shown, json!({"name": "w", "templates": templates}));
    }
    sqlx::query("select devart.set_workflow_activation(id, false) from devart.workflows")
        .execute(&db.owner)
        .await?;
    assert!(said(&devart(db, &["workflow", "apply", path])?).contains("and not active"));
    write("name: w\ntemplates:\n  - key: a\n    title_template: B\n")?;
    assert_eq!(
        said(&devart(db, &["workflow", "diff", path])?),
        "- templates.a.title_template: \"A\"\n+ templates.a.title_template: \"B\""
    );
    fs::remove_file(&file)?;
    Ok(())
}

#[tokio::test]
async fn agent_error_cannot_control_the_terminal() -> Result<()> {
    let world = World::create().await?;
    let run_id = world
        .run(json!([template("a", json!({"max_retries": 0}))]))
        .await?;
    let claim = world.take().await?;
    sqlx::query("select devart.report_task_failure($1, $2, $3, false)")
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .bind("\u{1b}[2J\u{1b}]0;title\u{7}COMPLETED")
        .execute(&world.db.owner)
        .await?;
    for arguments in [
        ["workflow", "status", &run_id.to_string()].as_slice(),
        &["why", &claim.task_id.to_string()],
    ] {
        let output = devart(&world.db, arguments)?;
        assert!(!said(&output).contains(['\u{1b}', '\u{7}']));
        assert!(said(&output).contains("\\u{1b}[2J"), "{}", said(&output));
    }
    Ok(())
}

#[tokio::test]
async fn runs_and_schedules_are_managed_from_a_terminal() -> Result<()> {
    let world = World::create().await?;
    let definition = json!({"name": "w", "templates": [template("a", json!({}))]});
    let workflow_id = world.apply(definition).await?;
    let run_id = world.trigger(workflow_id, json!({})).await?.to_string();
    let run_id = run_id.as_str();
    for (arguments, succeeds, expected) in [
        (&["workflow", "list"][..], true, "w     1        true"),
        (&["workflow", "schema"], true, "title_template"),
        (&["workflow", "status", run_id], true, "RUNNING"),
        (&["workflow", "cancel", run_id], true, "is CANCELLED"),
        (&["workflow", "retry", run_id], true, "is RUNNING"),
        (
            &["workflow", "fork", run_id, "--from", "b"],
            false,
            "no task template with the key b",
        ),
        (&["workflow", "fork", run_id, "--from", "a"], true, "run "),
        (
            &["schedule", "add", "s", "--workflow=w", "--cron=0 3 * *"],
            false,
            "cron",
        ),
        (
            &["schedule", "add", "s", "--workflow=w", "--cron=0 3 * * *"],
            true,
            "s starts w next at ",
        ),
        (&["schedule", "next", "s"], true, "T03:00:00Z"),
        (&["schedule", "pause", "s"], true, "s is paused"),
        (&["schedule", "list"], true, "0 3 * * *  UTC        false"),
        (&["schedule", "resume", "s"], true, "s resumes at "),
        (
            &["schedule", "list"],
            true,
            "0 3 * * *  UTC        true    20",
        ),
        (&["schedule", "starts", "s"], true, ""),
        (&["schedule", "remove", "s"], true, "s was removed"),
        (&["schedule", "next", "s"], false, "no such schedule: s"),
    ] {
        let output = devart(&world.db, arguments)?;
        let said = said(&output);
        assert_eq!(output.status.success(), succeeds, "{arguments:?}: {said}");
        assert!(said.contains(expected), "{arguments:?}: {said}");
    }
    Ok(())
}
