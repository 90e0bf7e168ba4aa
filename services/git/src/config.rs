//! The service's settings, parsed once at start.

use std::path::PathBuf;

use clap::Parser;
use devart_kit::sidecar::SidecarArgs;

/// Fetches from and publishes to folders and to remotes such as GitLab and Gitea.
#[derive(Debug, Clone, Parser)]
#[command(name = "devart-git", version)]
pub struct Config {
    /// Folders in which repositories may be, comma-separated, such as /home/ada/src.
    #[arg(long, env = "GIT_BRIDGE_FOLDERS", value_delimiter = ',')]
    pub git_bridge_folders: Vec<String>,

    /// A file with further folders, one on each line. It is read before each use.
    #[arg(long, env = "GIT_BRIDGE_FOLDERS_FILE")]
    pub git_bridge_folders_file: Option<PathBuf>,

    /// Hosts that git may reach, comma-separated, each as HOST, HOST:PORT or http://HOST:PORT.
    #[arg(long, env = "GIT_BRIDGE_HOSTS", value_delimiter = ',')]
    pub git_bridge_hosts: Vec<String>,

    /// The folder for the mirrors, which can be deleted at any time. Defaults to a temporary one.
    #[arg(long, env = "GIT_BRIDGE_CACHE")]
    pub git_bridge_cache: Option<PathBuf>,

    /// How often a published branch is checked for its merge. A remote is asked 24 times less often.
    #[arg(long, env = "GIT_BRIDGE_INTERVAL_MS", default_value_t = 5000, value_parser = clap::value_parser!(u64).range(10..))]
    pub git_bridge_interval_ms: u64,

    /// How long a host may take to list its branches. A transfer may take 30 times as long.
    #[arg(long, env = "GIT_BRIDGE_TIMEOUT_MS", default_value_t = 30_000, value_parser = clap::value_parser!(u64).range(100..))]
    pub git_bridge_timeout_ms: u64,

    #[command(flatten)]
    pub sidecar: SidecarArgs,
}
