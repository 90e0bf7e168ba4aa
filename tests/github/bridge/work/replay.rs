//! Each published tree has git's own id, and each diff turns the old file into the new one.

use std::process::Command;

use anyhow::{Context, Result};
use devart_common::run_as;
use serde_json::{Value, json};

use super::{Work, assert_has};
use crate::support::proposals::{APP, CLONE, Change, File, Turn};

impl Work {
    /// Publishes a change, checks its diff, and merges it. Returns the diff's files by path.
    async fn merge(&self, turn: &Turn, change: &Change) -> Result<Value> {
        let proposal = self.publish(turn, change).await?;
        let mut by_path = json!({});
        let mut paths = 0;
        for file in proposal["files"].as_array().context("no diff")? {
            let path = file["path"].as_str().context("no path")?;
            let text = |commit: &str, path: &str| {
                let blob = self.github.git_with_input(
                    APP,
                    &["cat-file", "blob", &format!("{commit}:{path}")],
                    b"",
                );
                String::from_utf8_lossy(&blob.unwrap_or_default()).replace('\0', "\u{2400}")
            };
            if file["omitted"].is_null() {
                let old = text(&turn.parent, file["previous_path"].as_str().unwrap_or(path));
                let patched = apply(&old, file["patch"].as_str().unwrap_or_default())?;
                assert!(patched == text(&turn.branch, path), "{file}");
            }
            paths += 1 + usize::from(file["status"] == "renamed");
            by_path[path] = file.clone();
        }
        assert_eq!(paths, change.files.len());
        self.git(&["update-ref", "refs/heads/main", &turn.branch])?;
        Ok(by_path)
    }

    async fn merge_files(&self, files: &[File<'_>]) -> Result<Value> {
        let turn = self.new_issue().await?;
        self.merge(&turn, &self.edit(&turn, files)?).await
    }
}

/// Applies unified hunks exactly at their line numbers.
fn apply(old: &str, patch: &str) -> Result<String> {
    let old = Vec::from_iter(old.split_inclusive('\n'));
    let (mut new, mut position) = (Vec::<&str>::new(), 0);
    let mut lines = patch.split_inclusive('\n').peekable();
    while let Some(line) = lines.next() {
        let lacks_newline = lines.next_if(|it| it.starts_with('\\')).is_some();
        let (sign, text) = line[..line.len() - usize::from(lacks_newline)].split_at(1);
        if sign == "@" {
            let numbers = Vec::from_iter(text.split(['-', '+', ',']));
            let start = numbers[1].parse::<usize>()?.saturating_sub(1);
            new.extend(&old[position..start]);
            assert_eq!(
                numbers[3].parse::<usize>()?.saturating_sub(1),
                new.len(),
                "{line}"
            );
            position = start;
            continue;
        }
        if sign != "+" {
            assert_eq!(old[position], text);
            position += 1;
        }
        new.extend((sign != "-").then_some(text));
    }
    Ok(new.concat() + &old[position..].concat())
}

/// Runs git in this repository.
fn own(arguments: &str) -> Result<String> {
    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
    run_as::run(
        Command::new("git")
            .current_dir(root)
            .args(arguments.split(' ')),
    )
}

/// Replays the last commits of one folder of this repository, or as many as a shallow clone has.
/// The newest `skipped` commits are left out.
async fn replay(count: usize, skipped: usize, folder: &str) -> Result<()> {
    let work = Work::create().await?;
    let clone = work
        .github
        .git(CLONE, &["rev-parse", "--absolute-git-dir"])?;
    let objects = own("rev-parse --path-format=absolute --git-path objects")?;
    std::fs::write(format!("{clone}/objects/info/alternates"), objects)?;
    let mut published = 0;
    for commit in own(&format!(
        "rev-list --first-parent --reverse -{count} --skip={skipped} HEAD -- ./{folder}"
    ))?
    .lines()
    {
        let tree = own(&format!("rev-parse {commit}:{folder}"))?
            .trim()
            .to_owned();
        let (turn, change) = (
            work.new_issue().await?,
            work.change(&work.tree_of("main")?, &tree)?,
        );
        let is_workflow = |it: &Value| {
            it["path"]
                .as_str()
                .is_some_and(|it| it.starts_with(".github/workflows/"))
        };
        if change.files.len() <= 500 && !change.files.iter().any(is_workflow) {
            work.merge(&turn, &change)
                .await
                .with_context(|| commit.to_owned())?;
            published += 1;
            continue;
        }
        // devart refuses such a change, so a user pushes it.
        work.read(&format!("devart.cancel_task('{}')", turn.claim.task_id))
            .await?;
        work.copy(CLONE, APP, &tree)?;
        let pushed = work.git(&["commit-tree", &tree, "-p", "main", "-m", commit])?;
        work.git(&["update-ref", "refs/heads/main", &pushed])?;
    }
    println!("published {published} commits");
    assert!(published > 0, "this test needs a clone with history");
    Ok(())
}

#[tokio::test]
async fn commits_of_this_repository_are_published_exactly() -> Result<()> {
    replay(4, 0, "services/github").await
}

#[tokio::test]
async fn full_size_history_is_published_exactly() -> Result<()> {
    // The whole history can outlast a test's database. A part's first commit is its starting point.
    let commits: usize = own("rev-list --first-parent --count HEAD")?
        .trim()
        .parse()?;
    for skipped in (0..commits.clamp(2, 216) - 1).step_by(15) {
        replay(16, skipped, "").await?;
    }
    Ok(())
}

#[tokio::test]
async fn unusual_files_are_published_exactly_and_no_text_is_hidden() -> Result<()> {
    let work = Work::create().await?;
    let long = format!("{}\n", "long ".repeat(200)).repeat(1100);
    let diff = work
        .merge_files(&[
            (".gitattributes", "100644", b"* -diff text=auto\n"),
            ("crlf", "100644", b"a\r\nb\rc\r\nno end"),
            ("latin1", "100644", b"caf\xe9\n"),
            ("bom", "100644", b"\xef\xbb\xbfa\n"),
            ("empty", "100644", b""),
            ("image", "100644", b"\x89PNG\0\0\x01\xff"),
            (
                "nul.js",
                "100755",
                b"/* \0 */ console.log('must be seen');\n",
            ),
            ("link", "120000", b"../outside"),
            ("long", "100644", long.as_bytes()),
            ("src.a", "100644", b"sorts before the folder"),
            ("src-b/x/y", "100644", b"deep"),
            ("-\"q\" \\ %2F#?*/\u{65e5}e\u{301}\t\n ", "100644", b"name"),
        ])
        .await?;
    assert_eq!(diff["image"]["omitted"], "binary");
    assert_eq!(diff["long"]["additions"], 1100);
    assert_has(&diff["nul.js"]["patch"], "must be seen");
    let diff = work
        .merge_files(&[
            ("crlf", "100644", b"a\nb\rc\r\nno end\n"),
            ("latin1", "100644", b"caf\xe8\n"),
            ("bom", "100755", b"\xef\xbb\xbfa\n"),
            ("image", "0", b""),
            ("moved", "100644", b"\x89PNG\0\0\x01\xff"),
            ("link", "100644", b"../outside"),
            ("long", "0", b""),
            ("src-b/x/y", "0", b""),
            ("src", "100644", b"was a folder"),
            ("README.md/a/b", "100644", b"was a file"),
        ])
        .await?;
    assert_eq!(diff["moved"]["previous_path"], "image");
    assert_eq!(diff["bom"]["old_mode"], "100644");
    assert_eq!(diff["latin1"]["additions"], 1);
    assert_eq!(diff["long"]["deletions"], 1100);
    assert_eq!(diff["long"]["omitted"], "too_large");
    let turn = work.new_issue().await?;
    let utf16 = work.edit(&turn, &[("a.ps1", "100644", b"\xff\xfed\0i\0r\0\n\0")])?;
    assert_has(
        &work.publish(&turn, &utf16).await?["files"][0]["patch"],
        "dir",
    );
    Ok(())
}

#[tokio::test]
async fn a_moved_file_shows_its_edit_and_other_encodings_are_marked() -> Result<()> {
    let work = Work::create().await?;
    let lines = |from: u32| String::from_iter((from..from + 300).map(|it| format!("{it}\n")));
    work.merge_files(&[
        ("alike", "100644", lines(1100).as_bytes()),
        ("old", "100644", lines(1000).as_bytes()),
        ("image", "100644", b"\x89PNG\0\0\x01\xff"),
    ])
    .await?;
    let edited = lines(1000).replace("1150", "edit");
    let diff = work
        .merge_files(&[
            ("alike", "0", b""),
            ("old", "0", b""),
            ("new", "100755", edited.as_bytes()),
            ("other", "100644", lines(1260).as_bytes()),
            ("latin1", "100644", b"caf\xe9\n"),
        ])
        .await?;
    let keys = [
        "previous_path",
        "additions",
        "deletions",
        "is_not_utf8",
        "was_binary",
    ];
    let facts = |file: &Value| Value::from_iter(keys.map(|it| file[it].clone()));
    assert_eq!(facts(&diff["new"]), json!(["old", 1, 1, false, false]));
    assert_eq!(facts(&diff["other"]), json!([null, 300, 0, false, false]));
    assert_eq!(facts(&diff["latin1"]), json!([null, 1, 0, true, false]));
    assert_eq!(diff["new"]["blob"], work.git(&["rev-parse", "main:new"])?);
    let turn = work.new_issue().await?;
    let text = work.edit(&turn, &[("image", "100644", b"text\n")])?;
    let proposal = work.publish(&turn, &text).await?;
    assert_eq!(
        facts(&proposal["files"][0]),
        json!([null, 1, 0, false, true])
    );
    Ok(())
}

/// Publishes text files, and returns the number of writes to GitHub.
async fn writes_for(count: usize, lines: usize) -> Result<usize> {
    let work = Work::create().await?;
    let texts = Vec::from_iter((0..count).map(|it| {
        (
            format!("{}/{it}", it % 9),
            format!("{it:99}\n").repeat(lines),
        )
    }));
    let files = Vec::from_iter(
        texts
            .iter()
            .map(|(path, it)| (&path[..], "100644", it.as_bytes())),
    );
    let turn = work.new_issue().await?;
    let before = work.writes();
    work.publish(&turn, &work.edit(&turn, &files)?).await?;
    Ok(work.writes() - before)
}

#[tokio::test]
async fn a_hundred_text_files_take_fewer_than_ten_writes() -> Result<()> {
    assert!(writes_for(100, 260).await? < 10);
    Ok(())
}

#[tokio::test]
async fn full_size_proposal_at_the_limits_is_published() -> Result<()> {
    assert!(writes_for(500, 419).await? < 30);
    Ok(())
}
