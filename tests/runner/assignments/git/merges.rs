//! devart finds a branch's merge in the forms in which users make it, and invents none.

use anyhow::Result;

use super::{Site, assert_has};

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_merge_a_squash_and_a_rebase_count_also_after_later_edits() -> Result<()> {
    let site = Site::with_folder().await?;
    let _runner = site.start_agent("")?;
    for (word, merge) in [
        ("merged", "git merge -q --no-ff -m Merge $branch"),
        (
            "squashed",
            "git merge -q --squash $branch; git commit -qm Squash; git branch -qD $branch",
        ),
        ("rebased", "git cherry-pick $branch"),
    ] {
        let (id, branch) = site.publish(&format!("'Please add {word}'")).await?;
        site.sql(&format!(
            "select devart.create_task('{word}', depends_on => '{{{id}}}')"
        ))?;
        // The bridge must first see the base after the later edit.
        site.out(&format!(
            "branch={branch}; git switch -qc next; echo {word} >other; git add other; git commit -qm Other
             {}; sed -i 's/add {word}/& and edited/' code; git commit -qam Edit
             git switch -q main; git merge -q next; git branch -qd next; {}",
            merge.trim_end_matches("; git branch -qD $branch"),
            if merge.contains("-qD") { "git branch -qD $branch" } else { "" },
        ))?;
        site.until_shown(&id, "merged").await;
        site.until(&format!(
            "select status = 'TODO' from devart.tasks where title = '{word}'"
        ))
        .await;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_conflict_a_deleted_branch_and_a_moved_folder_are_no_merge() -> Result<()> {
    let site = Site::with_folder().await?;
    let _runner = site.start_agent("")?;
    let (id, branch) = site.publish("'Please add four'").await?;
    site.out("sed -i s/bug/mended/ code; git commit -qam Mend")?;
    assert_eq!(
        site.until_shown(&id, "conflict").await["next_action"],
        "update"
    );
    site.out("git reset -q --hard HEAD^")?;
    site.until_shown(&id, "on_branch").await;

    site.out("mv .git ~/away")?;
    let lost = site.until_shown(&id, "needs_attention").await;
    assert_has(&lost["needs_attention"].to_string(), &["shop"]);
    let unpaid = site.out("devart assign Again --repo local/shop")?;
    site.until_assignment(&unpaid, "FAILED").await;
    assert_has(
        &site.until_shown(&unpaid, "failed").await["error"].to_string(),
        &["shop"],
    );
    site.out("mv ~/away .git")?;
    site.until_shown(&id, "on_branch").await;
    site.sh("devart repo remove local/shop")?
        .refused("open assignments");

    site.out(&format!("git branch -qD {branch}"))?;
    assert_has(
        &site.until_shown(&id, "branch_gone").await["error"].to_string(),
        &["campaign settle"],
    );
    site.out(&format!("devart campaign settle {id} merged"))?;
    site.until_shown(&id, "merged").await;

    let (id, _) = site.publish("'Please add five'").await?;
    site.out(&format!("devart campaign close {id} --yes"))?;
    site.until("select bool_and(pull_state <> 'open') from devart_private.coding_conversations")
        .await;
    assert_eq!(site.out("git branch --list 'devart/*'")?, "");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn similar_lines_elsewhere_and_a_dropped_commit_are_no_merge() -> Result<()> {
    let site = Site::with_folder().await?;
    site.home.write(
        "bridge/.gitconfig",
        "[push]\npushOption = ci.skip\nrecurseSubmodules = only\n",
    )?;
    site.home.write("agent/run", "sed -i s/256M/512M/ limits")?;
    let _runner = site.start_agent("")?;
    site.out("for it in 256M 512M; do seq 4; echo $it; seq 4; done >limits; git add limits; git commit -qm Limits")?;
    let (id, branch) = site.publish("Raise").await?;
    site.out("sed -i s/256M/128M/ limits; git commit -qam Lower")?;
    site.until_shown(&id, "conflict").await;
    site.out(&format!("git branch -qf {branch} main"))?;
    site.until_shown(&id, "branch_gone").await;
    Ok(())
}
