//! The runner's settings, parsed once at start.

use std::path::PathBuf;

use clap::Parser;
use devart_kit::sidecar::SidecarArgs;
use devart_kit::strong_secret::require_secret;
use secrecy::{ExposeSecret, SecretString};

/// Runs sandboxes on this machine, without a cluster.
#[derive(Debug, Clone, Parser)]
#[command(name = "devart-sandbox", version)]
pub struct Config {
    /// Shared secret that authenticates the API. Without it, commands, logs and files are refused.
    #[arg(
        long,
        env = "SANDBOX_SECRET",
        hide_env_values = true,
        default_value = ""
    )]
    pub sandbox_secret: SecretString,

    /// Directory with one unpacked image per subdirectory. The image `host`, this machine's own
    /// programs, is always available.
    #[arg(long, env = "SANDBOX_IMAGES")]
    pub sandbox_images: Option<PathBuf>,

    #[command(flatten)]
    pub sidecar: SidecarArgs,
}

impl Config {
    /// The secret that authenticates the API. If it is empty, all requests are rejected.
    ///
    /// # Errors
    /// When it is weak.
    pub fn secret(&self) -> anyhow::Result<SecretString> {
        let secret = self.sandbox_secret.expose_secret().trim();
        if !secret.is_empty() {
            require_secret("SANDBOX_SECRET", secret)?;
        }
        Ok(secret.into())
    }
}
