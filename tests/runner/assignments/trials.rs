//! What is merged is what was tested: on the current base, and under the current instructions.

use anyhow::Result;
use serde_json::{Value, json};

use super::scripts::{name, push, site, start_without_agent};
use super::{Site, assert_has};
use crate::support::github_bridge::HURRY;
use crate::support::wait::eventually;

/// Each line of the files `*.calls` must be a line of `code`.
const FILE: &str = "verify:\n  tests: \"! cat *.calls | grep -vxFf code\"\n";

fn assign(site: &Site, campaign: &str, script: &str, options: &str) -> Result<String> {
    site.home.write("script", script)?;
    let assign =
        format!("devart assign --repo 'acme/r*' --name {campaign} --script ~/script {options}");
    Ok(site.sh(&assign)?.ok().stdout.trim().to_owned())
}

/// Waits until the campaign's first row contains this JSON.
async fn until_row(site: &Site, campaign: &str, wanted: Value) -> Value {
    let row = format!("devart.campaign_status('{campaign}') #> '{{assignments,0}}'");
    let query = format!("select r from coalesce({row}) r where r @> '{wanted}'");
    eventually(&query, async || {
        site.sql(HURRY).expect("an update");
        site.until("select true").await;
        serde_json::from_str(&site.sql(&query).expect("a row")).ok()
    })
    .await
}

/// Approves the campaign's diff, and waits until its pull request can be merged.
async fn publish(site: &Site, campaign: &str) -> Result<()> {
    until_row(site, campaign, json!({"has_waiting_diff": true})).await;
    site.approve_all()?;
    until_row(site, campaign, json!({"shown_state": "ready"})).await;
    Ok(())
}

fn on_main(site: &Site, path: &str) -> Result<String> {
    site.github
        .git(&name(0), &["show", &format!("main:{path}")])
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_trial_stops_a_change_that_the_base_has_broken_and_lets_another_through() -> Result<()> {
    let site = site(&["old\n"], "", "").await?;
    site.allow_assignments("--mergeable --ready")?;
    push(
        &site,
        0,
        json!({".github/devart.yml": FILE, "none.calls": ""}),
    )?;
    let _runner = start_without_agent(&site)?;
    for (campaign, script) in [
        ("rename", "echo new >code"),
        ("call", "echo old >some.calls"),
        ("note", "echo line >>notes"),
    ] {
        assign(&site, campaign, script, "")?;
        publish(&site, campaign).await?;
    }
    for campaign in ["rename", "call", "note"] {
        site.sh(&format!("devart campaign merge {campaign} --yes"))?
            .ok();
    }
    let stopped = until_row(&site, "call", json!({"shown_state": "behind"})).await;
    assert_has(&stopped["waiting"].to_string(), &["trial", "failed"]);
    assert_eq!(stopped["next_action"], "update");
    assert_eq!(stopped["verdict"], "verified");
    until_row(&site, "note", json!({"outcome": "merged"})).await;
    assert_eq!(
        [on_main(&site, "code")?, on_main(&site, "notes")?],
        ["new", "line"]
    );
    assert!(on_main(&site, "some.calls").is_err());
    assert_eq!(site.pull_requests(), 3);

    // Without a goal, the same script would append its line again.
    let run = assign(&site, "note", "echo line >>notes", "")?;
    let skipped =
        format!("from devart.tasks where workflow_run_id = '{run}' and kind = 'assignment'");
    site.until(&format!(
        "select result ->> 'outcome' = 'already_merged' {skipped}"
    ))
    .await;
    let reason = site.sql(&format!("select last_error {skipped}"))?;
    assert_has(&reason, &["retry this assignment"]);
    site.until(&format!(
        "select status = 'COMPLETED' from devart.workflow_runs where id = '{run}'"
    ))
    .await;
    site.sql(&format!("select devart.retry_task(id) {skipped}"))?;
    until_row(&site, "note", json!({"has_waiting_diff": true})).await;
    site.sh(&format!("devart campaign close {run} --yes"))?.ok();
    site.until(&format!("select status = 'CANCELLED' {skipped}"))
        .await;
    site.sh("devart schedule add weekly --workflow note --cron '0 6 * * mon'")?
        .ok();
    site.sql("update devart.schedules set due_at = now(), next_at = now()")?;
    until_row(&site, "note", json!({"has_waiting_diff": true})).await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_redo_with_the_same_tree_runs_the_revised_tests_and_goal() -> Result<()> {
    let site = site(&["old\n"], "", "").await?;
    site.allow_assignments("--mergeable --ready")?;
    push(
        &site,
        0,
        json!({".github/devart.yml": null, "CODEOWNERS": "* @ada\n"}),
    )?;
    site.home
        .write("lax.yml", "verify:\n  tests: test -s code\n")?;
    site.home
        .write("strict.yml", "verify:\n  tests: grep -q old code\n")?;
    let _runner = start_without_agent(&site)?;
    let script = "echo new >code; git mv CODEOWNERS OWNERS";
    assign(&site, "move", script, "--environment ~/lax.yml")?;
    publish(&site, "move").await?;
    let revise = |options: &str| site.sh(&format!("devart campaign revise move --yes {options}"));

    revise("--max-open 3")?.ok();
    revise("--script ~/script")?.ok();
    until_row(&site, "move", json!({"next_action": "merge"})).await;

    revise("--environment ~/strict.yml --redo")?.ok();
    site.sql("select devart.order_merges('move')")?;
    let failed = json!({"verdict": "failed", "has_earlier_instructions": false, "mover": "user"});
    until_row(&site, "move", failed).await;
    site.until("select order_problem ~ 'not verified' from devart_private.pull_readings")
        .await;

    let policy = json!({
        "tools": ["merge_change"], "require": "'CODEOWNERS' not in args.paths", "else": "deny",
    });
    site.sql(&format!(
        "select devart.set_policy('owners', $j${policy}$j$)"
    ))?;
    revise("--environment ~/lax.yml --goal 'git grep -q new' --redo")?.ok();
    until_row(&site, "move", json!({"verdict": "verified", "goal": "met"})).await;
    site.until("select error ~ 'The policy owners denies it' from devart_private.pull_actions")
        .await;
    assert_eq!(on_main(&site, "code")?, "old");

    site.sql("select devart.delete_policy('owners')")?;
    site.sh("devart campaign merge move --yes")?.ok();
    until_row(&site, "move", json!({"outcome": "merged"})).await;
    assert_eq!(site.sql("select count(*) from devart.approvals")?, "1");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_repeated_dry_run_keeps_its_results_and_an_id_stands_for_a_name() -> Result<()> {
    let site = site(&["old\n", "new\n", "old\n"], "", "").await?;
    let dry_run = "devart assign Fix --goal '! git grep -q old' --dry-run";
    let states = || {
        site.sql(
            "select string_agg(r ->> 'shown_state', ' ' order by r ->> 'repository')
             from jsonb_array_elements(devart.campaign_status('look-dry-run') -> 'assignments') r",
        )
    };
    let alone = site.sh(&format!("{dry_run} --repo acme/r01"))?.ok().stdout;
    let _runner = start_without_agent(&site)?;
    site.sh(&format!("{dry_run} --name look --repo acme/r00 --follow"))?
        .ok();
    site.until("select bool_and(status = 'DONE') from devart.tasks")
        .await;
    for command in ["status", "diff", "revise --redo"] {
        site.sh(&format!("devart campaign {command} {}", alone.trim()))?
            .ok();
    }

    site.sql("select devart.pause('agent', id) from devart.agents")?;
    let run = site
        .sh(&format!("{dry_run} --name look --repo 'acme/r*'"))?
        .ok()
        .stdout;
    site.until("select count(*) = 4 from devart.tasks where kind = 'assignment' and template_id is not null").await;
    assert_eq!(states()?, "needed queued queued");
    site.sql(&format!("select devart.cancel_run('{}')", run.trim()))?;
    site.until(
        "select count(*) = 3 from devart.tasks where kind = 'assignment' and status = 'CANCELLED'",
    )
    .await;
    assert_eq!(states()?, "needed cancelled cancelled");
    let shown = site
        .sh(&format!("devart campaign status {}", run.trim()))?
        .ok();
    assert_has(&shown.stdout, &["look-dry-run", "1 needed"]);
    site.sh("truncate -s 6G ~/huge")?.ok();
    let refused = site.sh("devart assign --name huge --repo acme/r00 --script ~/huge")?;
    assert_has(&refused.stderr, &["64 KiB"]);
    Ok(())
}
