//! What becomes of a question, beyond yes.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{ACTION, Work, consume, decide, request};
use crate::support::budget::{reserve_with, service};
use crate::support::queue::{create, fail, start, status, task};
use crate::support::{Caller, Database, run_sql, sqlstate};

async fn delegate(session: &mut PgConnection, id: Uuid, to: Caller) -> sqlx::Result<()> {
    sqlx::query("select devart.decide_approval($1, 'delegate', delegate_to => $2)")
        .bind(id)
        .bind(to.id())
        .execute(session)
        .await
        .map(drop)
}

#[tokio::test]
async fn agent_receives_a_rejection_with_its_reason() -> Result<()> {
    let work = Work::create().await?;
    let asked = work.ask(ACTION, json!({})).await?;
    let mut judge = work.judge().await?;
    for silence in [None, Some(""), Some(" \n")] {
        let refused = decide(&mut judge, asked.id, "reject", silence).await;
        assert_eq!(sqlstate(&refused), "22023", "{silence:?}");
    }
    assert_eq!(
        decide(&mut judge, asked.id, "reject", Some("not today")).await?,
        "REJECTED"
    );
    let wake: Value = sqlx::query_scalar("select wake from devart.tasks where id = $1")
        .bind(work.task)
        .fetch_one(&work.db.owner)
        .await?;
    assert_eq!(
        (&wake["reason"], &wake["decision"]),
        (&json!("approval"), &json!("reject"))
    );
    // The same question has this answer, whoever asks it again.
    for _ in 0..2 {
        let answer = work.ask(ACTION, json!({})).await?;
        assert_eq!(
            (answer.id, answer.note.as_deref()),
            (asked.id, Some("not today"))
        );
        sqlx::query(
            "select devart.release_task(id, devart_private.unseal_lease_token(lease_token))
             from devart.tasks where id = $1",
        )
        .bind(work.task)
        .execute(&work.db.owner)
        .await?;
    }
    Ok(())
}

#[tokio::test]
async fn approval_is_void_after_manual_retry() -> Result<()> {
    let work = Work::create().await?;
    let asked = work.ask(ACTION, json!({})).await?;
    decide(&mut work.judge().await?, asked.id, "approve", None).await?;
    let held = start(&work.db.owner, work.task, work.agent.id).await?;
    fail(&work.db.owner, &held.context("approved")?, false).await?;
    sqlx::query("select devart.retry_task($1)")
        .bind(work.task)
        .execute(&work.db.owner)
        .await?;
    let lease = work.take().await?;
    let mut agent = work.db.session_as(work.agent.caller()).await?;
    assert_eq!(
        sqlstate(&consume(&mut agent, asked.id, ACTION).await),
        "55000"
    );
    let again = request(&mut agent, work.task, lease, ACTION, &json!({})).await?;
    assert_eq!(again.status, "PENDING");
    assert_ne!(again.id, asked.id);
    Ok(())
}

#[tokio::test]
async fn delegation_transfers_the_vote() -> Result<()> {
    let work = Work::create().await?;
    let (asked_one, other) = (
        work.db.person("supervisor").await?,
        work.db.person("supervisor").await?,
    );
    let people = json!({"people": [asked_one.id()]});
    let asked = work.ask(ACTION, people).await?;
    let mut session = work.db.session_as(asked_one).await?;
    let mut others = work.db.session_as(other).await?;
    // Only who is asked decides.
    let refused = decide(&mut others, asked.id, "approve", None).await;
    assert_eq!(sqlstate(&refused), "42501");
    for nobody in [
        asked_one,
        work.author,
        work.owner,
        work.db.person("viewer").await?,
        Caller::Person(Uuid::nil()),
    ] {
        let refused = delegate(&mut session, asked.id, nobody).await;
        assert_eq!(sqlstate(&refused), "22023", "{nobody:?}");
    }
    delegate(&mut session, asked.id, other).await?;
    let refused = decide(&mut session, asked.id, "approve", None).await;
    assert_eq!(sqlstate(&refused), "23505");
    let refused = delegate(&mut others, asked.id, asked_one).await;
    assert_eq!(sqlstate(&refused), "22023", "not back");
    assert_eq!(
        decide(&mut others, asked.id, "approve", None).await?,
        "APPROVED"
    );
    Ok(())
}

#[tokio::test]
async fn delegation_that_makes_the_quorum_unreachable_is_refused() -> Result<()> {
    let work = Work::create().await?;
    let asked = work.ask(ACTION, json!({"quorum": 2})).await?;
    let (one, two) = (
        work.db.person("supervisor").await?,
        work.db.person("supervisor").await?,
    );
    let mut session = work.db.session_as(one).await?;
    let refused = delegate(&mut session, asked.id, two).await;
    assert_eq!(sqlstate(&refused), "22023", "one of two would be left");
    let three = work.db.person("supervisor").await?;
    delegate(&mut session, asked.id, three).await?;
    for voter in [two, three] {
        let mut session = work.db.session_as(voter).await?;
        decide(&mut session, asked.id, "approve", None).await?;
    }
    assert_eq!(work.approval(asked.id).await?.status, "APPROVED");
    Ok(())
}

#[tokio::test]
async fn request_with_too_few_approvers_is_refused() -> Result<()> {
    let work = Work::create().await?;
    let lease = work.take().await?;
    let mut agent = work.db.session_as(work.agent.caller()).await?;
    let able = work.db.person("admin").await?.id();
    for (more, expected) in [
        (json!({"people": [work.author.id()]}), "22023"),
        (json!({"people": [able], "quorum": 2}), "22023"),
        (json!({"people": []}), "23514"),
        (json!({"quorum": 21}), "22023"),
        (json!({"role": "viewer"}), "23514"),
        (json!({"on_expiry": "approve"}), "22023"),
        (json!({"preconditions": ["task.priority =="]}), "22023"),
        (json!({"preconditions": ["secrets.key == 'x'"]}), "22023"),
        (json!({"preconditions": ["now | length"]}), "22023"),
        (json!({"cost_usd": "-1"}), "22023"),
        (json!({"cost_usd": "NaN"}), "22023"),
        (json!({"key": ""}), "22023"),
    ] {
        let refused = request(&mut agent, work.task, lease, ACTION, &more).await;
        assert_eq!(sqlstate(&refused), expected, "{more}");
    }
    let empty = request(&mut agent, work.task, lease, "", &json!({})).await;
    assert_eq!(sqlstate(&empty), "22023");
    let large = "x".repeat(262_145);
    let large = request(&mut agent, work.task, lease, &large, &json!({})).await;
    assert_eq!(sqlstate(&large), "22023");
    assert_eq!(status(&work.db.owner, work.task).await?, "IN_PROGRESS");
    let admins = json!({"role": "admin"});
    let asked = request(&mut agent, work.task, lease, ACTION, &admins).await?;
    let refused = decide(&mut work.judge().await?, asked.id, "approve", None).await;
    assert_eq!(sqlstate(&refused), "42501", "only admins are asked");
    Ok(())
}

#[tokio::test]
async fn sole_user_may_self_approve_when_allowed_and_it_is_marked() -> Result<()> {
    let work = Work::create().await?;
    let mut session = work.db.session_as(work.author).await?;
    let arguments = json!({"title": "risky", "needs_approval": true});
    let risky = create(&mut session, arguments).await?;
    let of_task: Uuid = sqlx::query_scalar("select id from devart.approvals where subject_id = $1")
        .bind(risky)
        .fetch_one(&work.db.owner)
        .await?;
    let asked = work.ask(ACTION, json!({})).await?;
    for id in [asked.id, of_task] {
        let refused = decide(&mut session, id, "approve", None).await;
        assert_eq!(sqlstate(&refused), "42501");
    }
    work.db.set("self_approval", json!(true)).await?;
    for id in [asked.id, of_task] {
        assert_eq!(decide(&mut session, id, "approve", None).await?, "APPROVED");
        assert!(work.approval(id).await?.is_own_request);
    }
    for id in [work.task, risky] {
        assert_eq!(status(&work.db.owner, id).await?, "TODO");
    }
    Ok(())
}

#[tokio::test]
async fn sent_back_task_needs_a_new_approval_after_edit_and_retry() -> Result<()> {
    let db = Database::create().await?;
    let arguments = json!({"title": "risky", "needs_approval": true});
    let id = create(&db.owner, arguments).await?;
    let pending = async || {
        let query = sqlx::query_scalar::<_, Uuid>(
            "select id from devart.approvals where subject_id = $1 and status = 'PENDING'",
        );
        query.bind(id).fetch_one(&db.owner).await
    };
    let mut judge = db.session_as(db.person("supervisor").await?).await?;
    let first = pending().await?;
    let silent = decide(&mut judge, first, "revise", None).await;
    assert_eq!(sqlstate(&silent), "22023");
    decide(&mut judge, first, "revise", Some("say where")).await?;
    let sent_back = task(&db.owner, id).await?;
    assert_eq!(
        (sent_back.status.as_str(), sent_back.last_error.as_deref()),
        ("FAILED", Some("sent back: say where"))
    );
    let edit = format!("select devart.update_task('{id}', '{{\"title\": \"risky, here\"}}')");
    run_sql(&mut db.session().await?, edit).await?;
    run_sql(
        &mut db.session().await?,
        format!("select devart.retry_task('{id}')"),
    )
    .await?;
    assert_eq!(status(&db.owner, id).await?, "AWAITING_APPROVAL");
    assert_eq!(
        decide(&mut judge, pending().await?, "approve", None).await?,
        "APPROVED"
    );
    assert_eq!(status(&db.owner, id).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn request_is_closed_when_its_task_continues_without_a_decision() -> Result<()> {
    let work = Work::create().await?;
    for end in [
        "update devart.tasks set status = 'TODO' where id = '{task}'",
        "select devart.cancel_task('{task}')",
    ] {
        let asked = work.ask(ACTION, json!({})).await?;
        let end = end.replace("{task}", &work.task.to_string());
        run_sql(&mut work.db.session().await?, end).await?;
        let ended = work.approval(asked.id).await?;
        assert_eq!((ended.status.as_str(), ended.decision), ("EXPIRED", None));
        let late = decide(&mut work.judge().await?, asked.id, "approve", None).await;
        assert_eq!(sqlstate(&late), "55000");
    }
    Ok(())
}

#[tokio::test]
async fn higher_stakes_need_a_new_approval_unless_the_action_already_ran() -> Result<()> {
    let work = Work::create().await?;
    let asked = work.ask(ACTION, json!({"cost_usd": "1"})).await?;
    decide(&mut work.judge().await?, asked.id, "approve", None).await?;
    let lease = work.take().await?;
    let mut agent = work.db.session_as(work.agent.caller()).await?;
    let cheaper = request(
        &mut agent,
        work.task,
        lease,
        ACTION,
        &json!({"cost_usd": "0.5"}),
    )
    .await?;
    assert_eq!(
        (cheaper.id, cheaper.status.as_str()),
        (asked.id, "APPROVED")
    );
    for more in [
        json!({"cost_usd": "1000"}),
        json!({"quorum": 2}),
        json!({"preconditions": ["task.priority == 'LOW'"]}),
        json!({"role": "admin"}),
    ] {
        sqlx::query("begin").execute(&mut agent).await?;
        let again = request(&mut agent, work.task, lease, ACTION, &more).await?;
        assert_eq!(again.status, "PENDING", "{more}");
        sqlx::query("rollback").execute(&mut agent).await?;
    }
    consume(&mut agent, asked.id, ACTION).await?;
    let dearer = json!({"cost_usd": "1000"});
    let answer = request(&mut agent, work.task, lease, ACTION, &dearer).await?;
    assert_eq!((answer.id, answer.is_used), (asked.id, true));
    Ok(())
}

#[tokio::test]
async fn approved_action_waits_while_its_tasks_service_is_paused() -> Result<()> {
    let work = Work::create().await?;
    let owner = &work.db.owner;
    let id = service(owner, "model", "10").await?;
    let asked = work.ask(ACTION, json!({})).await?;
    decide(&mut work.judge().await?, asked.id, "approve", None).await?;
    work.take().await?;
    let mut agent = work.db.session_as(work.agent.caller()).await?;
    let request = json!({"estimate_usd": 1, "task_id": work.task});
    reserve_with(&mut agent, id, request).await?;
    sqlx::query("select devart.pause('service', $1)")
        .bind(id)
        .execute(owner)
        .await?;
    let refused = consume(&mut agent, asked.id, ACTION).await;
    assert_eq!(sqlstate(&refused), "55000");
    sqlx::query("select devart.resume('service', $1)")
        .bind(id)
        .execute(owner)
        .await?;
    consume(&mut agent, asked.id, ACTION).await?;
    Ok(())
}

#[tokio::test]
async fn delegated_vote_is_void_when_any_delegator_is_removed() -> Result<()> {
    for leaves in 0..2 {
        let work = Work::create().await?;
        let mut people = Vec::new();
        for _ in 0..3 {
            people.push(work.db.person("supervisor").await?);
        }
        let asked = work
            .ask(ACTION, json!({"people": [people[0].id()]}))
            .await?;
        for pair in people.windows(2) {
            delegate(&mut work.db.session_as(pair[0]).await?, asked.id, pair[1]).await?;
        }
        sqlx::query("delete from devart.user_roles where user_id = $1")
            .bind(people[leaves].id())
            .execute(&work.db.owner)
            .await?;
        let mut last = work.db.session_as(people[2]).await?;
        let vote = decide(&mut last, asked.id, "approve", None).await;
        assert_eq!(sqlstate(&vote), "42501", "{leaves}");
    }
    Ok(())
}

#[tokio::test]
async fn expiry_limit_holds_for_mixed_sign_intervals() -> Result<()> {
    let work = Work::create().await?;
    let ask = "select devart.request_approval($1, $2, 'ls', expires_in => $3::text::interval)";
    let lease = work.take().await?;
    for (expires_in, expected) in [
        ("10000 years -3599999 days", "22023"),
        ("-10000 years 3600001 days", "22023"),
        ("365 days", "ok"),
    ] {
        let asked = sqlx::query(ask)
            .bind(work.task)
            .bind(lease)
            .bind(expires_in);
        let asked = asked.execute(&work.db.owner).await;
        assert_eq!(sqlstate(&asked), expected, "{expires_in}");
    }
    Ok(())
}
