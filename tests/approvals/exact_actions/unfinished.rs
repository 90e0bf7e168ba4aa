//! An action whose attempt failed is neither skipped nor repeated without a decision.

use anyhow::Result;
use serde_json::json;

use super::{ACTION, Approval, Work, consume, decide};
use crate::support::queue::{expire_lease, status};
use crate::support::sqlstate;
use crate::support::statements::sql;

/// Gets the action approved, and takes the task up again.
async fn approved(work: &Work) -> Result<Approval> {
    let asked = work.ask(ACTION, json!({})).await?;
    decide(&mut work.judge().await?, asked.id, "approve", None).await?;
    work.ask(ACTION, json!({})).await
}

async fn begin(work: &Work, approval: &Approval) -> Result<()> {
    let mut session = work.db.session_as(work.agent.caller()).await?;
    Ok(consume(&mut session, approval.id, ACTION).await?)
}

/// Ends the attempt with a function that takes the task and its lease.
async fn end_attempt(work: &Work, function: &str, arguments: &str) -> Result<()> {
    let end = format!(
        "select devart.{function}(id, devart_private.unseal_lease_token(lease_token), {arguments})
         from devart.tasks"
    );
    sql(&work.db, &end).await.map(drop)
}

async fn crash(work: &Work) -> Result<()> {
    expire_lease(&work.db.owner, work.task).await?;
    work.db.maintain().await?;
    Ok(())
}

#[tokio::test]
async fn approvers_decide_whether_the_action_of_a_failed_attempt_took_effect() -> Result<()> {
    let work = Work::create().await?;
    let mut judge = work.judge().await?;
    begin(&work, &approved(&work).await?).await?;
    end_attempt(&work, "report_task_failure", "'exit status 1', false").await?;

    for answer in ["stop", "run_again"] {
        sql(&work.db, "select devart.retry_task(id) from devart.tasks").await?;
        let question = work.ask(ACTION, json!({})).await?;
        assert_eq!(question.status, "PENDING");
        let unclear = decide(&mut judge, question.id, "reject", Some("No")).await;
        assert_eq!(sqlstate(&unclear), "22023");
        decide(&mut judge, question.id, answer, None).await?;
    }
    let again = work.ask(ACTION, json!({})).await?;
    assert_eq!((again.status.as_str(), again.is_used), ("APPROVED", false));
    begin(&work, &again).await?;
    crash(&work).await?;

    let question = work.ask(ACTION, json!({})).await?;
    let text = sqlx::query_scalar("select replay_question ->> 'text' from devart.inbox()");
    let text: String = text.fetch_one(&mut judge).await?;
    assert!(text.contains("outcome is unknown"), "{text}");
    decide(&mut judge, question.id, "use_earlier", None).await?;
    for _ in 0..2 {
        let done = work.ask(ACTION, json!({})).await?;
        assert_eq!((done.id, done.is_used), (again.id, true));
        crash(&work).await?;
    }
    Ok(())
}

#[tokio::test]
async fn only_an_action_that_the_agent_finished_raises_no_question() -> Result<()> {
    for report in ["nothing", "finish", "completes"] {
        let work = Work::create().await?;
        let approval = approved(&work).await?;
        let mut agent = work.db.session_as(work.agent.caller()).await?;
        let finish = || sqlx::query("select devart.finish_approval($1)").bind(approval.id);
        let unused = finish().execute(&mut agent).await;
        assert_eq!(sqlstate(&unused), "55000");
        if report == "completes" {
            let complete = "select devart.consume_approval(id, digest, true) from devart.approvals";
            sql(&work.db, complete).await?;
        } else {
            begin(&work, &approval).await?;
        }
        if report == "finish" {
            finish().execute(&mut agent).await?;
        }
        // The code may have caught the action's error before it waits.
        end_attempt(&work, "await_event", "'checked'").await?;
        sql(&work.db, "select devart.emit_event('checked')").await?;
        if report == "nothing" {
            assert_eq!(work.ask(ACTION, json!({})).await?.status, "PENDING");
            continue;
        }
        // A later attempt that fails has not begun the action.
        for _ in 0..2 {
            let done = work.ask(ACTION, json!({})).await?;
            assert_eq!((done.id, done.is_used), (approval.id, true), "{report}");
            crash(&work).await?;
        }
        assert_eq!(status(&work.db.owner, work.task).await?, "TODO");
    }
    Ok(())
}
