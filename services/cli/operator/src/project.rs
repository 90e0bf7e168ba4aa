//! The project that commands work in: `--project` or `DEVART_PROJECT`.

use std::sync::OnceLock;

use anyhow::{Result, anyhow};

/// The project that every installation has.
pub const DEFAULT: &str = "default";

static SELECTED: OnceLock<String> = OnceLock::new();

/// Selects the project for the rest of the process. An empty name selects none.
pub fn select(given: Option<&str>) -> Result<()> {
    if let Some(text) = given.filter(|text| !text.is_empty()) {
        let valid = name(text).map_err(|why| anyhow!("{text:?} is not a project name: {why}"))?;
        SELECTED.get_or_init(|| valid);
    }
    Ok(())
}

/// The name of the selected project.
pub fn selected() -> Option<&'static str> {
    SELECTED.get().map(String::as_str)
}

/// The selected project, unless it is `default`, whose roles are those of the installation.
pub(crate) fn other_than_default() -> Option<&'static str> {
    selected().filter(|name| *name != DEFAULT)
}

/// A project's name for clap. It needs no escaping in a path, a header or a connection option.
pub fn name(text: &str) -> Result<String, String> {
    let is_allowed = |it: char| matches!(it, 'a'..='z' | '0'..='9' | '-' | '_');
    match !text.is_empty() && text.chars().all(is_allowed) {
        true => Ok(text.to_owned()),
        false => Err("it must consist of lowercase letters, digits, - and _".to_owned()),
    }
}

/// The end of a line that says what a command is about to change.
pub(crate) fn suffix() -> String {
    selected().map_or_else(String::new, |name| format!(", project {name}"))
}
