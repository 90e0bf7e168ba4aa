//! `devart task download` for a workspace.

use anyhow::Result;
use serde_json::json;

use super::{CLONE, World, create_origin, download, shell, start};

#[tokio::test]
async fn a_failed_task_gives_its_files_and_commits_but_no_repository() -> Result<()> {
    let world = World::start().await?;
    create_origin(&world)?;
    let script = "echo fix >> code; git rm -q old; git commit -qam second; touch $session
        git init -q nested; git init -q --bare --template= bare; git worktree add -q linked
        git config core.fsmonitor marker; echo marker > .git/hooks/post-checkout; exit 1";
    let _runner = start(&world, "a", &CLONE, script)?;
    let id = world
        .create(json!({"title": "t", "max_retries": 0}))
        .await?;
    world.reaches(id, "FAILED").await;

    let download = async |more: &[&str]| download(&world, id, more).await;
    download(&["--workspace", "local"])
        .await?
        .refused("--workspace: runner");
    let listed = download(&[]).await?.ok().stdout;
    assert!(
        listed.contains("modified  code\n") && listed.contains("deleted   old\n"),
        "{listed}"
    );
    download(&[]).await?.refused("name a new folder");
    let inspect = "echo $(ls; cat code; grep -rl marker .)
        for it in $(find . -type d); do git rev-parse --resolve-git-dir $it || :; done
        find . -name .git";
    assert_eq!(
        shell(&world.folder.path("got"), inspect)?,
        "bare code linked nested bug fix"
    );
    let recover = "cp -Rn ../got/.git-saved/objects .git/
        git branch agent $(cat ../got/.git-saved/refs/heads/main); git fsck; git show agent:code";
    assert_eq!(shell(&world.folder.path("origin"), recover)?, "bug\nfix");
    Ok(())
}
