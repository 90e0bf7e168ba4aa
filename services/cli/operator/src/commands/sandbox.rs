//! `devart sandbox`: isolated environments in which agents run untrusted code.

use std::io::{IsTerminal, Write, stderr, stdout};
use std::process;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use clap::{Args, Subcommand};
use devart_common::{database, output};
use devart_core::status::SandboxStatus;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;
use sqlx::types::Decimal;
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use crate::api::Api;
use crate::ids::GivenId;
use crate::lists;
use crate::remote::Remote;
use crate::table::Format;
use crate::{columns, names};

/// How long to wait for a requested sandbox to start.
const TIMEOUT: Duration = Duration::from_secs(120);

const BETWEEN_LOOKS: Duration = Duration::from_millis(250);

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

/// Runs the command on the database of `DATABASE_URL`, or else on this clone's. Operations inside a
/// sandbox go through the API.
pub async fn run(command: Sandbox) -> Result<()> {
    if let Sandbox::List(it) = &command
        && lists::SANDBOXES
            .print(it.format, &json!({"live": (!it.all).then_some(true)}))
            .await?
    {
        return Ok(());
    }
    match command {
        Sandbox::Run(it) => run_in(&it).await,
        Sandbox::Logs(it) => logs(&it).await,
        Sandbox::List(it) => with_database(true, async |db| list(db, it.all).await).await,
        Sandbox::Request(it) => with_database(false, async |db| request(db, &it).await).await,
        Sandbox::Extend(it) => with_database(false, async |db| extend(db, &it).await).await,
        Sandbox::Stop(it) => with_database(false, async |db| stop(db, &it).await).await,
    }
}

async fn with_database(
    is_read_only: bool,
    work: impl AsyncFnOnce(&mut PgConnection) -> Result<()>,
) -> Result<()> {
    let mut connection = super::connect_for(is_read_only).await?;
    work(&mut connection).await?;
    connection.close().await.context("closing the connection")
}

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    agent: String,
    status: String,
    image: String,
    seconds_left: i64,
    cost_usd: Decimal,
    why: Option<String>,
}

const LIST: &str = "
    select s.id, a.name::text as agent, s.status::text as status, s.image, s.cost_usd,
           case when s.ended_at is null
               then greatest(0, extract(epoch from s.expires_at - now()))::bigint else 0
           end as seconds_left,
           coalesce(s.reason, s.phase_reason) as why
    from devart.agent_sandboxes s join devart.agents a on a.id = s.agent_id
    where ($1 or s.ended_at is null) and s.project_id = (select devart.current_project())
    order by s.id desc";

async fn list(db: &mut PgConnection, all: bool) -> Result<()> {
    let rows: Vec<Row> = sqlx::query_as(LIST)
        .bind(all)
        .fetch_all(db)
        .await
        .context("reading the sandboxes")?;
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
        if let Some(why) = &row.why {
            say!("    {}", output::one_line(why));
        }
    }
    Ok(())
}

impl Row {
    fn cells(&self) -> Vec<String> {
        vec![
            self.id.to_string(),
            self.status.clone(),
            output::one_line(&self.agent),
            output::one_line(&self.image),
            left(self.seconds_left),
            self.cost_usd.normalize().to_string(),
        ]
    }
}

fn left(seconds: i64) -> String {
    match seconds {
        0 => "-".to_owned(),
        1..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        _ => format!("{} h", seconds / 3_600),
    }
}

async fn request(db: &mut PgConnection, it: &Request) -> Result<()> {
    let agent: Option<Uuid> = sqlx::query_scalar(
        "select id from devart.agents
         where name = $1 and project_id = (select devart.current_project())",
    )
    .bind(&it.agent)
    .fetch_optional(&mut *db)
    .await
    .context("looking for the agent")?;
    let agent = agent.with_context(|| format!("there is no agent {:?}", it.agent))?;
    let id: Uuid = sqlx::query_scalar(
        "select id from devart.request_sandbox(
             agent_id => $1, image => $2, egress => $3, ttl_seconds => $4)",
    )
    .bind(agent)
    .bind(&it.image)
    .bind(&it.egress)
    .bind(it.seconds)
    .fetch_one(&mut *db)
    .await
    .map_err(database::explain)
    .context("requesting a sandbox")?;
    wait_until_it_runs(db, id).await?;
    say!("{id}");
    Ok(())
}

async fn wait_until_it_runs(db: &mut PgConnection, id: Uuid) -> Result<()> {
    let give_up_at = Instant::now() + TIMEOUT;
    loop {
        let (status, why): (String, Option<String>) = sqlx::query_as(
            "select status::text, coalesce(reason, phase_reason)
             from devart.agent_sandboxes where id = $1",
        )
        .bind(id)
        .fetch_one(&mut *db)
        .await
        .context("reading the sandbox")?;
        let why = why.unwrap_or_else(|| "no reason is known".to_owned());
        match status.parse()? {
            SandboxStatus::Running => return Ok(()),
            SandboxStatus::Requested | SandboxStatus::Provisioning => ensure!(
                Instant::now() < give_up_at,
                "sandbox {id} is not running yet: {why}"
            ),
            _ => bail!("sandbox {id} is {status}: {why}"),
        }
        tokio::time::sleep(BETWEEN_LOOKS).await;
    }
}

async fn extend(db: &mut PgConnection, it: &Extend) -> Result<()> {
    let until: String = sqlx::query_scalar(
        "select to_char(expires_at at time zone 'UTC', 'YYYY-MM-DD HH24:MI:SS \"UTC\"')
         from devart.extend_sandbox($1, $2)",
    )
    .bind(it.id.resolve(db, &["sandbox"]).await?)
    .bind(it.seconds)
    .fetch_one(db)
    .await
    .map_err(database::explain)
    .context("extending the sandbox")?;
    say!("It lasts until {until}.");
    Ok(())
}

async fn stop(db: &mut PgConnection, it: &Stop) -> Result<()> {
    let status: String =
        sqlx::query_scalar("select status::text from devart.terminate_sandbox($1, $2)")
            .bind(it.id.resolve(db, &["sandbox"]).await?)
            .bind(&it.reason)
            .fetch_one(db)
            .await
            .map_err(database::explain)
            .context("ending the sandbox")?;
    say!("It is {status}.");
    Ok(())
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
async fn run_in(it: &Run) -> Result<()> {
    let body = json!({"command": it.command, "timeout_seconds": it.timeout});
    let api = api().await?;
    let path = format!("/api/sandboxes/{}/exec", full_id(&api, &it.id).await?);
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

async fn logs(it: &Logs) -> Result<()> {
    let which = format!("follow={}&tail_lines={}", it.follow, it.lines);
    let api = api().await?;
    let path = format!(
        "/api/sandboxes/{}/logs?{which}",
        full_id(&api, &it.id).await?
    );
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

async fn full_id(api: &Api, given: &GivenId) -> Result<Uuid> {
    if let Some(id) = given.full() {
        return Ok(id);
    }
    let found = api.get(&format!("/api/ids/{given}")).await?;
    let items = found["items"].as_array().into_iter().flatten();
    let sandboxes = items.filter(|it| it["kind"] == "sandbox");
    let ids: Vec<Uuid> = sandboxes
        .filter_map(|it| it["id"].as_str()?.parse().ok())
        .collect();
    given.only(&ids, "sandbox")
}

async fn api() -> Result<Api> {
    Remote::to_read().await?.api().await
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
