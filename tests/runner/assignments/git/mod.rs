//! Folders and plain remotes, with real git and no mock of a host.

mod crashes;
mod folders;
mod gitea;
mod merges;
mod remotes;

use anyhow::{Context, Result};
use serde_json::Value;
use tokio::process::{Child, Command};

use super::{Site, assert_has};
use crate::support::cli::Folder;
use crate::support::cluster::DATABASE;
use crate::support::program;
use crate::support::wait::eventually;

const IDENTITY: &str =
    "[user]\nname = Ada\nemail = ada@example.org\n[init]\ndefaultBranch = main\n";
/// Makes the current folder a repository whose file `code` has a bug.
const CREATE: &str = r"git init -q; mkdir -p .github; printf 'one\nbug\nthree\n' >code
    printf 'verify:\n  tests: grep -q one code\n' >.github/devart.yml; echo .env >.gitignore
    git add -A; git commit -qm Begin";
/// An agent that appends the last "add WORD" of its prompt to `code`.
const AGENT: &str = r#"sed -i s/bug/fixed/ code; grep -o -E 'add (four|five|six|merged|squashed|rebased)' "$DEVART_PROMPT_FILE" | tail -1 >>code"#;

pub(super) struct Bridge {
    process: Child,
    hosts: String,
}

impl Site {
    /// The bridge may use the folders `shop` and `src` in `home`, and these hosts.
    async fn for_git(hosts: &str) -> Result<Self> {
        let mut site = Self::without_bridge(Folder::new()?, "/bin".as_ref()).await?;
        site.home.write(".gitconfig", IDENTITY)?;
        site.home.write("agent/run", AGENT)?;
        site.start_git_bridge(hosts)?;
        site.out(&format!("mkdir ~/src; {CREATE}"))?;
        site.until("select devart_private.setting('outbox_topics') ?& '{git.check,git.checkout}'")
            .await;
        Ok(site)
    }

    /// With `shop` as `local/shop`, and a rule for every repository.
    async fn with_folder() -> Result<Self> {
        let site = Self::for_git("").await?;
        site.out("devart repo add .")?;
        site.allow_all()?;
        Ok(site)
    }

    fn allow_all(&self) -> Result<()> {
        self.out("devart repo rules set '*' --event work --capability coding --assignable")
            .map(drop)
    }

    fn start_git_bridge(&mut self, hosts: &str) -> Result<()> {
        let path = |name| self.home.path(name);
        let log = std::fs::File::options()
            .create(true)
            .append(true)
            .open(path("bridge.log"))?;
        let process = Command::new(program::path("devart-git")?)
            .env(
                "BRIDGE_DATABASE_URL",
                self.postgres.bridge_url("git", DATABASE),
            )
            .env("BRIDGE_BIND", &self.bridge_bind)
            .env(
                "GIT_BRIDGE_FOLDERS",
                format!("{},{}", path("shop"), path("src")),
            )
            .env("GIT_BRIDGE_HOSTS", hosts)
            .env("GIT_BRIDGE_CACHE", path("mirrors"))
            .env(
                "GIT_BRIDGE_INTERVAL_MS",
                if hosts.is_empty() { "300" } else { "40" },
            )
            .env("GIT_BRIDGE_TIMEOUT_MS", "10000")
            .env("OUTBOX_RETRY_BASE_MS", "100")
            .env("HOME", path("bridge"))
            .env_remove("GIT_CONFIG_GLOBAL")
            .env("no_proxy", "*")
            .env("RUST_LOG", "info")
            .stdout(log.try_clone()?)
            .stderr(log)
            .kill_on_drop(true)
            .spawn()
            .context("starting devart-git")?;
        let hosts = hosts.to_owned();
        self.git_bridge = Some(Bridge { process, hosts });
        Ok(())
    }

    /// What a script prints, which must succeed.
    fn out(&self, script: &str) -> Result<String> {
        Ok(self.sh(script)?.ok().stdout.trim().to_owned())
    }

    /// Waits for an assignment's `shown_state`.
    async fn until_shown(&self, id: &str, state: &str) -> Value {
        eventually(&format!("{id} is {state}"), async || {
            self.until("select true").await;
            let it = self.assignment(id).ok()?;
            assert!(it["status"] != "FAILED" || state == "failed", "{it}");
            (it["shown_state"] == state).then_some(it)
        })
        .await
    }

    /// Takes a prompt to its branch, and returns the assignment's id and that branch.
    async fn publish(&self, arguments: &str) -> Result<(String, String)> {
        let id = self.out(&format!("devart assign {arguments}"))?;
        self.until_shown(&id, "needs_approval").await;
        self.approve_all()?;
        let branch = self.until_shown(&id, "on_branch").await["branch"].take();
        Ok((id, serde_json::from_value(branch)?))
    }
}
