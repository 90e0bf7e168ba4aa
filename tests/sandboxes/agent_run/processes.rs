//! No process outlives its attempt.

use anyhow::Result;
use uuid::Uuid;

use super::{create, output, shell};
use crate::runner::World;
use crate::sandboxes::local::processes::processes;
use crate::support::wait::eventually;

/// Starts an orphan with its own session and no environment, which ignores SIGTERM.
fn daemon(mark: &str) -> String {
    format!(
        "(env -i setsid sh -c 'trap \"\" TERM; touch ready; sleep 300; :' {mark} &)
         until [ -e ready ]; do sleep 0.05; done; echo started"
    )
}

async fn start(world: &World, mark: &str) -> Result<Uuid> {
    let id = create(world, &format!("{}; sleep 300", daemon(mark))).await?;
    world.logs(id, "started").await;
    assert!(processes(mark) > 0);
    Ok(id)
}

async fn all_processes_end(options: &[&str]) -> Result<()> {
    let (world, mark) = (World::start().await?, Uuid::new_v4().to_string());
    let mut runner = shell(&world, options)?.spawn()?;
    assert_eq!(output(&world, &daemon(&mark)).await?, "started");
    assert_eq!(processes(&mark), 0, "after the command's exit");

    let crashed = output(&world, &format!("{}; kill -KILL 0", daemon(&mark))).await;
    let error = crashed.expect_err("a crash").to_string();
    assert!(error.contains("crashed (SIGKILL)"), "{error}");
    assert_eq!(processes(&mark), 0, "after a crash");

    let id = start(&world, &mark).await?;
    let cancel = sqlx::query("select devart.cancel_task($1)").bind(id);
    cancel.execute(&world.db.owner).await?;
    world.prints(&format!("task {id}: ended")).await;
    assert_eq!(processes(&mark), 0, "after a cancel");

    start(&world, &mark).await?;
    runner.kill().await?;
    eventually("the processes end with the runner", async || {
        (processes(&mark) == 0).then_some(())
    })
    .await;
    Ok(())
}

#[tokio::test]
async fn processes_in_other_sessions_end_with_the_attempt() -> Result<()> {
    all_processes_end(&["--no-sandbox"]).await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_sandboxs_processes_end_with_the_attempt() -> Result<()> {
    all_processes_end(&[]).await
}
