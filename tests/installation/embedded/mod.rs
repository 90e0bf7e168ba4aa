//! The archive of the embedded installation, in the hands of an ordinary user.

mod first_diff;
mod interruptions;

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use anyhow::Result;
use devart_common::run_as::{self, ServerUser};
use tempfile::TempDir;

use crate::support::cli::{self, Ran};
use crate::support::gateway::{MockProvider, PROVIDER_KEY};
use crate::support::program;

const DATA: &str = "~/.local/share/devart";
/// Takes the place of Codex. It calls the model once, and waits while the prompt's gate is closed.
const CODEX: &str = r#"#!/bin/sh
    set -e
    prompt=$(cat)
    curl -fsS "$OPENAI_BASE_URL/responses" -H "Authorization: Bearer $OPENAI_API_KEY" \
        --json '{"model": "gpt-6.1-terra", "input": "Hi", "max_output_tokens": 50}' >/dev/null
    case $prompt in *Slowly*) echo Thinking. >&2; until [ -e "$GATE" ]; do sleep 0.1; done; esac
    case $prompt in *Explain*) echo '# In cents.' >>shop.py; esac
    sed -i s/1.005/1.01/ shop.py; echo 'Totals are rounded.'"#;
const SHOP: &str = r#"git config --global user.name Ada; git config --global user.email ada@example.org
    git init -qb main ~/shop; cd ~/shop; echo 'TOTAL = 1.005' >shop.py; echo __pycache__ >.gitignore
    printf 'import unittest, shop\nclass T(unittest.TestCase):\n    def test_it(self): assert shop.TOTAL\n' >test_shop.py
    mkdir .github; printf 'verify:\n  tests: python3 -m unittest -v\n' >.github/devart.yml
    git add -A; git commit -qm Begin"#;

/// A user with a repository, a coding agent, a key and the unpacked archive.
struct Newcomer {
    root: TempDir,
    user: ServerUser,
    provider: MockProvider,
}

impl Newcomer {
    async fn new() -> Result<Self> {
        let (root, user) = (tempfile::tempdir()?, ServerUser::for_server("nobody")?);
        std::fs::set_permissions(&root, Permissions::from_mode(0o755))?;
        let built = program::path("devart")?;
        let mut pack = Command::new(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../services/deploy/packages/archive"
        ));
        pack.arg(root.path().join("devart"))
            .args(["api", "gateway", "realtime", "git"]);
        pack.env("DIST_PROFILE", "dev")
            .envs(built.ancestors().nth(2).map(|it| ("CARGO_TARGET_DIR", it)));
        run_as::run(&mut pack)?;
        let codex = root.path().join("agent/codex");
        std::fs::create_dir(root.path().join("agent"))?;
        std::fs::write(&codex, CODEX)?;
        std::fs::set_permissions(codex, Permissions::from_mode(0o755))?;
        user.make_dir(&root.path().join(Self::home()), 0o755)?;
        let provider = MockProvider::start(0).await?;
        let it = Self {
            root,
            user,
            provider,
        };
        it.sh(SHOP)?.ok();
        Ok(it)
    }

    /// It has a space, and is too long for a Unix socket.
    fn home() -> String {
        format!("my home{}", "e".repeat(100))
    }

    /// A script in `~/shop`, without a locale. `typing KEYS COMMAND` runs a command on a terminal.
    fn shell(&self, script: &str) -> Command {
        let root = self.root.path();
        let typing =
            r#"typing() { printf "$1" | script -qec "$2" /dev/null; }; cd ~/shop 2>/dev/null || :"#;
        let mut bash = self.user.command("bash");
        bash.args(["-ec", &format!("{typing}\n{script}")])
            .stdin(std::process::Stdio::null())
            .env_remove("LC_ALL");
        bash.env("HOME", root.join(Self::home()))
            .env(
                "PATH",
                format!("{0}/devart/bin:{0}/agent:/usr/bin:/bin", root.display()),
            )
            .env("SHELL", "/bin/sh")
            .env("OPENAI_API_KEY", PROVIDER_KEY)
            .env("OPENAI_BASE_URL", &self.provider.url)
            .env(
                "DATABASE_URL",
                "postgres://the-shop@127.0.0.1:1/of_the_application",
            );
        bash
    }

    fn sh(&self, script: &str) -> Result<Ran> {
        tokio::task::block_in_place(|| cli::run(&mut self.shell(script)))
    }

    fn out(&self, script: &str) -> Result<String> {
        Ok(self.sh(script)?.ok().stdout)
    }
}

impl Drop for Newcomer {
    fn drop(&mut self) {
        let _ = self.shell("devart down").output();
    }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in {text}");
    }
}
