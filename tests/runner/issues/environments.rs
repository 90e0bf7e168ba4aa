//! A repository's `.github/devart.yml` in turns: its scripts, their variables, and the cache.

use anyhow::Result;
use serde_json::{Value, json};

use super::{Team, assert_has};

pub async fn team_with(file: Value) -> Result<Team> {
    let team = Team::start().await?;
    team.push("main", json!({".github/devart.yml": file.to_string()}))
        .await?;
    Ok(team)
}

/// Labels an issue whose turn changes nothing, and returns the command's output.
async fn reply(team: &Team, number: i32) -> Result<String> {
    team.label("It crashes.").await?;
    let task = team.reaches(team.task(number).await, "DONE").await;
    Ok(serde_json::from_value(task.result.unwrap_or_default())?)
}

#[tokio::test]
async fn the_agent_has_the_services_and_variables_of_the_scripts() -> Result<()> {
    let team = team_with(json!({
        "setup": "test -z $DEVART_TASK_TOKEN$OPENAI_API_KEY; touch $TMPDIR/old
            export A='of setup' OPENAI_API_KEY=dummy DEVART_TASK_ID=dummy
            mkdir tools; ln -s /bin/false tools/sh; export PATH=$PWD/tools:$PATH",
        "services": "test -z $DEVART_TASK_TOKEN$(ls $TMPDIR); export B=$TMPDIR/pipe; mkfifo $B
            { read -r line <$B; echo noise; echo got $line >$B; } &",
        "verify": {"tests": "make test"},
    }))
    .await?;
    let agent = "#!/usr/bin/env sh\nset -e; grep -q 'make test'; echo $A >$B; cat $B
        test $OPENAI_API_KEY != dummy -a $DEVART_TASK_ID != dummy -a $(which sh) = $PWD/tools/sh";
    let agent = team.world.folder.write("agent", agent)?;
    std::fs::set_permissions(&agent, std::os::unix::fs::PermissionsExt::from_mode(0o755))?;
    let _runner = team
        .world
        .command(&[super::ISOLATION, "--setup=false", "--", &agent])?
        .spawn()?;
    assert_eq!(reply(&team, 1).await?, "got of setup");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn only_the_setup_of_a_clean_start_enters_the_cache() -> Result<()> {
    let team =
        team_with(json!({"setup": "mkdir made; . ./install", "services": "echo services >>~/log"}))
            .await?;
    team.push("main", json!({"install": "echo setup >>~/log"}))
        .await?;
    let script = "case $(cat) in
        *Again*) cp ~/log seen ;;
        *Edit*) echo 'echo patch >>~/log' >install ;;
        *) echo $HOME $(cat ~/log) ;;
        esac; echo agent >>~/log";
    let _runner = team.run(&[], script)?;
    team.label("Edit").await?;
    let approval = team.approval(team.task(1).await).await?;
    team.as_user(&format!("revise {approval} Again")).await?;
    team.publish(team.task(2).await).await?;
    assert_eq!(team.git("show BRANCH:seen")?, "setup\npatch\nservices");
    assert_eq!(reply(&team, 3).await?, "/devart/home setup setup services");

    team.push(
        "main",
        json!({"install": "test ! -e ~/log; echo retry >~/log"}),
    )
    .await?;
    assert_eq!(reply(&team, 4).await?, "/devart/home retry services");
    team.push(
        "main",
        json!({".github/devart.yml": "setup: echo other >>~/log"}),
    )
    .await?;
    assert_eq!(reply(&team, 5).await?, "/devart/home other");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn the_cache_stays_if_the_change_fails_setup_and_goes_if_it_is_at_fault() -> Result<()> {
    let download =
        "[ -e ~/.cache/pip ] || { echo downloading; mkdir -p ~/.cache/pip; }; ! grep typo code";
    let team = team_with(json!({"setup": download, "verify": {"tests": "true"}})).await?;
    let script = "if grep -q Typo; then echo typo >>code; else echo fixed >code; fi";
    let _runner = team.run(&[], script)?;
    let downloads = async |id| {
        let log = team.world.log(id).await?;
        anyhow::Ok(log.iter().filter(|it| *it == "downloading").count())
    };
    team.label("Typo").await?;
    let first = team.task(1).await;
    let proposal = team.proposal(first).await?;
    assert_eq!(proposal["verification"]["status"], "failed");
    let approval = team.approval(first).await?;
    team.as_user(&format!("revise {approval} Again")).await?;
    let second = team.task(2).await;
    team.approval(second).await?;
    assert_eq!([downloads(first).await?, downloads(second).await?], [1, 0]);

    let file = json!({"setup": "mkdir -p ~/.cache; mkdir ~/.cache/downloads", "verify": {"tests": "true"}});
    team.push("main", json!({".github/devart.yml": file.to_string()}))
        .await?;
    team.label("It crashes.").await?;
    let proposal = team.proposal(team.task(3).await).await?;
    assert_eq!(proposal["verification"]["status"], "passed");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_change_that_needs_more_than_the_cache_knows_is_tested_without_it() -> Result<()> {
    let setup = "mkdir -p ~/.cache/downloads; index=~/.cache/downloads/index
        [ -e $index ] || cp code $index; cmp code $index";
    let team = team_with(json!({"setup": setup, "verify": {"tests": "true"}})).await?;
    let _runner = team.run(&[], "touch $DEVART_STATE_DIR/session; echo newer >code")?;
    team.label("It crashes.").await?;
    let proposal = team.proposal(team.task(1).await).await?;
    assert_eq!(proposal["verification"]["status"], "passed");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_package_that_the_change_removes_is_not_left_in_the_cached_home() -> Result<()> {
    let setup = "mkdir -p ~/.local; for it in $(cat code); do touch ~/.local/$it; done";
    let team = team_with(json!({"setup": setup, "verify": {"tests": "cat ~/.local/bug"}})).await?;
    let _runner = team.run(&[], "echo other >code")?;
    team.label("It crashes.").await?;
    let verification = &team.proposal(team.task(1).await).await?["verification"];
    assert_eq!(verification["status"], "failed");
    assert_eq!(verification["also_fails_without_change"], false);
    Ok(())
}

#[tokio::test]
async fn a_failed_setup_goes_to_the_agent_unless_the_start_is_clean() -> Result<()> {
    let team = team_with(json!({"setup": "export EARLY=yes; cat code; export LATE=yes"})).await?;
    let script =
        "if grep -e 'failed (' -e 'No such' >seen; then echo $EARLY/$LATE >>seen; else rm code; fi";
    let _runner = team.run(&[], script)?;
    team.label("It crashes.").await?;
    team.publish(team.task(1).await).await?;
    team.act(json!({"action": "comment", "number": 1, "body": "/devart More"}))
        .await?;
    team.publish(team.task(2).await).await?;
    let failed = "setup in .github/devart.yml failed (exit status: 1)";
    let seen = team.git("show BRANCH:seen")?;
    assert_has(&seen, &[failed, "cat: code: No such file"]);
    assert!(seen.ends_with("\nyes/"), "{seen}");

    team.push("main", json!({".github/devart.yml": "setup: false | true"}))
        .await?;
    team.label("It crashes.").await?;
    let task = team.reaches(team.task(3).await, "FAILED").await;
    assert_eq!(task.last_error.as_deref(), Some(failed));
    Ok(())
}

#[tokio::test]
async fn without_a_sandbox_the_scripts_precede_an_unapproved_patch() -> Result<()> {
    let team =
        team_with(json!({"setup": "export A=$(cat code)", "services": "export B=$(cat code)"}))
            .await?;
    let _runner = team
        .world
        .run(&["--allow-untrusted"], "echo $A $B >>code")?;
    team.label("It crashes.").await?;
    let approval = team.approval(team.task(1).await).await?;
    team.as_user(&format!("revise {approval} Again")).await?;
    team.publish(team.task(2).await).await?;
    assert_eq!(team.git("show BRANCH:code")?, "bug\nbug bug\nbug bug");
    Ok(())
}

#[tokio::test]
async fn turns_are_declined_if_the_presets_own_sandbox_cannot_start() -> Result<()> {
    let team = Team::start().await?;
    let preset = "command = ['sh', '-c', 'echo ran']
        sandbox = {check = ['-c', 'echo no namespaces >&2; exit 1'], disabled_by = ['off']}";
    let preset = team.world.folder.write("own.toml", preset)?;
    let runner = || {
        team.world
            .command(&["--allow-untrusted", "--preset", &preset])
    };
    let mut first = runner()?.spawn()?;
    team.label("It crashes.").await?;
    let id = team.task(1).await;
    team.world
        .prints("requeued: the sandbox of sh cannot start")
        .await;
    crate::runner::terminate(&first)?;
    first.wait().await?;
    assert_has(
        &team.as_user(&format!("why {id}")).await?,
        &["no namespaces"],
    );
    let _second = runner()?.args(["--", "off"]).spawn()?;
    assert_eq!(team.reaches(id, "DONE").await.retry_count, 0);
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn an_assignment_is_verified_with_its_own_environment_on_its_base() -> Result<()> {
    let team = Team::start().await?;
    team.push("develop", json!({"code": "develop\n"})).await?;
    team.as_operator(
        "github rules set acme/* --event work --capability coding --budget 5 --assignable \
         --branch-prefix bots/",
    )?;
    let script = "grep -o 'verify in the assignment.s environment'; git branch --show-current
        echo fixed >>code";
    let _runner = team.run(&[], script)?;
    let request = json!({
        "prompt": "Fix it", "repository": "acme/app", "base": "develop",
        "environment": "verify: {tests: git diff develop | grep +fixed}",
    });
    let response = team.world.admin.post("/api/assignments", request).await?;
    response.expect(201);
    team.world.db.maintain().await?;
    let turn = team.task(2).await;
    let proposal = team.proposal(turn).await?;
    assert_eq!(proposal["verification"]["status"], "passed");
    let body = proposal["body"].as_str().unwrap_or_default();
    assert_has(body, &["assignment's environment\nbots/devart/task-"]);
    let line = "devart: running verify.tests in the assignment's environment";
    team.world.logs(turn, line).await;
    Ok(())
}
