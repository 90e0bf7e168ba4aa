//! The folder where `devart init` writes each service's environment.

use std::path::PathBuf;

/// The default folder.
pub const DEFAULT: &str = "/etc/devart";

/// `DEVART_ENV_DIR`, or the default.
pub fn path() -> PathBuf {
    let chosen = std::env::var_os("DEVART_ENV_DIR").filter(|it| !it.is_empty());
    chosen.map_or_else(|| PathBuf::from(DEFAULT), PathBuf::from)
}
