//! What a script does is also the matter of the people who have its keys: they approve nothing that it
//! asks for, and it may do no more than they.

use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use crate::support::budget::{audit, claim_funded, costly_task, service};
use crate::support::queue::{claim, create, status};
use crate::support::{Account, Caller, Database, program, run_sql, sqlstate};

const ALL: [&str; 5] = ["tasks", "agents", "money", "settings", "stops"];

/// What becomes of a vote for this task.
async fn approve(db: &Database, person: Caller, task: Uuid) -> Result<String> {
    let vote = format!(
        "select devart.decide_approval(id, 'approve') from devart.approvals
         where subject_id = '{task}' and status = 'PENDING'"
    );
    let mut session = db.session_as(person).await?;
    Ok(sqlstate(&run_sql(&mut session, vote).await))
}

/// The account with another key of this person's.
async fn rotated(db: &Database, person: Caller, account: &Account) -> Result<Account> {
    let key: Value = sqlx::query_scalar("select devart.rotate_service_key($1)")
        .bind(account.id)
        .fetch_one(&mut db.session_as(person).await?)
        .await?;
    let text = |member: &str| key[member].as_str().map(str::to_owned);
    Ok(Account {
        id: account.id,
        key: text("api_key").context("a key")?,
        key_id: text("key_id").context("its id")?,
    })
}

#[tokio::test]
async fn user_cannot_approve_their_service_accounts_requests_or_edits() -> Result<()> {
    let db = Database::create().await?;
    let (maker, holder) = (
        db.person("supervisor").await?,
        db.person("supervisor").await?,
    );
    let (author, other) = (
        db.person("supervisor").await?,
        db.person("supervisor").await?,
    );
    let account = db.account_of(maker, "supervisor", &["tasks"]).await?;
    rotated(&db, holder, &account).await?;
    let mut script = db.session_as(account.caller()).await?;
    let risky = json!({"title": "risky", "needs_approval": true});
    let asked = create(&mut script, risky.clone()).await?;
    let edited = create(&mut db.session_as(author).await?, risky.clone()).await?;
    let changes =
        format!("select devart.update_task('{edited}', '{{\"payload\": {{\"rm\": 1}}}}')");
    run_sql(&mut script, changes).await?;
    let retried = create(&mut db.session_as(author).await?, risky).await?;
    for change in ["cancel_task", "retry_task"] {
        run_sql(&mut script, format!("select devart.{change}('{retried}')")).await?;
    }
    // Money: for what it made, and for what descends from that.
    let model = service(&db.owner, "model", "1").await?;
    let parent = json!({"title": "parent", "run_at": "2999-01-01T00:00:00Z"});
    let parent = create(&mut script, parent).await?;
    let costly = json!({
        "title": "costly", "parent_task_id": parent, "service_id": model, "estimated_cost_usd": 5,
    });
    let costly = create(&db.owner, costly).await?;
    let agent = db.agent(&[]).await?;
    assert!(claim_funded(&db.owner, agent.id, 1).await?.is_empty());
    let tasks = [asked, edited, retried, costly];
    for task in tasks {
        for person in [maker, holder] {
            assert_eq!(approve(&db, person, task).await?, "42501", "{person:?}");
        }
    }
    let delete = format!("select devart.delete_service_account('{}')", account.id);
    run_sql(&mut db.session_as(maker).await?, delete).await?;
    for task in tasks {
        assert_eq!(approve(&db, maker, task).await?, "42501", "without account");
        assert_eq!(approve(&db, other, task).await?, "ok");
        assert_eq!(status(&db.owner, task).await?, "TODO");
    }
    Ok(())
}

#[tokio::test]
async fn new_owner_of_a_service_account_may_approve_only_earlier_requests() -> Result<()> {
    let db = Database::create().await?;
    let (maker, successor) = (
        db.person("supervisor").await?,
        db.person("supervisor").await?,
    );
    let account = db.account_of(maker, "supervisor", &["tasks"]).await?;
    let mut script = db.session_as(account.caller()).await?;
    let mut author = db.session_as(db.person("supervisor").await?).await?;
    let risky = json!({"title": "risky", "needs_approval": true});
    let edit = |task: Uuid, title: &str| {
        format!("select devart.update_task('{task}', '{{\"title\": \"{title}\"}}')")
    };
    let asked = create(&mut script, risky.clone()).await?;
    let edited = create(&mut author, risky.clone()).await?;
    let edited_again = create(&mut author, risky.clone()).await?;
    for task in [edited, edited_again] {
        run_sql(&mut script, edit(task, "edited")).await?;
    }
    let model = service(&db.owner, "model", "1").await?;
    let costly = json!({"title": "costly", "service_id": model, "estimated_cost_usd": 5});
    let costly = create(&mut script, costly).await?;

    let taken_over = rotated(&db, successor, &account).await?;
    let mut script = db.session_as(taken_over.caller()).await?;
    let asked_since = create(&mut script, risky).await?;
    run_sql(&mut script, edit(edited_again, "once more")).await?;
    // What others change does not make it the successor's.
    run_sql(&mut author, edit(asked, "by others")).await?;
    let agent = db.agent(&[]).await?;
    assert!(claim_funded(&db.owner, agent.id, 1).await?.is_empty());
    for task in [asked_since, edited_again] {
        assert_eq!(approve(&db, successor, task).await?, "42501");
    }
    for task in [asked, edited, costly] {
        assert_eq!(approve(&db, maker, task).await?, "42501");
        assert_eq!(approve(&db, successor, task).await?, "ok");
    }
    Ok(())
}

/// What the script may do: read tasks, create one, register an agent.
async fn powers(script: &mut PgConnection) -> Result<[bool; 3]> {
    let seen: i64 = sqlx::query_scalar("select count(*) from devart.tasks")
        .fetch_one(&mut *script)
        .await?;
    let mut may = [seen > 0, false, false];
    for (may, sql) in may[1..].iter_mut().zip([
        "select devart.create_task('t')",
        "select devart.register_agent(devart.uuid_v7()::text)",
    ]) {
        let outcome = sqlstate(&run_sql(script, sql.to_owned()).await);
        assert!(["ok", "42501"].contains(&outcome.as_str()), "{outcome}");
        *may = outcome == "ok";
    }
    Ok(may)
}

async fn set_role(db: &Database, person: Caller, role: Option<&str>) -> Result<()> {
    sqlx::query(
        "select devart_private.set_user_role(u.email, $2::devart.app_role)
         from auth.users u where u.id = $1",
    )
    .bind(person.id())
    .bind(role)
    .execute(&db.owner)
    .await?;
    Ok(())
}

#[tokio::test]
async fn key_is_limited_to_its_issuers_current_rights() -> Result<()> {
    let db = Database::create().await?;
    create(&db.owner, json!({"title": "t"})).await?;
    let (leaver, successor) = (db.person("admin").await?, db.person("admin").await?);
    let account = db.account_of(leaver, "admin", &ALL).await?;
    let mut script = db.session_as(account.caller()).await?;
    let set = "select devart.set_setting('max_rescues', '5')";
    for (role, expected, settings) in [
        (Some("admin"), [true; 3], "ok"),
        (Some("supervisor"), [true; 3], "42501"),
        (Some("viewer"), [true, false, false], "42501"),
        (None, [false; 3], "42501"),
    ] {
        set_role(&db, leaver, role).await?;
        assert_eq!(powers(&mut script).await?, expected, "{role:?}");
        let outcome = sqlstate(&run_sql(&mut script, set.to_owned()).await);
        assert_eq!(outcome, settings, "{role:?}");
    }
    sqlx::query("delete from auth.users where id = $1")
        .bind(leaver.id())
        .execute(&db.owner)
        .await?;
    assert_eq!(powers(&mut script).await?, [false; 3]);
    // Somebody else takes the account over; the key that the other one knows stays worth nothing.
    let taken_over = rotated(&db, successor, &account).await?;
    let mut successors = db.session_as(taken_over.caller()).await?;
    assert_eq!(powers(&mut successors).await?, [true; 3]);
    assert_eq!(powers(&mut script).await?, [false; 3]);
    Ok(())
}

#[tokio::test]
async fn vote_is_void_after_its_voter_loses_the_right_to_vote() -> Result<()> {
    let db = Database::create().await?;
    db.set("approval_quorum", json!(2)).await?;
    let agent = db.agent(&[]).await?;
    let task = json!({"title": "risky", "needs_approval": true});
    let task = create(&db.owner, task).await?;
    let voters = [
        db.person("supervisor").await?,
        db.person("supervisor").await?,
        db.person("supervisor").await?,
    ];
    assert_eq!(approve(&db, voters[0], task).await?, "ok");
    set_role(&db, voters[0], None).await?;
    assert_eq!(approve(&db, voters[1], task).await?, "ok");
    assert_eq!(status(&db.owner, task).await?, "AWAITING_APPROVAL");
    assert_eq!(approve(&db, voters[2], task).await?, "ok");
    assert_eq!(status(&db.owner, task).await?, "TODO");
    // One of them leaves before the next attempt, which takes the votes of others.
    let taken = claim(&db.owner, agent.id).await?.context("the task")?;
    set_role(&db, voters[2], Some("viewer")).await?;
    sqlx::query("select devart.release_task($1, $2)")
        .bind(task)
        .bind(taken.lease_token)
        .execute(&db.owner)
        .await?;
    assert_eq!(status(&db.owner, task).await?, "AWAITING_APPROVAL");
    Ok(())
}

async fn email_of(db: &Database, person: Caller) -> Result<String> {
    let email = sqlx::query_scalar("select email from auth.users where id = $1").bind(person.id());
    Ok(email.fetch_one(&db.owner).await?)
}

/// `devart user ...`, begun.
fn user(db: &Database, arguments: &[&str]) -> Result<Child> {
    Ok(Command::new(program::path("devart")?)
        .arg("user")
        .args(arguments)
        .env("DEVART_ROOT", "/tmp")
        .env("DATABASE_URL", db.url())
        .stdout(Stdio::piped())
        .spawn()?)
}

#[tokio::test]
async fn task_needs_new_approval_if_its_voter_left_during_a_budget_wait() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let model = service(&db.owner, "model", "1").await?;
    let leaver = db.person("supervisor").await?;
    let successor = db.person("supervisor").await?;
    let task = json!({
        "title": "risky", "needs_approval": true, "service_id": model, "estimated_cost_usd": "2",
    });
    let task = create(&db.owner, task).await?;
    assert_eq!(approve(&db, leaver, task).await?, "ok");
    assert!(claim_funded(&db.owner, agent.id, 1).await?.is_empty());
    set_role(&db, leaver, None).await?;
    // Who brings the money has not asked for the task, and may vote for that, too.
    for subject in ["budget", "task"] {
        assert_eq!(status(&db.owner, task).await?, "AWAITING_APPROVAL");
        assert_eq!(approve(&db, successor, task).await?, "ok", "{subject}");
    }
    assert_eq!(claim_funded(&db.owner, agent.id, 1).await?.len(), 1);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn tasks_that_need_approval_again_do_not_block_budget_waiters() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let model = service(&db.owner, "model", "1").await?;
    let leaver = db.person("supervisor").await?;
    sqlx::query(
        "insert into devart.tasks
             (title, service_id, estimated_cost_usd, needs_approval, priority)
         select 'urgent', $1, 2, true, 'HIGH' from generate_series(1, 100)",
    )
    .bind(model)
    .execute(&db.owner)
    .await?;
    let votes = "select devart.decide_approval(a.id, 'approve') from devart.approvals a";
    run_sql(&mut db.session_as(leaver).await?, votes.to_owned()).await?;
    let ordinary = costly_task(&db.owner, "ordinary", model, "2").await?;
    assert!(claim_funded(&db.owner, agent.id, 200).await?.is_empty());
    set_role(&db, leaver, None).await?;
    sqlx::query("select devart.increase_budget($1, 1000)")
        .bind(model)
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    assert_eq!(status(&db.owner, ordinary).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn removing_a_user_lists_the_keys_they_may_know() -> Result<()> {
    let db = Database::create().await?;
    let leaver = db.person("supervisor").await?;
    let account = db.account_of(leaver, "supervisor", &["tasks"]).await?;
    let agent: Value = sqlx::query_scalar("select devart.register_agent('builder')")
        .fetch_one(&mut db.session_as(leaver).await?)
        .await?;
    let others = db.account("supervisor", &["tasks"]).await?;
    let email = email_of(&db, leaver).await?;
    for change in [
        &["role", &email, "viewer"][..],
        &["add", &email, "--role", "viewer"],
        &["reset", &email],
        &["remove", &email],
    ] {
        let output = user(&db, change)?.wait_with_output()?;
        let said = String::from_utf8(output.stdout)?;
        let agents_key = agent["key_id"].as_str().context("its id")?;
        for key_id in [account.key_id.as_str(), agents_key] {
            assert!(said.contains(key_id), "{change:?}: {said}");
        }
        assert!(!said.contains(&others.key_id), "{said}");
    }
    Ok(())
}

#[tokio::test]
async fn keys_issued_during_a_removal_or_reset_are_listed() -> Result<()> {
    let db = Database::create().await?;
    let leaver = db.person("supervisor").await?;
    let email = email_of(&db, leaver).await?;
    let mut session = db.session_as(leaver).await?;
    for change in ["reset", "remove"] {
        let mut giving = session.begin().await?;
        let given: Value = sqlx::query_scalar("select devart.register_agent($1)")
            .bind(change)
            .fetch_one(&mut *giving)
            .await?;
        let command = user(&db, &[change, &email])?;
        db.until_one_waits("the command waits for the key").await;
        giving.commit().await?;
        let said = String::from_utf8(command.wait_with_output()?.stdout)?;
        let key_id = given["key_id"].as_str().context("its id")?;
        assert!(said.contains(key_id), "{change}: {said}");
    }
    Ok(())
}
