//! An issue's way to the merge of its pull request, also through an outage of the provider.

use anyhow::{Context, Result};
use serde_json::json;

use super::{REPOSITORY, Team, assert_has};
use crate::support::gateway::add_model;
use crate::support::wait::eventually;

/// Each change needs something that only its turn's prompt or files have. The last turn resolves the
/// conflict once, and then needs the model.
const AGENT: &str = r#"
    case $(cat) in
        *'/devart Merge main'*)
            if [ ! -e "$DEVART_STATE_DIR/session" ]; then
                grep -q '^<<<<<<<' code
                sed -i '/^[<=>]/d' code
                touch "$DEVART_STATE_DIR/session"
            fi
            python3 -c "$CALL" ;;
        *'On code:1-2'*'Say cents.'*'/devart fix this'*)
            echo cents >>code; echo '{"comment": {"body": "It says cents now."}}' ;;
        *'"test" failed'*) sed -n 's/^--- FAIL: //p' .devart-task/inputs/*.log >>code ;;
        *) echo fixed >code ;;
    esac"#;

async fn shows(team: &Team, pointer: &str, text: &str) {
    eventually(&format!("GitHub shows {text}"), async || {
        let seen = team.github.seen().pointer(pointer)?.to_string();
        seen.contains(text).then_some(())
    })
    .await;
}

#[tokio::test]
async fn an_issue_is_merged_after_a_failed_check_a_thread_a_conflict_and_an_outage() -> Result<()> {
    let team = Team::start().await?;
    let db = &team.world.db.owner;
    add_model(db, "smart", json!({"upstream": "mock:status=503"})).await?;
    let call = format!("--env=CALL={}chat('smart')", crate::runner::PRELUDE);
    let _runner = team.run(&[&call], AGENT)?;
    team.label("It crashes.").await?;
    let first = team.task(1).await;
    team.publish(first).await?;

    let log = "--- FAIL: rounding\n".to_owned() + &"--- PASS: another\n".repeat(1000);
    team.act(json!({"action": "check", "branch": team.branch()?, "log": log}))
        .await?;
    team.publish(team.task(2).await).await?;

    let comments = json!([{"path": "code", "start_line": 1, "line": 2, "body": "Say cents."}]);
    let approval = team
        .act(json!({"action": "review", "number": 2, "state": "approved", "comments": comments}))
        .await?;
    let thread = approval["review"]["id"].as_u64().context("a review")? * 1000;
    let reply = |body: &str| {
        let comments = json!([{"in_reply_to_id": thread, "body": body}]);
        json!({"action": "review", "number": 2, "state": "commented", "sender": "ada", "comments": comments})
    };
    team.act(reply("/devart fix this")).await?;
    let third = team.task(3).await;
    team.approval(third).await?;
    team.act(reply("@octocat agreed, thanks")).await?;
    eventually("the reply is ignored", async || {
        let deliveries = team.as_operator("github deliveries").ok()?;
        deliveries.contains("addressed to").then_some(())
    })
    .await;
    team.publish(third).await?;
    shows(&team, "/acme~1app#2/issue/replies", "It says cents now.").await;

    team.push("main", json!({"code": "theirs\n", "other": "theirs\n"}))
        .await?;
    let base = team.git("rev-parse main")?;
    let merge = json!({"action": "merge", "repository": REPOSITORY, "number": 2});
    assert!(team.github.act(merge.clone()).is_err());
    team.act(json!({"action": "comment", "number": 2, "body": "/devart Merge main"}))
        .await?;
    let last = team.task(4).await;
    shows(&team, "/acme~1app#1/comments", "provider is unavailable").await;
    let why = eventually("the turn waits", async || {
        let why = team.as_operator(&format!("why {last}")).ok()?;
        why.contains("without using retries").then_some(why)
    })
    .await;
    assert_has(&why, &["provider is unavailable ("]);
    sqlx::query("update devart.models set upstream = 'recovered'")
        .execute(db)
        .await?;
    team.publish(last).await?;
    assert_eq!(team.reaches(last, "DONE").await.retry_count, 0);
    assert_eq!(team.git("rev-parse BRANCH^2")?, base);

    team.act(merge).await?;
    assert_eq!(
        team.git(&format!("diff --numstat {base} main"))?,
        "3\t0\tcode"
    );
    assert_eq!(
        team.git("show main:code")?,
        "fixed\nrounding\ncents\ntheirs"
    );
    assert_has(
        &team.as_user(&format!("task show {first}")).await?,
        &["/pull/2 (merged)"],
    );
    Ok(())
}

#[tokio::test]
async fn a_request_above_the_providers_whole_limit_fails_its_turn_and_no_other_call() -> Result<()>
{
    let team = Team::start().await?;
    let db = &team.world.db.owner;
    add_model(db, "smart", json!({})).await?;
    team.world.provider.set_quota(100, 1);
    let call = format!("--env=CALL={}chat('smart')", crate::runner::PRELUDE);
    let _runner = team.run(&[&call], r#"python3 -c "$CALL""#)?;
    team.label("It crashes.").await?;
    let task = team.reaches(team.task(1).await, "FAILED").await;
    assert_eq!(task.attempt, 1);
    let error = task.last_error.unwrap_or_default();
    assert_has(&error, &["Request too large", "Limit 1,"]);
    let query = "select s.deferred_until is null and h.is_working is not false
        from devart.service_registry s join devart.model_health h using (id)";
    assert!(sqlx::query_scalar::<_, bool>(query).fetch_one(db).await?);
    Ok(())
}

#[tokio::test]
async fn after_an_outage_of_a_day_the_next_turn_has_the_work() -> Result<()> {
    let team = Team::start().await?;
    let db = &team.world.db.owner;
    add_model(db, "smart", json!({"upstream": "mock:status=503"})).await?;
    team.label("It crashes.").await?;
    let first = team.task(1).await;
    sqlx::query(
        "update devart_private.coding_turns set outage_since = now() - interval '25 hours'",
    )
    .execute(db)
    .await?;
    let call = format!("--env=CALL={}chat('smart')", crate::runner::PRELUDE);
    let script = r#"
        if grep -q 'Go on'; then echo finished >>code; exit; fi
        echo begun >code; python3 -c "$CALL""#;
    let _runner = team.run(&[&call], script)?;
    team.reaches(first, "FAILED").await;
    shows(&team, "/acme~1app#1/comments", "unavailable after a day").await;
    team.act(json!({"action": "comment", "number": 1, "body": "/devart Go on"}))
        .await?;
    team.publish(team.task(2).await).await?;
    assert_eq!(team.git("show BRANCH:code")?, "begun\nfinished");
    Ok(())
}
