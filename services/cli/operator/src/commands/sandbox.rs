//! `devart sandbox`: isolated environments in which agents run untrusted code.

use std::io::{IsTerminal, Write, stderr, stdout};
use std::process;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use clap::{Args, Subcommand};
use devart_common::output;
use devart_core::status::SandboxStatus;
use reqwest::Method;
use rust_decimal::Decimal;
use serde::Deserialize;
use serde_json::json;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::ids::GivenId;
use crate::remote::{Remote, without_nulls};
use crate::table::{self, Format, plain};
use crate::{columns, names};

/// How long to wait for a requested sandbox to start.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The subcommands of `devart sandbox`.
#[derive(Debug, Subcommand)]
pub enum Sandbox {
    /// List active sandboxes, newest first
    List(List),
    /// Request a sandbox for an agent, wait until it runs, and print its ID
    Request(Request),
    /// Run a command in a sandbox: `devart sandbox run ID -- ls -l`
    Run(Run),
    /// Show a sandbox's log
    Logs(Logs),
    /// Extend a sandbox's lifetime
    Extend(Extend),
    /// Stop a sandbox and delete its files
    Stop(Stop),
}

/// The arguments of `devart sandbox list`.
#[derive(Debug, Args)]
pub struct List {
    /// Include sandboxes that have ended
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    format: Format,
}

/// The arguments of `devart sandbox request`.
#[derive(Debug, Args)]
pub struct Request {
    /// The agent's name
    #[arg(value_parser = names::name)]
    agent: String,
    /// Container image; default: the setting `sandbox_image`
    #[arg(long, value_parser = names::name)]
    image: Option<String>,
    /// Allowed network destination, as host:port or CIDR; may be repeated
    #[arg(long, value_parser = names::name)]
    egress: Vec<String>,
    /// Lifetime in seconds
    #[arg(long, default_value_t = 3600, value_parser = clap::value_parser!(i32).range(1..))]
    seconds: i32,
}

/// The arguments of `devart sandbox run`.
#[derive(Debug, Args)]
pub struct Run {
    id: GivenId,
    /// Timeout in seconds
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..=3600))]
    timeout: u32,
    /// The program and its arguments
    #[arg(required = true, trailing_var_arg = true, allow_hyphen_values = true)]
    command: Vec<String>,
}

/// The arguments of `devart sandbox logs`.
#[derive(Debug, Args)]
pub struct Logs {
    id: GivenId,
    /// Follow the log until the sandbox ends
    #[arg(short, long)]
    follow: bool,
    /// Number of recent lines to show
    #[arg(short = 'n', long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    lines: u32,
}

/// The sandbox to extend, and for how long.
#[derive(Debug, Args)]
pub struct Extend {
    id: GivenId,
    #[arg(value_parser = clap::value_parser!(i32).range(1..))]
    seconds: i32,
}

/// The sandbox to stop.
#[derive(Debug, Args)]
pub struct Stop {
    id: GivenId,
    /// Reason shown to users
    #[arg(long, value_parser = reason)]
    reason: Option<String>,
}

fn reason(text: &str) -> Result<String, String> {
    names::line(text, 1000)
}

/// Runs the command.
pub async fn run(command: Sandbox) -> Result<()> {
    match command {
        Sandbox::Run(it) => run_in(&Remote::to_read().await?, &it).await,
        Sandbox::Logs(it) => logs(&Remote::to_read().await?, &it).await,
        Sandbox::List(it) => list(&Remote::to_operate(true).await?, &it).await,
        Sandbox::Request(it) => request(&Remote::to_operate(false).await?, &it).await,
        Sandbox::Extend(it) => extend(&Remote::to_operate(false).await?, &it).await,
        Sandbox::Stop(it) => stop(&Remote::to_operate(false).await?, &it).await,
    }
}

#[derive(Deserialize)]
struct Row {
    id: Uuid,
    agent: Option<String>,
    status: String,
    image: String,
    #[serde(with = "time::serde::rfc3339::option")]
    expires_at: Option<OffsetDateTime>,
    #[serde(with = "time::serde::rfc3339::option")]
    ended_at: Option<OffsetDateTime>,
    cost_usd: Decimal,
    reason: Option<String>,
    phase_reason: Option<String>,
}

async fn list(remote: &Remote, it: &List) -> Result<()> {
    let filter = json!({"live": (!it.all).then_some(true)});
    let sandboxes = remote.list("/api/sandboxes", &filter).await?.into();
    if it.format.json {
        table::print_json(&sandboxes);
        return Ok(());
    }
    let rows = Vec::<Row>::deserialize(sandboxes)?;
    if rows.is_empty() {
        say!("There are no sandboxes. To make one: devart sandbox request AGENT");
        return Ok(());
    }
    let heads = ["ID", "STATUS", "AGENT", "IMAGE", "LEFT", "USD"];
    let mut table = vec![heads.map(str::to_owned).to_vec()];
    table.extend(rows.iter().map(Row::cells));
    let mut lines = columns::aligned(&table).into_iter();
    lines.by_ref().take(1).for_each(|heads| say!("{heads}"));
    for (row, line) in rows.iter().zip(lines) {
        say!("{line}");
        if let Some(why) = row.why() {
            say!("    {}", output::one_line(why));
        }
    }
    Ok(())
}

impl Row {
    fn why(&self) -> Option<&str> {
        self.reason.as_deref().or(self.phase_reason.as_deref())
    }

    fn cells(&self) -> Vec<String> {
        let end = self.expires_at.filter(|_| self.ended_at.is_none());
        vec![
            self.id.to_string(),
            self.status.clone(),
            output::one_line(self.agent.as_deref().unwrap_or("-")),
            output::one_line(&self.image),
            left(end.map_or(0, |at| (at - OffsetDateTime::now_utc()).whole_seconds())),
            self.cost_usd.normalize().to_string(),
        ]
    }
}

fn left(seconds: i64) -> String {
    match seconds {
        ..=0 => "-".to_owned(),
        1..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        _ => format!("{} h", seconds / 3_600),
    }
}

async fn request(remote: &Remote, it: &Request) -> Result<()> {
    let agent = remote.path_of("/api/agents", &it.agent).await?;
    let agent = agent.with_context(|| format!("there is no agent {:?}", it.agent))?;
    let body = json!({"image": it.image, "egress": it.egress, "ttl_seconds": it.seconds});
    let requested = remote
        .post(&format!("{agent}/request-sandbox"), &without_nulls(body))
        .await;
    let id = plain(&requested.context("requesting a sandbox")?["id"]);
    wait_until_it_runs(remote, &id).await?;
    say!("{id}");
    Ok(())
}

async fn wait_until_it_runs(remote: &Remote, id: &str) -> Result<()> {
    let deadline = Instant::now() + TIMEOUT;
    let path = format!("/api/sandboxes/{id}?wait_seconds=10");
    loop {
        let sandbox = Row::deserialize(remote.poll(&path).await?)?;
        let (status, why) = (
            &sandbox.status,
            sandbox.why().unwrap_or("no reason is known"),
        );
        match status.parse()? {
            SandboxStatus::Running => return Ok(()),
            SandboxStatus::Requested | SandboxStatus::Provisioning => ensure!(
                Instant::now() < deadline,
                "sandbox {id} is not running yet: {why}"
            ),
            _ => bail!("sandbox {id} is {status}: {why}"),
        }
    }
}

async fn extend(remote: &Remote, it: &Extend) -> Result<()> {
    let path = path_of(remote, &it.id).await? + "/extend";
    let extended = remote.post(&path, &json!({"seconds": it.seconds})).await;
    let until = plain(&extended.context("extending the sandbox")?["expires_at"]);
    let until = until.get(..19).unwrap_or(&until).replace('T', " ");
    say!("It lasts until {until} UTC.");
    Ok(())
}

async fn stop(remote: &Remote, it: &Stop) -> Result<()> {
    let (path, body) = (path_of(remote, &it.id).await?, json!({"reason": it.reason}));
    let ended = remote.send(Method::DELETE, &path, Some(&body)).await;
    say!(
        "It is {}.",
        plain(&ended.context("ending the sandbox")?["status"])
    );
    Ok(())
}

async fn path_of(remote: &Remote, given: &GivenId) -> Result<String> {
    let id = remote.resolve(given, &["sandbox"]).await?;
    Ok(format!("/api/sandboxes/{id}"))
}

/// The result of a command.
#[derive(Deserialize)]
struct Outcome {
    exit_code: Option<i32>,
    stdout: String,
    stderr: String,
    is_truncated: bool,
}

/// Runs a command in a sandbox, and exits with its exit code.
async fn run_in(remote: &Remote, it: &Run) -> Result<()> {
    let body = json!({"command": it.command, "timeout_seconds": it.timeout});
    let api = remote.api().await?;
    let path = path_of(remote, &it.id).await? + "/exec";
    let answer = api.follow(Method::POST, &path, Some(&body)).await?;
    let outcome: Outcome = answer
        .json()
        .await
        .context("the response was interrupted")?;
    write(&mut stdout(), &outcome.stdout, stdout().is_terminal());
    write(&mut stderr(), &outcome.stderr, stderr().is_terminal());
    if outcome.is_truncated {
        warn!("The output was truncated.");
    }
    match outcome.exit_code {
        Some(0) => Ok(()),
        Some(code) => process::exit(code),
        None => bail!("the command timed out after {} s", it.timeout),
    }
}

async fn logs(remote: &Remote, it: &Logs) -> Result<()> {
    let which = format!("follow={}&tail_lines={}", it.follow, it.lines);
    let api = remote.api().await?;
    let path = format!("{}/logs?{which}", path_of(remote, &it.id).await?);
    let mut answer = api.follow(Method::GET, &path, None).await?;
    let is_terminal = stdout().is_terminal();
    let mut cut = Vec::new();
    while let Some(piece) = answer
        .chunk()
        .await
        .context("the log stream was interrupted")?
    {
        cut.extend_from_slice(&piece);
        let whole = whole_characters(&cut);
        let text = String::from_utf8_lossy(&cut[..whole]).into_owned();
        cut.drain(..whole);
        write(&mut stdout(), &text, is_terminal);
    }
    Ok(())
}

/// The length of the prefix that can be printed now. A chunk may end in the middle of a character.
fn whole_characters(text: &[u8]) -> usize {
    match str::from_utf8(text) {
        Err(error) if error.error_len().is_none() => error.valid_up_to(),
        _ => text.len(),
    }
}

/// Writes an untrusted program's output, escaping control characters on a terminal. Write errors
/// are ignored, because they mean that the reader is gone.
fn write(target: &mut impl Write, text: &str, is_terminal: bool) {
    let text = match is_terminal {
        true => {
            let cells: Vec<String> = text.split('\t').map(output::shown).collect();
            cells.join("\t")
        }
        false => text.to_owned(),
    };
    let _ = target.write_all(text.as_bytes());
    let _ = target.flush();
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Program {
        #[command(subcommand)]
        command: Sandbox,
    }

    #[test]
    fn arguments_after_the_id_form_the_command() {
        let id = Uuid::nil().to_string();
        for line in [
            vec!["sandbox", "run", &id, "ls", "-l", "--all"],
            vec!["sandbox", "run", &id, "--", "ls", "-l", "--all"],
        ] {
            let program = Program::try_parse_from(line).expect("valid");
            let Sandbox::Run(run) = program.command else {
                panic!("it is a run");
            };
            assert_eq!(run.command, ["ls", "-l", "--all"]);
        }
        assert!(Program::try_parse_from(["sandbox", "run", &id]).is_err());
    }

    #[test]
    fn control_characters_in_sandbox_output_are_escaped() {
        let written = |is_terminal| {
            let mut written = Vec::new();
            write(&mut written, "a\tb\u{1b}[2K\n", is_terminal);
            String::from_utf8(written).expect("text")
        };
        assert_eq!(written(true), "a\tb\\u{1b}[2K\n");
        assert_eq!(written(false), "a\tb\u{1b}[2K\n");
    }

    #[test]
    fn split_character_is_shown_once_complete() {
        assert_eq!(whole_characters("aü".as_bytes()), 3);
        assert_eq!(whole_characters(&"aü".as_bytes()[..2]), 1);
        assert_eq!(whole_characters(&[b'a', 0xff]), 2);
    }
}
