//! A user's own folder gets a branch, and nothing else in it changes.

use anyhow::{Context, Result};

use super::{CREATE, Site, assert_has};
use crate::support::guides::blocks;

/// A commit that no remote has, edits of every kind, and hooks that leave a mark.
const MESS: &str = r#"echo unpushed >more; git add more; git commit -qm More
    echo stashed >>more; git stash -q; echo staged >>more; git add more; echo unstaged >>more
    echo SECRET=1 >.env; git config receive.denyCurrentBranch updateInstead
    for hook in pre-receive update post-receive post-update reference-transaction push-to-checkout
    do printf '#!/bin/sh\ntouch %s/hooked\n' "$HOME" >.git/hooks/$hook; chmod +x .git/hooks/$hook; done"#;
const FINGERPRINT: &str =
    "sha256sum code more .env .git/{index,HEAD,config,refs/stash,refs/heads/main}";

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn the_guide_takes_a_folder_to_a_merged_branch() -> Result<()> {
    let site = Site::for_git("").await?;
    let guide = blocks(include_str!("../../../../docs/guides/folders.md"));
    let start = guide[1].1.replace("\\\n", "");
    let [add, rule, runner, script, assign] = Vec::from_iter(start.lines())[..] else {
        panic!("not five commands: {start}");
    };
    site.out(&format!(
        "echo https://old.example.org >site; git add site; {MESS}"
    ))?;
    let before = site.out(FINGERPRINT)?;
    site.sh("devart assign Fix")?.refused("devart repo add");
    site.out(&format!(
        "{add}\n{rule}\n{}",
        script.replace("/tmp/", "$HOME/")
    ))?;
    let _runner = site.start_runner(&runner.replace("/tmp/", "$HOME/").replace(" &", ""))?;
    let assigned = site.sh(&assign.replace("/tmp/", "$HOME/"))?.ok();
    assert_has(&assigned.stderr, &["without uncommitted changes"]);
    site.until("select count(*) = 1 from devart.approvals")
        .await;
    let id = site.sql("select id from devart.tasks where kind = 'assignment'")?;
    assert_eq!(site.assignment(&id)?["verdict"], "verified");

    let [diff, approve, status] = Vec::from_iter(guide[2].1.lines())[..] else {
        panic!("not three commands: {}", guide[2].1);
    };
    let printed = site.out(diff)?;
    let advice = printed.split_once(approve.trim_end_matches("GROUP"));
    let group = advice.and_then(|it| it.1.split_whitespace().next());
    site.out(&approve.replace("GROUP", group.context("no group")?))?;
    site.until_shown(&id, "on_branch").await;
    let printed = site.out(status)?;
    let merge = printed
        .lines()
        .find_map(|it| it.split_once("To merge it: "));
    let merge = merge.context("no command to merge")?.1;
    assert_eq!(
        site.out(&format!("test ! -e ~/hooked; {FINGERPRINT}"))?,
        before
    );
    let branch = merge.trim_start_matches("git merge ");
    assert_eq!(
        site.out(&format!("git rev-parse {branch}^"))?,
        site.out("git rev-parse main")?
    );
    assert_eq!(
        site.out(&format!("git diff --name-only main {branch}"))?,
        "site"
    );

    site.out(&format!("git commit -qam Mine; {merge}"))?;
    site.until_shown(&id, "merged").await;
    assert_eq!(site.out("cat site")?, "https://example.org");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_user_takes_a_change_over_and_hands_it_back() -> Result<()> {
    let site = Site::with_folder().await?;
    let _runner = site.start_agent("")?;
    let id = site.out("git switch -qc feature; devart assign 'Fix it, and add four'")?;
    assert_eq!(
        site.until_shown(&id, "needs_approval").await["base"],
        "feature"
    );
    let review = site.out(&format!("cd .github; devart checkout {id}"))?;
    assert_eq!(site.out(&format!("devart checkout {id}"))?, review);
    assert_eq!(
        site.out(&format!("git show {review}:code"))?,
        "one\nfixed\nthree\nadd four"
    );
    site.out(&format!(
        "git switch -qc mailed; devart task diff {id} --patch | git apply --check
         devart task diff {id} --patch | git am -q; git diff --quiet {review}; git switch -q feature
         devart task download {id} proposal.patch -o - | grep -q fixed
         devart task logs {id} | grep -q verif"
    ))?;
    site.approve_all()?;
    let branch = site.until_shown(&id, "on_branch").await["branch"].take();
    let branch = branch.as_str().context("no branch")?;
    assert_eq!(
        site.out(&format!("git rev-list --count {branch}...{review}"))?,
        "0"
    );

    site.out(&format!(
        "git worktree add -q ~/side {branch}; cd ~/side; echo mine >own; git add own
         git commit -qm Mine; devart assign --continue {id} 'Now add five'"
    ))?;
    site.until_shown(&id, "needs_approval").await;
    site.approve_all()?;
    site.until(&format!(
        "select devart.assignment('{id}') #>> '{{waiting,reason}}' ~ 'checked out'"
    ))
    .await;
    assert_has(
        &site.out(&format!("devart assign --show {id}"))?,
        &["is checked out"],
    );
    site.out("git -C ~/side switch -q --detach")?;
    site.until_shown(&id, "on_branch").await;
    assert_eq!(
        site.out(&format!("git log -1 --format=%s {branch}^"))?,
        "Mine"
    );
    assert!(
        site.out(&format!("git show {branch}:code"))?
            .ends_with("add five")
    );
    assert_eq!(
        site.sql("select count(buried_at) from devart_private.outbox")?,
        "0"
    );

    // The branch has a user's commit.
    site.out(&format!("devart campaign close {id} --yes"))?;
    site.until("select pull_state = 'closed' from devart_private.coding_conversations")
        .await;
    site.out(&format!("git rev-parse --verify {branch}"))?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn what_cannot_be_used_is_refused_by_name_and_the_others_are_added() -> Result<()> {
    let site = Site::for_git("gitlab.example.org").await?;
    site.out(&format!(
        "mkdir ~/outside ~/src/{{plain,good}}; (cd ~/outside; {CREATE}); (cd ~/src/good; {CREATE})
         cd ~/src; git init -q unborn; git clone -q good detached; git -C detached switch -q --detach
         git clone -q good taken; git -C taken branch devart
         git -C good config uploadpack.allowFilter true
         git clone -q --filter=blob:none file://$PWD/good partial
         git init -q --object-format=sha256 long; git -C long commit -qm Begin --allow-empty
         ln -s ~/outside link; mkdir pointer; echo gitdir: ~/outside/.git >pointer/.git"
    ))?;
    let added = site
        .sh("devart repo add ~/src/*")?
        .refused("8 locations were refused");
    assert_eq!(added.stdout.trim(), "local/good  main");
    for (name, cause) in [
        ("plain", "not the top folder"),
        ("unborn", "no commit yet"),
        ("detached", "detached"),
        ("taken", "devart"),
        ("partial", "partial clone"),
        ("long", "SHA-256"),
        ("outside", "GIT_BRIDGE_FOLDERS"),
        ("pointer", "GIT_BRIDGE_FOLDERS"),
    ] {
        let line = added
            .stderr
            .lines()
            .find_map(|it| it.strip_prefix(&format!("local/{name}: ")));
        assert_has(
            line.with_context(|| format!("{name}: {}", added.stderr))?,
            &[cause],
        );
    }
    for (location, cause) in [
        ("ext::sh -c id", "must be an absolute path"),
        ("-oProxyCommand=id:a/b", "must be an absolute path"),
        (
            "https://ada:hunter2@gitlab.example.org/a/b",
            "no user or password",
        ),
        ("https://other.invalid/a/b", "GIT_BRIDGE_HOSTS"),
    ] {
        let refused = site
            .sh(&format!("devart repo add -- '{location}'"))?
            .refused(cause);
        assert!(!refused.stderr.contains("hunter2"));
    }

    // The CLI resolves a link itself, and a file passes it on.
    let link = site.home.path("src/link");
    site.home.write(
        "devart.yaml",
        format!("version: 1\nrepositories:\n  a/link: {{location: {link}}}\n"),
    )?;
    site.out("devart config apply ~/devart.yaml")?;
    site.until("select problem ~ 'link out' from devart.list_repositories() where name = 'a/link'")
        .await;
    site.out(
        "devart config export >~/all.yaml; devart config diff --prune --exit-code ~/all.yaml",
    )?;
    site.out("devart config apply --prune ~/devart.yaml; devart repo remove a/link")?;
    assert_has(&site.out("devart repo list")?, &["No repositories yet"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_campaign_follows_the_branches_of_twenty_folders() -> Result<()> {
    let site = Site::for_git("").await?;
    site.allow_all()?;
    let _runner = site.start_runner(
        "devart agent run --capability coding --allow-untrusted --concurrency 3 >~/runner.log 2>&1",
    )?;
    site.out(&format!(
        "for n in {{10..29}}; do mkdir ~/src/r$n; (cd ~/src/r$n; {CREATE}); done
         git clone -q --depth 1 file://$HOME/src/r10 ~/src/shallow; rm -rf ~/src/r10
         devart repo add ~/src/*; echo 'sed -i s/bug/fixed/ code' >~/fix.sh
         devart assign --repo 'local/*' --name fix --script ~/fix.sh --max-open 20 --pr-title Fix"
    ))?;
    let rows_are = async |state: &str| {
        for count in 1..=20 {
            site.until(&format!(
                "select count(*) >= {count} from jsonb_path_query(devart.campaign_status('fix'),
                     '$.assignments[*] ? (@.shown_state == \"{state}\")')"
            ))
            .await;
        }
    };
    rows_are("needs_approval").await;
    let groups: serde_json::Value =
        serde_json::from_str(&site.out("devart campaign diff fix --json")?)?;
    assert_eq!(groups[0]["members"].as_array().map(Vec::len), Some(20));
    site.out(&format!("devart campaign approve fix {}", groups[0]["id"]))?;
    rows_are("on_branch").await;
    site.sh("devart campaign merge fix --yes")?.refused("");
    site.out("for it in ~/src/*; do cd $it; git merge -q $(git branch --list 'devart/*'); grep fixed code; done")?;
    rows_are("merged").await;
    Ok(())
}
