//! The command line of `devart agent run`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

/// The arguments of `devart agent run`.
#[derive(Args)]
pub struct Options {
    /// A capability of the agent; may be repeated
    #[arg(long = "capability", value_name = "CAPABILITY")]
    pub capabilities: Vec<String>,
    /// Also take tasks that require no capability, although the agent has one
    #[arg(long)]
    pub general_tasks: bool,
    /// codex, claude, gemini, opencode, aider, or the path of a preset file
    #[arg(long)]
    pub preset: Option<String>,
    /// The gateway model that a preset uses; not needed if there is only one
    #[arg(long, env = "DEVART_MODEL")]
    pub model: Option<String>,
    /// Number of tasks to run at once
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=100))]
    pub concurrency: u16,
    /// Work on one attempt of this task, and exit
    #[arg(long, value_name = "ID", hide = true)]
    pub task: Option<uuid::Uuid>,
    /// Fail an attempt that runs longer than this
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..))]
    pub timeout: Option<u32>,
    #[command(flatten)]
    pub variables: VariableOptions,
    /// Keep each task's directory after the command ends
    #[arg(long)]
    pub keep: bool,
    /// Keep a task's directories until it ends, and continue a preset's session in the next attempt
    #[arg(long)]
    pub resume: bool,
    /// A shell command that prepares the directory in each attempt, such as a checkout
    #[arg(long, value_name = "COMMAND", conflicts_with = "resume")]
    pub setup: Option<String>,
    #[command(flatten)]
    pub workspace: crate::workspace::Options,
    /// Tool servers of the gateway to give the command, separated by commas
    #[arg(long, value_name = "SERVERS", value_delimiter = ',')]
    pub tools: Vec<String>,
    /// Run the command without a sandbox, so that it has your files and your network
    #[arg(long, conflicts_with_all = ["egress", "mounts", "sandbox"])]
    pub no_sandbox: bool,
    /// The same as --allow-untrusted=sandboxed
    #[arg(id = "sandbox", long = "sandbox")]
    requires_sandbox: bool,
    #[command(flatten)]
    pub sandbox: SandboxOptions,
    /// Let a sandboxed command ask the provider to fetch a URL, search the web or call an MCP server
    #[arg(long, overrides_with = "no_provider_fetch")]
    allow_provider_fetch: bool,
    /// Refuse such model calls even with --no-sandbox
    #[arg(long)]
    no_provider_fetch: bool,
    /// Disk space for the package caches of repositories; 0 turns them off
    #[arg(long, value_name = "GB", default_value_t = 10)]
    pub cache_size: u32,
    /// Also take tasks with untrusted input, such as issues, assignments and pull requests. With
    /// =sandboxed, --no-sandbox cancels this
    #[arg(
        long,
        value_name = "WHEN",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "always",
        overrides_with = "allow_untrusted"
    )]
    allow_untrusted: Option<Untrusted>,
    /// The command to run, or more arguments for the preset. Without either, the runner takes only
    /// the scripts, conditions and goals of assignments
    #[arg(last = true)]
    pub command: Vec<String>,
}

/// When a runner takes tasks with untrusted input.
#[derive(Clone, Copy, ValueEnum)]
enum Untrusted {
    Always,
    Sandboxed,
}

impl Options {
    pub(crate) fn takes_untrusted(&self) -> bool {
        match self.allow_untrusted {
            Some(Untrusted::Always) => true,
            Some(Untrusted::Sandboxed) => !self.no_sandbox,
            None => self.requires_sandbox,
        }
    }

    /// A command without a sandbox has the network anyway.
    pub(crate) fn refuses_provider_fetch(&self) -> bool {
        self.no_provider_fetch || !(self.no_sandbox || self.allow_provider_fetch)
    }
}

/// The arguments for the command's sandbox.
#[derive(Args)]
pub struct SandboxOptions {
    /// A host and port, or a network, that the sandbox can reach; may be repeated
    #[arg(long, value_name = "HOST:PORT")]
    pub egress: Vec<String>,
    /// A file or folder that the sandbox can read; may be repeated
    #[arg(long = "mount", value_name = "PATH")]
    pub mounts: Vec<PathBuf>,
}

/// The arguments that pass variables.
#[derive(Args)]
pub struct VariableOptions {
    /// Pass a variable, as NAME or NAME=VALUE; may be repeated. It is a secret if its value looks
    /// random, or if it has a name such as NPM_TOKEN
    #[arg(long, value_name = "NAME")]
    pub env: Vec<String>,
    /// Like --env, but the value is always masked, and refused in a change
    #[arg(long, value_name = "NAME")]
    pub secret: Vec<String>,
    /// Like --env, but the value is never a secret
    #[arg(long, value_name = "NAME")]
    pub plain_env: Vec<String>,
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Program {
        #[command(flatten)]
        options: Options,
    }

    fn parse(flags: &str) -> Result<Options, clap::Error> {
        let line = format!("run {flags} -- true");
        Ok(Program::try_parse_from(line.split_whitespace())?.options)
    }

    #[test]
    fn only_a_flag_admits_untrusted_tasks_or_a_sandboxs_provider_fetch() -> Result<(), clap::Error>
    {
        for (flags, takes_untrusted, refuses_fetch) in [
            ("", false, true),
            ("--egress a.example:443", false, true),
            ("--sandbox", true, true),
            (
                "--sandbox --no-provider-fetch --allow-provider-fetch",
                true,
                false,
            ),
            ("--allow-provider-fetch --no-provider-fetch", false, true),
            ("--allow-untrusted", true, true),
            ("--no-sandbox", false, false),
            ("--no-sandbox --no-provider-fetch", false, true),
            ("--allow-untrusted=sandboxed", true, true),
            ("--allow-untrusted=sandboxed --no-sandbox", false, false),
            (
                "--allow-untrusted=sandboxed --no-sandbox --allow-untrusted",
                true,
                false,
            ),
        ] {
            let options = parse(flags)?;
            assert_eq!(options.takes_untrusted(), takes_untrusted, "{flags}");
            assert_eq!(options.refuses_provider_fetch(), refuses_fetch, "{flags}");
        }
        for flag in ["--sandbox", "--mount data", "--egress a.example:443"] {
            assert!(parse(&format!("--no-sandbox {flag}")).is_err(), "{flag}");
        }
        Ok(())
    }
}
