//! The five commands of the guide for GitHub.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::json;

use super::{Site, assert_has};
use crate::support::cli::Folder;
use crate::support::guides::blocks;

const PROMPT: &str = "Round totals to cents";
/// The change that makes the crate's test pass.
pub const FIX: &str = "sed -i s/1.005/1.01/ src/lib.rs && git commit -qam \"fix: round\"";

/// Takes the place of Codex: it calls the model once, and then replies or makes the change.
const CODEX: &str = r#"#!/bin/sh
    set -e
    prompt=$(cat)
    curl -fsS "$OPENAI_BASE_URL/responses" -H "Authorization: Bearer $OPENAI_API_KEY" \
        --json '{"model": "gpt-6.1-terra", "input": "Hi", "max_output_tokens": 50}' >/dev/null
    case $prompt in
        *Break*) echo 'not logged in' >&2; exit 3 ;;
        *Jot*) echo note >notes; echo Noted. ;;
        *Why?*) echo 'Because of the tax.' ;;
        *) FIX; echo 'Totals are rounded.' ;;
    esac"#;

/// The line of the output that begins with this command.
fn advice<'a>(output: &'a str, command: &str) -> Result<&'a str> {
    let mut lines = output.lines().map(str::trim);
    lines
        .find(|it| it.starts_with(command))
        .with_context(|| output.to_owned())
}

/// Runs the commands with the `codex` in this folder, and takes their diff to a merge.
async fn follow(home: Folder, codex: &Path, prompt: &str) -> Result<(Site, tokio::process::Child)> {
    let files = json!({
        "Cargo.toml": "[package]\nname = 'shop'\nedition = '2021'\n",
        ".gitignore": "/target\nCargo.lock\n",
        "src/lib.rs": "pub const TOTAL: f64 = 1.005;\n",
        concat!("tests", "/total.rs"): "#[test] fn is_positive() { assert!(shop::TOTAL > 0.0) }\n",
    });
    let site = Site::start(home, codex, files).await?;
    let guide = blocks(include_str!("../../../docs/guides/assignments.md"));
    let block = guide.iter().find(|it| it.1.contains("devart model add"));
    let block = block.context("the guide's commands")?.1.replace("\\\n", "");
    let [model, rule, check, runner, assign] = Vec::from_iter(block.lines())[..] else {
        panic!("not five commands: {block}");
    };

    let missing = site
        .sh("devart assign Round")?
        .refused("nothing was assigned");
    assert_eq!(advice(&missing.stderr, "devart model")?, model);
    assert_has(&missing.stderr, &["rules set acme/shop --event work"]);
    assert!(runner.starts_with(advice(&missing.stderr, "devart agent run")?));

    site.sh(&format!("{model}\n{rule}"))?.ok();
    assert_has(&site.sh(check)?.ok().stdout, &["reached no host"]);
    let runner = runner.replace(" --egress packages.example.org:443", "");
    let runner = site.start_runner(&runner.replace("/tmp/", "$HOME/").replace(" &", ""))?;
    let followed = site.sh(&assign.replace(PROMPT, prompt))?.ok().stdout;
    let id = followed.lines().next().context("an id")?;
    assert_has(
        &followed,
        &[
            " message",
            "devart: verify.rust passed",
            "The requester chose these commands",
            "+pub const TOTAL: f64 = 1.01;",
            "The diff waits for approval",
        ],
    );
    assert_eq!(site.pull_requests(), 0);

    site.sh(advice(&followed, "devart approve")?)?.ok();
    let opened = site
        .sh(&format!("devart assign --show {id} --follow"))?
        .ok();
    assert_has(
        &opened.stdout,
        &["/pull/1 (open)", "Without webhooks", "--continue"],
    );
    site.merge(id)?;
    site.until_assignment(id, "DONE").await;
    let merged = site.assignment(id)?;
    assert_eq!(merged["outcome"], "merged");
    assert!(merged["cost_usd"].as_f64() > Some(0.0), "{merged}");
    assert_eq!(site.pull_requests(), 1);
    assert_eq!(site.git("diff --name-only main~ main")?, "src/lib.rs");
    assert_has(
        &site.sh("devart github issues")?.ok().stdout,
        &["assignment", "merged", &id[28..]],
    );
    Ok((site, runner))
}

/// For the lane with the real Codex.
pub async fn follow_with_codex(codex: &Path, prompt: &str) -> Result<()> {
    follow(Folder::new()?, codex, prompt).await.map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn five_commands_take_a_prompt_to_a_merge_with_only_a_token() -> Result<()> {
    let home = Folder::new()?;
    let codex = home.write("bin/codex", CODEX.replace("FIX", FIX))?;
    std::fs::set_permissions(&codex, Permissions::from_mode(0o755))?;
    let programs = home.path("bin");
    let (site, _runner) = follow(home, programs.as_ref(), PROMPT).await?;

    let replied = site.sh("devart assign Why? --follow")?.ok();
    assert_has(&replied.stdout, &["replied, $", "> Because of the tax."]);
    assert_has(&replied.stderr, &["--environment .github/devart.yml"]);
    let calls = site.provider.served().calls;
    let typo = site.sh("devart assign Round --repo acme/shpo --follow")?;
    assert_has(
        &typo.refused("is FAILED").stdout,
        &["acme/shpo", "devart task retry"],
    );
    assert_eq!(site.provider.served().calls, calls);

    let waiting = site.sh("devart assign Jot --follow")?.ok().stdout;
    site.sh(advice(&waiting, "devart reject")?)?.ok();
    let follow = "devart assign Break --follow >~/followed &
        until grep -q '^> .*not logged in' ~/followed; do kill -0 $!; sleep 0.1; done
        kill $!; cat ~/followed";
    assert_has(&site.sh(follow)?.ok().stdout, &["the attempt failed:"]);
    Ok(())
}
