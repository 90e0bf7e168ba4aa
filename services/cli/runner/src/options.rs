//! The command line of `devart agent run`.

use std::path::PathBuf;

use clap::Args;

/// The arguments of `devart agent run`.
#[derive(Args)]
pub struct Options {
    /// A capability of the agent; may be repeated
    #[arg(long = "capability", value_name = "CAPABILITY")]
    pub capabilities: Vec<String>,
    /// codex, claude, gemini, opencode, aider, or the path of a preset file
    #[arg(long)]
    pub preset: Option<String>,
    /// The gateway model that a preset uses; not needed if there is only one
    #[arg(long, env = "DEVART_MODEL")]
    pub model: Option<String>,
    /// Number of tasks to run at once
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=100))]
    pub concurrency: u16,
    /// Fail an attempt that runs longer than this
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..))]
    pub timeout: Option<u32>,
    /// Pass a variable to the command, as NAME or NAME=VALUE; may be repeated
    #[arg(long = "env", value_name = "NAME")]
    pub variables: Vec<String>,
    /// Like --env, but the value is masked in output and refused in a change; may be repeated
    #[arg(long = "secret", value_name = "NAME")]
    pub secrets: Vec<String>,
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
    #[command(flatten)]
    pub sandbox: SandboxOptions,
    /// Refuse model calls that ask the provider to fetch a URL, search the web or call an MCP server
    #[arg(long)]
    pub no_provider_fetch: bool,
    /// Cancel an earlier --no-provider-fetch, such as that of a deployed runner
    #[arg(long, overrides_with = "no_provider_fetch")]
    pub allow_provider_fetch: bool,
    /// Disk space for the package caches of repositories; 0 turns them off
    #[arg(long, value_name = "GB", default_value_t = 10)]
    pub cache_size: u32,
    /// Also run tasks with untrusted input, even without --sandbox
    #[arg(long)]
    pub allow_untrusted: bool,
    /// The command to run, or more arguments for the preset
    #[arg(last = true, required_unless_present = "preset")]
    pub command: Vec<String>,
}

/// The arguments for the command's sandbox.
#[derive(Args)]
pub struct SandboxOptions {
    /// Run the command in a sandbox, and also take tasks with untrusted input
    #[arg(id = "sandbox", long = "sandbox")]
    pub is_enabled: bool,
    /// A host and port, or a network, that the sandbox can reach; may be repeated
    #[arg(long, value_name = "HOST:PORT", requires = "sandbox")]
    pub egress: Vec<String>,
    /// A file or folder that the sandbox can read; may be repeated
    #[arg(long = "mount", value_name = "PATH", requires = "sandbox")]
    pub mounts: Vec<PathBuf>,
}
