//! A runner whose sandbox cannot work refuses to start, and a refusal inside it names its flag.

use anyhow::Result;
use tokio::process::Command;

use super::{output, shell, through};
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
        (
            "--no-sandbox --egress example.org:443",
            "cannot be used with",
        ),
        ("--egress example.org", "neither host:port nor"),
        ("--mount absent", "absent does not exist"),
        ("--mount .", "could read devart's keys"),
        ("--preset own.toml", "absent is not installed"),
    ] {
        let options: Vec<_> = options.split(' ').collect();
        is_refused(shell(&world, &options)?, cause).await?;
    }
    let devart = program::path("devart")?.display().to_string();
    let unable =
        "bwrap --unshare-user --disable-userns --uid 1000 --dev-bind / / --die-with-parent";
    let unable: Vec<_> = unable.split(' ').chain([&*devart]).collect();
    for cause in [
        "needs bubblewrap 0.8 and user namespaces",
        "add --no-sandbox",
    ] {
        is_refused(through(&unable, &shell(&world, &[])?), cause).await?;
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn by_default_files_hosts_and_untrusted_tasks_are_refused_and_the_flag_is_named() -> Result<()>
{
    let world = World::start().await?;
    let notes = world.folder.write("notes", "mine")?;
    let shown = world.folder.write("shown", "mine")?;
    let _runner = shell(&world, &["--mount", &shown])?.spawn()?;
    for (script, flag) in [
        (format!("rm {notes}"), "--mount PATH"),
        (format!("rm {shown}"), "use --no-sandbox"),
        (
            "curl -f https://packages.invalid".to_owned(),
            "add --egress packages.invalid:443",
        ),
    ] {
        let error = output(&world, &script)
            .await
            .expect_err("a failure")
            .to_string();
        assert!(error.contains(flag), "{error}");
    }
    assert_eq!(std::fs::read_to_string(notes)?, "mine");
    let untrusted = "insert into devart.tasks (title, trust) values ('true', 'external')";
    sqlx::query(untrusted).execute(&world.db.owner).await?;
    world
        .prints("Start the runner with --allow-untrusted")
        .await;
    Ok(())
}
