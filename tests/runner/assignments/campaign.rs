//! A campaign gives each repository that needs it one pull request, whatever is killed meanwhile.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use devart_mocks::github::Trouble;
use serde_json::{Value, json};
use tokio::process::Child;

use super::crashes::{ALL, kill};
use super::{CALL_MODEL, Site, assert_has};
use crate::support::cli::Folder;
use crate::support::dice::{self, Dice};
use crate::support::wait::TIMEOUT;

struct Size {
    repositories: usize,
    /// These are the first. The special ones follow them.
    needing: usize,
    /// In each of two phases.
    kills: usize,
}

const WORKFLOW: &str = r#"
name: rename
budget_usd: 100
variables_schema: {type: object, properties: {word: {type: string}}}
templates:
  - key: all
    max_parallel: PLACES
    assign:
      repositories: {match: [acme/r*]}
      prompt: Replace {{ variables.word }}.
      goal: '! git grep -n "$DEVART_VAR_WORD" -- code'
"#;
const AGENT: &str = r#"sed -i "s/$DEVART_VAR_WORD/new/" code; echo Replaced."#;
const FILE: &str = "setup: test ! -e broken\nverify:\n  tests: test -s code\n";

struct Campaign {
    runner: Child,
    site: Site,
    size: Size,
    dice: Dice,
}

fn name(number: usize) -> String {
    format!("acme/r{number:02}")
}

fn start_runner(site: &Site) -> Result<Child> {
    site.start_agent("--concurrency 2")
}

impl Campaign {
    async fn prepare(size: Size) -> Result<Self> {
        let home = Folder::new()?;
        home.write("agent/run", format!("{CALL_MODEL}\n{AGENT}"))?;
        // The others must queue for the one place that waiting diffs leave.
        let places = (size.needing + 1).to_string();
        home.write("rename.yml", WORKFLOW.replace("PLACES", &places))?;
        let site = Site::start(home, "/bin".as_ref(), json!({"code": "old\n"})).await?;
        site.allow_assignments("")?;
        site.sql("select devart.set_setting('max_rescues', '20')")?;
        site.sh("devart workflow apply ~/rename.yml")?.ok();
        let campaign = Self {
            runner: start_runner(&site)?,
            dice: Dice::new(dice::seed("campaign")?),
            site,
            size,
        };
        let [archived, empty, broken, _] = campaign.special();
        for number in 0..campaign.size.repositories {
            let needs = number < campaign.size.needing || [archived, broken].contains(&number);
            let mut files =
                json!({"code": if needs { "old\n" } else { "new\n" }, ".github/devart.yml": FILE});
            if number == broken {
                files["broken"] = json!("");
            }
            let action = if number == empty { "settings" } else { "push" };
            campaign.act(&name(number), json!({"action": action, "files": files}))?;
        }
        campaign.act(
            &name(archived),
            json!({"action": "settings", "archived": true}),
        )?;
        campaign
            .site
            .until("select bool_or(is_archived) from devart_private.github_repositories")
            .await;
        Ok(campaign)
    }

    /// The archived one, the empty one, that whose `setup` fails, and the renamed one.
    fn special(&self) -> [usize; 4] {
        let first = self.size.needing;
        [first, first + 1, first + 2, self.size.repositories - 1]
    }

    fn act(&self, repository: &str, mut action: Value) -> Result<()> {
        action["repository"] = json!(repository);
        self.site.github.act(action).map(drop)
    }

    fn rename(&self, number: usize) -> Result<String> {
        let new = format!("{}-renamed", name(number));
        self.act(&name(number), json!({"action": "rename", "name": new}))?;
        Ok(new)
    }

    /// Returns once the run has its assignments, which wait for a new list of repositories.
    async fn start(&self) -> Result<String> {
        let workflow =
            "select devart.trigger_workflow(id, '{\"word\": \"old\"}') from devart.workflows";
        let run = self.site.sql(workflow)?;
        let rows = format!("select devart.campaign('{run}') -> 'assignments' <> '[]'");
        self.site.until(&rows).await;
        let state =
            format!("select concat(status, reason) from devart.workflow_runs where id = '{run}'");
        assert_eq!(self.site.sql(&state)?, "RUNNING");
        Ok(run)
    }

    /// Waits until at most `count` rows of a run are in none of these states. The time limit is for
    /// each row.
    async fn until_at_most(&self, run: &str, count: usize, states: &str) -> Result<()> {
        let has_arrived = |row: &&Value| {
            let is_ending = row["state"] == "failed" && row["status"] != "FAILED";
            states.split(',').any(|it| row["state"] == it) && !is_ending
        };
        let (mut deadline, mut fewest) = (Instant::now(), usize::MAX);
        loop {
            self.site.until("select true").await;
            let rows = self.rows(run)?;
            assert_eq!(rows.len(), self.size.repositories - 1, "{rows:#?}");
            let others = rows.len() - rows.iter().filter(has_arrived).count();
            if others <= count {
                return Ok(());
            } else if others < fewest {
                (deadline, fewest) = (Instant::now() + TIMEOUT, others);
            }
            assert!(Instant::now() < deadline, "not {states}: {}", json!(rows));
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// Kills a random process at random moments, while `count` rows move to one of these states.
    async fn kill_on_the_way(&mut self, run: &str, count: usize, states: &str) -> Result<()> {
        let (kills, first) = (self.size.kills, self.dice.roll(3) as usize);
        for round in 0..kills {
            self.until_at_most(run, count - count * round / kills, states)
                .await?;
            tokio::time::sleep(Duration::from_millis(self.dice.roll(600))).await;
            let victim = ALL[(first + round) % ALL.len()];
            kill(&mut self.site, &mut self.runner, &[victim], start_runner).await?;
        }
        self.until_at_most(run, 0, states).await?;
        Ok(())
    }

    fn rows(&self, run: &str) -> Result<Vec<Value>> {
        let rows = self
            .site
            .sql(&format!("select devart.campaign('{run}') -> 'assignments'"))?;
        Ok(serde_json::from_str(&rows)?)
    }

    /// Compares the rows' states with those of the repositories that need the change.
    fn assert_states(&self, run: &str, of_needing: &[&str]) -> Result<()> {
        let mut expected = [of_needing, &["failed", "failed"]].concat();
        expected.resize(self.size.repositories - 1, "not_needed");
        let rows = self.rows(run)?;
        let states = Vec::from_iter(rows.iter().map(|it| &it["state"]));
        assert_eq!(json!(states), json!(expected), "{rows:#?}");
        Ok(())
    }

    /// The number of pull requests by repository.
    fn pull_requests(&self) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        for (key, seen) in self.site.github.seen().as_object().into_iter().flatten() {
            let repository = key.split('#').next().unwrap_or_default().to_owned();
            *counts.entry(repository).or_default() +=
                usize::from(seen["issue"]["branch"].is_string());
        }
        counts
    }

    /// Runs the workflow again, which must neither pay nor open anything.
    async fn repeat(&self, of_needing: &[&str]) -> Result<()> {
        let before = (self.site.provider.served().calls, self.pull_requests());
        let run = self.start().await?;
        self.until_at_most(&run, 0, "already_open,declined,not_needed,failed")
            .await?;
        self.assert_states(&run, of_needing)?;
        assert_eq!(
            (self.site.provider.served().calls, self.pull_requests()),
            before
        );
        Ok(())
    }
}

async fn each_repository_that_needs_it_gets_one_pull_request(size: Size) -> Result<()> {
    let (rows, needing) = (size.repositories - 1, size.needing);
    let mut it = Campaign::prepare(size).await?;
    let run = it.start().await?;
    it.rename(it.special()[3])?;
    it.kill_on_the_way(&run, rows, "needs_approval,not_needed,failed")
        .await?;
    it.assert_states(&run, &vec!["needs_approval"; needing])?;
    let found = it.rows(&run)?;
    for row in &found[..needing] {
        assert_eq!(
            json!([row["verification"], row["goal"]]),
            json!(["passed", "met"])
        );
    }
    assert_has(&found[needing]["error"].to_string(), &["has no commit"]);
    assert_has(
        &found[needing + 1]["error"].to_string(),
        &["setup in .github/devart.yml failed"],
    );
    let paid = it.site.sql(
        "select string_agg(distinct t.payload ->> 'repository', ' ') from devart.model_calls c
         join devart.tasks t on t.id = c.task_id",
    )?;
    let mut names = Vec::from_iter((0..needing).map(name));
    assert_eq!(paid, names.join(" "));

    // The lead rejects the first diff. GitHub throttles the others, and one is renamed meanwhile.
    let rejected = found[0]["approval_id"].as_str().context("an approval")?;
    it.site.sql(&format!(
        "select devart.decide_approval('{rejected}', 'reject', 'No.')"
    ))?;
    names[1] = it.rename(1)?;
    let limits = [403, 429].map(|status| Trouble::Limited {
        status,
        retry_after: 1,
    });
    it.site.github.plan("POST /repos/", limits);
    it.site.approve_all()?;
    it.kill_on_the_way(&run, needing, "in_review,rejected,not_needed,failed")
        .await?;
    let one_each = BTreeMap::from_iter(names[1..].iter().map(|it| (it.clone(), 1)));
    assert_eq!(it.pull_requests(), one_each);
    for name in &names[1..] {
        let commits = ["rev-list", "--count", "--branches=devart", "^main"];
        assert_eq!(it.site.github.git(name, &commits)?, "1", "{name}");
    }

    // A maintainer closes the first pull request. The others stay open.
    it.act(&names[1], json!({"action": "close", "number": 1}))?;
    let closed = found[1]["id"].as_str().context("an id")?;
    it.site.until_assignment(closed, "SKIPPED").await;
    let mut states = vec!["already_open"; needing];
    states[..2].fill("declined");
    it.repeat(&states).await?;

    // The lead changes their mind, so that each has had exactly one.
    let retried = found[0]["id"].as_str().context("an id")?;
    it.site
        .sql(&format!("select devart.retry_task('{retried}')"))?;
    it.site.until_assignment(retried, "needs_approval").await;
    it.site.approve_all()?;
    it.site.until_assignment(retried, "in_review").await;
    assert_eq!(
        it.pull_requests(),
        BTreeMap::from_iter(names.into_iter().map(|it| (it, 1)))
    );
    Ok(())
}

devart_tests::in_two_sizes!(
    #[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
    each_repository_that_needs_it_gets_one_pull_request,
    super::Size {
        repositories: 7,
        needing: 3,
        kills: 2
    },
    super::Size {
        repositories: 30,
        needing: 10,
        kills: 9
    }
);
