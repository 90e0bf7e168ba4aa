//! The files, tokens and command line of one attempt.

use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

use anyhow::Result;
use devart_masking::Fingerprints;
use devart_snapshot::Folder;
use reqwest::Method;
use serde_json::{Value, json};

use crate::access::Access;
use crate::api::{Api, gateway_root};
use crate::checkout::{Checkout, Goal};
use crate::directory::OWN_FOLDER;
use crate::environment::{self, Variables};
use crate::executable;
use crate::files;
use crate::issue;
use crate::leases::Lease;
use crate::preset::{Events, LIMITS, Servers};
use crate::program::Program;
use crate::pull_request;
use crate::secrets;
use crate::workspace::{Notes, Saved};

/// The variables whose values must not reach the log or the result.
const TOKENS: [&str; 2] = ["DEVART_TASK_TOKEN", "DEVART_GATEWAY_KEY"];
/// The variables with paths in the task's directory.
const PATHS: [(&str, &str); 3] = [
    ("DEVART_STATE_DIR", "state"),
    ("DEVART_TASK_FILE", "task.json"),
    ("DEVART_PROMPT_FILE", "task.txt"),
];
/// The prompt for a resumed session. The task is appended to it, because the program may have been
/// stopped before it saved the first prompt.
const CONTINUE: &str = "You were interrupted. Continue the task below, and do not repeat finished \
    work. If a tool call was waiting for approval, repeat it with exactly the same arguments.\n\n";

/// A command that is ready to start.
pub struct Launch {
    pub command: Command,
    pub input: Option<File>,
    pub needs_reply: bool,
}

/// What `--setup` and the command have in common.
pub struct Launcher<'a> {
    pub directory: &'a Path,
    pub continues_session: bool,
    /// The runner's secrets, and those in the saved files.
    pub lasting_secrets: Vec<String>,
    program: &'a Program,
    checkout: Option<&'a Checkout>,
    variables: Variables,
    servers: Servers,
    prompt_prefix: String,
}

impl<'a> Launcher<'a> {
    pub async fn new(
        api: &Api,
        program: &'a Program,
        lease: Lease,
        task: &Value,
        directory: &'a Path,
        saved: Option<&Saved>,
        checkout: Option<&'a Checkout>,
    ) -> Result<Self> {
        let notes = saved.and_then(Saved::session);
        let earlier = saved.iter().flat_map(|it| &it.secrets);
        let secrets = secrets::longest_first(program.secrets.iter().chain(earlier).cloned());
        fs::write(directory.join("task.json"), task_json(task, notes))?;
        fs::write(directory.join("task.txt"), task_text(task, checkout))?;
        let continues_session =
            notes.is_some() || program.preset.has_session(&directory.join("state"));
        let prompt_prefix = match continues_session {
            true => CONTINUE.to_owned() + &notes.map(Notes::prompt).unwrap_or_default(),
            false => program.preset.prompt_prefix.clone(),
        };
        let mut variables = api_access(api, lease).await?;
        if !checkout.is_some_and(|it| it.is_turn) {
            variables.extend(gateway_access(api, program, lease, &secrets).await?);
        }
        let goal = checkout.and_then(|it| it.goal.as_ref());
        variables.extend(goal.map(Goal::variables).unwrap_or_default());
        for (name, path) in PATHS {
            variables.insert(name.to_owned(), directory.join(path).display().to_string());
        }
        if let Some(model) = &program.model {
            variables.insert("DEVART_MODEL".to_owned(), model.clone());
        }
        let limits = program.passed.clone().into_iter();
        variables.extend(limits.filter(|(name, _)| LIMITS.contains(&name.as_str())));
        let servers = servers(program, &variables, continues_session);
        variables.insert("DEVART_TOOLS".to_owned(), json!(servers).to_string());
        Ok(Self {
            directory,
            continues_session,
            program,
            checkout,
            lasting_secrets: secrets,
            variables,
            servers,
            prompt_prefix,
        })
    }

    /// A turn gets the gateway's token only when its agent is about to start.
    pub async fn connect_gateway(&mut self, api: &Api, lease: Lease) -> Result<()> {
        if !self.variables.contains_key("DEVART_GATEWAY_KEY") {
            self.variables
                .extend(gateway_access(api, self.program, lease, &self.lasting_secrets).await?);
            self.list_servers();
        }
        Ok(())
    }

    fn list_servers(&mut self) {
        self.servers = servers(self.program, &self.variables, self.continues_session);
        self.variables
            .insert("DEVART_TOOLS".to_owned(), json!(self.servers).to_string());
    }

    pub fn task_token(&self) -> &str {
        self.variable("DEVART_TASK_TOKEN")
    }

    fn variable(&self, name: &str) -> &str {
        self.variables.get(name).map_or("", String::as_str)
    }

    pub fn has_checkout(&self) -> bool {
        self.checkout.is_some()
    }

    /// Where `inputs/` and `outputs/` are within the working directory. A repository may have its own.
    pub fn own_folder(&self) -> &'static Path {
        Path::new(self.checkout.map_or("", |_| OWN_FOLDER))
    }

    pub fn secrets(&self) -> Vec<String> {
        let values = TOKENS.iter().filter_map(|it| self.variables.get(*it));
        values.chain(&self.lasting_secrets).cloned().collect()
    }

    pub fn access(&self) -> Access {
        let urls = ["DEVART_API_URL", "DEVART_GATEWAY_URL"].iter();
        Access {
            services: urls
                .filter_map(|it| self.variables.get(*it).cloned())
                .collect(),
            has_fixed_home: self.checkout.is_some_and(|it| it.scripts().is_some()),
            ..Access::default()
        }
    }

    pub fn setup(&self, script: &str) -> Command {
        let mut command = Command::new("/bin/sh");
        command
            .args(["-ec", script])
            .envs(environment::with(&self.program.passed))
            .envs(&self.variables);
        command
    }

    /// `--setup` for the directory of a verification, without the task's tokens.
    pub fn setup_in(&self, directory: &Path, script: &str) -> Result<Command> {
        for name in ["task.json", "task.txt"] {
            fs::copy(self.directory.join(name), directory.join(name))?;
        }
        let mut command = Command::new("/bin/sh");
        command
            .args(["-ec", script])
            .envs(environment::with(&self.program.passed))
            .envs(PATHS.map(|(name, path)| (name, directory.join(path))))
            .env("DEVART_TASK_ID", self.variable("DEVART_TASK_ID"));
        Ok(command)
    }

    /// Whether the command has left a session, in this attempt or an earlier one.
    pub fn has_session(&self) -> bool {
        self.continues_session
            || self
                .directory
                .join("state")
                .join(self.program.preset.session())
                .exists()
    }

    /// Makes the next command continue the session of this attempt's last one.
    pub fn continue_session(&mut self) {
        self.continues_session = true;
        self.prompt_prefix.clear();
        self.list_servers();
    }

    /// The task's part of the prompt.
    pub fn task_text(&self, task: &Value) -> String {
        task_text(task, self.checkout)
    }

    /// The format in which a preset prints its messages during a turn.
    pub fn events(&self) -> Option<&Events> {
        self.program
            .preset
            .events
            .as_ref()
            .filter(|_| self.checkout.is_some_and(|it| it.is_turn))
    }

    /// Writes the command's files. This follows `--setup`, since git clones only into an empty
    /// directory. `exported` are the variables as the repository's scripts have left them.
    pub async fn prepare(
        &self,
        api: &Api,
        lease: Lease,
        task: &Value,
        text: &str,
        exported: Variables,
    ) -> Result<Launch> {
        let (program, preset) = (self.program, &self.program.preset);
        let [work, state, prompt_file] =
            ["work", "state", "task.txt"].map(|it| self.directory.join(it));
        let mut prompt = self.prompt_prefix.clone() + text;
        prompt.extend(issue::prompt(task));
        let folder = self.own_folder();
        let inputs = files::download_inputs(api, lease, &work, folder).await?;
        if !inputs.is_empty() {
            prompt += &format!("\nAttached files:\n{}\n", inputs.join("\n"));
        }
        // A turn delivers its change.
        if program.has_preset && !self.checkout.is_some_and(|it| it.is_turn) {
            prompt += &format!(
                "\nIf you deliver a new file, such as a report, write it to {}/.\n",
                folder.join("outputs").display()
            );
        }
        let review = match self.checkout {
            Some(checkout) if checkout.is_turn => None,
            _ => {
                pull_request::prompt(api, lease.task_id, task, &work, folder, program.has_preset)
                    .await?
            }
        };
        prompt.extend(review.as_ref().map(|it| it.text.as_str()));
        fs::write(&prompt_file, prompt)?;
        for (name, text) in &preset.files {
            Folder::open(&state)?
                .write(name, preset.expand(text, &self.variables, &self.servers))?;
        }
        // A program that has its prompt from the file would take standard input for replies.
        let input = match preset.uses("DEVART_PROMPT_FILE") {
            true => None,
            false => Some(File::open(prompt_file)?),
        };
        Ok(Launch {
            command: self.command(exported, &program.listed_options().await?),
            input,
            needs_reply: review.is_some_and(|it| it.needs_reply),
        })
    }

    fn command(&self, mut exported: Variables, options: &[String]) -> Command {
        let (program, preset) = (self.program, &self.program.preset);
        let expand = |text: &String| preset.expand(text, &self.variables, &self.servers);
        let own_path = environment::with(&program.passed).remove("PATH");
        let mut command = executable::with_interpreter(&program.executable)
            .filter(|_| exported.get("PATH") != own_path.as_ref())
            .unwrap_or_else(|| Command::new(&program.executable));
        // A program would prefer a test's dummy key to the task's token.
        exported.retain(|name, _| !environment::WITHHELD.contains(&name.as_str()));
        for (name, value) in &preset.env {
            let passed = program.passed.get(name).cloned();
            exported.insert(name.clone(), passed.unwrap_or_else(|| expand(value)));
        }
        command
            .args(preset.command.iter().map(expand))
            .args(options)
            .args(preset.tool_arguments(&self.servers).iter().map(expand))
            .args(self.events().iter().flat_map(|it| &it.arguments))
            .args(&program.arguments)
            .envs(exported)
            .envs(
                own_path
                    .filter(|_| program.has_preset)
                    .map(|it| ("DEVART_RUNNER_PATH", it)),
            )
            .envs(&self.variables);
        if self.continues_session
            && let Some(resume) = &preset.resume
        {
            command.args(resume.arguments.iter().map(expand));
        }
        command
    }
}

fn task_text(task: &Value, checkout: Option<&Checkout>) -> String {
    if let Some(prompt) = checkout.and_then(|it| it.prompt.as_ref()) {
        return format!("{}\n", prompt.trim_end());
    }
    let parts = ["title", "description"].map(|it| task[it].as_str().unwrap_or_default());
    format!("{}\n", parts.join("\n\n").trim_end())
}

fn task_json(task: &Value, notes: Option<&Notes>) -> String {
    let mut task = task.clone();
    // With the lease token, the command could get a gateway key that lets the provider fetch.
    task.as_object_mut().and_then(|it| it.remove("lease_token"));
    if let Some(notes) = notes {
        task["later_calls"] = json!(notes.later_calls);
    }
    task.to_string()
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

/// The API's addresses, with a token that is limited to this task.
pub async fn api_access(api: &Api, lease: Lease) -> Result<Variables> {
    let token = lease.change(api, Method::POST, "token", json!({})).await?;
    Ok(named([
        ("DEVART_API_URL", api.url.clone()),
        ("DEVART_MCP_URL", format!("{}/mcp", api.url)),
        ("DEVART_TASK_ID", lease.task_id.to_string()),
        ("DEVART_TASK_TOKEN", text(&token["token"])),
    ]))
}

/// The same for the gateway, whose token tells it to mask the secrets.
async fn gateway_access(
    api: &Api,
    program: &Program,
    lease: Lease,
    secrets: &[String],
) -> Result<Variables> {
    let limits = json!({"provider_fetch": !program.no_provider_fetch});
    match lease.change(api, Method::POST, "gateway", limits).await {
        Ok(access) => {
            let root = gateway_root(&text(&access["base_url"]));
            let masked = Fingerprints::of(secrets, lease.task_id.into_bytes());
            let key = format!("{}_{masked}", text(&access["api_key"]));
            Ok(named([
                ("DEVART_GATEWAY_URL", root.clone()),
                ("DEVART_GATEWAY_KEY", key.clone()),
                ("OPENAI_BASE_URL", format!("{root}/v1")),
                ("OPENAI_API_KEY", key.clone()),
                ("ANTHROPIC_BASE_URL", root),
                ("ANTHROPIC_AUTH_TOKEN", key),
            ]))
        }
        Err(failure) if failure.code == "no_gateway" && !program.needs_gateway() => {
            Ok(Variables::new())
        }
        Err(failure) => Err(failure.into()),
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn named<const N: usize>(variables: [(&str, String); N]) -> Variables {
    variables.map(|(name, it)| (name.to_owned(), it)).into()
}
