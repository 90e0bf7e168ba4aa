//! The README's one command, from the unpacked archive to a branch.

use anyhow::{Context, Result};

use super::{DATA, Newcomer, assert_has};
use crate::support::gateway::PROVIDER_KEY;
use crate::support::guides::blocks;

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn one_command_takes_a_folder_to_a_verified_branch() -> Result<()> {
    let it = Newcomer::new().await?;
    let readme = blocks(include_str!("../../../README.md"));
    let assign = readme
        .iter()
        .flat_map(|it| it.1.lines())
        .find(|it| it.starts_with("devart assign"));
    let assign = assign.context("the README's command")?;

    let lacking = it
        .sh(&format!("PATH=${{PATH%%:*}} OPENAI_API_KEY= {assign}"))?
        .refused("nothing was set up");
    assert_has(
        &lacking.stderr,
        &["git 2.", "bubblewrap", "a coding agent", "OPENAI_API_KEY"],
    );
    it.sh(assign)?.refused("add --yes");
    for (option, cause) in [
        ("--base nope", "no local branch"),
        ("--budget -1", "more than 0"),
        ("--file /nope", "/nope"),
    ] {
        it.sh(&format!("{assign} --yes {option}"))?.refused(cause);
    }
    let declined = it.sh(&format!("typing 'n\\n' \"{assign}\""))?.refused("");
    assert_has(
        &declined.stdout,
        &[
            "run Codex in a sandbox, with gpt-6.1-terra, for at most $5",
            "nothing was set up",
        ],
    );
    assert_eq!(it.out("ls -A ~")?, ".gitconfig\nshop\n");

    let printed = it.out(&format!("typing '\\nc\\nExplain it\\na\\n' \"{assign}\""))?;
    assert_has(
        &printed,
        &[
            "+TOTAL = 1.01",
            "model: gpt-6.1-terra",
            "Verdict: verified",
            "+# In cents.",
        ],
    );
    let merge = printed
        .lines()
        .find_map(|it| it.split_once("To merge it: "));
    it.out(merge.context("no command to merge")?.1.trim())?;
    assert_eq!(
        it.out("cat shop.py; git status --porcelain")?,
        "TOTAL = 1.01\n# In cents.\n"
    );

    // Only the gateway has the key, and only this user can enter the folder.
    let holders = format!(
        "for pid in $(grep -o '\"pid\": [0-9]*' {DATA}/.devart/run/parts.json | cut -c8-); do
             if grep -qs {PROVIDER_KEY} /proc/$pid/environ; then cat /proc/$pid/comm; fi
         done; stat -c %a {DATA}"
    );
    assert_eq!(it.out(&holders)?.replace("devart-gateway\n", ""), "700\n");

    // It asks nothing, and needs the key no longer. This branch has no tests.
    let again = "git switch -qc bare HEAD^; git rm -qr .github test_shop.py; git commit -qm Bare
        OPENAI_API_KEY= devart assign Again";
    let again = it.sh(again)?.ok();
    assert!(!again.stderr.contains("This will"), "{again:?}");
    assert_has(
        &again.stdout.to_lowercase(),
        &["not run", "the diff waits for approval"],
    );
    assert_has(
        &it.out("devart status; devart doctor; devart backup ~/backup")?,
        &["Backed up"],
    );
    Ok(())
}
