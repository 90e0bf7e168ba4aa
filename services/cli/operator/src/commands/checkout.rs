//! `devart checkout` and `devart task diff --patch`: a proposed change as a commit in the user's clone.
//!
//! The commit is built from the runner's patch, and counts only if it has the reviewed tree.

use std::io::Write;

use anyhow::{Context, Result, ensure};
use devart_core::coding::commit;
use reqwest::Method;
use serde::Deserialize;
use time::OffsetDateTime;
use uuid::Uuid;

use super::proposal;
use crate::git::{self, ask, git};
use crate::ids::GivenId;
use crate::remote::Remote;

/// The starts of the lines at which git would take the rest of a message for a diff, or for a mail.
const MARKERS: [&str; 4] = ["diff -", "---", "Index: ", "From "];

#[derive(Deserialize)]
struct Change {
    task_id: Uuid,
    patch_file_id: Option<Uuid>,
    parent: String,
    merge_commit: Option<String>,
    tree: String,
    title: String,
    commit_message: Option<String>,
    #[serde(with = "time::serde::rfc3339")]
    created_at: OffsetDateTime,
    issue: Conversation,
}

#[derive(Deserialize)]
struct Conversation {
    repository: String,
    branch: String,
}

/// Makes a branch, and leaves the working tree as it is.
///
/// # Errors
/// When the current folder is no clone of the repository, or the patch does not give the tree.
pub async fn run(id: &GivenId) -> Result<()> {
    let change = Change::rebuild(id).await?;
    let parents = Vec::from_iter([&change.parent].into_iter().chain(&change.merge_commit));
    let commit = change.commit(&parents, change.message())?;
    let first = format!(
        "review/{}",
        change.issue.branch.rsplit('/').next().unwrap_or_default()
    );
    let head = |name: &str| {
        ask(&[
            "rev-parse",
            "--quiet",
            "--verify",
            &format!("refs/heads/{name}"),
        ])
    };
    // An earlier branch may have the user's own commits.
    let mut names = [first.clone()]
        .into_iter()
        .chain((2..1000).map(|it| format!("{first}-{it}")));
    let name = names.find(|it| head(it).is_none_or(|it| it == commit));
    let name = name.with_context(|| format!("too many branches begin with {first}"))?;
    if head(&name).is_none() {
        git::text(&mut git(&["branch", &name, &commit]))?;
    }
    say!("{name}");
    warn!("This branch has the change. To work on it: git switch {name}");
    Ok(())
}

pub(super) async fn print_patch(id: &GivenId) -> Result<()> {
    let change = Change::rebuild(id).await?;
    let indented = |line: &str| match MARKERS.iter().any(|it| line.starts_with(it)) {
        true => format!(" {line}\n"),
        false => format!("{line}\n"),
    };
    let message = String::from_iter(change.message().lines().map(indented));
    let commit = change.commit(
        &[change.merge_commit.as_ref().unwrap_or(&change.parent)],
        &message,
    )?;
    let options = [
        "-1",
        "--stdout",
        "--binary",
        "--no-cover-letter",
        "--no-base",
        "--unified=3",
        "--no-relative",
        "--src-prefix=a/",
        "--dst-prefix=b/",
    ];
    let patch = git::bytes(git(&["format-patch"]).args(options).arg(commit), &[])?;
    if patch.contains(&b'\r') {
        warn!("note: it has CRLF line ends, which git am keeps only with --keep-cr");
    }
    Ok(std::io::stdout().write_all(&patch)?)
}

impl Change {
    /// Gets the newest change, and writes its tree into the clone.
    async fn rebuild(id: &GivenId) -> Result<Self> {
        let remote = Remote::to_read().await?;
        let it: Self = serde_json::from_value(proposal::newest(&remote, id).await?)?;
        let repository = &it.issue.repository;
        let directory = ask(&["rev-parse", "--absolute-git-dir"]);
        let directory =
            directory.with_context(|| format!("run this in a clone of {repository}"))?;
        for commit in [&it.parent].into_iter().chain(&it.merge_commit) {
            if ask(&["cat-file", "-e", commit]).is_none() {
                git::text(&mut git(&[
                    "fetch",
                    "--quiet",
                    "--no-tags",
                    "origin",
                    commit,
                ]))
                .with_context(|| {
                    format!("the commit {commit} is missing. Is this a clone of {repository}?")
                })?;
            }
        }
        let file = it.patch_file_id.context("the change has no patch")?;
        let url = format!("/api/tasks/{}/files/{file}", it.task_id);
        let response = remote.api().await?.follow(Method::GET, &url, None).await?;
        let patch = response
            .bytes()
            .await
            .context("the download was interrupted")?;
        let scratch = tempfile::tempdir()?;
        // In a subfolder of the working tree, git would skip the other folders' files.
        let indexed = |arguments: &[&str]| {
            let mut command = git(arguments);
            command
                .current_dir(&directory)
                .env("GIT_INDEX_FILE", scratch.path().join("index"));
            command
        };
        git::text(&mut indexed(&["read-tree", &it.parent]))?;
        git::bytes(
            &mut indexed(&["apply", "--cached", "--allow-empty", "--whitespace=nowarn"]),
            &patch,
        )?;
        let tree = git::text(&mut indexed(&["write-tree"]))?;
        ensure!(
            tree == it.tree,
            "the stored patch gives the tree {tree}, and not the proposed {}",
            it.tree
        );
        Ok(it)
    }

    fn message(&self) -> &str {
        self.commit_message.as_ref().unwrap_or(&self.title)
    }

    /// It equals the commit that the git bridge publishes, so that a user can merge both.
    fn commit(&self, parents: &[&String], message: &str) -> Result<String> {
        let text = commit::text(
            &self.tree,
            parents,
            self.created_at.unix_timestamp(),
            message,
        );
        let id = git::bytes(
            &mut git(&["hash-object", "-t", "commit", "-w", "--stdin"]),
            text.as_bytes(),
        )?;
        Ok(String::from_utf8(id)?.trim().to_owned())
    }
}
