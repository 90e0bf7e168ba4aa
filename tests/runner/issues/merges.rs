//! Work that passes from one turn to the next: a merge of the base branch, and a failed turn's files.

use anyhow::Result;
use serde_json::json;

use super::environments::team_with;
use super::{Team, assert_has};

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_merge_is_verified_and_survives_a_users_push() -> Result<()> {
    let team = team_with(json!({"verify": {"tests": "git diff --name-only main"}})).await?;
    let script = r"
        case $(cat) in
            *'is part of the commit HEAD'*) ;;
            *Please*'Resolve the conflicts'*) git reset -q --hard; sed -i '/^[<=>]/d' code ;;
            *Question*) ;;
            *) echo agent >>code ;;
        esac";
    let _runner = team.run(&[], script)?;
    let comment = async |body: &str| {
        team.act(json!({"action": "comment", "number": 1, "body": body}))
            .await
    };
    team.label("It crashes.").await?;
    team.publish(team.task(1).await).await?;
    team.push("main", json!({"code": "bug\nmain\n", "of-main": "1\n"}))
        .await?;
    comment("/devart Question").await?;
    team.reaches(team.task(2).await, "DONE").await;

    comment("/devart Please").await?;
    team.approval(team.task(3).await).await?;
    team.push(&team.branch()?, json!({"of-user": "1\n"}))
        .await?;
    let parents = team.git("rev-parse BRANCH main")?;
    team.world.approve().await?;
    let id = team.task(4).await;
    let verification = &team.proposal(id).await?["verification"];
    assert_eq!(verification["status"], "passed");
    assert_eq!(verification["commands"][0]["output"], "code\nof-user");
    team.publish(id).await?;
    assert_eq!(team.git("rev-parse BRANCH^1 BRANCH^2")?, parents);
    assert_eq!(team.git("diff --name-only main BRANCH")?, "code\nof-user");
    assert_eq!(team.git("show BRANCH:code")?, "bug\nagent\nmain");
    Ok(())
}

#[tokio::test]
async fn a_merge_loses_neither_a_waiting_change_nor_the_base_branchs() -> Result<()> {
    let team = Team::start().await?;
    let script = r"
        case $(cat) in
            *Amend*) echo both >code; git commit -qa --amend -m 'fix: both' ;;
            *Undo*) git reset -q --hard HEAD~; echo both >code ;;
            *Question*) echo Because. ;;
            *Extend*) echo 1 >waiting ;;
            *) echo agent >>code ;;
        esac";
    let _runner = team.run(&[], script)?;
    let ask = async |body: &str| {
        team.act(json!({"action": "review", "number": 2, "body": body}))
            .await
    };
    // git reports a file with the wrong line endings as edited.
    team.push(
        "main",
        json!({"dos": "a\r\n", ".gitattributes": "dos text\n"}),
    )
    .await?;
    team.label("It crashes.").await?;
    team.publish(team.task(1).await).await?;
    ask("Extend").await?;
    team.approval(team.task(2).await).await?;
    team.push("main", json!({"code": "main\n", "dos": "b\n"}))
        .await?;
    ask("Question").await?;
    team.reaches(team.task(3).await, "DONE").await;

    ask("Undo").await?;
    let failed = team.reaches(team.task(4).await, "FAILED").await;
    assert_has(
        &failed.last_error.unwrap_or_default(),
        &["has undone the merge"],
    );
    ask("Amend").await?;
    team.publish(team.task(5).await).await?;
    assert_eq!(team.git("diff --name-only main BRANCH")?, "code\nwaiting");
    assert_eq!(team.git("log -1 --format=%s BRANCH")?, "fix: both");
    Ok(())
}

#[tokio::test]
async fn the_turn_after_a_failure_has_its_files() -> Result<()> {
    let team = Team::start().await?;
    let _runner = team.run(
        &[],
        "grep -q Again || { echo half >>code; exit 1; }; echo rest >>code",
    )?;
    team.label("It crashes.").await?;
    let failed = team.reaches(team.task(1).await, "FAILED").await;
    assert_has(&failed.last_error.unwrap_or_default(), &["exit status: 1"]);
    team.act(json!({"action": "comment", "number": 1, "body": "/devart Again"}))
        .await?;
    team.publish(team.task(2).await).await?;
    assert_eq!(team.git("show BRANCH:code")?, "bug\nhalf\nrest");
    Ok(())
}

#[tokio::test]
async fn the_agent_can_read_another_base_that_a_maintainer_has_chosen() -> Result<()> {
    let team = Team::start().await?;
    team.push("release", json!({"of-release": "1\n"})).await?;
    team.push("main", json!({"of-main": "1\n"})).await?;
    let script = r"
        if grep 'git diff release'; then
            git diff --name-only release; git show origin/release:of-release
        else
            echo agent >>code
        fi";
    let _runner = team.run(&[], script)?;
    team.label("It crashes.").await?;
    team.publish(team.task(1).await).await?;
    team.act(json!({"action": "set_base", "number": 2, "base": "release"}))
        .await?;
    team.act(json!({"action": "comment", "number": 1, "body": "/devart Look"}))
        .await?;
    let task = team.reaches(team.task(2).await, "DONE").await;
    let printed: String = serde_json::from_value(task.result.unwrap_or_default())?;
    assert_has(&printed, &["from `main` to `release`"]);
    assert!(printed.ends_with("\ncode\nof-main\n1"), "{printed}");
    Ok(())
}
