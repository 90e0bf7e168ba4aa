//! Asks the user before a command does what cannot be undone.

use std::io::stdin;

use anyhow::{Result, ensure};

/// Fails unless the user answers yes. `outcome` begins the error, and says what was left undone.
pub fn confirm(question: &str, outcome: &str) -> Result<()> {
    warn!("{question} Type yes to continue:");
    let mut typed = String::new();
    stdin().read_line(&mut typed)?;
    ensure!(
        matches!(typed.trim().to_lowercase().as_str(), "yes" | "y"),
        "{outcome}. To go on without a question, add --yes"
    );
    Ok(())
}
