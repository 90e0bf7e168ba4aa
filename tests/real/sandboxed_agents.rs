//! Coding agents in the runner's sandbox, with a workspace that moves to another runner.

use std::fs;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_stack::ports;
use serde_json::json;
use tokio::net::TcpStream;
use tokio::process::{Child, Command};
use uuid::Uuid;

use super::coding_agents::{CLAUDE, CODEX, GEMINI, OPENCODE, install};
use crate::runner::{World, terminate};
use crate::sandboxes::local::egress::address;
use crate::sandboxes::local::processes::processes;
use crate::support::gateway::add_model;
use crate::support::queue;
use crate::support::wait::{eventually, within};

const TIMEOUT: Duration = Duration::from_secs(240);

const ORIGIN: &str = "git init -q origin; cd origin; echo bug >code; git add code
    git -c user.name=a -c user.email=a@example.org commit -qm Start; git update-server-info";

/// A coding agent, and a repository for it to clone.
struct Trial {
    world: World,
    preset: &'static str,
    path: String,
    origin: String,
    _server: Child,
}

impl Trial {
    async fn start(preset: &'static str) -> Result<Self> {
        let world = World::start().await?;
        add_model(&world.db.owner, "smart", json!({})).await?;
        fs::create_dir(world.folder.path("gate"))?;
        let host = address().context("this machine has no address but loopback")?;
        let port = ports::any_free()?;
        let serve = format!("{ORIGIN}; exec /usr/bin/python3 -m http.server -b {host} {port}");
        let server = Command::new("sh")
            .args(["-ec", &serve])
            .current_dir(world.folder.path(""))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .kill_on_drop(true)
            .spawn()?;
        let origin = format!("{host}:{port}");
        eventually("git is served", async || {
            TcpStream::connect(&origin).await.ok()
        })
        .await;
        let path = path().await?;
        Ok(Self {
            world,
            preset,
            path,
            origin,
            _server: server,
        })
    }

    fn runner(&self, options: &[&str]) -> Result<Command> {
        let mut runner = self
            .world
            .command(&[&["--preset", self.preset], options].concat())?;
        runner.env("PATH", &self.path);
        Ok(runner)
    }

    fn sandboxed(&self, name: &str) -> Result<Child> {
        let mut runner = self.runner(&["--sandbox", "--workspace", "--mount", "gate"])?;
        runner.args(["--egress", &self.origin, "--env", &format!("RUNNER={name}")]);
        Ok(runner.args(["--save-interval", "1"]).spawn()?)
    }

    /// A line that makes the mock model run a shell command.
    fn call(&self, script: &str) -> String {
        let (tool, arguments) = match self.preset {
            "codex" => (
                "exec_command",
                json!({"cmd": script, "yield_time_ms": 30_000}),
            ),
            "claude" => ("Bash", json!({"command": script})),
            "gemini" => ("run_shell_command", json!({"command": script})),
            _ => ("bash", json!({"command": script, "description": "Work"})),
        };
        format!("call {tool} {arguments}\n")
    }

    async fn create(&self, calls: &[String]) -> Result<Uuid> {
        let task = json!({"title": "Fix the bug", "description": calls.concat(), "max_retries": 0});
        self.world.create(task).await
    }

    /// A task that clones and commits, and then waits for the gate. The mock repeats its calls in a
    /// continued session, where the clone fails because it exists.
    async fn create_fix(&self) -> Result<Uuid> {
        let (origin, gate) = (&self.origin, self.world.folder.path("gate/open"));
        let fix = self.call(&format!(
            "git clone -q http://{origin}/.git repo && cd repo && echo fixed-by-$RUNNER >code \
             && git commit -qam commit-of-$RUNNER && echo output-of-$RUNNER"
        ));
        // Codex returns to the model after 30 seconds, so the wait is repeated.
        let wait = self.call(&format!(
            "touch waiting; until [ -e {gate} ]; do sleep 0.2; done"
        ));
        let show = self.call("cd repo && echo $(cat code) $(git log --format=%s) on-$RUNNER");
        self.create(&[fix, wait.repeat(4), show]).await
    }

    async fn result(&self, id: Uuid) -> Result<String> {
        let task = within(TIMEOUT, "the task has ended", async || {
            self.world.approve().await.ok()?;
            let task = queue::task(&self.world.db.owner, id).await.ok()?;
            ["DONE", "FAILED"].contains(&&*task.status).then_some(task)
        })
        .await;
        ensure!(task.status == "DONE", "{:?}", task.last_error);
        Ok(json!(task.result).to_string())
    }

    async fn is_waiting(&self, id: Uuid) {
        let file = self
            .world
            .folder
            .path(&format!("devart-task-{id}/work/waiting"));
        within(TIMEOUT, "the command waits", async || {
            fs::metadata(&file).ok()
        })
        .await;
    }

    /// A runner without the first one's directory must have its files, commit and session.
    async fn finishes_elsewhere(&self, id: Uuid) -> Result<()> {
        let directory = self.world.folder.path(&format!("devart-task-{id}"));
        eventually("the directory is gone", async || {
            let _removed = fs::remove_dir_all(&directory);
            fs::metadata(&directory).err()
        })
        .await;
        self.world.folder.write("gate/open", "")?;
        let _second = self.sandboxed("second")?;
        let result = self.result(id).await?;
        assert!(
            result.contains("fixed-by-first commit-of-first Start on-second"),
            "{result}"
        );
        let request: String = sqlx::query_scalar(
            "select b.request::text from devart.model_calls c, devart.model_call_bodies(c.id) b
             where c.task_id = $1 order by c.id desc limit 1",
        )
        .bind(id)
        .fetch_one(&self.world.db.owner)
        .await?;
        assert!(request.contains("output-of-first"), "the session was lost");
        Ok(())
    }
}

/// A `PATH` with the programs, and with the ripgrep that Codex ships.
pub async fn path() -> Result<String> {
    let claude = install("claude", CLAUDE).await?;
    let gemini = install("gemini", GEMINI).await?;
    let codex = install("codex", CODEX).await?;
    let opencode = install("opencode", OPENCODE).await?;
    let mut find = Command::new("find");
    find.arg(codex.with_file_name("@openai"))
        .args(["-name", "rg", "-printf", "%h:"]);
    let (ripgrep, own) = (
        String::from_utf8(find.output().await?.stdout)?,
        std::env::var("PATH")?,
    );
    Ok(format!(
        "{}:{}:{}:{}:{ripgrep}{own}",
        claude.display(),
        gemini.display(),
        codex.display(),
        opencode.display()
    ))
}

async fn continues_after_a_kill(preset: &'static str) -> Result<()> {
    let trial = Trial::start(preset).await?;
    let (mut first, id) = (trial.sandboxed("first")?, trial.create_fix().await?);
    let workspaces = format!("/api/tasks/{id}/workspaces");
    within(TIMEOUT, "the workspace is saved", async || {
        let saved = trial.world.admin.get(&workspaces).await.ok()?.expect(200);
        saved.to_string().contains("waiting").then_some(())
    })
    .await;
    first.kill().await?;
    trial.finishes_elsewhere(id).await
}

async fn continues_after_a_budget_approval(preset: &'static str) -> Result<()> {
    let trial = Trial::start(preset).await?;
    let (mut first, id) = (trial.sandboxed("first")?, trial.create_fix().await?);
    let world = &trial.world;
    trial.is_waiting(id).await;
    add_model(&world.db.owner, "smart", json!({"budget_usd": 0})).await?;
    world.folder.write("gate/open", "")?;
    world.reaches(id, "AWAITING_APPROVAL").await;
    terminate(&first)?;
    first.wait().await?;
    assert_eq!(world.approve().await?, 1);
    add_model(&world.db.owner, "smart", json!({"budget_usd": 100})).await?;
    trial.finishes_elsewhere(id).await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn codex_continues_on_another_runner_after_a_kill() -> Result<()> {
    continues_after_a_kill("codex").await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn codex_continues_on_another_runner_after_a_budget_approval() -> Result<()> {
    continues_after_a_budget_approval("codex").await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn opencode_continues_on_another_runner_after_a_kill() -> Result<()> {
    continues_after_a_kill("opencode").await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn opencode_continues_on_another_runner_after_a_budget_approval() -> Result<()> {
    continues_after_a_budget_approval("opencode").await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn codex_keeps_its_own_sandbox_unless_it_is_in_the_runners() -> Result<()> {
    let network = ["--", "-c", "sandbox_workspace_write.network_access=true"];
    for (options, expected) in [(&[][..], "status-128"), (&network, "status-0")] {
        let trial = Trial::start("codex").await?;
        let _runner = trial.runner(options)?.spawn()?;
        let clone = format!("git clone -q http://{}/.git repo", trial.origin);
        let call = trial.call(&format!("touch file && {clone}; echo status-$?"));
        let result = trial.result(trial.create(&[call]).await?).await?;
        assert!(result.contains(expected), "{result}");
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn opencode_searches_files_in_the_sandbox() -> Result<()> {
    let trial = Trial::start("opencode").await?;
    let _runner = trial.runner(&["--sandbox"])?.spawn()?;
    let search = format!("call grep {}", json!({"pattern": "needle"}));
    let id = trial
        .create(&[trial.call("echo needle >haystack"), search])
        .await?;
    let result = trial.result(id).await?;
    assert!(result.contains("haystack"), "{result}");
    Ok(())
}

#[tokio::test]
async fn a_cancel_ends_opencodes_shell_command_without_a_sandbox() -> Result<()> {
    let (trial, mark) = (Trial::start("opencode").await?, Uuid::new_v4().to_string());
    let _runner = trial.runner(&[])?.spawn()?;
    let call = trial.call(&format!("sh -c 'touch waiting; sleep 300; :' {mark}"));
    let id = trial.create(&[call]).await?;
    trial.is_waiting(id).await;
    assert!(processes(&mark) > 0);
    let cancel = sqlx::query("select devart.cancel_task($1)").bind(id);
    cancel.execute(&trial.world.db.owner).await?;
    trial.world.prints(&format!("task {id}: ended")).await;
    assert_eq!(processes(&mark), 0);
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn every_shell_in_the_sandbox_has_the_variables_the_proxy_and_a_home() -> Result<()> {
    for preset in ["claude", "codex", "gemini", "opencode"] {
        let trial = Trial::start(preset).await?;
        let _runner = trial.sandboxed("first")?;
        let call = trial.call(&format!(
            "git clone -q http://{}/.git repo && git -C repo tag mark && cp repo/code ~/code \
             && command -v claude >/dev/null && echo $(cat ~/code)-on-$RUNNER",
            trial.origin
        ));
        let result = trial.result(trial.create(&[call]).await?).await?;
        assert!(result.contains("bug-on-first"), "{preset}: {result}");
    }
    Ok(())
}

#[tokio::test]
async fn claude_code_and_gemini_cli_run_no_code_without_a_sandbox() -> Result<()> {
    for (preset, refusal) in [("claude", "requires approval"), ("gemini", "not found")] {
        let trial = Trial::start(preset).await?;
        let _runner = trial.runner(&[])?.spawn()?;
        let call = trial.call("python3 -m unittest");
        let result = trial.result(trial.create(&[call]).await?).await?;
        assert!(result.contains(refusal), "{preset}: {result}");
    }
    Ok(())
}
