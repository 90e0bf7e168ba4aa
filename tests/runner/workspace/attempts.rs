//! Saves and restores across kills and failures.

use std::fs::File;

use anyhow::{Context, Result};
use serde_json::json;
use uuid::Uuid;

use super::{CLONE, World, create_origin, requeue, result, saves, shell, start};
use crate::support::queue;

const OFTEN: [&str; 2] = ["--save-interval", "0.1"];

async fn error(world: &World, id: Uuid) -> Result<String> {
    world
        .reaches(id, "FAILED")
        .await
        .last_error
        .context("an error")
}

#[tokio::test]
async fn files_and_session_are_saved_consistently_and_old_saves_are_compacted() -> Result<()> {
    let world = World::start().await?;
    create_origin(&world)?;
    let options = [&CLONE[..], &OFTEN].concat();
    let script = r#"if [ -e $session ]; then echo $(($(wc -c < count) - $(wc -c < $session))); exit; fi
        setsid sh -c "while :; do echo >> count; echo >> $session; sleep 0.002; done" &
        for turn in 1 2 3 4; do
            head -c 100000 /dev/urandom > data; touch turn$turn
            until [ -e $HOME/turn$turn ]; do sleep 0.05; done
        done
        wait"#;
    let mut first = start(&world, "a", &options, script)?;
    let id = world.create(json!({"title": "t"})).await?;
    for turn in ["turn1", "turn2", "turn3", "turn4"] {
        saves(&world, id, turn).await;
        world.folder.write(turn, "")?;
    }
    first.kill().await?;
    let stored = "select sum(size)::bigint from devart_private.files where is_complete";
    let stored: i64 = sqlx::query_scalar(stored)
        .fetch_one(&world.db.owner)
        .await?;
    assert!((100_000..200_000).contains(&stored), "{stored}");
    requeue(&world, id).await;
    let _second = start(&world, "b", &options, script)?;
    let ahead = result(&world, id).await?;
    assert!(ahead == "0" || ahead == "1", "{ahead}");
    Ok(())
}

#[tokio::test]
async fn a_checkout_that_has_moved_is_not_mixed_with_the_saved_files() -> Result<()> {
    let world = World::start().await?;
    create_origin(&world)?;
    let script = "[ -e $session ] && exit; touch $session; echo fix >> code
        cd $HOME/origin; echo upstream >> $(cat); git commit -qam upstream; exit 1";
    let _runner = start(&world, "a", &CLONE, script)?;
    for (file, cause) in [("code", "\"code\" is not as"), ("old", "another checkout")] {
        let id = world
            .create(json!({"title": file, "max_retries": 1}))
            .await?;
        world.prints(&format!("task {id}: failed")).await;
        queue::make_due(&world.db.owner, id).await?;
        let error = error(&world, id).await?;
        assert!(
            error.contains(cause) && error.contains("--setup"),
            "{error}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_locked_directory_is_left_alone_without_using_a_retry() -> Result<()> {
    let world = World::start().await?;
    let id = world
        .create(json!({"title": "t", "max_retries": 0}))
        .await?;
    let path = world.folder.path(&format!("a/devart-task-{id}"));
    shell("/", &format!("mkdir -pm 700 {path}; touch {path}/theirs"))?;
    let lock = File::open(&path)?;
    lock.lock()?;
    let _runner = start(&world, "a", &["--workspace"], "pwd")?;
    world.prints("is in use").await;
    assert_eq!(shell(&path, "ls")?, "theirs");
    drop(lock);
    assert_eq!(result(&world, id).await?, format!("{path}/work"));
    Ok(())
}

#[tokio::test]
async fn past_the_size_limit_the_task_fails_and_names_the_largest_folders() -> Result<()> {
    let world = World::start().await?;
    let script = "touch small; until [ -e $HOME/full ]; do sleep 0.05; done
        mkdir -p ../new/cache; head -c 2000000 /dev/urandom > ../new/cache/a; mv ../new build";
    let _runner = start(&world, "a", &[&CLONE[..1], &OFTEN].concat(), script)?;
    let id = world.create(json!({"title": "t"})).await?;
    saves(&world, id, "small").await;
    let fill = "update devart_private.files set name = 'other', size = (1 << 30) - 1000000";
    sqlx::query(fill).execute(&world.db.owner).await?;
    world.folder.write("full", "")?;
    let error = error(&world, id).await?;
    assert!(
        error.contains("build/cache/ (2.0 MB)") && error.contains("--exclude"),
        "{error}"
    );
    assert_eq!(queue::task(&world.db.owner, id).await?.attempt, 1);
    Ok(())
}

#[tokio::test]
async fn setup_can_fail_an_attempt_and_exclusions_can_be_changed() -> Result<()> {
    let world = World::start().await?;
    let setup = "echo preparing; grep -q good $DEVART_TASK_FILE; touch prepared";
    let options = [
        "--workspace",
        "--setup",
        setup,
        "--exclude=dist",
        "--include=target",
    ];
    let script = "ls; mkdir dist target .venv; touch dist/a target/a .venv/a";
    let _runner = start(&world, "a", &options, script)?;
    let id = world
        .create(json!({"title": "t", "max_retries": 0}))
        .await?;
    assert_eq!(
        error(&world, id).await?,
        "--setup failed (exit status: 1)\npreparing"
    );
    let id = world.create(json!({"title": "good"})).await?;
    assert_eq!(result(&world, id).await?, "prepared");
    let files = json!([{"path": "target/a", "status": "added", "size": 0}]);
    assert_eq!(saves(&world, id, "target/a").await["files"], files);
    world.logs(id, "were not saved: .venv, dist").await;
    Ok(())
}

#[tokio::test]
async fn a_branch_that_the_command_switched_to_must_not_have_moved() -> Result<()> {
    let world = World::start().await?;
    create_origin(&world)?;
    shell(&world.folder.path("origin"), "git tag pin")?;
    let setup = format!("{}; git checkout -qb work pin", CLONE[2]);
    let script = "[ -e $session ] && exec git status --short; touch $session
        git checkout -q $(cat); echo fix > new
        cd $HOME/origin; echo upstream >> old; git commit -qam upstream; kill -KILL $$";
    let _runner = start(&world, "a", &["--workspace", "--setup", &setup], script)?;
    let id = world.create(json!({"title": "work"})).await?;
    assert_eq!(result(&world, id).await?, "?? new");
    world.create(json!({"title": "main"})).await?;
    world.prints("is no longer at").await;
    Ok(())
}

#[tokio::test]
async fn a_signal_during_the_setup_is_a_crash() -> Result<()> {
    let world = World::start().await?;
    let setup = "if mkdir $HOME/once; then kill -TERM $$; fi";
    let _runner = start(&world, "a", &["--setup", setup], "echo done")?;
    let id = world.create(json!({"title": "t"})).await?;
    world
        .prints("requeued: the command crashed (SIGTERM)")
        .await;
    assert_eq!(result(&world, id).await?, "done");
    Ok(())
}
