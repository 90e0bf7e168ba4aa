//! The runner verifies a change in a fresh checkout, whatever the agent claims.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::environments::team_with;
use super::{Team, assert_has};
use crate::runner::workspace::{requeue, saves};

/// Counts the command's runs in its session, as `$run`.
pub const SESSION: &str =
    r#"echo >>"$DEVART_STATE_DIR/session"; run=$(wc -l <"$DEVART_STATE_DIR/session")"#;

pub async fn proposal(team: &Team, number: i32, issue: &str) -> Result<Value> {
    team.label(issue).await?;
    team.proposal(team.task(number).await).await
}

/// The status, the number of repairs, their paths, and whether the parent fails too.
fn verdict(proposal: &Value) -> Value {
    let keys = [
        "status",
        "repairs",
        "repaired_paths",
        "also_fails_without_change",
    ];
    json!(keys.map(|it| &proposal["verification"][it]))
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn an_ignored_file_and_an_undeclared_package_are_found_and_repaired() -> Result<()> {
    let team = team_with(json!({
        "setup": "for it in $(cat packages); do touch ~/$it; done",
        "services": "export SERVICES=${SERVICES}up",
        "verify": {
            "tests": "sh -e code",
            "view": "test $SERVICES = up -a -z \"$DEVART_TASK_TOKEN$(git status -s)\" -a ! -e ../../work
                git rev-parse HEAD^{tree}",
        },
    }))
    .await?;
    team.push(
        "main",
        json!({"code": "true\n", "packages": "", ".gitignore": "lib/\n*.log\n"}),
    )
    .await?;
    let script = format!(
        r#"{SESSION}; test $SERVICES = up
        case $run:$(cat) in
            1:*) mkdir -p src/lib; touch src/lib/util ~/extra out.log
                printf 'cat src/lib/util\ncat ~/extra\n' >code; sh -e code ;;
            2:*'util: No such'*'view passed'*'tests passed'*src/lib/util*) git add -f src ;;
            3:*'extra: No such'*) echo extra >packages ;;
        esac; echo "All tests pass ($run).""#
    );
    let _runner = team.run(&[], &script)?;
    let proposal = proposal(&team, 1, "It crashes.").await?;
    assert_eq!(
        verdict(&proposal),
        json!(["passed", 2, ["packages", "src/lib/util"], false])
    );
    assert_eq!(proposal["body"], "All tests pass (3).");
    assert_eq!(proposal["left_out"], json!(["out.log"]));
    let log = team.world.log(team.task(1).await).await?.join("\n");
    let mut rest = log.as_str();
    for line in [
        "verifying the tree",
        "running setup in .github/devart.yml",
        "setup passed in",
        "services passed in",
        "running verify.tests in .github/devart.yml",
        "verify.tests failed after",
        "verify.view passed in",
        "running the same scripts without the change",
        "the verification failed",
        "starting repair 1 of 2",
        "starting repair 2 of 2",
        "verify.tests passed in",
        "the verification passed",
    ] {
        let found = rest.split_once(&format!("devart: {line}"));
        rest = found.with_context(|| format!("no {line:?} in {log}"))?.1;
    }
    team.publish(team.task(1).await).await?;
    assert_eq!(
        proposal["verification"]["commands"][3]["output"],
        team.git("rev-parse BRANCH^{tree}")?
    );
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_false_claim_is_proposed_as_failed() -> Result<()> {
    let team = team_with(json!({"verify": {"tests": "sh code"}})).await?;
    let script = format!(
        r#"{SESSION}; [ $run != 1 ] || cat >~/issue
        case $run:$(cat ~/issue) in
            *Stubborn*) echo "exit $run" >code; echo 'verify: {{tests: "true"}}' >.github/devart.yml ;;
            *Idle*) echo 'echo >>code' >code ;;
            1:*Broken*) echo 'exit 7' >code ;;
            2:*Broken*) echo true >code; exit 1 ;;
        esac; echo "All tests pass ($run).""#
    );
    let _runner = team.run(&["--setup", "test -s $DEVART_TASK_FILE"], &script)?;
    let stubborn = proposal(&team, 1, "Stubborn").await?;
    assert_eq!(verdict(&stubborn), json!(["failed", 2, ["code"], true]));
    assert_eq!(stubborn["verification"]["commands"][0]["name"], "--setup");
    assert_eq!(stubborn["verification"]["commands"][1]["exit_code"], 3);

    team.push("main", json!({"code": "true\n"})).await?;
    let idle = proposal(&team, 2, "Idle").await?;
    assert_eq!(verdict(&idle), json!(["failed", 1, [], false]));
    assert_eq!(
        idle["verification"]["commands"][1]["problem"],
        "it changed tracked files: code"
    );
    let broken = proposal(&team, 3, "Broken").await?;
    assert_eq!(verdict(&broken), json!(["failed", 1, [], false]));
    assert_has(&broken["files"].to_string(), &["+exit 7"]);
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_test_that_hangs_fails_and_a_command_without_a_session_is_not_run_again() -> Result<()> {
    let team = team_with(json!({"verify": {"tests": "test ! -e hang || sleep 600"}})).await?;
    let _runner = team.run(&["--timeout=15"], "touch hang")?;
    let proposal = proposal(&team, 1, "It crashes.").await?;
    assert_eq!(verdict(&proposal), json!(["failed", 0, [], false]));
    assert_has(
        &proposal["verification"].to_string(),
        &["did not finish within 15 seconds"],
    );
    Ok(())
}

#[tokio::test]
async fn nothing_is_verified_without_a_sandbox() -> Result<()> {
    let team = team_with(json!({"verify": {"tests": "true"}})).await?;
    let script = "touch new";
    let _runner = team.world.run(&["--allow-untrusted"], script)?;
    let verification = &proposal(&team, 1, "It crashes.").await?["verification"];
    assert_eq!(verification["status"], "not_verified");
    assert_has(&verification["reason"].to_string(), &["--no-sandbox"]);
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_runner_killed_at_each_stage_repeats_no_finished_run_of_the_agent() -> Result<()> {
    let tests = "if grep -q $STOP code; then echo stopped at $STOP; sleep 600; fi; grep right code";
    let team = team_with(json!({"verify": {"tests": tests}})).await?;
    let script = format!(
        r#"{SESSION}
        case $run in
            1) echo wrong >code ;;
            2) git commit -qam Try; touch half; echo stopped at $STOP; sleep 600 ;;
            3) grep -q 'tests failed'; git fsck >&2; rm half; echo right >code ;;
        esac; echo "Run $run.""#
    );
    let runner = |stop: &str| {
        team.run(
            &["--save-interval=0.1", &format!("--env=STOP={stop}")],
            &script,
        )
    };
    team.label("It crashes.").await?;
    let id = team.task(1).await;
    // The verification, that of the parent, the repair, and the second verification.
    for stop in ["wrong", "bug", "repair", "right"] {
        let mut runner = runner(stop)?;
        team.world.logs(id, &format!("stopped at {stop}")).await;
        if stop == "repair" {
            saves(&team.world, id, "half").await;
        }
        runner.kill().await?;
        requeue(&team.world, id).await;
    }
    let _runner = runner("never")?;
    let proposal = team.proposal(id).await?;
    assert_eq!(verdict(&proposal), json!(["passed", 1, ["code"], false]));
    assert_eq!(proposal["body"], "Run 3.");
    team.publish(id).await?;
    assert_eq!(
        proposal["verification"]["tree"],
        team.git("rev-parse BRANCH^{tree}")?
    );
    assert_eq!(team.git("show BRANCH:code")?, "right");
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_failed_change_keeps_its_summary_its_replies_and_the_names_left_out() -> Result<()> {
    let team = team_with(json!({"verify": {"tests": "false"}})).await?;
    let script = r#"
        reply() { echo '{"comment": {"body": "'"$1"'"}}'; }
        case $(cat) in
            *'failed its verification'*) reply Unrelated. ;;
            *'left out of it'*lib/util.py*) reply Because. ;;
            *) printf 'code\nlib/\n*.o\n' >.gitignore; git rm -q --cached code
                mkdir lib; touch lib/util.py $(seq -f %g.o 120); echo Untracked. ;;
        esac"#;
    let _runner = team.run(&[], &format!("{SESSION}{script}"))?;
    let first = proposal(&team, 1, "Untrack it.").await?;
    assert_eq!(verdict(&first), json!(["failed", 1, [], true]));
    assert_eq!(first["body"], "Untracked.\n\nUnrelated.");
    assert_has(&first["files"].to_string(), &["-bug"]);
    assert_has(&first["left_out"].to_string(), &["lib/util.py"]);

    team.act(json!({"action": "comment", "number": 1, "body": "/devart Why?"}))
        .await?;
    let second = team.proposal(team.task(2).await).await?;
    assert_eq!(verdict(&second), json!(["failed", 0, [], true]));
    assert_eq!(second["reply"], "Unrelated.\n\n---\n\nBecause.");
    assert_eq!(second["files"], first["files"]);
    assert_eq!(second["left_out"], first["left_out"]);
    assert_eq!(first["requests"], json!([]));
    assert_eq!(second["requests"], json!([second["message"]]));
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn the_parent_is_tested_again_after_the_runner_is_fixed() -> Result<()> {
    let team = team_with(json!({"verify": {"tests": "$TOOL bug code"}})).await?;
    let script = format!(
        "{SESSION}; echo wrong >code; [ $run$TOOL != 2missing ] || (echo repairing; sleep 600)"
    );
    let mut runner = team.run(&["--env=TOOL=missing"], &script)?;
    team.label("It crashes.").await?;
    let id = team.task(1).await;
    team.world.logs(id, "repairing").await;
    runner.kill().await?;
    requeue(&team.world, id).await;
    let _runner = team.run(&["--env=TOOL=grep"], &script)?;
    let proposal = team.proposal(id).await?;
    assert_eq!(verdict(&proposal), json!(["failed", 1, [], false]));
    Ok(())
}
