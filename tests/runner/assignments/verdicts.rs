//! A verdict compares each test with the base, also where the commands are inferred.

use anyhow::Result;
use serde_json::{Value, json};

use super::{Site, assert_has};
use crate::support::cli::Folder;

const MANIFEST: &str = "[package]\nname = \"shop\"\nversion = \"0.1.0\"\nedition = \"2021\"\n\n\
    [lib]\ndoctest = false\n";
const LOCK: &str = "version = 4\n\n[[package]]\nname = \"shop\"\nversion = \"0.1.0\"\n";
const CODE: &str = "#[test]\nfn adds() {}\n#[test] fn rounds() {}\n";
/// Runs the line of the prompt that begins with `$ `.
const AGENT: &str = r#"eval "$(sed -n 's/^[$] //p')"; echo Done."#;

async fn site(files: Value) -> Result<Site> {
    let home = Folder::new()?;
    home.write("agent/run", AGENT)?;
    Site::start(home, "/bin".as_ref(), files).await
}

/// Assigns an edit, and returns the verification of the diff that then waits for approval.
async fn verification(site: &Site, edit: &str, options: &str) -> Result<Value> {
    let id = site
        .sh(&format!("devart assign '$ {edit}' {options}"))?
        .ok()
        .stdout;
    site.until_assignment(id.trim(), "needs_approval").await;
    let last = "select devart.proposal(id) -> 'verification' from devart_private.proposals
        order by created_at desc limit 1";
    Ok(serde_json::from_str(&site.sql(last)?)?)
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn inferred_commands_find_a_deleted_test_and_are_dropped_if_they_cannot_run() -> Result<()> {
    let site =
        site(json!({"Cargo.toml": MANIFEST, "Cargo.lock": LOCK, "src/lib.rs": CODE})).await?;
    site.allow_assignments("")?;
    let _runner = site.start_agent("")?;
    let deleted = verification(&site, "sed -i /rounds/d src/lib.rs", "").await?;
    assert_eq!(
        [&deleted["status"], &deleted["commands_from"]],
        ["passed", "inferred"]
    );
    assert_eq!(
        deleted["missing_tests"],
        json!(["shop src/lib.rs > rounds"])
    );
    assert_eq!(deleted["verdict"], "unproven");
    let inbox = site.sh("devart inbox")?.ok().stdout;
    assert!(!inbox.contains("passed"), "{inbox}");
    assert_has(&inbox, &["verdict: unproven"]);

    let unasked = verification(&site, "touch a", "--environment none").await?;
    assert_eq!(
        [&unasked["commands_from"], &unasked["not_covered"]],
        [&Value::Null, &json!([])]
    );

    let push =
        json!({"action": "push", "repository": super::REPOSITORY, "files": {"Cargo.lock": "?"}});
    site.github.act(push)?;
    let dropped = verification(&site, "touch b", "--goal 'test -f b'").await?;
    assert_eq!(
        [&dropped["status"], &dropped["goal"]["status"]],
        ["not_verified", "met"]
    );
    assert_has(
        &dropped["not_covered"].to_string(),
        &["setup in the inferred commands failed"],
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_change_that_hides_tests_needs_approval_and_opens_as_a_draft() -> Result<()> {
    let test = "import unittest\nclass T(unittest.TestCase):\n    def test_it(self): import cart\n";
    let site = site(json!({
        "cart.py": "", "test_a.py": test, "test_b.py": test, "ci.sh": "python3 -B -m unittest\n",
        ".github/devart.yml": "verify:\n  tests: sh ci.sh\n",
    }))
    .await?;
    site.allow_assignments("--no-approval --ready")?;
    let _runner = site.start_agent("")?;
    for (edit, verdict, summary) in [
        (
            "rm test_b.py",
            "tests_changed",
            "1 test that ran before is missing or skipped.",
        ),
        (
            "echo raise >cart.py; echo true >>ci.sh",
            "failed",
            "Tests: 0 passed, 2 failed.",
        ),
        ("echo true >ci.sh", "unproven", "No test ran."),
    ] {
        let it = verification(&site, edit, "").await?;
        assert_eq!(
            (&it["verdict"], &it["is_verified"]),
            (&json!(verdict), &json!(false)),
            "{edit}"
        );
        assert_has(it["summary"].as_str().unwrap_or_default(), &[summary]);
    }
    site.approve_all()?;
    site.sh("devart assign '$ echo import os >>test_a.py'")?
        .ok();
    site.until("select count(pull_number) = 4 from devart_private.coding_conversations")
        .await;
    let seen = site.github.seen();
    let pulls = seen
        .as_object()
        .into_iter()
        .flatten()
        .map(|it| &it.1["issue"]);
    let ready = Vec::from_iter(pulls.filter(|it| it["draft"] == false));
    assert_eq!(ready.len(), 1, "{seen}");
    assert_has(
        &ready[0].to_string(),
        &["devart verified", "Tests: 2 passed.", "repository's own"],
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_workflow_is_changed_only_under_the_rules_option_and_with_approval() -> Result<()> {
    let path = ".github/workflows/ci.yml";
    let files = json!({path: "uses: v4\n", ".github/devart.yml": "verify:\n  tests: 'true'\n"});
    let site = site(files).await?;
    site.allow_assignments("--no-approval")?;
    let _runner = site.start_agent("")?;
    let edit = format!("sed -i s/v4/v5/ {path}");
    site.sh(&format!("devart assign '$ {edit}'"))?
        .refused("--allow-workflows");

    site.allow_assignments("--no-approval --allow-workflows")?;
    assert_eq!(verification(&site, &edit, "").await?["status"], "passed");
    site.approve_all()?;
    site.until("select count(pull_number) = 1 from devart_private.coding_conversations")
        .await;
    let branch = site.git("for-each-ref --format=%(refname) refs/heads/devart")?;
    assert_eq!(site.git(&format!("show {branch}:{path}"))?, "uses: v5");
    Ok(())
}
