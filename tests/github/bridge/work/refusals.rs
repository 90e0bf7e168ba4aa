//! Proposals that must not reach an approver or GitHub.

use anyhow::Result;
use serde_json::json;

use super::{Work, assert_has};
use crate::support::proposals::{Change, File};

const POINTER: &str = "version https://git-lfs.github.com/spec/v1\noid sha256:0\nsize 1\n";

/// Files, a falsification of their change, and the error.
type Case<'a> = (&'a [File<'a>], fn(&mut Change), &'a str);

#[tokio::test]
async fn a_false_or_unsupported_change_is_refused_with_its_cause() -> Result<()> {
    let work = Work::create().await?;
    let attributes = "*.psd filter=lfs -text\nplain.psd !filter\n";
    work.act(
        "push",
        json!({"files": {"art/.gitattributes": attributes, "big": POINTER}}),
    )?;
    work.git(&[
        "update-index",
        "--add",
        "--cacheinfo",
        "160000",
        &"1".repeat(40),
        "vendor",
    ])?;
    let commit = work.git(&[
        "commit-tree",
        &work.git(&["write-tree"])?,
        "-m",
        "Add a submodule",
    ])?;
    work.git(&["update-ref", "refs/heads/main", &commit])?;
    let file = |path| (path, "100644", &b"new\n"[..]);
    let hide_deletions = |it: &mut Change| it.files.retain(|it| it["blob"].is_string());
    let cases: [Case; 12] = [
        (
            &[file("a"), file("b")],
            |it| it.files.truncate(1),
            "must list every change",
        ),
        (
            &[file("a")],
            |it| it.blobs[49] = b'x',
            "does not match its id",
        ),
        (&[file("a")], |it| it.blobs.clear(), "has no content"),
        (
            &[file("a")],
            |it| it.blobs.truncate(50),
            "is not the output",
        ),
        (
            &[file("a")],
            |it| it.files.push(json!({"path": "src"})),
            "as in the parent",
        ),
        (&[file("src")], hide_deletions, "both a file and a folder"),
        (
            &[file("README.md/a/b")],
            hide_deletions,
            "both a file and a folder",
        ),
        (&[file("vendor")], |_| {}, "submodule"),
        (&[file("big")], |_| {}, "LFS"),
        (&[("a", "100644", POINTER.as_bytes())], |_| {}, "LFS"),
        (&[file("art/new/a.psd")], |_| {}, "LFS"),
        (
            &[file("a"), (".gitattributes", "100644", b"/a filter=lfs")],
            |_| {},
            "LFS",
        ),
    ];
    for (files, falsify, cause) in cases {
        let turn = work.new_issue().await?;
        let mut change = work.edit(&turn, files)?;
        falsify(&mut change);
        let proposal = work.outcome(&work.propose(&turn, &change).await?).await?;
        assert_has(&proposal["error"], cause);
        assert_eq!(proposal["issue"]["turns"][0]["status"], "FAILED");
    }
    assert_eq!(work.requests("POST /repos/acme/app/git"), 0);
    let turn = work.new_issue().await?;
    work.publish(
        &turn,
        &work.edit(&turn, &[file("a.psd"), file("art/plain.psd")])?,
    )
    .await?;
    Ok(())
}

#[tokio::test]
async fn the_default_branch_may_advance_but_a_removed_commit_does_not_return() -> Result<()> {
    let work = Work::create().await?;
    let first = work.new_issue().await?;
    work.act("push", json!({"files": {"secret": "hunter2"}}))?;
    work.publish(&first, &work.greeting(&first)?).await?;
    let second = work.new_issue().await?;
    work.git(&["update-ref", "refs/heads/main", &first.parent])?;
    let id = work.propose(&second, &work.greeting(&second)?).await?;
    assert_eq!(work.outcome(&id).await?["state"], "outdated");
    assert_eq!(work.head(&second), None);
    Ok(())
}
