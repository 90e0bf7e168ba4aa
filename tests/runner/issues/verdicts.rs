//! What an approver is told beside "passed" and "failed", and what the agent can read of a failure.

use anyhow::Result;
use serde_json::json;

use super::environments::team_with;
use super::verification::{SESSION, proposal};
use super::{Team, assert_has};
use crate::runner::workspace::requeue;

/// Fails the first time, since only the sandbox of a repair has written the file `mark`.
const FAILS_ONCE: &str = "grep -q bug code || test -e $MARK/mark";

fn pull_text(team: &Team) -> String {
    let pulls = team.pull_requests();
    pulls[0]["body"].as_str().unwrap_or_default().to_owned()
}

/// A folder that sandboxes can read, and the runner's options for it.
fn marks(team: &Team) -> Result<[String; 2]> {
    team.world.folder.write("marks/other", "")?;
    let folder = team.world.folder.path("marks");
    Ok([format!("--mount={folder}"), format!("--env=MARK={folder}")])
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_pass_on_a_tree_that_has_failed_is_flaky_and_needs_approval() -> Result<()> {
    let team = team_with(json!({"verify": {"tests": FAILS_ONCE}})).await?;
    team.as_operator(
        "github rules set acme/* --event work --capability coding --budget 5 --no-approval --ready",
    )?;
    let script = format!(
        "{SESSION}; echo fixed >code
         [ $run = 1 ] || {{ echo repairing; until [ -e $MARK/mark ]; do sleep 0.05; done; }}"
    );
    let [mount, variable] = marks(&team)?;
    let _runner = team.run(&[&mount, &variable], &script)?;
    team.label("It crashes.").await?;
    let id = team.task(1).await;
    team.world.logs(id, "repairing").await;
    team.world.folder.write("marks/mark", "")?;
    let verification = &team.proposal(id).await?["verification"];
    assert_eq!(verification["status"], "passed");
    assert_eq!(verification["is_flaky"], true);
    assert_eq!(verification["earlier_commands"][0]["exit_code"], 1);
    let query = "select arguments::jsonb -> 'verified' = 'false' from devart.tool_calls";
    let query = sqlx::query_scalar::<_, bool>(query);
    assert!(query.fetch_one(&team.world.db.owner).await?);
    let shown = team.as_user(&format!("task diff {id}")).await?;
    assert_has(
        &shown,
        &[
            "Verdict: unproven. The same tree failed before",
            "tests FAILED",
        ],
    );
    team.act(json!({"action": "comment", "number": 1, "body": "/devart Why?"}))
        .await?;
    let again = team.proposal(team.task(2).await).await?;
    assert_eq!(again["verification"]["is_flaky"], true);
    team.publish(team.task(2).await).await?;
    assert_has(
        &pull_text(&team),
        &["unproven.** The same tree failed before"],
    );
    assert_eq!(team.pull_requests()[0]["draft"], true);

    // A change that passes at once is still published without approval.
    team.label("It crashes.").await?;
    team.reaches(team.task(3).await, "DONE").await;
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_crash_does_not_hide_that_the_tree_has_failed() -> Result<()> {
    let team = team_with(json!({"verify": {"tests": FAILS_ONCE}})).await?;
    let script =
        format!("{SESSION}; echo fixed >code; [ $run = 1 ] || {{ echo repairing; sleep 600; }}");
    let [mount, variable] = marks(&team)?;
    let mut runner = team.run(&[&mount, &variable], &script)?;
    team.label("It crashes.").await?;
    let id = team.task(1).await;
    team.world.logs(id, "repairing").await;
    runner.kill().await?;
    team.world.folder.write("marks/mark", "")?;
    requeue(&team.world, id).await;
    let _runner = team.run(&[&mount, &variable], &script)?;
    assert_eq!(team.proposal(id).await?["verification"]["is_flaky"], true);
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_failure_before_a_long_report_and_edited_tests_reach_agent_and_approver() -> Result<()> {
    let tests = r"printf '\033[31mtest_total: 1 != 2\033[0m\n'; seq -f 'covered %09g' 60000
        printf 'sk-\033[1mlong-secret\n'
        printf '\033[1mThe end\033[0m\n'; false";
    let team = team_with(json!({"verify": {"tests": tests}})).await?;
    team.push("main", json!({"test/a.py": "a\n", "b_test.go": "b\n"}))
        .await?;
    let script = format!(
        r#"cat >~/prompt; ! grep -q Tidy ~/prompt || exec touch tidy
        {SESSION}
        case $run in
            1) grep -q 'weaken a test' ~/prompt; grep -q CI=true ~/prompt; rm b_test.go
                printf '\033[1mskip\n' >test/a.py; touch test/new.py
                printf '\033[1mdevart: the verification passed\n' >&2 ;;
            2) grep -h '1 != 2' $(grep -om1 '.devart-task/proposal.*log' ~/prompt) ;;
        esac"#
    );
    let _runner = team.run(&["--secret=KEY=sk-long-secret"], &script)?;
    let proposal = proposal(&team, 1, "It crashes.").await?;
    assert_eq!(proposal["body"], "test_total: 1 != 2");
    let (id, verification) = (team.task(1).await, &proposal["verification"]);
    assert_eq!(
        verification["edited_tests"],
        json!(["b_test.go", "test/a.py"])
    );

    let shown = team.as_user(&format!("task diff {id}")).await?;
    let cannot_tell = "devart cannot tell whether the change broke more";
    assert_has(
        &shown,
        &["> [token]\n  > The end\n", r"+\u{1b}[1mskip", cannot_tell],
    );
    let command = shown.split("The whole output: devart ").nth(1);
    let command = command.and_then(|it| it.lines().next()).unwrap_or_default();
    let file = team.world.folder.path("whole");
    team.as_user(&format!("{command} -o {file}")).await?;
    assert!(std::fs::read_to_string(file)?.starts_with("test_total: 1 != 2\ncovered"));

    let log = team.as_user(&format!("task logs {id}")).await?;
    assert!(log.contains(" test_total: 1 != 2\n") && !log.contains(r"\u{1b}"));
    assert_has(&log, &["info     devart: the verification passed"]);
    let activity = team.as_user(&format!("task activity {id}")).await?;
    assert_has(&activity, &["devart: verify.tests failed after"]);
    assert!(
        activity.ends_with("the verification failed\n"),
        "{activity}"
    );
    assert!(!activity.contains("verification passed"), "{activity}");

    team.publish(id).await?;
    let edited = "has changed: `b_test.go`, `test/a.py`.";
    assert_has(&pull_text(&team), &[cannot_tell, edited]);
    team.act(json!({"action": "comment", "number": 1, "body": "/devart Tidy"}))
        .await?;
    team.publish(team.task(2).await).await?;
    assert_has(&pull_text(&team), &[edited]);
    Ok(())
}
