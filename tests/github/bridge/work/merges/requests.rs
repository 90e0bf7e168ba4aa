//! A user's request to merge one pull request.

use anyhow::Result;
use devart_mocks::github::Trouble;
use serde_json::json;

use super::{MERGE, Row, Work, assert_has};
use crate::support::Caller;

const OPTIONS: &str = "needs_approval => false, ready => true";

impl Work {
    /// Queues a merge, which the bridge gets only with [`Self::release`].
    async fn hold_merge(&mut self, row: &Row, caller: Caller) -> Result<()> {
        self.until_state(row, "ready", "").await;
        self.bridge = None;
        let merge = format!("act_on_assignment('{}', 'merge')", row.id);
        assert_eq!(self.call(caller, &merge).await?["accepted"], true);
        assert_eq!(self.status(row).await?["state"], "merging");
        Ok(())
    }

    async fn release(&mut self, row: &Row, refusal: &str) -> Result<()> {
        self.restart().await?;
        self.settle().await;
        let reason = self.status(row).await?["reason"].to_string();
        assert_has(&reason, "The last merge was refused");
        assert_has(reason, refusal);
        Ok(())
    }
}

#[tokio::test]
async fn a_merge_is_decided_again_right_before_it_is_sent() -> Result<()> {
    let mut work = Work::for_merges(OPTIONS).await?;
    let row = &work.campaign_with_pulls(1).await?[0];
    let (lead, other) = (
        work.db.person("supervisor").await?,
        work.db.person("supervisor").await?,
    );
    let merge = format!("act_on_assignment('{}', 'merge')", row.id);
    work.until_state(row, "ready", "").await;
    for caller in [work.db.person("viewer").await?, work.agent.caller()] {
        work.call(caller, &merge).await.expect_err("no supervisor");
    }
    work.read("devart.create_project('other')").await?;
    let mut elsewhere = work.db.session_as(work.db.person("admin").await?).await?;
    let sql = format!("set devart.project = other; select devart.{merge}");
    let error = crate::support::run_sql(&mut elsewhere, sql).await;
    assert_has(error.expect_err("another project"), "No assignment");
    let dry_run = merge.replace("')", "', dry_run => true)");
    assert_eq!(work.call(lead, &dry_run).await?["accepted"], true);
    assert_eq!(work.audited("request").await?, 0);

    work.hold_merge(row, lead).await?;
    work.read("devart.emergency_stop('A drill')").await?;
    work.release(row, "A drill").await?;
    work.assert_no_merge(row, "A drill").await?;
    work.read("select true from devart.resume_work()").await?;

    work.hold_merge(row, lead).await?;
    work.set_rule(OPTIONS).await?;
    work.release(row, "--mergeable").await?;
    work.set_rule(&format!("{OPTIONS}, mergeable => true"))
        .await?;

    work.hold_merge(row, other).await?;
    let demote = sqlx::query("update devart.user_roles set role = 'viewer' where user_id = $1");
    demote.bind(other.id()).execute(&work.pool).await?;
    work.release(row, "no longer a supervisor").await?;

    work.hold_merge(row, lead).await?;
    work.check(row, json!({"running": true}))?;
    work.release(row, "Checks are running").await?;
    work.check(row, json!({"conclusion": "success"}))?;

    work.hold_merge(row, lead).await?;
    let policy =
        json!({"tools": ["merge_change"], "require": "args.base != 'main'", "else": "deny"});
    work.read(&format!("devart.set_policy('frozen', $${policy}$$)"))
        .await?;
    work.release(row, "The policy frozen denies it").await?;
    work.read("select true from devart.delete_policy('frozen')")
        .await?;

    work.hold_merge(row, lead).await?;
    work.read(&format!("devart.continue_assignment('{}', 'More')", row.id))
        .await?;
    work.release(row, "A turn is open").await?;
    assert_eq!(work.requests(MERGE), 0);

    work.publish_turn(row.id, 0).await?;
    work.until_state(row, "ready", "").await;
    assert_eq!(work.call(lead, &merge).await?["accepted"], true);
    work.until_merged(row).await;
    assert_eq!(work.tree_of("main")?, work.tree_of(&row.branch)?);
    let parents = work.git(&["log", "-1", "--format=%P", "main"])?;
    assert!(!parents.contains(' '), "it is squashed");
    work.settle().await;
    let entry = "select actor from devart.audit_log where action = 'merge'";
    assert_has(
        work.read(entry).await?,
        &lead.id().unwrap_or_default().to_string(),
    );
    let calls =
        "array(select outcome from devart.tool_calls where tool = 'merge_change' order by id)";
    assert_eq!(work.read(calls).await?, json!(["rejected", "succeeded"]));
    Ok(())
}

#[tokio::test]
async fn a_push_that_races_with_the_merge_is_not_merged_by_either_route() -> Result<()> {
    let work = Work::for_merges(OPTIONS).await?;
    let rows = work.campaign_with_pulls(3).await?;
    let main = work.git(&["rev-parse", "main"])?;
    work.act("push", json!({"branch": "user", "files": {"u": "u"}}))?;
    for (row, is_old) in rows.iter().zip([false, true]) {
        work.act("protect", json!({"bypass": true, "no_merge_async": is_old}))?;
        work.until_state(row, "ready", "").await;
        let push = ["branch", "--force", &row.branch, "user"].map(str::to_owned);
        work.github.plan(MERGE, [Trouble::AfterGit(push.into())]);
        work.accept(row.id, "merge").await?;
        work.settle().await;
        work.until_state(row, "changed_by_user", "").await;
    }
    assert_eq!(work.git(&["rev-parse", "main"])?, main);

    // The older route would skip the queue for this token.
    let mut rules = json!({"bypass": true, "no_merge_async": true, "merge_queue": true});
    work.act("protect", rules.clone())?;
    work.until_state(&rows[2], "ready", "").await;
    work.accept(rows[2].id, "merge").await?;
    work.until_state(&rows[2], "ready", "merge queue").await;
    rules["merge_queue"] = json!(false);
    work.act("protect", rules)?;
    work.accept(rows[2].id, "merge").await?;
    work.until_merged(&rows[2]).await;
    Ok(())
}
