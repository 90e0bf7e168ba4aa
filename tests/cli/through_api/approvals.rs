//! `--task` of `devart approve`, `reject` and `revise`.

use anyhow::{Context, Result};
use serde_json::json;
use uuid::Uuid;

use super::{Admin, short, words};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::caller::JWT_SECRET;
use crate::support::cli::{Folder, command, in_clone, run, without_database};
use crate::support::queue::{claim, create, status};

async fn needing_approval(db: &Database) -> Result<Uuid> {
    let arguments = json!({"title": "t", "needs_approval": true});
    Ok(create(&db.owner, arguments).await?)
}

async fn approval_of(db: &Database, task: Uuid) -> Result<Uuid> {
    let query = sqlx::query_scalar("select id from devart.approvals where subject_id = $1");
    Ok(query.bind(task).fetch_one(&db.owner).await?)
}

async fn note_of(db: &Database, task: Uuid) -> Result<String> {
    let query = sqlx::query_scalar("select note from devart.approvals where subject_id = $1");
    Ok(query.bind(task).fetch_one(&db.owner).await?)
}

#[tokio::test]
async fn a_task_names_its_pending_approval() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    let (first, second) = (needing_approval(&db).await?, needing_approval(&db).await?);

    let approve = format!("approve --task {}", short(&first.to_string()));
    assert_eq!(admin.ok(&approve)?, "Approved.");
    assert_eq!(status(&db.owner, first).await?, "TODO");
    assert_eq!(status(&db.owner, second).await?, "AWAITING_APPROVAL");
    admin
        .run(&approve)?
        .refused("has no pending approval: it is TODO");

    let reject = format!("reject --task {second} Unsafe");
    assert_eq!(admin.ok(&reject)?, "Rejected.");
    assert_eq!(status(&db.owner, second).await?, "CANCELLED");
    assert_eq!(note_of(&db, second).await?, "Unsafe");

    // The task's earlier approval is decided, and does not count.
    let agent = db.agent(&[]).await?;
    let claimed = claim(&db.owner, agent.id).await?.context("a task")?;
    let action = json!({
        "task_id": first, "lease_token": claimed.lease_token, "action": "ls", "summary": "List",
    });
    let http = api.agent(&agent);
    http.post("/api/approvals", action).await?.expect(201);
    let revised = admin.run(&format!("revise Shorter --task {first}"))?.ok();
    assert_eq!(revised.stdout, "Sent back.\n");
    assert!(revised.stderr.contains("(command: List)"), "{revised:?}");

    admin
        .run("approve --task 0123abcd")?
        .refused("no task matches 0123abcd");
    admin
        .run(&format!("approve --task {}", Uuid::now_v7()))?
        .refused("could not read task");
    Ok(())
}

#[tokio::test]
async fn several_pending_approvals_are_listed_and_none_is_decided() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    let task = needing_approval(&db).await?;
    let first = approval_of(&db, task).await?;
    let second: Uuid = sqlx::query_scalar(
        "insert into devart.approvals (subject, subject_id, digest, action, key, summary)
         values ('command', $1, sha256('ls'), 'ls', 'k', 'List') returning id",
    )
    .bind(task)
    .fetch_one(&db.owner)
    .await?;
    admin
        .run(&format!("approve --task {task}"))?
        .refused("has 2 pending approvals")
        .refused(&format!("{first} (task"))
        .refused(&format!("{second} (command: List)"));
    assert_eq!(status(&db.owner, task).await?, "AWAITING_APPROVAL");
    Ok(())
}

#[tokio::test]
async fn the_owner_of_a_clone_approves_its_requests_and_a_server_needs_the_voter() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = Admin::new(&db, &api).await?;
    let task = admin.ok("task create Deploy --needs-approval")?;
    let approve = format!("approve --task {task}");
    admin.run(&approve)?.refused("permission denied");
    let mut on_server = command(&db.url(), &words(&approve))?;
    on_server.envs([
        ("DEVART_API_URL", &*api.url),
        ("SUPABASE_JWT_SECRET", JWT_SECRET),
    ]);
    run(&mut on_server)?.refused("name the voter with --as");
    let approved = run(admin.command(&approve)?.envs(db.clone_variables()?))?;
    assert_eq!(approved.ok().stdout, "Approved.\n");
    Ok(())
}

#[tokio::test]
async fn the_reason_follows_an_id_after_an_option_or_two_hyphens() -> Result<()> {
    let db = Database::create().await?;
    for (rest, why) in [("--project default Late", "Late"), ("-- -1", "-1")] {
        let task = needing_approval(&db).await?;
        let line = format!("reject {} {rest}", approval_of(&db, task).await?);
        in_clone(&db, &words(&line))?.ok();
        assert_eq!(note_of(&db, task).await?, why);
    }
    Ok(())
}

#[test]
fn wrong_arguments_are_refused_before_connecting() -> Result<()> {
    let home = Folder::new()?;
    for (line, cause) in [
        ("approve", "required arguments"),
        ("approve 7b2d40aa --task 5f3a9c1e", "cannot be used with"),
        ("reject 7b2d40aa", "required arguments"),
        ("reject nonsense Late", "invalid approval id"),
        ("reject --task 5f3a9c1e", "the reason is missing"),
        ("reject --task 5f3a9c1e a\nb", "invalid reason"),
        ("reject --task 5f3a9c1e 7b2d40aa Late", "only the reason"),
    ] {
        run(&mut without_database(&home, &words(line))?)?.refused(cause);
    }
    Ok(())
}
