//! What can be stored: checked workflows, and versions that stay as they are once they have run.

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use sqlx::Row;

use super::{World, template};
use crate::support::{Database, refusal, run_sql, sqlstate};

fn definition(templates: Value) -> Value {
    json!({"name": "review", "templates": templates})
}

#[tokio::test]
async fn invalid_definition_is_refused_with_its_path() -> Result<()> {
    let world = World::create().await?;
    for (templates, told) in [
        (json!([]), "templates must contain 1 to 2000 task templates"),
        (
            json!([
                template("a", json!({"depends_on": ["b"]})),
                template("b", json!({"depends_on": ["a"]}))
            ]),
            "templates.b.depends_on must not form a cycle: b → a",
        ),
        (
            json!([template("a", json!({"service": "nobody"}))]),
            "templates.a.service refers to an unknown service: nobody",
        ),
        (
            json!([template("a", json!({"required_capabilities": [""]}))]),
            "templates.a.required_capabilities must be 1 to 100 characters",
        ),
        (
            json!([template(
                "a",
                json!({"required_capabilities": vec!["x"; 21]})
            )]),
            "templates.a.required_capabilities must be 20 at most",
        ),
        (
            json!([template("a", json!({"condition": "1 +"}))]),
            "templates.a.condition is not a valid expression: ",
        ),
        (
            json!([
                template("a", json!({})),
                template(
                    "b",
                    json!({"depends_on": ["a"], "condition": "tasks.a.result.approved"})
                )
            ]),
            "templates.b.condition might not evaluate to true or false",
        ),
        (
            json!([
                template("a", json!({"condition": "false"})),
                template("b", json!({"depends_on": ["a"]}))
            ]),
            "templates.a.when_unmet must be given, because b depends on it",
        ),
    ] {
        let refused = refusal(world.apply(definition(templates)).await);
        assert!(refused.contains(told), "{refused}");
    }
    Ok(())
}

#[tokio::test]
async fn a_version_that_has_run_stays_as_it_is() -> Result<()> {
    let world = World::create().await?;
    let with_version = |version: Option<i32>, key: &str| {
        let mut definition = definition(json!([template(key, json!({}))]));
        definition["version"] = json!(version);
        definition
    };
    let first = world.apply(with_version(None, "a")).await?;
    assert_eq!(world.apply(with_version(None, "a")).await?, first);
    let replaced = world.apply(with_version(Some(1), "b")).await?;
    assert_ne!(replaced, first);
    world.trigger(replaced, json!({})).await?;
    let refused = world.apply(with_version(Some(1), "c")).await;
    assert_eq!(sqlstate(&refused), "55000");
    world.apply(with_version(None, "c")).await?;
    let versions = sqlx::query("select version from devart.workflows order by version")
        .fetch_all(&world.db.owner)
        .await?;
    let versions: Vec<i32> = versions.iter().map(|row| row.get(0)).collect();
    assert_eq!(versions, [1, 2]);
    Ok(())
}

/// Its runs go on by its templates.
#[tokio::test]
async fn version_that_has_run_refuses_direct_updates() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(json!([template("a", json!({}))])).await?;
    let change = async |sql: &str| {
        let mut operator = world.db.session().await.expect("a session");
        let sql = format!("set role service_role; {sql}");
        sqlstate(&run_sql(&mut operator, sql).await)
    };
    let edit = "update devart.task_templates set title_template = 'b'";
    assert_eq!(change(edit).await, "ok");
    world.trigger(workflow_id, json!({})).await?;
    for sql in [
        edit,
        "delete from devart.task_templates",
        "update devart.workflows set timeout_seconds = 60",
        "delete from devart.workflows",
    ] {
        assert_eq!(change(sql).await, "55000", "{sql}");
    }
    let pause = "update devart.workflows set is_active = false";
    assert_eq!(change(pause).await, "ok");
    Ok(())
}

#[tokio::test]
async fn version_change_waits_for_a_starting_run() -> Result<()> {
    changed_while_started(Database::create().await?).await
}

/// Nobody sees that run yet.
pub async fn changed_while_started(db: Database) -> Result<()> {
    let world = World::of(db).await?;
    let workflow_id = world.workflow(json!([template("a", json!({}))])).await?;
    let mut starter = world.db.session().await?;
    let start = format!("begin; select devart.trigger_workflow('{workflow_id}')");
    run_sql(&mut starter, start).await?;
    let mut editor = world.db.session().await?;
    run_sql(&mut editor, "set lock_timeout = '1s'".to_owned()).await?;
    let edits = [
        "update devart.task_templates set title_template = 'b'",
        "update devart.workflows set timeout_seconds = 60",
    ];
    for edit in edits {
        let code = sqlstate(&run_sql(&mut editor, edit.to_owned()).await);
        ensure!(code == "55P03", "beside the start {edit} ended so: {code}");
    }
    run_sql(&mut starter, "commit".to_owned()).await?;
    for edit in edits {
        let code = sqlstate(&run_sql(&mut editor, edit.to_owned()).await);
        ensure!(code == "55000", "after the start {edit} ended so: {code}");
    }
    Ok(())
}

#[tokio::test]
async fn old_snapshot_cannot_change_a_used_version_or_start_a_changed_one() -> Result<()> {
    changed_beside_the_first_run(Database::create().await?).await
}

/// In a transaction that sees nothing of the other one.
pub async fn changed_beside_the_first_run(db: Database) -> Result<()> {
    const START: &str = "select devart.trigger_workflow('{id}')";
    const EDIT: &str =
        "update devart.task_templates set title_template = 'b' where workflow_id = '{id}'";
    const TIMEOUT: &str = "update devart.workflows set timeout_seconds = 60 where id = '{id}'";
    let world = World::of(db).await?;
    for (first, second) in [(START, EDIT), (START, TIMEOUT), (EDIT, START)] {
        let workflow_id = world.workflow(json!([template("a", json!({}))])).await?;
        let about = |sql: &str| sql.replace("{id}", &workflow_id.to_string());
        let mut session = world.db.session().await?;
        let begin = "begin isolation level repeatable read; select from devart.workflows";
        run_sql(&mut session, begin.to_owned()).await?;
        run_sql(&mut world.db.session().await?, about(first)).await?;
        let ended = run_sql(&mut session, about(second)).await;
        let code = sqlstate(&ended);
        ensure!(code == "40001", "{second} ended so after {first}: {code}");
    }
    Ok(())
}

#[tokio::test]
async fn variables_are_checked_and_filled_in_before_anything_is_made() -> Result<()> {
    let world = World::create().await?;
    let schema = json!({
        "required": ["pr"],
        "properties": {
            "pr": {"type": "object", "properties": {"number": {"type": "integer"}}},
            "depth": {"type": "integer", "default": 2, "maximum": 5},
        },
    });
    let title = json!({"title_template": "PR {{ variables.pr.number }}, {{ variables.depth }}"});
    let workflow_id = world
        .apply(json!({
            "name": "w", "variables_schema": schema, "templates": [template("a", title)],
        }))
        .await?;
    for (variables, place) in [
        (json!({}), "variables must have the field \"pr\""),
        (
            json!({"pr": {"number": "7"}}),
            "variables.pr.number must be a whole number",
        ),
        (
            json!({"pr": {}, "depth": 6}),
            "variables.depth must be at most 5",
        ),
        (
            json!({"pr": {}, "dept": 1}),
            "variables has an unknown field \"dept\"",
        ),
    ] {
        let refused = refusal(world.trigger(workflow_id, variables).await);
        assert!(refused.contains(place), "{refused}");
    }
    let runs: i64 = sqlx::query_scalar("select count(*) from devart.workflow_runs")
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(runs, 0);
    world
        .trigger(workflow_id, json!({"pr": {"number": 7}}))
        .await?;
    assert_eq!(world.take().await?.title, "PR 7, 2");
    Ok(())
}

#[tokio::test]
async fn variables_and_their_defaults_are_found_wherever_a_schema_has_them() -> Result<()> {
    let world = World::create().await?;
    let schema = json!({
        "allOf": [{"properties": {"n": {"default": 3}}}],
        "anyOf": [{"properties": {"maybe": {}}}],
        "properties": {"files": {"items": {
            "properties": {"mode": {"default": "r"}}, "additionalProperties": false,
        }}},
    });
    let apply = async |title: &str| {
        let templates = [template("a", json!({"title_template": title}))];
        let workflow = json!({"name": "w", "variables_schema": schema, "templates": templates});
        world.apply(workflow).await
    };
    for undeclared in ["typo", "files.0.typo"] {
        let refused = refusal(apply(&format!("{{{{ variables.{undeclared} }}}}")).await);
        assert!(refused.contains(undeclared), "{refused}");
    }
    let title = "{{ variables.n }} {{ variables.files.0.mode }} {{ variables.maybe }}";
    let workflow_id = apply(title).await?;
    let variables = json!({"files": [{}], "maybe": "m"});
    world.trigger(workflow_id, variables).await?;
    world.finish("3 r m", json!(null)).await
}

#[tokio::test]
async fn only_an_active_version_can_be_started() -> Result<()> {
    let world = World::create().await?;
    let workflow_id = world.workflow(json!([template("a", json!({}))])).await?;
    let running = world.trigger(workflow_id, json!({})).await?;
    sqlx::query("select devart.set_workflow_activation($1, false)")
        .bind(workflow_id)
        .execute(&world.db.owner)
        .await?;
    assert_eq!(
        sqlstate(&world.trigger(workflow_id, json!({})).await),
        "55000"
    );
    world.finish("a", json!(1)).await?;
    assert_eq!(world.status(running).await?.0, "COMPLETED");
    Ok(())
}
