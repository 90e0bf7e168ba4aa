//! A member who may not read proposals cannot read their code elsewhere.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::AssertSqlSafe;
use uuid::Uuid;

use super::{Issues, comment};
use crate::gateway::devart;
use crate::support::api::Api;
use crate::support::queue::{create, start};
use crate::support::{Caller, run_sql};

/// Logs a line of code in a turn, and ends the attempt with this function and its last arguments.
async fn attempt(it: &mut Issues, task: Uuid, end: &str, arguments: &str) -> Result<Value> {
    let claim = it.begin(task).await?;
    let prompt = it.checkout(&claim).await?["prompt"].take();
    let lease = format!("'{task}', '{}'", claim.lease_token);
    let sql = format!(
        "select devart.append_task_logs({lease}, '{{c0de_log}}');
         select devart.{end}({lease}, {arguments})"
    );
    run_sql(
        &mut it.world.db.session_as(it.world.agent.caller()).await?,
        sql,
    )
    .await?;
    Ok(prompt)
}

/// Puts code into a request for changes, logs, errors, results and a summary. Returns the turn that
/// failed, its replay, and a turn that is done.
async fn work(it: &mut Issues) -> Result<[Uuid; 3]> {
    let (first, proposal) = it.proposed(1, "a").await?;
    let revise = format!(
        "select devart.decide_approval(
             (devart.proposal('{proposal}') ->> 'approval_id')::uuid, 'revise', 'c0de_note')"
    );
    run_sql(&mut it.world.db.session_as(it.approver).await?, revise).await?;
    let failed = it.last_turn(first).await?;
    let error = r"e'the command failed\nc0de_error', false";
    let prompt = attempt(it, failed, "report_task_failure", error).await?;
    assert!(prompt.to_string().contains("c0de_note"), "{prompt}");
    let copy = it
        .read("select id from devart.replay_task($1)", failed)
        .await?;
    let copy: Uuid = serde_json::from_value(copy)?;
    let prompt = attempt(it, copy, "complete_task", r#"'"c0de_result"'"#).await?;
    assert!(prompt.to_string().contains("c0de_note"), "{prompt}");

    let done = it
        .send("issue_comment", comment(1, "/devart"))
        .await?
        .context("no turn")?;
    let result = r#"'{"notes": "c0de_result", "comment": {"body": "A reply"}}'"#;
    let prompt = attempt(it, done, "complete_task", result)
        .await?
        .to_string();
    assert!(
        prompt.contains("c0de_note") && prompt.contains("c0de_error"),
        "{prompt}"
    );
    let comments = it.world.messages("comment").await?;
    assert!(comments.iter().any(|it| it["body"] == "A reply"));

    let (_, proposal) = it.proposed(2, "b").await?;
    it.decide(proposal, "approve").await?;
    it.finish(proposal).await?;
    Ok([failed, copy, done])
}

/// The tables and views in which this user finds code or a summary. Realtime sends the same rows.
async fn leaks(it: &Issues, user: Caller) -> Result<Vec<String>> {
    let mut session = it.world.db.session_as(user).await?;
    let readable = "
        select c.relname::text, string_agg(quote_ident(a.attname), ', ')
        from pg_class c join pg_attribute a on a.attrelid = c.oid and a.attnum > 0
        where c.relnamespace = 'devart'::regnamespace and c.relkind in ('r', 'p', 'v')
          and has_column_privilege(c.oid, a.attnum, 'select')
        group by 1 order by 1";
    let tables: Vec<(String, String)> = sqlx::query_as(readable).fetch_all(&mut session).await?;
    let mut found = Vec::new();
    for (table, columns) in tables {
        let sql =
            format!("select from devart.{table} where row({columns})::text ~ 'c0de_|I did it'");
        let row = sqlx::query(AssertSqlSafe(sql))
            .fetch_optional(&mut session)
            .await?;
        found.extend(row.map(|_| table));
    }
    Ok(found)
}

#[tokio::test]
async fn the_code_of_a_turn_reaches_its_agent_but_no_viewer() -> Result<()> {
    let mut it = Issues::create().await?;
    it.run("update devart.projects set prompt_role = 'admin'")
        .await?;
    let turns = work(&mut it).await?;
    let db = &it.world.db;
    let viewer = db.person("viewer").await?;
    assert_eq!(leaks(&it, viewer).await?, Vec::<String>::new());

    let api = Api::start(db).await?;
    let (viewer, approver) = (api.client(viewer), api.client(it.approver));
    let admin = api.client(db.person("admin").await?);
    for task in turns {
        for rest in ["", "/timeline", "/why", "/output", "/issue", "/messages"] {
            let body = viewer
                .get(&format!("/api/tasks/{task}{rest}"))
                .await?
                .expect(200);
            assert!(!body.to_string().contains("c0de_"), "{rest}: {body}");
        }
        for rest in ["logs", "issue/texts"] {
            let path = format!("/api/tasks/{task}/{rest}");
            viewer.get(&path).await?.expect(403);
            let body = admin.get(&path).await?.expect(200);
            assert!(body.to_string().contains("c0de_"), "{rest}: {body}");
        }
    }
    for path in ["/api/inbox", "/api/approvals", "/api/tasks?text=c0de_"] {
        let body = viewer.get(path).await?.expect(200);
        assert!(!body.to_string().contains("c0de_"), "{path}: {body}");
    }
    let show = format!("task show {}", turns[0]);
    let shown = devart(&admin, &show).await?;
    assert!(
        shown.contains("c0de_note") && shown.contains("c0de_error"),
        "{shown}"
    );
    let shown = devart(&approver, &show).await?;
    assert!(
        shown.contains("c0de_note") && !shown.contains("c0de_error"),
        "{shown}"
    );
    let shown = devart(&viewer, &show).await?;
    assert!(shown.contains("the command failed [Withheld"), "{shown}");

    let other = create(&db.owner, json!({"title": "Not a turn"})).await?;
    let claim = start(&db.owner, other, it.world.agent.id).await?;
    let token = claim.context("no claim")?.lease_token;
    it.run(&format!(
        "select devart.append_task_logs('{other}', '{token}', '{{line}}')"
    ))
    .await?;
    let log = viewer.get(&format!("/api/tasks/{other}/logs")).await?;
    assert_eq!(log.expect(200)["items"][0]["message"], "line");
    Ok(())
}

#[tokio::test]
async fn nothing_is_withheld_while_every_member_may_read_prompts() -> Result<()> {
    let mut it = Issues::create().await?;
    work(&mut it).await?;
    let viewer = it.world.db.person("viewer").await?;
    let found = leaks(&it, viewer).await?;
    for table in [
        "approval_votes",
        "approvals",
        "task_events",
        "task_logs",
        "tasks",
    ] {
        assert!(found.contains(&table.to_owned()), "{table}: {found:?}");
    }
    it.run("update devart.projects set prompt_role = 'supervisor'")
        .await?;
    assert!(!leaks(&it, viewer).await?.contains(&"task_logs".to_owned()));
    Ok(())
}
