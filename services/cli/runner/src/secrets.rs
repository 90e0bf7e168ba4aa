//! Secrets: the values of variables that must not appear in a log, a text or a change.

use std::cmp::Reverse;

use anyhow::{Result, ensure};

use crate::environment::{Variables, passed};
use crate::options::VariableOptions;

/// A shorter value could occur in any text.
const MIN_BYTES: usize = 8;
/// A word of a credential's name ends with one of these, as in `PGPASSWORD`.
const SIGNS: [&str; 12] = [
    "AUTH",
    "AUTHORIZATION",
    "CREDENTIAL",
    "CREDENTIALS",
    "KEY",
    "KEYS",
    "PASS",
    "PASSPHRASE",
    "PASSWD",
    "PASSWORD",
    "SECRET",
    "TOKEN",
];
/// The same for words that end too many others.
const WHOLE_SIGNS: [&str; 4] = ["PAT", "PWD", "SECRETS", "TOKENS"];
/// A name that ends with one of these words says where a credential is.
const PLACES: [&str; 4] = ["DIR", "FILE", "PATH", "SOCK"];
const SWITCHES: [&str; 7] = ["false", "no", "none", "off", "on", "true", "yes"];

/// Returns the variables to pass, and the texts to mask with the longest first.
pub fn read(options: &VariableOptions) -> Result<(Variables, Vec<String>)> {
    let (mut variables, mut values) = (passed("--plain-env", &options.plain_env)?, Vec::new());
    for (name, value) in passed("--env", &options.env)? {
        if is_credential(&name, &value) {
            values.extend(lines("--env", &name, &value)?);
        }
        values.extend(logins(&value).map(str::to_owned));
        variables.insert(name, value);
    }
    for (name, value) in passed("--secret", &options.secret)? {
        values.extend(lines("--secret", &name, &value)?);
        variables.insert(name, value);
    }
    values.sort_by_key(|it| Reverse(it.len()));
    Ok((variables, values))
}

/// Logs are masked line by line, so each line of a key is a text to mask.
fn lines(flag: &str, name: &str, value: &str) -> Result<Vec<String>> {
    let lines = value.lines().map(str::trim);
    let lines = lines.filter(|it| it.len() >= MIN_BYTES && !it.starts_with("-----"));
    let lines = Vec::from_iter(lines.map(str::to_owned));
    ensure!(
        !lines.is_empty(),
        "{flag} {name}: a secret of fewer than {MIN_BYTES} characters cannot be masked, because it \
         could occur in any text. Use a longer one, or --plain-env {name} if it is no secret"
    );
    Ok(lines)
}

/// Whether the name suggests a credential, and the value is neither a switch nor a small number.
fn is_credential(name: &str, value: &str) -> bool {
    let name = name.to_uppercase();
    let words = Vec::from_iter(name.split(|it: char| !it.is_ascii_alphabetic()));
    let is_sign =
        |word: &&str| WHOLE_SIGNS.contains(word) || SIGNS.iter().any(|it| word.ends_with(it));
    let is_setting = SWITCHES.iter().any(|it| value.eq_ignore_ascii_case(it))
        || value.len() < MIN_BYTES && value.bytes().all(|it| it.is_ascii_digit());
    words.iter().any(is_sign) && !words.last().is_some_and(|it| PLACES.contains(it)) && !is_setting
}

/// The `user:password` or the token of each URL in a value.
fn logins(value: &str) -> impl Iterator<Item = &str> {
    value.split("://").skip(1).filter_map(|rest| {
        let authority = rest.split(['/', '?', '#', ' ', '\n']).next()?;
        let login = authority.rsplit_once('@')?.0;
        // A user's name alone, such as `postgres`, is no secret.
        let shortest = if login.contains(':') { MIN_BYTES } else { 20 };
        (login.len() >= shortest).then_some(login)
    })
}

/// The values of the variables whose names suggest a credential.
pub fn suspected(variables: &Variables) -> impl Iterator<Item = String> {
    let found = variables.iter();
    let found = found.filter(|(name, it)| it.len() >= MIN_BYTES && is_credential(name, it));
    found.map(|it| it.1.clone())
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

#[cfg(test)]
mod tests {
    use super::*;

    fn masks(env: &[&str], plain_env: &[&str]) -> Result<Vec<String>> {
        let owned = |all: &[&str]| all.iter().map(|it| (*it).to_owned()).collect();
        let options = VariableOptions {
            env: owned(env),
            secret: Vec::new(),
            plain_env: owned(plain_env),
        };
        let (variables, values) = read(&options)?;
        assert_eq!(variables.len(), env.len() + plain_env.len());
        Ok(values)
    }

    #[test]
    fn a_credential_in_env_is_a_secret_and_a_setting_is_not() -> Result<()> {
        for name in [
            "NPM_TOKEN",
            "PGPASSWORD",
            "npm_config__authToken",
            "GH_PAT",
            "API_KEY2",
        ] {
            assert_eq!(
                masks(&[&format!("{name}=a-long-value")], &[])?,
                ["a-long-value"]
            );
        }
        assert_eq!(
            masks(&["INDEX=https://me:p4ssw0rd@a.example/x"], &[])?,
            ["me:p4ssw0rd"]
        );
        let settings = [
            "PASSENGER_ENV=development",
            "GIT_AUTHOR_NAME=Ada Lovelace",
            "KEYCLOAK_URL=https://a.example/@me",
            "TOKEN_FILE=/run/token",
            "USE_AUTH=false",
            "MAX_TOKENS=4096",
            "NPM_TOKEN=",
            "DATABASE_URL=postgres://postgres@localhost/test",
        ];
        assert_eq!(masks(&settings, &["PGPASSWORD=postgres"])?, [""; 0]);
        let error = masks(&["PGPASSWORD=hunter2"], &[]).err();
        assert!(error.is_some_and(|it| it.to_string().contains("--plain-env PGPASSWORD")));
        Ok(())
    }
}
