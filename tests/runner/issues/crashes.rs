//! The runner, the API and the git proxy fail during a turn.

use anyhow::Result;
use serde_json::json;
use sqlx::PgConnection;
use tokio::process::Child;
use uuid::Uuid;

use super::Team;
use crate::runner::workspace::{requeue, saves};
use crate::support::statements::{sql, until};
use crate::support::{queue, run_sql};

/// It edits once, and then waits for the test.
const AGENT: &str = r#"
    if [ ! -e "$DEVART_STATE_DIR/session" ]; then
        echo "$RUNNER" >>code; git commit -qam Fix; touch "$DEVART_STATE_DIR/session" edited
    fi
    until [ -e "$HOME/finish" ]; do sleep 0.05; done"#;
const SETUP: &str = r#"echo installing; until [ -e "$HOME/installed" ]; do sleep 0.05; done"#;
/// Lets the test hold an upload and a proposal within their transactions.
const GATES: &str = "
    create table public.upload (); create table public.proposal ();
    create function public.pass() returns trigger language plpgsql security definer as $$
    begin execute format('select from public.%I', tg_argv[0]); return new; end $$;
    create trigger gate before insert on devart_private.files for each row
        when (new.name = 'proposal.blobs') execute function public.pass('upload');
    create trigger gate before insert on devart_private.proposals for each row
        execute function public.pass('proposal')";
const IS_AT_GATE: &str = "
    select exists (
        select from pg_locks l join pg_database d on d.oid = l.database
        where not l.granted and d.datname = current_database()
          and l.relation in ('public.upload'::regclass, 'public.proposal'::regclass))";

struct Trial {
    team: Team,
    runner: Child,
    kills_api: bool,
}

fn runner(team: &Team, name: &str) -> Result<Child> {
    let name = format!("--env=RUNNER={name}");
    let options = [
        "--allow-untrusted",
        "--workspace",
        "--save-interval=0.1",
        &name,
        "--setup",
        SETUP,
    ];
    team.world.run(&options, AGENT)
}

impl Trial {
    /// Kills the API or the runner, opens the gate, and starts the process again.
    async fn crash(&mut self, id: Uuid, stage: &str, gate: Option<PgConnection>) -> Result<()> {
        match self.kills_api {
            true => self.team.world.api.kill(),
            false => self.runner.kill().await?,
        }
        if let Some(mut gate) = gate {
            run_sql(&mut gate, "rollback".to_owned()).await?;
        }
        if self.kills_api {
            return self.team.world.api.resume().await;
        }
        if queue::status(&self.team.world.db.owner, id).await? == "IN_PROGRESS" {
            requeue(&self.team.world, id).await;
        }
        self.runner = runner(&self.team, stage)?;
        Ok(())
    }

    async fn close(&self, gate: &str) -> Result<PgConnection> {
        let mut session = self.team.world.db.session().await?;
        run_sql(&mut session, format!("begin; lock public.{gate}")).await?;
        Ok(session)
    }
}

/// Returns the published file, which names the runner that has edited it.
async fn crash_at_each_stage(kills_api: bool) -> Result<String> {
    let team = Team::start().await?;
    sql(&team.world.db, GATES).await?;
    team.label("It crashes.").await?;
    let (id, runner) = (team.task(1).await, runner(&team, "first")?);
    let mut trial = Trial {
        team,
        runner,
        kills_api,
    };
    trial.team.world.logs(id, "installing").await;
    trial.crash(id, "after-setup", None).await?;
    trial.team.world.folder.write("installed", "")?;
    saves(&trial.team.world, id, "edited").await;
    trial.crash(id, "after-edit", None).await?;
    let gates = [trial.close("upload").await?, trial.close("proposal").await?];
    trial.team.world.folder.write("finish", "")?;
    for gate in gates {
        until(&trial.team.world.db, IS_AT_GATE).await;
        trial.crash(id, "after-gate", Some(gate)).await?;
    }
    trial.team.approval(id).await?;
    trial.crash(id, "after-proposal", None).await?;
    assert_eq!(trial.team.world.approve().await?, 1);
    trial.crash(id, "after-approval", None).await?;
    let team = &trial.team;
    team.reaches(id, "DONE").await;
    until(&team.world.db, "select count(*) = 1 from devart.tasks").await;
    assert_eq!(team.git("rev-list --count main..BRANCH")?, "1");
    assert_eq!(team.pull_requests().len(), 1);
    team.git("show BRANCH:code")
}

#[tokio::test]
async fn one_commit_is_published_when_the_runner_is_killed_at_each_stage() -> Result<()> {
    assert_eq!(crash_at_each_stage(false).await?, "bug\nafter-setup");
    Ok(())
}

#[tokio::test]
async fn one_commit_is_published_when_the_api_is_killed_at_each_stage() -> Result<()> {
    assert_eq!(crash_at_each_stage(true).await?, "bug\nfirst");
    Ok(())
}

#[tokio::test]
async fn an_outage_of_the_git_proxy_uses_no_retry_and_keeps_the_commit() -> Result<()> {
    let mut team = Team::start().await?;
    team.label("It crashes.").await?;
    let (id, mut first) = (team.task(1).await, runner(&team, "first")?);
    team.world.logs(id, "installing").await;
    first.kill().await?;
    team.bridge.take().expect("a bridge").stop().await;
    team.push("main", json!({"code": "later\n"})).await?;
    requeue(&team.world, id).await;
    let _second = team.run(&[], "echo fixed >>code")?;
    team.world.prints("requeued: cannot fetch acme/app").await;
    team.start_bridge()?;
    team.publish(id).await?;
    assert_eq!(team.reaches(id, "DONE").await.retry_count, 0);
    assert_eq!(team.git("show BRANCH:code")?, "bug\nfixed");
    Ok(())
}
