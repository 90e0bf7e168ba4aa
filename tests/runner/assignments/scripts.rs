//! A script makes a campaign's change, and a model is paid only where it leaves work.

use std::time::{Duration, Instant};

use anyhow::Result;
use serde_json::{Value, json};

use super::{CALL_MODEL, Site, assert_has};
use crate::support::cli::Folder;
use crate::support::wait::TIMEOUT;

/// Each line of `code` is a test, which fails if the line has `bad`.
const FILE: &str = r#"setup: echo installing
verify:
  tests: |
    { echo '<testsuite>'
      sed -E '/bad/s|^([a-z]*).*|<testcase name="\1"><failure message="is bad"/></testcase>|;t
        s|^([a-z]*).*|<testcase name="\1"/>|' code
      echo '</testsuite>'; } >"$TMPDIR/devart-report.xml"
    ! grep -q bad code
"#;
/// It appends, prints a secret, and breaks the test of a line that has `fragile`.
const SCRIPT: &str = "sed -i 's/old/new/; s/fragile/bad/' code\r\n\
    cat \"$DEVART_INPUTS/line\" >>notes\r\necho \"$NPM_TOKEN\"\r\n";
const ASSIGN: &str = "devart assign --repo 'acme/r*' --name rename --script ~/script --file ~/line";
const GOAL: &str = "--goal '! git grep -n old -- code'";
const SECRET: &str = "npm_0123456789abcdefghij";

/// A repository for each of these contents of `code`.
pub(super) async fn site(codes: &[&str], script: &str, agent: &str) -> Result<Site> {
    let home = Folder::new()?;
    home.write("agent/run", agent)?;
    home.write("script", script)?;
    home.write("line", "renamed\n")?;
    let site = Site::start(home, "/bin".as_ref(), json!({"code": ""})).await?;
    site.allow_assignments("")?;
    for (number, code) in codes.iter().enumerate() {
        push(
            &site,
            number,
            json!({"code": code, ".github/devart.yml": FILE}),
        )?;
    }
    // The preview of `devart assign` reuses a list that is less than five seconds old.
    let listed = "from devart_private.github_repositories where name like 'acme/r%'";
    site.until(&format!("select count(*) = {} {listed}", codes.len()))
        .await;
    Ok(site)
}

pub(super) fn name(number: usize) -> String {
    format!("acme/r{number:02}")
}

pub(super) fn push(site: &Site, number: usize, files: Value) -> Result<()> {
    let push = json!({"action": "push", "repository": name(number), "files": files});
    site.github.act(push).map(drop)
}

pub(super) fn start_without_agent(site: &Site) -> Result<tokio::process::Child> {
    site.start_runner("devart agent run --capability coding --allow-untrusted >>~/scripts.log 2>&1")
}

/// Waits until the rows of a run have these states, and returns them.
pub(super) async fn until_states(site: &Site, run: &str, states: &[&str]) -> Result<Value> {
    let query = format!("select devart.campaign('{}') -> 'assignments'", run.trim());
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let rows: Vec<Value> = serde_json::from_str(&site.sql(&query)?)?;
        let is_ending = |it: &Value| it["state"] == "failed" && it["status"] != "FAILED";
        if rows.iter().map(|it| &it["state"]).eq(states) && !rows.iter().any(is_ending) {
            return Ok(json!(rows));
        }
        let logs = || site.sh("tail -n 20 ~/*.log").map(|it| it.stdout);
        assert!(
            Instant::now() < deadline,
            "not {states:?}: {}\n{}",
            json!(rows),
            logs()?
        );
        tokio::time::sleep(Duration::from_millis(300)).await;
        site.until("select true").await;
    }
}

fn proposal(site: &Site, row: &Value) -> Result<Value> {
    let id = row["proposal_id"].as_str().unwrap_or_default();
    Ok(serde_json::from_str(
        &site.sql(&format!("select devart.proposal('{id}')"))?,
    )?)
}

fn show(site: &Site, number: usize, path: &str) -> Result<String> {
    let list = ["for-each-ref", "--format=%(refname)", "refs/heads/devart"];
    let branch = site.github.git(&name(number), &list)?;
    site.github
        .git(&name(number), &["show", &format!("{branch}:{path}")])
}

/// The first repositories are special. `plain` more need only the script, and `done` need nothing.
async fn only_breaks_are_paid(broken: usize, plain: usize, done: usize) -> Result<()> {
    let mut codes = vec!["a old\nb bad\n"];
    codes.extend(
        [
            vec!["a old fragile\n"; broken],
            vec!["a old\n"; plain],
            vec!["a new\n"; done],
        ]
        .concat(),
    );
    let site = site(&codes, SCRIPT, "").await?;
    let hang = site.home.path("agent/hang");
    // Its first run hangs in the middle of its work, until the runner is killed.
    let agent = format!(
        "grep -q 'The test a failed'; echo begun; while [ -e {hang} ]; do sleep 0.1; done
         {CALL_MODEL}\nsed -i 's/ bad//' code; echo Repaired."
    );
    site.home.write("agent/run", agent)?;
    site.home.write("agent/hang", "")?;
    let needing = 1 + broken + plain;
    let options =
        format!("--max-open {needing} --pr-title 'Say new' --pr-body 'As agreed.' --label chore");
    let run = site
        .sh(&format!("{ASSIGN} 'Say new.' {GOAL} {options}"))?
        .ok()
        .stdout;

    let secret = format!("--env NPM_TOKEN={SECRET}");
    let mut runner = site.start_agent(&secret)?;
    // Until a runner with an agent is online, the other would propose a break as failed.
    site.until("select count(*) > 0 from devart.tasks where agent_id is not null")
        .await;
    let _scripts = start_without_agent(&site)?;
    site.until("select count(*) > 0 from devart.task_logs where message = 'begun'")
        .await;
    runner.kill().await?;
    std::fs::remove_file(hang)?;
    // Only the killed runner's lease ends. The other runner keeps working.
    site.sql(
        "update devart.tasks set lease_expires_at = now() - interval '1 hour'
         where status = 'IN_PROGRESS'
           and id in (select task_id from devart.task_logs where message = 'begun')",
    )?;
    let _runner = site.start_agent(&secret)?;
    let states = [vec!["needs_approval"; needing], vec!["not_needed"; done]].concat();
    let rows = until_states(&site, &run, &states).await?;

    let red = proposal(&site, &rows[0])?;
    assert_eq!(
        [&red["made_by"], &red["verification"]["status"]],
        ["script", "failed"]
    );
    assert_eq!(red["verification"]["has_no_new_failures"], true);
    for number in 1..needing {
        let it = proposal(&site, &rows[number])?;
        let maker = if number <= broken { "both" } else { "script" };
        assert_eq!(
            [&it["made_by"], &it["verification"]["summary"]],
            [maker, "Tests: 1 passed."]
        );
        assert_eq!(it["verification"]["is_verified"], true);
    }
    let paid = "select count(distinct task_id) from devart.model_calls";
    assert_eq!(site.sql(paid)?, broken.to_string());
    let installed = "select count(distinct t.parent_task_id) from devart.task_logs l
        join devart.tasks t on t.id = l.task_id where l.message = 'installing'";
    assert_eq!(site.sql(installed)?, needing.to_string());

    site.approve_all()?;
    until_states(
        &site,
        &run,
        &[vec!["in_review"; needing], vec!["not_needed"; done]].concat(),
    )
    .await?;
    for number in 0..needing {
        assert_eq!(show(&site, number, "notes")?, "renamed");
    }
    let seen = site.github.seen().to_string();
    assert_has(
        &seen,
        &[
            "Say new",
            "As agreed.",
            r#"{"name":"chore"}"#,
            "Tests: 1 passed.",
            "no new failures",
        ],
    );
    assert!(!seen.contains(SECRET) && !seen.contains("is bad"), "{seen}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_model_is_paid_only_where_the_script_breaks_a_test() -> Result<()> {
    only_breaks_are_paid(1, 1, 1).await
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn of_twenty_repositories_a_model_is_paid_in_two() -> Result<()> {
    only_breaks_are_paid(2, 5, 12).await
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn only_a_clear_answer_rules_a_repository_out() -> Result<()> {
    let site = site(&["a old\n"], "true\n", "").await?;
    let _runner = start_without_agent(&site)?;
    let change = "sed -i s/old/new/ code";
    for (number, (script, options, state, error)) in [
        ("true", "", "not_needed", ""),
        (
            "true",
            GOAL,
            "failed",
            "The script changed nothing, and the goal is not met",
        ),
        ("false", "", "failed", "The script failed (exit code 1)"),
        (
            "#!/usr/bin/missing\ntrue",
            "'Say new.'",
            "failed",
            "Its interpreter",
        ),
        (change, "--only-if 'git grep -q absent'", "not_needed", ""),
        (
            change,
            "--only-if 'git grep --typo x'",
            "failed",
            "unknown option",
        ),
        (
            change,
            "--only-if 'git grep --typo x | grep x'",
            "failed",
            "The condition is broken",
        ),
        (
            change,
            "--only-if 'grep -q old <code' --dry-run",
            "needed",
            "",
        ),
        // The fetch has just used the API's port in the same sandbox.
        (
            change,
            r#"--only-if "test -e code </dev/tcp/127.0.0.1/${DEVART_API_URL##*:}""#,
            "failed",
            "Connection refused",
        ),
    ]
    .into_iter()
    .enumerate()
    {
        site.home.write("script", script)?;
        let assign = ASSIGN.replace("rename", &format!("try-{number}"));
        let run = site.sh(&format!("{assign} {options}"))?.ok().stdout;
        let rows = until_states(&site, &run, &[state]).await?;
        assert_has(rows[0]["error"].as_str().unwrap_or_default(), &[error]);
    }
    let kept =
        "select string_agg(concat_ws(' ', state, approval_id, jsonb_array_length(diff)), ', ')
        from devart_private.proposals";
    assert_eq!(site.sql(kept)?, "previewed 1");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_revised_script_replaces_the_earlier_change_within_the_same_run() -> Result<()> {
    let codes = [
        "a old\n",
        "a old\n",
        "a old fragile\n",
        "a old\n",
        "a new\n",
    ];
    let site = site(&codes, "sed -i s/old/wrong/ code; touch stray", "").await?;
    let _runner = start_without_agent(&site)?;
    let assign = format!("{ASSIGN} {GOAL} --max-open 2");
    let run = site.sh(&assign)?.ok().stdout;
    // The last is ruled out without a place.
    let waiting = [
        "needs_approval",
        "needs_approval",
        "queued",
        "queued",
        "not_needed",
    ];
    let rows = until_states(&site, &run, &waiting).await?;
    let first = rows[0]["approval_id"].as_str().unwrap_or_default();
    site.sql(&format!(
        "select devart.decide_approval('{first}', 'approve')"
    ))?;
    until_states(&site, &run, &[&["in_review"], &waiting[1..]].concat()).await?;

    site.home.write("script", SCRIPT)?;
    assert_has(
        &site.sh(&assign)?.stderr,
        &["nothing was changed", "campaign revise rename"],
    );
    let changes = json!({"script": SCRIPT, "max_open": 4, "pr_title": "Say new"});
    site.sql(&format!(
        "select devart.revise_campaign('rename', $j${changes}$j$)"
    ))?;
    let redo = "select count(*) from devart.tasks t
        where t.kind = 'assignment' and devart.redo_assignment(t.id) -> 'accepted' = 'true'";
    assert_eq!([site.sql(redo)?, site.sql(redo)?], ["2", "0"]);
    let mut states = [
        "needs_approval",
        "needs_approval",
        "needs_approval",
        "needs_approval",
        "not_needed",
    ];
    let rows = until_states(&site, &run, &states).await?;
    assert_eq!(
        proposal(&site, &rows[2])?["verification"]["status"],
        "failed"
    );

    // The base gets the same change in one repository, and another line in a second.
    push(&site, 3, json!({"code": "a new\n", "notes": "renamed\n"}))?;
    push(&site, 1, json!({"code": "a old\nb\n"}))?;
    site.approve_all()?;
    states = [
        "in_review",
        "needs_approval",
        "in_review",
        "not_needed",
        "not_needed",
    ];
    until_states(&site, &run, &states).await?;
    site.approve_all()?;
    states[1] = "in_review";
    until_states(&site, &run, &states).await?;
    assert_eq!(
        [show(&site, 0, "code")?, show(&site, 1, "code")?],
        ["a new", "a new\nb"]
    );
    assert!(show(&site, 0, "stray").is_err() && show(&site, 1, "stray").is_err());
    assert_eq!(site.pull_requests(), 3);

    // A merge of the base that touches none of its files needs no new approval.
    push(&site, 0, json!({"other": ""}))?;
    site.sh("devart campaign update rename --repo acme/r00 --yes")?
        .ok();
    site.until(
        "select bool_or(state = 'published') from devart_private.proposals where is_plain_merge",
    )
    .await;
    assert_eq!(show(&site, 0, "other")?, "");

    // After a conflict, the script makes its change on the base's head, and that needs approval.
    push(&site, 1, json!({"code": "a old too\nb\n"}))?;
    site.until("select bool_or(state = 'conflict') from devart_private.pull_readings")
        .await;
    site.sh("devart campaign update rename --state conflict --yes")?
        .ok();
    states[1] = "needs_approval";
    until_states(&site, &run, &states).await?;
    site.approve_all()?;
    states[1] = "in_review";
    until_states(&site, &run, &states).await?;
    assert_eq!(
        [show(&site, 1, "code")?, show(&site, 1, "notes")?],
        ["a new too\nb", "renamed"]
    );
    assert_eq!(site.sql("select count(*) from devart.model_calls")?, "0");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_failed_run_is_redone_and_a_schedule_keeps_its_repositories() -> Result<()> {
    let site = site(&["a old\n"], "false\n", "").await?;
    let _runner = start_without_agent(&site)?;
    let run = site.sh(ASSIGN)?.ok().stdout;
    site.until("select status = 'FAILED' from devart.workflow_runs")
        .await;
    site.home.write("script", SCRIPT)?;
    site.sh("devart campaign revise rename --script ~/script --redo")?
        .ok();
    let rows = until_states(&site, &run, &["needs_approval"]).await?;
    let request = rows[0]["approval_id"].as_str().unwrap_or_default();
    let sent_back = site.sql(&format!(
        "select devart.decide_approval('{request}', 'revise', 'Why?')"
    ));
    assert_has(&format!("{sent_back:?}"), &["has no prompt"]);
    until_states(&site, &run, &["needs_approval"]).await?;

    site.sh("devart schedule add weekly --workflow rename --cron '0 6 * * mon'")?
        .ok();
    let added = site.sh(&ASSIGN.replace("'acme/r*'", "acme/shop"))?.ok();
    assert_has(
        &added.stderr,
        &["The schedule weekly keeps its repositories"],
    );
    let newest = "select definition #>> '{templates,0,assign,repositories,match,0}'
        from devart.workflows order by version desc limit 1";
    assert_eq!(site.sql(newest)?, "acme/r*");
    Ok(())
}
