//! The first campaign of the guide, from a script to its merges, without a model or an agent.

use anyhow::{Context, Result};
use serde_json::json;

use super::{Site, assert_has};
use crate::support::cli::Folder;
use crate::support::guides::blocks;

async fn follow(repositories: usize) -> Result<()> {
    let site = Site::start(Folder::new()?, "/bin".as_ref(), json!({"site": ""})).await?;
    site.github
        .limit_writes(usize::MAX, std::time::Duration::ZERO);
    let names = Vec::from_iter((0..repositories).map(|it| format!("acme/r{it:02}")));
    for name in &names {
        let files = json!({
            "site": "https://old.example.org\n",
            ".github/devart.yml": "verify:\n  tests: git grep -q example\n",
        });
        site.github
            .act(json!({"action": "push", "repository": name, "files": files}))?;
    }
    let guide = blocks(include_str!("../../../docs/guides/campaigns.md"));
    let start = guide[0].1.replace("\\\n", "");
    let [script, rule, runner, assign] = Vec::from_iter(start.lines())[..] else {
        panic!("not four commands: {start}");
    };
    let [status, diff, approve, merge] = Vec::from_iter(guide[1].1.lines())[..] else {
        panic!("not four commands: {}", guide[1].1);
    };
    site.sh(&format!("{script}\n{rule}"))?.ok();
    let _runner = site.start_runner(&runner.replace("/tmp/", "$HOME/").replace(" &", ""))?;
    site.sh(assign)?.ok();
    for waiting in 1..=repositories {
        let count = "select count(*) from devart.approvals where status = 'PENDING'";
        site.until(&format!("select ({count}) >= {waiting}")).await;
    }
    assert_has(&site.sh(status)?.ok().stdout, &["script", "$0"]);

    let printed = site.sh(diff)?.ok().stdout;
    assert_eq!(
        printed.matches("+https://example.org").count(),
        1,
        "{printed}"
    );
    let advice = printed.split_once(approve.trim_end_matches("GROUP"));
    let group = advice.and_then(|it| it.1.split_whitespace().next());
    site.sh(&approve.replace("GROUP", group.context("no group")?))?
        .ok();
    // The command asks on a terminal.
    site.sh(&format!("echo yes | script -qec '{merge}' /dev/null"))?
        .ok();
    for opened in 1..=repositories {
        let count = "select count(pull_number) from devart_private.coding_conversations";
        site.until(&format!("select ({count}) >= {opened}")).await;
    }
    for merged in 1..=repositories {
        let is_merged = format!(
            "select count(*) >= {merged} from devart.tasks where result ->> 'outcome' = 'merged'"
        );
        site.hurry_until(&is_merged).await;
    }
    for name in &names {
        let merged = site.github.git(name, &["show", "--format=%s", "main"])?;
        assert_has(&merged, &["Use the new domain", "+https://example.org"]);
    }
    assert_eq!(site.provider.served().calls, 0);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_script_ends_in_two_merges() -> Result<()> {
    follow(2).await
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_script_ends_in_twenty_merges() -> Result<()> {
    follow(20).await
}
