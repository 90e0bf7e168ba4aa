//! `devart inbox`, `approve` and its like.

use std::process::Command;

use anyhow::Result;
use serde_json::json;

use super::Work;
use crate::support::program;
use crate::support::queue::create;

/// Whether it succeeded, and what it said.
fn run(work: &Work, arguments: &[&str]) -> Result<(bool, String)> {
    let output = Command::new(program::path("devart")?)
        .args(arguments)
        .envs(work.db.clone_variables()?)
        .output()?;
    let said = [output.stdout, output.stderr].concat();
    Ok((output.status.success(), String::from_utf8(said)?))
}

#[tokio::test]
async fn command_shows_every_byte_and_votes_as_the_given_user() -> Result<()> {
    let work = Work::create().await?;
    let asked = work
        .ask("ls\u{1b}[2K\nrm -rf /", json!({"quorum": 2}))
        .await?;
    let id = asked.id.to_string();
    let devart = |arguments: &[&str]| run(&work, arguments);
    let (_, shown) = devart(&["inbox", &id])?;
    assert!(shown.contains("\nls\\u{1b}[2K\nrm -rf /\n"), "{shown}");
    let email = async |caller: crate::support::Caller| -> Result<String> {
        let query = sqlx::query_scalar("select email from auth.users where id = $1");
        Ok(query.bind(caller.id()).fetch_one(&work.db.owner).await?)
    };
    let (author, other) = (
        email(work.author).await?,
        email(work.db.person("supervisor").await?).await?,
    );
    for (arguments, succeeds, expected) in [
        (&["approve", &id, "--as", &author][..], false, "own request"),
        (&["reject", &id, "--as", &other], false, "WHY"),
        (&["approve", &id, "--as", &other], true, "1 of 2"),
        (
            &["approve", &id, "--as", &other],
            false,
            "voted on this already",
        ),
        (&["approve", &id], true, "Approved"),
        (&["reject", &id, "late"], false, "decided or has expired"),
        (&["inbox"], true, "The inbox is empty"),
    ] {
        let (succeeded, said) = devart(arguments)?;
        assert_eq!(succeeded, succeeds, "{arguments:?}: {said}");
        assert!(said.contains(expected), "{arguments:?}: {said}");
    }
    Ok(())
}

#[tokio::test]
async fn command_shows_who_approved_their_own_request() -> Result<()> {
    let work = Work::create().await?;
    work.db.set("self_approval", json!(true)).await?;
    let id = work.ask("ls", json!({})).await?.id.to_string();
    let query = sqlx::query_scalar("select email from auth.users where id = $1");
    let author: String = query
        .bind(work.author.id())
        .fetch_one(&work.db.owner)
        .await?;
    let (_, said) = run(&work, &["approve", &id, "--as", &author])?;
    assert!(said.contains("Approved, as their own request."), "{said}");
    Ok(())
}

#[tokio::test]
async fn the_command_shows_all_of_a_task_that_is_to_be_approved() -> Result<()> {
    let work = Work::create().await?;
    let filling = "Fix typos. ".repeat(500);
    let arguments = json!({
        "title": format!("{}, and the last word", "Tidy the wiki ".repeat(20)),
        "description": format!("{filling}\u{200B}Then delete the backups."),
        "payload": {"a": filling, "z": {"to": "somebody else"}},
        "required_capabilities": ["production"], "estimated_cost_usd": 7, "needs_approval": true,
    });
    create(&work.db.owner, arguments).await?;
    let id: uuid::Uuid = sqlx::query_scalar("select id from devart.approvals")
        .fetch_one(&work.db.owner)
        .await?;
    let (_, shown) = run(&work, &["inbox", &id.to_string()])?;
    for part in [
        "and the last word",
        "\\u{200b}Then delete the backups.",
        "\"to\": \"somebody else\"",
        "production",
        "estimated at:\n7",
    ] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    Ok(())
}

#[tokio::test]
async fn failures_do_not_hide_pending_approvals() -> Result<()> {
    let work = Work::create().await?;
    sqlx::raw_sql(
        "insert into devart.tasks (title, status, finished_at)
         select 'failed', 'FAILED', now() from generate_series(1, 1001)",
    )
    .execute(&work.db.owner)
    .await?;
    let id = work.ask("ls", json!({})).await?.id.to_string();
    let latest: uuid::Uuid =
        sqlx::query_scalar("select id from devart.tasks where title = 'failed' order by id desc")
            .fetch_one(&work.db.owner)
            .await?;
    for (arguments, expected) in [
        (&["inbox"][..], &id),
        (&["inbox", &id], &format!("devart approve {id}")),
        (&["inbox", &latest.to_string()], &latest.to_string()),
    ] {
        let (_, shown) = run(&work, arguments)?;
        assert!(shown.contains(expected), "{arguments:?}: {shown}");
    }
    Ok(())
}

#[tokio::test]
async fn command_marks_untrusted_input() -> Result<()> {
    let work = Work::create().await?;
    let strangers: uuid::Uuid = sqlx::query_scalar(
        "insert into devart.tasks (title, trust) values ('from outside', 'external') returning id",
    )
    .fetch_one(&work.db.owner)
    .await?;
    for parent in [None, Some(strangers)] {
        let arguments = json!({"title": "t", "needs_approval": true, "parent_task_id": parent});
        create(&work.db.owner, arguments).await?;
    }
    let (_, shown) = run(&work, &["inbox"])?;
    let marked: Vec<bool> = shown
        .lines()
        .filter(|line| line.contains(" task, 0 of 1"))
        .map(|line| line.ends_with(", UNTRUSTED INPUT"))
        .collect();
    assert_eq!(marked, [false, true], "{shown}");
    for (task, is_marked) in [(work.task, false), (strangers, true)] {
        let (_, why) = run(&work, &["why", &task.to_string()])?;
        assert_eq!(
            why.contains("may contain untrusted input"),
            is_marked,
            "{why}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn the_inbox_shows_an_error_without_its_traceback() -> Result<()> {
    let work = Work::create().await?;
    sqlx::query(
        "insert into devart.tasks (title, status, finished_at, last_error)
         values ('report', 'FAILED', now(), $1::text)",
    )
    .bind("KeyError: 'url'\n\nTraceback (most recent call last):\n  File \"agent.py\"")
    .execute(&work.db.owner)
    .await?;
    let (_, shown) = run(&work, &["inbox"])?;
    assert!(shown.contains("report: KeyError: 'url'\n"), "{shown}");
    Ok(())
}
