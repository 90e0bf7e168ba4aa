//! A verdict asks for evidence, and a script's work reaches its proposal or fails the turn.

use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

use super::{Site, assert_has};
use crate::support::cli::Folder;
use crate::support::wait::within;

/// Each line of the file `tests/words` is a test, which passes if the file `code` has that word.
/// The first failure ends the run. The run also leaves a file behind.
const FILE: &str = r#"setup: echo installing
verify:
  tests: |
    touch leftover
    for word in $(cat tests/words); do
      grep -q $word code || { echo "not ok 1 $word"; echo 1..1; exit 1; }
      echo "ok 1 $word"
    done
    echo 1..1
"#;

impl Site {
    /// Pushes each of these repositories, and starts a campaign whose script is their `edit`.
    /// Returns its rows by name, each with its `proposal`, once all have ended.
    pub async fn edit_all(&self, repositories: &Value) -> Result<Value> {
        let all = repositories.as_object().into_iter().flatten();
        for (name, files) in all.clone() {
            let repository = format!("acme/x-{name}");
            self.github
                .act(json!({"action": "push", "repository": repository, "files": files}))?;
        }
        let listed = "from devart_private.github_repositories where name like 'acme/x-%'";
        self.until(&format!("select count(*) = {} {listed}", all.count()))
            .await;
        self.home.write("script", "sh -e edit\n")?;
        self.sh("devart assign --repo 'acme/x-*' --name edit --script ~/script --max-open 50")?
            .ok();
        let rows = "jsonb_array_elements(devart.campaign_status('edit') -> 'assignments') r";
        let has_ended = format!(
            "select bool_and(r ->> 'state' in ('needs_approval', 'not_needed')
                or r ->> 'status' = 'FAILED') from {rows}"
        );
        within(Duration::from_mins(15), "all have ended", async || {
            (self.sql(&has_ended).ok()? == "t").then_some(())
        })
        .await;
        Ok(serde_json::from_str(&self.sql(&format!(
            "select jsonb_object_agg(substr(r ->> 'repository', 8), r || jsonb_build_object(
                'proposal', case when r ->> 'proposal_id' is not null
                    then devart.proposal((r ->> 'proposal_id')::uuid) end)) from {rows}"
        ))?)?)
    }
}

async fn edited(repositories: &Value) -> Result<(Site, Value)> {
    let site = Site::start(Folder::new()?, "/bin".as_ref(), json!({"a": ""})).await?;
    site.allow_assignments("")?;
    let _runner = site.start_runner(
        "devart agent run --capability coding --allow-untrusted --concurrency 2 >~/log 2>&1",
    )?;
    let rows = site.edit_all(repositories).await?;
    Ok((site, rows))
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn the_old_tests_run_on_the_new_code_without_another_setup() -> Result<()> {
    let repository = |code: &str, edit: &str| json!({".github/devart.yml": FILE, "code": code, "tests/words": "one\ntwo\n", "edit": edit});
    let (site, rows) = edited(&json!({
        "added": repository("one two", "echo ' six' >>code; echo six >>tests/words"),
        "hidden": repository("one two", "echo one six >code; sed -i s/two/six/ tests/words"),
        "stopped": repository("two", "echo one two >code; echo one >tests/words"),
    }))
    .await?;
    for (name, verdict, old_tests, missing) in [
        ("added", "verified", "passed", json!([])),
        ("hidden", "tests_changed", "failed", json!(["two"])),
        ("stopped", "tests_changed", "passed", json!(["two"])),
    ] {
        let (row, it) = (&rows[name], &rows[name]["proposal"]["verification"]);
        assert_eq!(
            [&row["verdict"], &it["old_tests"]],
            [verdict, old_tests],
            "{row}"
        );
        assert_eq!(
            (&row["edited_tests"], &row["files"]),
            (&json!(1), &json!(2))
        );
        assert_eq!(it["missing_tests"], missing, "{it}");
    }
    let setups = "select count(*) from devart.task_logs where message = 'installing'";
    assert_eq!(site.sql(setups)?, "6");
    let id = rows["hidden"]["approval_id"].as_str().unwrap_or_default();
    assert_has(
        &site.sh(&format!("devart inbox {id}"))?.ok().stdout,
        &[
            "Verdict: tests changed. The old tests fail",
            "OLD TEST FAILS: two",
        ],
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn one_run_of_the_checks_leaves_nothing_for_the_next_or_for_a_script() -> Result<()> {
    let repository = |services: &str, edit: &str| {
        let verify = "verify:\n  tests: mkdir dist; touch dist/a.js\n";
        json!({
            ".github/devart.yml": format!("setup: 'true'\n{services}{verify}"),
            ".gitignore": "dist\n", "tests/words": "one\n",
            "edit": format!("{edit}echo two >>tests/words"),
        })
    };
    let (_site, rows) = edited(&json!({
        "built": repository("", "rm .gitignore; "),
        "served": repository("services: mkdir ~/db\n", ""),
    }))
    .await?;
    for (name, files) in [("built", 2), ("served", 1)] {
        let row = &rows[name];
        assert_eq!(
            (&row["verdict"], &row["files"]),
            (&json!("verified"), &json!(files)),
            "{row}"
        );
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_scripts_work_is_proposed_or_fails_its_turn() -> Result<()> {
    let repository = |edit: &str| json!({".gitignore": "*.env\n", "run": "a\r\n", "edit": edit});
    let (_site, rows) = edited(&json!({
        "idle": repository("mkdir -p node_modules/a; touch node_modules/a/b; git add --all"),
        "ignored": repository("touch local.env"),
        "forced": repository("touch local.env; git add --force local.env"),
        "untracked": repository("git rm -q --cached run"),
        "mode": repository("git update-index --chmod=+x run"),
        "ends": repository("echo '* text=auto' >.gitattributes; git add --renormalize ."),
    }))
    .await?;
    assert_eq!(rows["idle"]["state"], "not_needed", "{}", rows["idle"]);
    assert_has(
        &rows["ignored"]["error"].to_string(),
        &["local.env", "git add --force"],
    );
    assert_has(
        &rows["untracked"]["error"].to_string(),
        &["not proposed: run."],
    );
    let files = |name: &str| &rows[name]["proposal"]["files"];
    assert_eq!(files("forced")[0]["path"], "local.env");
    assert_eq!(files("mode")[0]["mode"], "100755");
    assert_has(&files("ends")[1]["patch"].to_string(), &[r"-a\r\n+a\n"]);
    Ok(())
}
