//! From a prompt to a merge, with the real programs, the GitHub mock and only a token.

mod campaign;
mod crashes;
mod evidence;
mod git;
mod goals;
mod guide;
mod merges;
pub mod readme;
mod scripts;
mod trials;
mod verdicts;

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result};
use devart_mocks::github::StandIn;
use devart_stack::ports;
use serde_json::{Value, json};

use crate::support::api::Api;
use crate::support::cli::{self, Folder, Ran};
use crate::support::cluster::{self, DATABASE, Own};
use crate::support::gateway::{Gateway, MockProvider, PROVIDER_KEY};
use crate::support::github_bridge::{GithubBridge, HURRY, ONLY_TOKEN};
use crate::support::program;
use crate::support::wait::eventually;

const REPOSITORY: &str = "acme/shop";
/// The start of an agent's script.
const CALL_MODEL: &str = r#"curl -fsS "$OPENAI_BASE_URL/responses" \
    -H "Authorization: Bearer $OPENAI_API_KEY" \
    --json '{"model": "gpt-6.1-terra", "input": "Hi", "max_output_tokens": 50}' >/dev/null"#;

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in {text}");
    }
}

/// An installation that has the keys and nothing else, on a Postgres that a test may kill.
pub struct Site {
    bridge: Option<GithubBridge>,
    bridge_bind: String,
    git_bridge: Option<git::Bridge>,
    api: Api,
    _gateway: Gateway,
    provider: MockProvider,
    pub github: StandIn,
    pub home: Folder,
    path: String,
    postgres: Own,
}

impl Site {
    /// The user's clone, with these files, is `shop` in `home`. `programs` is added to `PATH`.
    pub async fn start(home: Folder, programs: &Path, files: Value) -> Result<Self> {
        let mut site = Self::without_bridge(home, programs).await?;
        site.start_bridge()?;
        site.push_and_clone(files)?;
        site.until("select credential = 'token' from devart_private.github_bridge")
            .await;
        site.until("select devart_private.setting('outbox_topics') ? 'github.checkout'")
            .await;
        Ok(site)
    }

    /// The API expects the bridge of either host at `bridge_bind`.
    async fn without_bridge(home: Folder, programs: &Path) -> Result<Self> {
        let (postgres, provider) = (cluster::durable().await?, MockProvider::start(0).await?);
        let openai = [
            ("GATEWAY_PROVIDER_OPENAI_URL", provider.url.as_str()),
            ("GATEWAY_PROVIDER_OPENAI_KEY", PROVIDER_KEY),
        ];
        let gateway =
            Gateway::start_at(&postgres.gateway_url(DATABASE), &provider.url, &openai).await?;
        let bridge_bind = format!("127.0.0.1:{}", ports::any_free()?);
        let bridge_url = format!("http://{bridge_bind}");
        let variables = [
            ("GATEWAY_URL", gateway.url.as_str()),
            ("API_GITHUB_BRIDGE_URL", &bridge_url),
            ("API_GIT_BRIDGE_URL", &bridge_url),
            ("GITHUB_WEBHOOK_SECRET", ""),
        ];
        let devart = program::path("devart")?;
        let folders = [&devart, Path::new(env!("CARGO"))].map(Path::parent);
        let folders = folders.into_iter().flatten().chain([programs]);
        let site = Self {
            bridge: None,
            git_bridge: None,
            bridge_bind,
            api: Api::start_with(&postgres.authenticator_url(DATABASE), &variables).await?,
            _gateway: gateway,
            provider,
            github: StandIn::start().await?,
            home,
            path: folders
                .map(|it| format!("{}:", it.display()))
                .collect::<String>()
                + "/usr/bin:/bin",
            postgres,
        };
        let record = cli::clone_record(&site.postgres.url(DATABASE), &site.api);
        site.home.write("devart/.devart/env", record)?;
        std::fs::create_dir(site.home.path("shop"))?;
        site.sql("select devart_private.put_user('ada@example.org', null, 'admin')")?;
        Ok(site)
    }

    fn start_bridge(&mut self) -> Result<()> {
        let own = [
            ("BRIDGE_BIND", self.bridge_bind.as_str()),
            ("GITHUB_PULLS_INTERVAL_MS", "200"),
            ("GITHUB_REPOSITORIES_INTERVAL_MS", "1000"),
            ("RUST_LOG", "warn"),
        ];
        let database = self.postgres.bridge_url("github", DATABASE);
        let variables = [&ONLY_TOKEN[..], &own].concat();
        self.bridge = Some(GithubBridge::launch(
            &database,
            &self.github.url(),
            &variables,
        )?);
        Ok(())
    }

    fn push_and_clone(&self, files: Value) -> Result<()> {
        self.github
            .act(json!({"action": "push", "repository": REPOSITORY, "files": files}))?;
        let hosted = self.git("rev-parse --absolute-git-dir")?;
        let (owner, name) = REPOSITORY.split_once('/').unwrap_or_default();
        self.sh(&format!(
            "git clone -q {hosted} .; git remote set-url origin work:team/{name}.git
             git config url.git@github.com:{owner}/.insteadOf work:team/"
        ))?
        .ok();
        Ok(())
    }

    /// A script in the user's clone and activated shell.
    pub fn shell(&self, script: &str) -> Command {
        let mut bash = Command::new("bash");
        bash.args(["-ec", script])
            .current_dir(self.home.path("shop"))
            .stdin(Stdio::null())
            .env_clear()
            .envs(["HOME", "TMPDIR"].map(|it| (it, self.home.path(""))))
            .env("PATH", &self.path)
            .env("DEVART_ROOT", self.home.path("devart"))
            .env("DATABASE_URL", self.postgres.url(DATABASE))
            .env("DEVART_API_URL", &self.api.url);
        bash
    }

    /// The mocks must go on serving meanwhile, so the test needs several threads.
    pub fn sh(&self, script: &str) -> Result<Ran> {
        tokio::task::block_in_place(|| cli::run(&mut self.shell(script)))
    }

    fn start_runner(&self, command: &str) -> Result<tokio::process::Child> {
        let mut runner = tokio::process::Command::from(self.shell(&format!("exec {command}")));
        Ok(runner.kill_on_drop(true).spawn()?)
    }

    /// A runner without an agent. The toolchains are this user's, but the cache is the test's.
    pub fn start_with_toolchains(&self, options: &str) -> Result<tokio::process::Child> {
        let mut runner = tokio::process::Command::new(program::path("devart")?);
        runner.args("agent run --capability coding --allow-untrusted --concurrency 2".split(' '));
        runner
            .args(options.split_whitespace())
            .env("DEVART_ROOT", self.home.path("devart"))
            .env("DATABASE_URL", self.postgres.url(DATABASE))
            .env("DEVART_API_URL", &self.api.url)
            .envs(["XDG_CACHE_HOME", "XDG_CONFIG_HOME"].map(|it| (it, self.home.path(it))));
        Ok(runner.kill_on_drop(true).spawn()?)
    }

    /// Adds the model, and a rule with these further options.
    pub fn allow_assignments(&self, options: &str) -> Result<()> {
        self.sh(&format!(
            "devart model add gpt-6.1-terra --provider openai --budget 20/day
             devart github rules set 'acme/*' --event work --capability coding --assignable {options}"
        ))?
        .ok();
        Ok(())
    }

    /// A runner of the script `agent/run` in `home`.
    fn start_agent(&self, options: &str) -> Result<tokio::process::Child> {
        let mount = match options.contains("--no-sandbox") {
            true => "",
            false => "--mount ~/agent",
        };
        self.start_runner(&format!(
            "devart agent run --capability coding --allow-untrusted {options} {mount} \
             -- sh -e ~/agent/run >>~/runner.log 2>&1"
        ))
    }

    /// The leases of a killed runner would otherwise have to run out.
    async fn expire_leases(&self) {
        let expire = "update devart.tasks set lease_expires_at = now() - interval '1 hour'
            where status = 'IN_PROGRESS' returning false";
        self.until(&format!("with e as ({expire}) select count(*) = 0 from e"))
            .await;
    }

    fn approve_all(&self) -> Result<()> {
        let approve = "select devart.decide_approval(id, 'approve') from devart.approvals
            where status = 'PENDING'";
        self.sql(approve).map(drop)
    }

    pub fn sql(&self, sql: &str) -> Result<String> {
        Ok(self.postgres.psql(DATABASE, sql)?.trim().to_owned())
    }

    /// Waits for a condition, and skips the delays of requeued turns meanwhile.
    pub async fn until(&self, condition: &str) {
        let due = "update devart.tasks set run_at = now() where status = 'SCHEDULED'";
        eventually(condition, async || {
            let _ = self.sql(due);
            (self.sql(condition).ok()? == "t").then_some(())
        })
        .await;
    }

    /// Like [`Self::until`], and skips the five minutes after each push and each merge too.
    async fn hurry_until(&self, condition: &str) {
        eventually(condition, async || {
            self.sql(HURRY).ok()?;
            self.until("select true").await;
            (self.sql(condition).ok()? == "t").then_some(())
        })
        .await;
    }

    fn git(&self, line: &str) -> Result<String> {
        self.github
            .git(REPOSITORY, &Vec::from_iter(line.split(' ')))
    }

    fn pull_requests(&self) -> usize {
        let seen = self.github.seen();
        let all = seen.as_object().into_iter().flatten();
        all.filter(|it| it.1["issue"]["branch"].is_string()).count()
    }

    /// Merges without a webhook.
    fn merge(&self, id: &str) -> Result<()> {
        let number = self.assignment(id)?["pull_request"]["number"].take();
        let merge = json!({"action": "merge", "repository": REPOSITORY, "number": number});
        self.github.act(merge).map(drop)
    }

    async fn until_assignment(&self, id: &str, state: &str) {
        let state = format!("select '{state}' in (a ->> 'state', a ->> 'status')");
        self.until(&format!("{state} from devart.assignment('{id}') a"))
            .await;
    }

    fn assignment(&self, id: &str) -> Result<Value> {
        let text = self.sql(&format!("select devart.assignment('{id}')"))?;
        serde_json::from_str(&text).context("an assignment")
    }
}
