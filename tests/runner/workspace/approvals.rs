//! An approval holds only for the files that it was given for.

use anyhow::Result;
use serde_json::json;

use super::{CLONE, World, create_origin, requeue, result, saves, start, terminate};
use crate::support::queue;

const OPTIONS: [&str; 5] = ["--workspace", "--tools", "mail", "--save-interval", "3600"];

#[tokio::test]
async fn another_runner_continues_after_an_approval_with_the_files_and_commits() -> Result<()> {
    let world = World::with_mail().await?;
    create_origin(&world)?;
    let options = [&CLONE[..], &OPTIONS[1..]].concat();
    let script = r#"if [ ! -e $session ]; then
            echo fix >> code; git rm -q old; git commit -qam second; echo new > new; pwd > $session
            mkdir node_modules; touch node_modules/x $DEVART_STATE_DIR/key
        fi
        send || sleep 300
        [ $(cat $session) = $(pwd) ]; git fsck >&2; grep -q 'are lost.*node_modules'
        echo $(cat code; git log --format=%s; git status --short; ls $DEVART_STATE_DIR)"#;
    let first = start(&world, "a", &options, script)?;
    let id = world.create(json!({"title": "t"})).await?;
    // The runner is told to exit before the wait, so that it leaves no claim waiting in the API.
    world.prints(&format!("task {id}: started")).await;
    terminate(&first)?;
    world.prints("Finishing the running tasks").await;
    world.reaches(id, "AWAITING_APPROVAL").await;
    // The second runner usually has the task before the first has noticed the wait.
    let _second = start(&world, "b", &options, script)?;
    world.approve().await?;
    assert_eq!(
        result(&world, id).await?,
        "bug fix second first ?? new session"
    );
    assert_eq!(world.emails_sent(), 1);
    let files = json!([
        {"path": "code", "status": "modified", "size": 8},
        {"path": "new", "status": "added", "size": 4},
        {"path": "old", "status": "deleted", "size": 0},
    ]);
    assert_eq!(saves(&world, id, "new").await["files"], files);
    Ok(())
}

#[tokio::test]
async fn a_call_after_the_last_save_is_named_and_not_repeated_unasked() -> Result<()> {
    let world = World::with_mail().await?;
    let script = "touch $session; cat; send; echo has-sent; sleep 300";
    let mut first = start(&world, "a", &OPTIONS, script)?;
    let id = world.create(json!({"title": "t"})).await?;
    world.reaches(id, "AWAITING_APPROVAL").await;
    world.approve().await?;
    world.logs(id, "has-sent").await;
    first.kill().await?;
    requeue(&world, id).await;
    let script = r#"cat > $HOME/prompt; grep -q 'later_calls":\[{' $DEVART_TASK_FILE; send"#;
    let _second = start(&world, "b", &OPTIONS, script)?;
    world.reaches(id, "AWAITING_APPROVAL").await;
    let prompt = std::fs::read_to_string(world.folder.path("prompt"))?;
    assert!(
        prompt.contains("already made") && prompt.contains("send"),
        "{prompt}"
    );
    assert_eq!(world.emails_sent(), 1);
    Ok(())
}

#[tokio::test]
async fn a_command_without_a_session_edits_once_and_needs_repeatable_files() -> Result<()> {
    let world = World::with_mail().await?;
    let script = "cat $HOME/edit >> code; send; cat code";
    world.folder.write("edit", "one")?;
    let _runner = start(&world, "a", &OPTIONS, script)?;
    let id = world.create(json!({"title": "t"})).await?;
    for attempt in 1..=3 {
        let task = world.reaches(id, "AWAITING_APPROVAL").await;
        assert_eq!((task.attempt, world.emails_sent()), (attempt, 0));
        world.folder.write("edit", "two")?;
        world.approve().await?;
    }
    assert_eq!(result(&world, id).await?, "two");
    assert_eq!(world.emails_sent(), 1);
    Ok(())
}

#[tokio::test]
async fn resume_asks_again_where_the_files_are_missing_or_outdated() -> Result<()> {
    let world = World::with_mail().await?;
    let options = ["--resume", "--tools", "mail"];
    let id = world.create(json!({"title": "t"})).await?;
    // The runner is told to exit first, so that it leaves no claim waiting in the API.
    let script = "kill -TERM $(until cat $HOME/pid; do sleep 0.1; done); rm $HOME/pid; send";
    for (machine, emails) in [("a", 0), ("b", 0), ("a", 0), ("a", 1)] {
        let mut runner = start(&world, machine, &options, script)?;
        let pid = world.folder.write("next", json!(runner.id()).to_string())?;
        std::fs::rename(pid, world.folder.path("pid"))?;
        runner.wait().await?;
        assert_eq!(world.emails_sent(), emails, "on {machine}");
        world.approve().await?;
    }
    assert_eq!(queue::status(&world.db.owner, id).await?, "DONE");
    Ok(())
}
