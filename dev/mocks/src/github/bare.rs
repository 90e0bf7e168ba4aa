//! A real bare repository, so that git itself computes and checks every id.

use std::io::{Seek, Write};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

pub const NO_OBJECT: &str = "0000000000000000000000000000000000000000";

pub struct Bare(TempDir);

impl Bare {
    pub fn create() -> Result<Self> {
        let bare = Self(TempDir::with_prefix("devart-github-")?);
        bare.git(&["init", "--bare", "--template=", "--initial-branch=main"])?;
        bare.git(&["config", "uploadpack.allowAnySHA1InWant", "true"])?;
        bare.git(&["config", "uploadpack.allowFilter", "true"])?;
        Ok(bare)
    }

    /// git in this repository, without the user's configuration.
    pub fn command(&self) -> Command {
        let mut git = Command::new("git");
        git.env_clear()
            .envs(std::env::var_os("PATH").map(|it| ("PATH", it)));
        git.env("GIT_CONFIG_NOSYSTEM", "1")
            .env("GIT_DIR", self.0.path());
        git.args([
            "-c",
            "user.name=GitHub",
            "-c",
            "user.email=noreply@github.example",
        ]);
        git.current_dir(self.0.path());
        git
    }

    pub fn run(&self, arguments: &[&str], input: &[u8]) -> Result<Vec<u8>> {
        let output = self
            .command()
            .args(arguments)
            .stdin(file_with(input)?)
            .output();
        let output = output.context("the GitHub mock needs git")?;
        ensure!(output.status.success(), "{}", text(&output.stderr));
        Ok(output.stdout)
    }

    pub fn git(&self, arguments: &[&str]) -> Result<String> {
        Ok(text(&self.run(arguments, b"")?))
    }

    pub fn head(&self, branch: &str) -> Option<String> {
        self.git(&[
            "show-ref",
            "--verify",
            "--hash",
            &format!("refs/heads/{branch}"),
        ])
        .ok()
    }

    pub fn is_ancestor(&self, older: &str, newer: &str) -> bool {
        self.git(&["merge-base", "--is-ancestor", "--", older, newer])
            .is_ok()
    }

    /// The merged tree, or `None` after a conflict.
    pub fn merge(&self, base: &str, head: &str) -> Result<Option<String>> {
        let output = self
            .command()
            .args(["merge-tree", "--write-tree", base, head])
            .output()?;
        ensure!(
            !output.stdout.is_empty(),
            "cannot merge (the mock needs git 2.38): {}",
            text(&output.stderr)
        );
        Ok(output.status.success().then(|| text(&output.stdout)))
    }

    pub fn differ_in_workflows(&self, from: &str, to: &str) -> bool {
        let listed = self.git(&[
            "diff-tree",
            "-r",
            "--end-of-options",
            from,
            to,
            "--",
            ".github/workflows",
        ]);
        listed.is_ok_and(|it| !it.is_empty())
    }

    pub fn write_blob(&self, content: &[u8]) -> Result<String> {
        Ok(text(&self.run(&["hash-object", "-w", "--stdin"], content)?))
    }

    /// Applies entries of path, mode and blob to a tree. An entry without a blob deletes its file.
    pub fn write_tree(
        &self,
        base: Option<&str>,
        entries: &[(&str, &str, Option<String>)],
    ) -> Result<String> {
        self.git(&["read-tree", base.unwrap_or("--empty")])?;
        let known = self.run(&["ls-files", "-z"], b"")?;
        let mut input = String::new();
        for (path, mode, blob) in entries {
            let is_malformed = path
                .split('/')
                .any(|it| matches!(it, "" | "." | ".." | ".git"));
            ensure!(
                !is_malformed,
                "tree.path contains a malformed path component"
            );
            let exists = || known.split(|it| *it == 0).any(|it| it == path.as_bytes());
            ensure!(blob.is_some() || exists(), "GitRPC::BadObjectState");
            input += &match blob {
                Some(blob) => format!("{mode} {blob}\t{path}\0"),
                None => format!("0 {NO_OBJECT}\t{path}\0"),
            };
        }
        self.run(&["update-index", "-z", "--index-info"], input.as_bytes())?;
        self.git(&["write-tree"])
    }

    pub fn write_commit(&self, tree: &str, parent: Option<&str>, message: &str) -> Result<String> {
        if let Some(parent) = parent {
            return self.git(&["commit-tree", tree, "-m", message, "-p", parent]);
        }
        // With a fixed date, the demo can create the same first commit after a restart.
        let user = "GitHub <noreply@github.example> 1767225600 +0000";
        let commit = format!("tree {tree}\nauthor {user}\ncommitter {user}\n\n{message}\n");
        let arguments = ["hash-object", "-t", "commit", "-w", "--stdin"];
        Ok(text(&self.run(&arguments, commit.as_bytes())?))
    }
}

/// Standard input that, unlike a pipe, cannot block its writer.
pub fn file_with(content: &[u8]) -> std::io::Result<std::fs::File> {
    let mut file = tempfile::tempfile()?;
    file.write_all(content)?;
    file.rewind()?;
    Ok(file)
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).trim().to_owned()
}
