//! The files, tokens and command line of one attempt.

use std::fs::{self, File};
use std::path::Path;
use std::process::Stdio;

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::api::{Api, gateway_root};
use crate::environment::{self, Variables};
use crate::files;
use crate::leases::Lease;
use crate::preset::Servers;
use crate::program::Program;
use crate::pull_request;

/// The variables whose values must not reach the log or the result.
const TOKENS: [&str; 2] = ["DEVART_TASK_TOKEN", "DEVART_GATEWAY_KEY"];
/// The prompt for a resumed session. The task is appended to it, because the program may have been
/// stopped before it saved the first prompt.
const CONTINUE: &str = "You were interrupted. Continue the task below, and do not repeat finished \
    work. If a tool call was waiting for approval, repeat it with exactly the same arguments.\n\n";

/// A command that is ready to start.
pub struct Launch {
    pub command: Command,
    pub secrets: Vec<String>,
    pub continues_session: bool,
    pub needs_reply: bool,
}

pub async fn prepare(
    api: &Api,
    program: &Program,
    lease: Lease,
    task: &Value,
    directory: &Path,
) -> Result<Launch> {
    let preset = &program.preset;
    let [work, state, temporary, task_file, prompt_file] =
        ["work", "state", "tmp", "task.json", "task.txt"].map(|it| directory.join(it));
    let continues_session = preset.has_session(&state);
    for path in [&work, &state, &temporary] {
        fs::create_dir_all(path)?;
    }
    let prefix = match continues_session {
        true => CONTINUE,
        false => preset.prompt_prefix.as_str(),
    };
    let inputs = files::download_inputs(api, lease, &work).await?;
    let review = pull_request::prompt(api, lease.task_id, task, &work, program.has_preset).await?;
    write_task(
        task,
        prefix,
        &inputs,
        review.as_ref().map(|it| it.text.as_str()),
        &task_file,
        &prompt_file,
    )?;

    let mut variables = credentials(api, program, lease).await?;
    let secrets = TOKENS
        .iter()
        .filter_map(|it| variables.get(*it).cloned())
        .collect();
    for (name, path) in [
        ("PWD", &work),
        ("TMPDIR", &temporary),
        ("DEVART_STATE_DIR", &state),
        ("DEVART_TASK_FILE", &task_file),
        ("DEVART_PROMPT_FILE", &prompt_file),
    ] {
        variables.insert(name.to_owned(), path.display().to_string());
    }
    if let Some(model) = &program.model {
        variables.insert("DEVART_MODEL".to_owned(), model.clone());
    }
    let servers = servers(program, &variables, continues_session);
    variables.insert("DEVART_TOOLS".to_owned(), json!(servers).to_string());
    for (name, text) in &preset.files {
        fs::write(state.join(name), preset.expand(text, &variables, &servers))?;
    }

    // A program that has its prompt from the file would take standard input for a user's replies.
    let input = match preset.uses("DEVART_PROMPT_FILE") {
        true => Stdio::null(),
        false => Stdio::from(File::open(prompt_file)?),
    };
    let mut command = command(program, &variables, &servers, continues_session);
    command.current_dir(work).stdin(input);
    Ok(Launch {
        command,
        secrets,
        continues_session,
        needs_reply: review.is_some_and(|it| it.needs_reply),
    })
}

fn write_task(
    task: &Value,
    prefix: &str,
    inputs: &[String],
    review: Option<&str>,
    task_file: &Path,
    prompt_file: &Path,
) -> Result<()> {
    let parts = ["title", "description"].map(|it| task[it].as_str().unwrap_or_default());
    let mut prompt = format!("{prefix}{}\n", parts.join("\n\n").trim_end());
    if !inputs.is_empty() {
        prompt += &format!("\nAttached files:\n{}\n", inputs.join("\n"));
    }
    fs::write(prompt_file, prompt + review.unwrap_or_default())?;
    let mut task = task.clone();
    task.as_object_mut().and_then(|it| it.remove("lease_token"));
    Ok(fs::write(task_file, task.to_string())?)
}

fn servers(program: &Program, variables: &Variables, continues_session: bool) -> Servers {
    let root = variables.get("DEVART_GATEWAY_URL");
    let root = root.map_or("", String::as_str);
    // A continued session does not repeat its earlier calls, so its reads must not be replayed.
    let query = if continues_session {
        "?resumed=true"
    } else {
        ""
    };
    let server = |name: &String| (name.clone(), format!("{root}/mcp/{name}{query}"));
    program.tools.iter().map(server).collect()
}

fn command(
    program: &Program,
    variables: &Variables,
    servers: &Servers,
    continues_session: bool,
) -> Command {
    let preset = &program.preset;
    let expand = |text: &String| preset.expand(text, variables, servers);
    let mut command = Command::new(&program.executable);
    command
        .args(preset.command.iter().map(expand))
        .args(preset.tool_arguments(servers).iter().map(expand))
        .args(&program.arguments)
        .env_clear()
        .envs(environment::inherited())
        .envs(preset.env.iter().map(|(name, it)| (name, expand(it))))
        .envs(&program.passed)
        .envs(variables)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    if continues_session && let Some(resume) = &preset.resume {
        command.args(resume.arguments.iter().map(expand));
    }
    command
}

/// The addresses of the API and the gateway, with tokens that are limited to this task.
async fn credentials(api: &Api, program: &Program, lease: Lease) -> Result<Variables> {
    let token = lease.change(api, Method::POST, "token", json!({})).await?;
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let mut variables = vec![
        ("DEVART_API_URL", api.url.clone()),
        ("DEVART_MCP_URL", format!("{}/mcp", api.url)),
        ("DEVART_TASK_ID", lease.task_id.to_string()),
        ("DEVART_TASK_TOKEN", text(&token["token"])),
    ];
    match lease.change(api, Method::POST, "gateway", json!({})).await {
        Ok(access) => {
            let root = gateway_root(&text(&access["base_url"]));
            variables.extend([
                ("DEVART_GATEWAY_URL", root.clone()),
                ("DEVART_GATEWAY_KEY", text(&access["api_key"])),
                ("OPENAI_BASE_URL", format!("{root}/v1")),
                ("OPENAI_API_KEY", text(&access["api_key"])),
                ("ANTHROPIC_BASE_URL", root),
                ("ANTHROPIC_AUTH_TOKEN", text(&access["api_key"])),
            ]);
        }
        Err(failure) if failure.code == "no_gateway" && !program.needs_gateway() => (),
        Err(failure) => return Err(failure.into()),
    }
    Ok(variables
        .into_iter()
        .map(|(name, value)| (name.to_owned(), value))
        .collect())
}
