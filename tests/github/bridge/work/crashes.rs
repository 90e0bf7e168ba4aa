//! Crashes and lost responses leave one branch, one commit for each proposal, and one pull request.

use std::time::Duration;

use anyhow::Result;
use devart_mocks::github::Trouble;
use serde_json::json;

use super::{Work, assert_has};
use crate::support::github_bridge::GithubBridge;
use crate::support::outbox_rows::expire_leases;
use crate::support::proposals::{Change, Turn};
use crate::support::wait::eventually;

const READ_TREE: &str = "GET /repos/acme/app/git/trees";
pub(super) const COMMIT: &str = "POST /repos/acme/app/git/commits";
const CREATE_REF: &str = "POST /repos/acme/app/git/refs";
const MOVE_REF: &str = "POST /graphql";
pub(super) const OPEN_PULL: &str = "POST /repos/acme/app/pulls";
const STAGES: [&str; 7] = [
    READ_TREE,
    "POST /repos/acme/app/git/blobs",
    "POST /repos/acme/app/git/trees",
    COMMIT,
    CREATE_REF,
    OPEN_PULL,
    MOVE_REF,
];

impl Work {
    async fn turn_for(&self, stage: &str) -> Result<Turn> {
        match stage {
            MOVE_REF => self.second_turn().await,
            _ => self.new_issue().await,
        }
    }

    /// Proposes a change, and kills the bridge when GitHub has carried out this request.
    pub(super) async fn crash_at(&mut self, stage: &str, turn: &Turn) -> Result<(Change, String)> {
        let (change, before) = (self.greeting(turn)?, self.requests(stage));
        self.github.plan(stage, [Trouble::Unanswered]);
        let id = self.propose(turn, &change).await?;
        eventually(stage, async || {
            (self.requests(stage) > before).then_some(())
        })
        .await;
        self.bridge = None;
        Ok((change, id))
    }
}

#[tokio::test]
async fn the_bridge_is_killed_at_each_stage() -> Result<()> {
    let mut work = Work::create().await?;
    for stage in STAGES {
        let turn = work.turn_for(stage).await?;
        let (change, id) = work.crash_at(stage, &turn).await?;
        work.restart().await?;
        work.assert_published(&turn, &change, &work.outcome(&id).await?)
            .await?;
        let pulls = work.pulls(&turn);
        assert_eq!(
            (pulls.len(), &pulls[0]["draft"]),
            (1, &json!(true)),
            "{stage}"
        );
        assert_has(&pulls[0]["body"], r"Done.\n\nCloses #");
    }
    assert_eq!(work.git(&["branch"])?.lines().count(), 1 + STAGES.len());
    Ok(())
}

#[tokio::test]
async fn requests_and_responses_are_lost_at_each_stage() -> Result<()> {
    let work = Work::create().await?;
    for stage in STAGES
        .into_iter()
        .chain(["/permission", "acme/app/installation", "/git/ref/"])
    {
        work.github.plan(stage, [Trouble::Dropped, Trouble::HungUp]);
        let turn = work.turn_for(stage).await?;
        if stage == READ_TREE {
            // The checkout has used up the first two.
            work.github.plan(stage, [Trouble::Dropped, Trouble::HungUp]);
        }
        work.publish(&turn, &work.greeting(&turn)?).await?;
        assert_eq!(work.pulls(&turn).len(), 1, "{stage}");
        work.github.recover();
    }
    Ok(())
}

#[tokio::test]
async fn a_user_acts_after_the_approval_and_nothing_is_published() -> Result<()> {
    let mut work = Work::create().await?;
    for (action, state) in [
        ("number", "withdrawn"),
        ("pull_number", "withdrawn"),
        ("push", "outdated"),
        ("rewind", "outdated"),
        ("delete", "outdated"),
    ] {
        let turn = work.second_turn().await?;
        let (_, id) = work.crash_at(COMMIT, &turn).await?;
        let issue = work
            .read(&format!("devart.proposal('{id}') -> 'issue'"))
            .await?;
        match action {
            "push" => drop(work.act("push", json!({"branch": turn.branch, "files": {"c": "c"}}))?),
            "rewind" => drop(work.git(&["branch", "--force", &turn.branch, "main"])?),
            "delete" => drop(work.git(&["branch", "-D", &turn.branch])?),
            closed => drop(work.act("close", json!({"number": issue[closed]}))?),
        }
        let head = work.head(&turn);
        work.restart().await?;
        assert_eq!(work.outcome(&id).await?["state"], state, "{action}");
        assert_eq!(work.head(&turn), head, "{action}");
    }
    assert_eq!(work.requests(MOVE_REF), 0);
    Ok(())
}

#[tokio::test]
async fn a_rewind_at_the_moment_of_publishing_is_not_undone() -> Result<()> {
    let work = Work::create().await?;
    let turn = work.second_turn().await?;
    let rewind = ["branch", "--force", &turn.branch, "main"].map(str::to_owned);
    work.github
        .plan(MOVE_REF, [Trouble::AfterGit(rewind.into())]);
    let id = work.propose(&turn, &work.greeting(&turn)?).await?;
    assert_eq!(work.outcome(&id).await?["state"], "outdated");
    assert_eq!(work.head(&turn), Some(work.git(&["rev-parse", "main"])?));
    Ok(())
}

#[tokio::test]
async fn an_enterprise_server_must_confirm_that_the_branch_has_moved() -> Result<()> {
    let mut work = Work::create().await?;
    let turn = work.second_turn().await?;
    work.bridge = None;
    expire_leases(&work.db.owner).await?;
    let _bridge = GithubBridge::start(&work.db, &format!("{}/api/v3", work.github.url())).await?;
    let (status, message) = (200, "Maintenance".to_owned());
    work.github
        .plan("graphql", [Trouble::Answer { status, message }]);
    work.publish(&turn, &work.greeting(&turn)?).await?;
    assert_eq!(work.requests("POST /api/graphql"), 2);
    Ok(())
}

#[tokio::test]
async fn a_commit_whose_response_was_lost_is_recognized() -> Result<()> {
    let mut work = Work::create().await?;
    for is_cancelled in [false, true] {
        let turn = work.new_issue().await?;
        let (_, id) = work.crash_at(CREATE_REF, &turn).await?;
        let push = work.act("push", json!({"branch": turn.branch, "files": {"c": "c"}}))?;
        if is_cancelled {
            work.read(&format!("devart.cancel_task('{}')", turn.claim.task_id))
                .await?;
        }
        work.restart().await?;
        let proposal = work.outcome(&id).await?;
        assert_eq!(proposal["state"], "published");
        assert_eq!(proposal["commit"], push["payload"]["before"]);
        assert_eq!(json!(work.head(&turn)), push["payload"]["after"]);
        assert_eq!(work.pulls(&turn).len(), usize::from(!is_cancelled));
    }
    Ok(())
}

#[tokio::test]
async fn an_outage_that_outlasts_the_retries_fails_the_task() -> Result<()> {
    let work = Work::create().await?;
    let turn = work.new_issue().await?;
    work.github.plan(CREATE_REF, vec![Trouble::Dropped; 100]);
    let proposal = work
        .outcome(&work.propose(&turn, &work.greeting(&turn)?).await?)
        .await?;
    assert_eq!(proposal["issue"]["turns"][0]["status"], "FAILED");
    assert_has(&proposal["error"], "may have the commit");
    assert_eq!(work.requests(COMMIT), 1);
    Ok(())
}

#[tokio::test]
async fn a_rate_limited_upload_continues_where_it_stopped() -> Result<()> {
    let work = Work::create().await?;
    let turn = work.new_issue().await?;
    work.github.limit_writes(6, Duration::from_secs(1));
    let names = Vec::from_iter((0..7).map(|it| (it.to_string(), [0, it])));
    let files = Vec::from_iter(
        names
            .iter()
            .map(|(name, it)| (&name[..], "100644", &it[..])),
    );
    work.publish(&turn, &work.edit(&turn, &files)?).await?;
    let received = work.github.received().into_iter();
    assert_eq!(
        received
            .filter(|it| it.what.contains("blobs") && it.status == Some(201))
            .count(),
        7
    );
    Ok(())
}
