//! A runner whose sandbox cannot work refuses to start.

use anyhow::Result;
use tokio::process::Command;

use super::{shell, through};
use crate::runner::World;
use crate::support::program;

async fn is_refused(mut runner: Command, cause: &str) -> Result<()> {
    let output = runner.output().await?;
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && error.contains(cause), "{error}");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn the_error_names_the_cause() -> Result<()> {
    let world = World::start().await?;
    let preset = "command = ['echo']\nsandbox.needs = ['absent']";
    world.folder.write("own.toml", preset)?;
    for (options, cause) in [
        ("--egress example.org:443", "--sandbox"),
        ("--sandbox --egress example.org", "neither host:port nor"),
        ("--sandbox --mount absent", "absent does not exist"),
        ("--sandbox --mount .", "could read devart's keys"),
        ("--sandbox --preset own.toml", "absent is not installed"),
    ] {
        let options: Vec<_> = options.split(' ').collect();
        is_refused(shell(&world, &options)?, cause).await?;
    }
    let devart = program::path("devart")?.display().to_string();
    let unable =
        "bwrap --unshare-user --disable-userns --uid 1000 --dev-bind / / --die-with-parent";
    let unable: Vec<_> = unable.split(' ').chain([&*devart]).collect();
    let runner = through(&unable, &shell(&world, &["--sandbox"])?);
    is_refused(runner, "needs bubblewrap 0.8 and user namespaces").await
}
