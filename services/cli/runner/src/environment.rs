//! The part of the runner's environment that the command inherits. Secrets can have any name, so
//! only listed variables are inherited.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};

pub type Variables = BTreeMap<String, String>;

const INHERITED: [&str; 15] = [
    "HOME",
    "HTTPS_PROXY",
    "HTTP_PROXY",
    "LANG",
    "LOGNAME",
    "NODE_EXTRA_CA_CERTS",
    "NO_PROXY",
    "PATH",
    "REQUESTS_CA_BUNDLE",
    "SHELL",
    "SSL_CERT_DIR",
    "SSL_CERT_FILE",
    "TZ",
    "USER",
    "VIRTUAL_ENV",
];

/// Variables that are withheld, because they would let the command act as the agent or spend
/// outside the budgets.
pub const WITHHELD: [&str; 4] = [
    "ANTHROPIC_API_KEY",
    "ANTHROPIC_AUTH_TOKEN",
    "DEVART_API_KEY",
    "OPENAI_API_KEY",
];

/// The variables that every command inherits.
pub fn inherited() -> Variables {
    std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
        .filter(|(name, _)| {
            name.starts_with("LC_") || INHERITED.iter().any(|it| it.eq_ignore_ascii_case(name))
        })
        .collect()
}

/// Those that every command inherits, and the given ones of `--env`.
pub fn with(passed: &Variables) -> Variables {
    inherited().into_iter().chain(passed.clone()).collect()
}

/// Whether a repository's script cannot set this variable for the commands that follow it.
pub fn is_reserved(name: &str) -> bool {
    let of_shell = ["HOME", "OLDPWD", "PWD", "SHELLOPTS", "SHLVL", "TMPDIR", "_"];
    name.starts_with("DEVART_") || of_shell.contains(&name)
}

/// The variables of `--env` or a similar flag.
pub fn passed(flag: &str, options: &[String]) -> Result<Variables> {
    let variable = |option: &String| {
        let (name, value) = match option.split_once('=') {
            Some((name, value)) => (name, Some(value.to_owned())),
            None => (option.as_str(), std::env::var(option).ok()),
        };
        ensure!(
            !WITHHELD.contains(&name),
            "{flag} {name}: the command gets a token for its task instead of this key"
        );
        let value = value.with_context(|| format!("{flag} {name}: the variable is not set"))?;
        Ok((name.to_owned(), value))
    };
    options.iter().map(variable).collect()
}

/// Keeps other processes of this user from reading the runner's environment in `/proc`.
pub fn hide_own() -> Result<()> {
    #[cfg(target_os = "linux")]
    nix::sys::prctl::set_dumpable(false)?;
    Ok(())
}
