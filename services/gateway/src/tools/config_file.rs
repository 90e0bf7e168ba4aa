//! The file that `GATEWAY_MCP_CONFIG` names, in the `mcpServers` format of MCP clients.

use std::collections::BTreeMap;

use anyhow::{Context, Result, anyhow, bail, ensure};
use serde::Deserialize;
use serde_json::Value;

use super::jsonc;
use super::oauth::OAuthConfig;
use super::secrets::Secrets;
use super::tool_lists::ToolLists;

/// The JSON pointers at which MCP clients list their servers.
const LISTS: [&str; 3] = ["/mcpServers", "/servers", "/mcp/servers"];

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
    /// Whether the server's results are untrusted input.
    pub untrusted: bool,
    pub replay: Option<bool>,
    /// The arguments that identify the effect of each tool.
    #[serde(rename = "identifiedBy")]
    pub identified_by: BTreeMap<String, Vec<String>>,
    #[serde(skip)]
    pub lists: ToolLists,
    #[serde(skip)]
    pub oauth: Option<OAuthConfig>,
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
    let file = jsonc::parse(bytes)?;
    let entries = LISTS.iter().find_map(|it| file.pointer(it)?.as_object());
    let entries = entries.context("The file has no object named mcpServers.")?;
    let mut servers = BTreeMap::new();
    for (written, entry) in entries {
        if entry["disabled"] == true || entry["enabled"] == false {
            continue;
        }
        let name = served_name(written);
        let is_shared = entries
            .keys()
            .any(|it| it != written && served_name(it) == name);
        if !(1..=64).contains(&name.len()) || (name != *written && is_shared) {
            tracing::error!(
                "skipping the server {written:?} of GATEWAY_MCP_CONFIG: give it a unique name of 1 \
                 to 64 letters, digits, dots, hyphens or underscores"
            );
            continue;
        }
        if entry["oauth"].is_object() && entry["oauth"]["account"].is_null() {
            tracing::warn!(
                server = name,
                "ignoring oauth in GATEWAY_MCP_CONFIG: set its account to shared, user or customer"
            );
        }
        let server = ServerConfig::of(entry, variables).unwrap_or_else(|error| ServerConfig {
            problem: Some(format!("its entry in GATEWAY_MCP_CONFIG {error}")),
            ..ServerConfig::default()
        });
        servers.insert(name, server);
    }
    Ok(servers)
}

/// The name in URLs and rules, where a slash separates the server from the tool.
fn served_name(written: &str) -> String {
    written.replace(
        |it: char| !it.is_ascii_alphanumeric() && !"_.-".contains(it),
        "-",
    )
}

/// Rewrites the forms that other clients accept: other names for `url`, and booleans as text.
fn normalized(mut entry: Value) -> Value {
    let url = ["url", "serverUrl", "httpUrl"]
        .iter()
        .find_map(|it| entry.get(it));
    if let Some(url) = url.cloned() {
        entry["url"] = url;
    }
    for member in ["args", "env", "headers"] {
        let values: Vec<&mut Value> = match entry.get_mut(member) {
            Some(Value::Array(items)) => items.iter_mut().collect(),
            Some(Value::Object(members)) => members.values_mut().collect(),
            _ => continue,
        };
        for value in values.into_iter().filter(|it| it.is_boolean()) {
            *value = value.to_string().into();
        }
    }
    entry
}

impl ServerConfig {
    fn of(entry: &Value, variables: Variables) -> Result<Self> {
        for (switch, on) in [("enabled", "true"), ("disabled", "false")] {
            ensure!(
                entry
                    .get(switch)
                    .is_none_or(|it| it.is_boolean() || it == on),
                "must set {switch} to true or false, without quotes"
            );
        }
        let mut server = Self::deserialize(normalized(entry.clone())).map_err(|_| {
            anyhow!(
                "has a value of the wrong type: args is a list of strings, env and headers map \
                 names to strings, identifiedBy maps tools to lists of strings, and untrusted and \
                 replay are true or false"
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
        // Without its variables, a server may use another account, or not be read-only.
        ensure!(
            entry["envFile"].is_null(),
            "has envFile, which is not supported: list the variables in env"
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
        server.lists = ToolLists::of(entry)?;
        server.oauth = OAuthConfig::of(&entry["oauth"])?;
        if let Some(oauth) = &mut server.oauth {
            let is_authorization = |name: &String| name.eq_ignore_ascii_case("authorization");
            ensure!(
                server.url.is_some() && !server.headers.keys().any(is_authorization),
                "has oauth, which needs a url and no Authorization header"
            );
            if let Some(id) = &mut oauth.client_id {
                *id = expand(id, variables, &mut Secrets::default())?;
            }
            if let Some(secret) = &mut oauth.client_secret {
                *secret = expand(secret, variables, &mut secrets)?;
                secrets.add(secret);
            }
        }
        Ok(Self { secrets, ..server })
    }
}

/// Replaces `${NAME}`, `${env:NAME}` and `${NAME:-default}`. Their values count as credentials.
fn expand(mut text: &str, variables: Variables, secrets: &mut Secrets) -> Result<String> {
    let mut expanded = String::new();
    while let Some((before, rest)) = text.split_once("${")
        && let Some((reference, after)) = rest.split_once('}')
    {
        let (name, default) = reference.split_once(":-").unzip();
        let name = match name.unwrap_or(reference) {
            "userHome" => "HOME",
            name => name.strip_prefix("env:").unwrap_or(name),
        };
        let value = variables(name).filter(|it| !it.is_empty());
        secrets.add(value.as_deref().unwrap_or_default());
        let Some(value) = value.as_deref().or(default) else {
            ensure!(
                !name.contains(':') && !name.starts_with("workspace"),
                "refers to ${{{name}}}, which only an editor knows: use an environment variable"
            );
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
    fn a_file_is_read_as_editors_save_it() -> Result<()> {
        let file = r#"// Bäckerei
        {"servers": {
            "team/x": {"command": "x", "args": [3.10, "${env:SET}", "${env:UNSET:-a//b}",],
                       "env": {"PORT": 8080, "DEBUG": true, "GONE": null}, "headers": null},
            "a b": {"command": "x"}, "a-b": {"serverUrl": "https://a.invalid"}, /* taken */
            "": {"command": "x"},
            "off": {"command": "x", "enabled": false},
            "quoted": {"command": "x", "enabled": "false"},
            "asks": {"command": "${input:key}"},
            "text": "x",
            "with-file": {"command": "x", "envFile": ".env"},
        },}"#;
        let marked = format!("\u{feff}{file}");
        let utf16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [Vec::from(file), file.replace('\n', "\r").into(), utf16] {
            let servers = servers(&bytes)?;
            assert_eq!(
                Vec::from_iter(servers.keys()),
                ["a-b", "asks", "quoted", "team-x", "text", "with-file"]
            );
            assert_eq!(servers["team-x"].args, ["3.10", "from-a-variable", "a//b"]);
            assert_eq!(
                Vec::from_iter(servers["team-x"].env.values()),
                ["true", "8080"]
            );
            assert_eq!(servers["a-b"].url.as_deref(), Some("https://a.invalid"));
            for (name, cause) in [
                ("asks", "editor"),
                ("quoted", "quotes"),
                ("text", "type"),
                ("with-file", "envFile"),
            ] {
                assert!(
                    servers[name]
                        .problem
                        .as_ref()
                        .is_some_and(|it| it.contains(cause))
                );
            }
        }
        Ok(())
    }

    #[test]
    fn oauth_is_opt_in_and_its_mistakes_are_named() -> Result<()> {
        let server = |oauth: &str| {
            let entry = format!(r#"{{"url": "https://a.invalid", "oauth": {oauth}}}"#);
            let mut all = servers(format!(r#"{{"servers": {{"a": {entry}}}}}"#).as_bytes())?;
            all.remove("a").context("the server")
        };
        let of_an_editor = server(r#"{"clientId": "x", "callbackPort": 1}"#)?;
        assert!(of_an_editor.oauth.is_none() && of_an_editor.problem.is_none());
        let good =
            r#"{"account": "user", "clientId": 7, "clientSecret": "${SET}", "scopes": "a b"}"#;
        let good = server(good)?;
        assert_eq!(good.secrets.redact("from-a-variable"), "[redacted]");
        assert_eq!(good.oauth.context("oauth")?.scopes, ["a", "b"]);
        for (oauth, cause) in [
            (r#"{"account": "users"}"#, "shared, user or customer"),
            (
                r#"{"account": "user", "client_id": "x"}"#,
                "oauth.client_id",
            ),
            (r#"{"account": "user", "clientSecret": "x"}"#, "clientId"),
            (r#"{"account": "user", "issuer": "a.invalid"}"#, "a URL"),
            (
                r#"{"account": "user", "grant": "client_credentials"}"#,
                "shared",
            ),
        ] {
            assert!(
                server(oauth)?.problem.is_some_and(|it| it.contains(cause)),
                "{oauth}"
            );
        }
        Ok(())
    }

    #[test]
    fn an_unreadable_file_names_the_cause() {
        let utf16: Vec<u8> = FILE.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for (bytes, cause) in [
            (&utf16[..], "UTF-8"),
            (b"{\n\"a\": ]}", "line 2"),
            (b"{} // x", "mcpServers"),
            (b"{}", "mcpServers"),
        ] {
            assert!(servers(bytes).is_err_and(|it| format!("{it:#}").contains(cause)));
        }
    }
}
