//! A standing order merges each pull request of a campaign once, whatever is killed meanwhile.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use devart_mocks::github::Trouble;
use serde_json::json;
use tokio::process::Child;

use super::Site;
use super::crashes::{ALL, kill};
use crate::support::cli::Folder;
use crate::support::dice::{self, Dice};
use crate::support::github_bridge::HURRY;

const REPOSITORIES: usize = 30;
const KILLS: usize = 20;
/// For each merge and each kill.
const TIMEOUT: Duration = Duration::from_mins(5);
const WORKFLOW: &str = "
name: rename
templates:
  - key: all
    assign: {repositories: {match: [acme/r*]}, prompt: Replace old.}
";
const MERGED: &str = "select count(*) from devart.tasks where result ->> 'outcome' = 'merged'";

fn name(number: usize) -> String {
    format!("acme/r{number:02}")
}

fn start_runner(site: &Site) -> Result<Child> {
    site.start_agent("--concurrency 2")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn an_order_outlasts_random_kills() -> Result<()> {
    let mut dice = Dice::new(dice::seed("merges")?);
    let home = Folder::new()?;
    home.write("agent/run", "sed -i s/old/new/ code; echo Replaced.")?;
    home.write("rename.yml", WORKFLOW)?;
    let mut site = Site::start(home, "/bin".as_ref(), json!({"code": "old\n"})).await?;
    site.github.limit_writes(usize::MAX, Duration::ZERO);
    site.allow_assignments("--mergeable")?;
    site.sql("select devart.set_setting('max_rescues', '50')")?;
    for number in 0..REPOSITORIES {
        let files = json!({"code": "old\n", ".github/devart.yml": "verify:\n  t: test -s code\n"});
        let repository = name(number);
        let push = json!({"action": "push", "repository": repository, "files": files});
        site.github.act(push)?;
        let is_old = number % 3 == 0;
        site.github.act(json!({
            "action": "protect", "repository": repository, "no_merge_async": is_old,
        }))?;
    }
    site.until("select count(*) > 30 from devart_private.github_repositories")
        .await;
    site.sh("devart workflow apply ~/rename.yml")?.ok();
    site.sql("select devart.trigger_workflow(id) from devart.workflows")?;
    site.sql("select devart.order_merges('rename')")?;

    let mut runner = start_runner(&site)?;
    let (mut kills, mut progress, mut since) = (0, 0, Instant::now());
    loop {
        let merged: usize = site.sql(MERGED)?.parse()?;
        if merged == REPOSITORIES {
            break;
        } else if merged + kills > progress {
            (progress, since) = (merged + kills, Instant::now());
        }
        let states = "select json_agg(w) from devart.waiting_pull_requests() w";
        ensure!(since.elapsed() < TIMEOUT, "{}", site.sql(states)?);
        site.until("select true").await;
        site.approve_all()?;
        site.sql(HURRY)?;
        tokio::time::sleep(Duration::from_millis(dice.roll(3000))).await;
        if kills < KILLS && site.sql("select count(*) > 0 from devart_private.pull_actions")? == "t"
        {
            site.github.plan("/merge", [Trouble::HungUp]);
            let victim = ALL[usize::try_from(dice.roll(3))?];
            kill(&mut site, &mut runner, &[victim], start_runner).await?;
            kills += 1;
        }
    }

    for repository in (0..REPOSITORIES).map(name) {
        let git = |arguments: &[&str]| site.github.git(&repository, arguments);
        assert_eq!(git(&["rev-list", "--count", "main"])?, "2", "{repository}");
        let approved = site.sql(&format!(
            "select p.tree from devart_private.proposals p
             where p.arguments ->> 'repository' = '{repository}' and p.approval_id is not null"
        ))?;
        assert_eq!(git(&["rev-parse", "main^{tree}"])?, approved);
    }
    site.until(&format!(
        "select count(*) = {REPOSITORIES} and count(distinct after -> 'name') = count(*)
         from devart.audit_log where action = 'merge'"
    ))
    .await;
    Ok(())
}
