//! Secrets: the values of variables that must not reach a model, a log, a text or a change.

mod recognition;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use devart_common::warn;
use devart_masking::{MAX_FINGERPRINTS, MIN_BYTES};
use serde_json::Value;

use crate::environment::{Variables, passed};
use crate::options::VariableOptions;
use recognition::{is_credential, secrets_in};

/// Returns the variables to pass, and the texts to mask with the longest first.
pub fn read(options: &VariableOptions) -> Result<(Variables, Vec<String>)> {
    let (mut variables, mut values) = (passed("--plain-env", &options.plain_env)?, Vec::new());
    for (name, value) in passed("--env", &options.env)? {
        match is_credential(&name, &value) {
            true => values.extend(lines("--env", &name, &value)?),
            false => {
                let found = secrets_in(&value);
                if !found.is_empty() {
                    warn!("{name} is masked as a secret. If it is none, use --plain-env {name}.");
                }
                values.extend(found.into_iter().map(str::to_owned));
            }
        }
        variables.insert(name, value);
    }
    for (name, value) in passed("--secret", &options.secret)? {
        values.extend(lines("--secret", &name, &value)?);
        variables.insert(name, value);
    }
    let values = longest_first(values.into_iter().flat_map(spellings));
    ensure!(
        values.len() <= MAX_FINGERPRINTS,
        "the secrets of --env and --secret have {} lines and parts, and at most \
         {MAX_FINGERPRINTS} can be masked. Pass a value that is no secret with --plain-env",
        values.len()
    );
    Ok((variables, values))
}

/// The order in which to mask them, since one can contain another.
pub fn longest_first(secrets: impl Iterator<Item = String>) -> Vec<String> {
    let mut secrets = Vec::from_iter(BTreeSet::from_iter(secrets));
    secrets.sort_by_key(|it| Reverse(it.len()));
    secrets
}

/// Sessions and events are JSON, and the results of tools in them are often JSON too.
fn spellings(secret: String) -> impl Iterator<Item = String> {
    let escaped = |text: &String| {
        let quoted = Value::from(text.as_str()).to_string();
        Some(quoted[1..quoted.len() - 1].to_owned())
    };
    std::iter::successors(Some(secret), escaped).take(3)
}

/// Logs are masked line by line, so each line of a key is a text to mask. A program can also print
/// a part alone, such as the path of a URL.
fn lines(flag: &str, name: &str, value: &str) -> Result<Vec<String>> {
    let lines = value.lines().map(str::trim);
    let lines = lines.filter(|it| it.len() >= MIN_BYTES && !it.starts_with("-----"));
    let lines = Vec::from_iter(lines.chain(secrets_in(value)).map(str::to_owned));
    ensure!(
        !lines.is_empty(),
        "{flag} {name}: a secret of fewer than {MIN_BYTES} characters cannot be masked, because it \
         could occur in any text. Use a longer one, or --plain-env {name} if it is no secret"
    );
    Ok(lines)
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

    #[test]
    fn a_value_of_any_name_is_a_secret_unless_it_reads_as_words() -> Result<()> {
        for (value, shown) in [
            (
                "https://hooks.example/T04AB/B05CD/q8Zk3LmX0vTn7RwYp2Hs9Dfa",
                "[token]",
            ),
            (
                "https://0123456789abcdef0123@o1.example/42",
                "https://[token]@o1.example/42",
            ),
            (
                "https://hc.example/550e8400-e29b-41d4-a716-446655440000",
                "[token]",
            ),
            ("AKIAIOSFODNNXEXAMPLE", "[token]"),
            ("/k9Xw2+Lq0Zr7Tb4Vn1mA==", "[token]"),
            ("-Xmx2g -Dlicense=7f3a9c1e5b2d", "-Xmx2g [token]"),
            (
                r#"{"id": "shop", "k": "9fX2kQ7pLm"}"#,
                r#"{"id": "shop", "k": "[token]"}"#,
            ),
        ] {
            assert_eq!(masked(value, &masks(&[&format!("A={value}")], &[])?), shown);
        }
        let hook = masks(&["SLACK_WEBHOOK_URL=https://a.example/b/c"], &[])?;
        assert_eq!(hook, ["https://a.example/b/c"]);
        let hook = masks(&["A=https://a.example/q8Zk3LmX0vTn7RwY"], &[])?;
        assert_eq!(masked("POST /q8Zk3LmX0vTn7RwY", &hook), "POST /[token]");
        let quoted = masks(&[r#"PASSWORD=a "long" one"#], &[])?;
        assert_eq!(masked(r#""a \"long\" one""#, &quoted), r#""[token]""#);
        let settings = [
            "NODE_ENV=production",
            "CI=true",
            "PATH=/usr/lib/x86_64-linux-gnu:/nix/store/9b2kq7x0d4m1zr8w5c3f-go/bin",
            "GOOGLE_APPLICATION_CREDENTIALS=/etc/devart/account.json",
            "GOFLAGS=-modfile=/tmp/a8Xk29dLq/go.mod",
            "MODEL=claude-sonnet-5-5-20260801",
            "JAVA_OPTS=-XX:+HeapDumpOnOutOfMemoryError -XX:MaxRAMPercentage=75 -XX:+UseSerialGC",
            "PIP_INDEX_URL=https://raw.githubusercontent.com/acme/manylinux2014/simple",
            "REGISTRY=123456789012.dkr.ecr.eu-central-1.amazonaws.com",
            "WEBHOOK_URL=http://localhost:3000/hook",
            "TZ=America/Los_Angeles",
            "NAMES=acme-s3bucket k8scluster oauth2proxy feature/i18nfixes",
            "BUILD=1920x1080 20270108T174144Z",
        ];
        assert_eq!(masks(&settings, &[])?, [""; 0]);
        Ok(())
    }
}
