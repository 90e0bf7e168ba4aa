//! The runner, the bridge and Postgres are killed on an assignment's way to its merge.

use std::time::Duration;

use anyhow::Result;
use devart_mocks::github::Trouble;
use devart_stack::cluster::StopMode;
use serde_json::json;
use tokio::process::Child;

use super::{REPOSITORY, Site};
use crate::support::cli::Folder;
use crate::support::wait::eventually;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Victim {
    Runner,
    Bridge,
    Postgres,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Stage {
    Checkout,
    Agent,
    Verification,
    Inspection,
    Approval,
    Branch,
    PullRequest,
    Merge,
}

use Stage::*;
use Victim::*;

const STAGES: &[Stage] = &[
    Checkout,
    Agent,
    Verification,
    Inspection,
    Approval,
    Branch,
    PullRequest,
    Merge,
];
pub(super) const ALL: &[Victim] = &[Runner, Bridge, Postgres];
const ISOLATION: &str = match cfg!(no_namespaces) {
    true => "--allow-untrusted --no-sandbox",
    false => "--allow-untrusted --mount ~/gates",
};
/// `pass NAME` logs that it waits at that gate until the test opens it.
const PASS: &str = r#"echo "at $1"; until [ -e "$GATES/$1" ]; do sleep 0.05; done"#;

struct Trial<'a> {
    site: &'a mut Site,
    runner: Child,
    victims: &'a [Victim],
    stages: &'a [Stage],
}

fn start_runner(site: &Site) -> Result<Child> {
    site.start_runner(&format!(
        "devart agent run --capability coding {ISOLATION} --env GATES=$HOME/gates \
         -- sh -ec 'sh pass agent; echo fixed >>code' >>~/runner.log 2>&1"
    ))
}

/// Kills these processes at once, and starts them again.
pub(super) async fn kill(
    site: &mut Site,
    runner: &mut Child,
    victims: &[Victim],
    start_runner: fn(&Site) -> Result<Child>,
) -> Result<()> {
    let kills = |victim| victims.contains(&victim);
    if kills(Runner) {
        runner.kill().await?;
    }
    if kills(Bridge) {
        site.bridge = None;
    }
    if kills(Postgres) {
        tokio::task::block_in_place(|| site.postgres.restart(StopMode::Immediate))?;
    }
    // The leases of the killed processes would otherwise have to run out.
    if kills(Bridge) {
        let expire = "update devart_private.outbox set lease_expires_at = now()
            where lease_token is not null";
        site.sql(expire)?;
        site.start_bridge()?;
    }
    if kills(Runner) {
        site.expire_leases().await;
        *runner = start_runner(site)?;
    }
    Ok(())
}

impl Trial<'_> {
    async fn crash(&mut self, stage: Stage) -> Result<()> {
        if !self.stages.contains(&stage) {
            return Ok(());
        }
        kill(self.site, &mut self.runner, self.victims, start_runner).await
    }

    fn requests(&self, request: &str) -> usize {
        let received = self.site.github.received().into_iter();
        received.filter(|it| it.what.contains(request)).count()
    }

    /// Makes GitHub withhold its next response to a request, and returns how many it has had.
    fn delay(&self, stage: Stage, request: &str) -> usize {
        let trouble = match self.victims.contains(&Bridge) {
            true => Trouble::Unanswered,
            false => Trouble::Slow(Duration::from_secs(2)),
        };
        let troubles = self.stages.contains(&stage).then_some(trouble);
        self.site.github.plan(request, troubles);
        self.requests(request)
    }

    async fn crash_at_request(&mut self, stage: Stage, request: &str, before: usize) -> Result<()> {
        eventually(request, async || {
            self.site.until("select true").await;
            (self.requests(request) > before).then_some(())
        })
        .await;
        self.crash(stage).await
    }

    async fn crash_at_gate(&mut self, id: &str, stage: Stage, gate: &str) -> Result<()> {
        self.site
            .until(&format!(
                "select count(*) > 0 from devart.task_logs l join devart.tasks t on t.id = l.task_id
                 where t.parent_task_id = '{id}' and l.message ~ '(?n)^at {gate}'"
            ))
            .await;
        self.crash(stage).await
    }

    async fn assign_and_merge(&mut self) -> Result<()> {
        let path = |method: &str, rest: &str| format!("{method} /repos/{REPOSITORY}/{rest}");
        let trees = path("GET", "git/trees");
        let before = self.delay(Checkout, &trees);
        let assigned = self
            .site
            .sh("rm -f ~/gates/*; devart assign Fix")?
            .ok()
            .stdout;
        let id = assigned.trim();
        self.crash_at_request(Checkout, &trees, before).await?;
        self.crash_at_gate(id, Agent, "agent").await?;
        self.site.home.write("gates/agent", "")?;
        if !cfg!(no_namespaces) {
            self.crash_at_gate(id, Verification, "verify").await?;
            let before = self.delay(Inspection, &trees);
            self.site.home.write("gates/verify", "")?;
            self.crash_at_request(Inspection, &trees, before).await?;
        }
        self.site.until_assignment(id, "needs_approval").await;
        self.crash(Approval).await?;
        let (refs, pulls) = (path("POST", "git/refs"), path("POST", "pulls"));
        let before = [self.delay(Branch, &refs), self.delay(PullRequest, &pulls)];
        self.site.approve_all()?;
        self.crash_at_request(Branch, &refs, before[0]).await?;
        self.crash_at_request(PullRequest, &pulls, before[1])
            .await?;
        self.site.until_assignment(id, "in_review").await;
        let branch = self.site.assignment(id)?["branch"].take();
        let commits = format!(
            "rev-list --count main..{}",
            branch.as_str().unwrap_or_default()
        );
        assert_eq!(self.site.git(&commits)?, "1");
        self.site.merge(id)?;
        self.crash(Merge).await?;
        self.site.until_assignment(id, "DONE").await;
        let merged = self.site.assignment(id)?;
        let turns = merged["turns"].as_array().map(Vec::len);
        assert_eq!(
            (&merged["outcome"], turns),
            (&json!("merged"), Some(1)),
            "{merged}"
        );
        // The next assignment needs a running API.
        self.site.api.wait_until_ready().await
    }
}

async fn one_pull_request_is_merged((rounds, stages): (&[&[Victim]], &[Stage])) -> Result<()> {
    let home = Folder::new()?;
    home.write("gates/.keep", "")?;
    let verify = "verify:\n  tests: sh pass verify; grep -q fixed code\n";
    let files = json!({"code": "bug\n", "pass": PASS, ".github/devart.yml": verify});
    let mut site = Site::start(home, "/bin".as_ref(), files).await?;
    site.sh("devart github rules set 'acme/*' --event work --capability coding --assignable")?
        .ok();
    site.sql("select devart.set_setting('max_rescues', '20')")?;
    for (round, victims) in (1..).zip(rounds) {
        let runner = start_runner(&site)?;
        let site = &mut site;
        let mut trial = Trial {
            site,
            runner,
            victims,
            stages,
        };
        trial.assign_and_merge().await?;
        trial.runner.kill().await?;
        assert_eq!(site.pull_requests(), round, "{victims:?}");
        assert_eq!(
            site.git("show main:code")?,
            format!("bug{}", "\nfixed".repeat(round))
        );
    }
    Ok(())
}

devart_tests::in_two_sizes!(
    one_pull_request_is_merged,
    (&[super::ALL], &[super::PullRequest]),
    (
        &[
            &[super::Runner],
            &[super::Bridge],
            &[super::Postgres],
            super::ALL
        ],
        super::STAGES
    )
);
