//! The file that `GATEWAY_MCP_CONFIG` names, in the `mcpServers` format of MCP clients.

use std::collections::BTreeMap;

use anyhow::{Context, Result, anyhow, bail, ensure};
use serde::Deserialize;
use serde_json::Value;

use super::secrets::Secrets;

/// One server. Members that only other programs know are ignored.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct ServerConfig {
    pub command: Option<String>,
    pub args: Vec<String>,
    pub env: BTreeMap<String, String>,
    pub cwd: Option<String>,
    pub url: Option<String>,
    pub headers: BTreeMap<String, String>,
    /// Its results are untrusted input.
    pub untrusted: bool,
    pub replay: Option<bool>,
    r#type: String,
    #[serde(skip)]
    pub secrets: Secrets,
    /// Why the entry is unusable. The other servers still work.
    #[serde(skip)]
    pub problem: Option<String>,
}

/// Reads the servers that are not disabled. No error repeats a value of the file.
pub fn read(path: &str) -> Result<BTreeMap<String, ServerConfig>> {
    let read = || parse(&std::fs::read(path)?, &|name| std::env::var(name).ok());
    read().with_context(|| format!("Cannot read GATEWAY_MCP_CONFIG ({path})"))
}

type Variables<'a> = &'a dyn Fn(&str) -> Option<String>;

fn parse(bytes: &[u8], variables: Variables) -> Result<BTreeMap<String, ServerConfig>> {
    let text = str::from_utf8(bytes).ok().filter(|it| !it.contains('\0'));
    let text = text.context("The file is not UTF-8. Save it as UTF-8.")?;
    let file: Value = serde_json::from_str(text.trim_start_matches('\u{feff}'))
        .context("The file is not valid JSON. Comments and trailing commas are not allowed.")?;
    let entries = file.get("mcpServers").or(file.get("servers"));
    let entries = entries.and_then(Value::as_object);
    let mut servers = BTreeMap::new();
    for (name, entry) in entries.context("The file has no object named mcpServers.")? {
        if entry["disabled"] == true {
            continue;
        }
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || "_.-".contains(it);
        ensure!(
            (1..=64).contains(&name.len()) && name.chars().all(is_allowed),
            "The server name {name:?} must be 1 to 64 letters, digits, dots, hyphens or underscores."
        );
        let server = ServerConfig::of(entry, variables).unwrap_or_else(|error| ServerConfig {
            problem: Some(format!("its entry in GATEWAY_MCP_CONFIG {error}")),
            ..ServerConfig::default()
        });
        servers.insert(name.clone(), server);
    }
    Ok(servers)
}

impl ServerConfig {
    fn of(entry: &Value, variables: Variables) -> Result<Self> {
        let mut server = Self::deserialize(entry).map_err(|_| {
            anyhow!(
                "has a value of the wrong type: args is a list of strings, env and headers map \
                 names to strings, and untrusted and replay are true or false"
            )
        })?;
        ensure!(
            server.command.is_some() != server.url.is_some(),
            "must have either command or url"
        );
        ensure!(
            server.r#type != "sse",
            "has the type sse, which is not supported: use the server's streamable HTTP URL"
        );
        let mut secrets = Secrets::default();
        for (name, value) in server.env.iter_mut().chain(&mut server.headers) {
            *value = expand(value, variables, &mut secrets)?;
            secrets.add_setting(name, value);
        }
        let others = [&mut server.command, &mut server.url, &mut server.cwd];
        let mut option = "";
        for value in others.into_iter().flatten().chain(&mut server.args) {
            *value = expand(value, variables, &mut secrets)?;
            let value = value.as_str();
            secrets.add_setting(std::mem::take(&mut option), value);
            match value.split_once(['=', ' ']) {
                Some((name, value)) => secrets.add_setting(name, value),
                None if value.starts_with('-') => option = value,
                None => {}
            }
        }
        Ok(Self { secrets, ..server })
    }
}

/// Replaces `${NAME}` and `${NAME:-default}`. The values of variables count as credentials.
fn expand(mut text: &str, variables: Variables, secrets: &mut Secrets) -> Result<String> {
    let mut expanded = String::new();
    while let Some((before, rest)) = text.split_once("${")
        && let Some((reference, after)) = rest.split_once('}')
    {
        let (name, default) = reference.split_once(":-").unzip();
        let name = name.unwrap_or(reference);
        let value = variables(name).filter(|it| !it.is_empty());
        secrets.add(value.as_deref().unwrap_or_default());
        let Some(value) = value.as_deref().or(default) else {
            bail!("refers to the variable {name}, which is not set");
        };
        expanded.extend([before, value]);
        text = after;
    }
    Ok(expanded + text)
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = r#"{"mcpServers": {
        "good": {"command": "x", "args": ["${MODE:-fast}", "--api-key", "literal-key-1"],
                 "env": {"A": "${SET}", "NODE_ENV": "production"}, "autoApprove": []},
        "remote": {"url": "https://example.org/mcp?token=in-the-url",
                   "headers": {"Authorization": "Bearer literal-key-2"}},
        "unset": {"command": "${UNSET}"},
        "mistyped": {"command": "x", "args": "literal-key-3"},
        "off": {"disabled": true}}}"#;

    fn servers(bytes: &[u8]) -> Result<BTreeMap<String, ServerConfig>> {
        parse(bytes, &|name| {
            (name == "SET").then(|| "from-a-variable".into())
        })
    }

    #[test]
    fn variables_are_expanded_and_only_credentials_are_redacted() -> Result<()> {
        let servers = servers(format!("\u{feff}{}", FILE.replace('\n', "\r\n")).as_bytes())?;
        let good = &servers["good"];
        assert_eq!([&good.args[0], &good.env["A"]], ["fast", "from-a-variable"]);
        let text = good
            .secrets
            .redact("from-a-variable literal-key-1 production");
        assert_eq!(text, "[redacted] [redacted] production");
        let text = servers["remote"].secrets.redact("in-the-url literal-key-2");
        assert_eq!(text, "[redacted] [redacted]");
        Ok(())
    }

    #[test]
    fn a_bad_entry_harms_only_itself() -> Result<()> {
        let servers = servers(FILE.as_bytes())?;
        let problem = |name: &str| servers[name].problem.clone().unwrap_or_default();
        assert_eq!((servers.len(), problem("good")), (4, String::new()));
        assert!(problem("unset").contains("UNSET, which is not set"));
        assert!(problem("mistyped").contains("args") && !problem("mistyped").contains("key-3"));
        Ok(())
    }

    #[test]
    fn an_unreadable_file_names_the_cause() {
        let utf16: Vec<u8> = FILE.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for (bytes, cause) in [
            (&utf16[..], "UTF-8"),
            (b"{} // x", "Comments"),
            (b"{}", "mcpServers"),
        ] {
            assert!(servers(bytes).is_err_and(|it| it.to_string().contains(cause)));
        }
    }
}
