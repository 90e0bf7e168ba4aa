//! `--secret`: variables whose values must not appear in a log, a text or a change.

use std::cmp::Reverse;

use anyhow::{Result, ensure};

use crate::environment::Variables;

/// A shorter value could occur in any text.
const MIN_BYTES: usize = 8;

/// The texts to mask, longest first. Logs are masked line by line, so each line of a key is one.
pub fn values(secrets: &Variables) -> Result<Vec<String>> {
    let mut values = Vec::new();
    for (name, value) in secrets {
        let lines = value.lines().map(str::trim);
        let lines =
            Vec::from_iter(lines.filter(|it| it.len() >= MIN_BYTES && !it.starts_with("-----")));
        ensure!(
            !lines.is_empty(),
            "--secret {name}: a value of fewer than {MIN_BYTES} characters cannot be masked, because \
             it could occur in any text. Use a longer one, or --env"
        );
        values.extend(lines.into_iter().map(str::to_owned));
    }
    values.sort_by_key(|it| Reverse(it.len()));
    Ok(values)
}

/// The variables whose names suggest a credential.
pub fn suspected(variables: &Variables) -> Variables {
    let signs = ["AUTH", "KEY", "PASS", "SECRET", "TOKEN"];
    let mut found = variables.clone();
    found.retain(|name, value| {
        let name = name.to_uppercase().replace("AUTHOR_", "");
        value.len() >= MIN_BYTES && signs.iter().any(|it| name.contains(it))
    });
    found
}

pub fn masked(text: &str, secrets: &[String]) -> String {
    secrets
        .iter()
        .fold(text.to_owned(), |text, it| text.replace(it, "[token]"))
}

/// The length of the longest end of `bytes` with which a secret begins.
pub fn unfinished(bytes: &[u8], secrets: &[String]) -> usize {
    let overlap = |it: &String| {
        (1..=it.len())
            .rev()
            .find(|n| bytes.ends_with(&it.as_bytes()[..*n]))
    };
    secrets.iter().filter_map(overlap).max().unwrap_or(0)
}
