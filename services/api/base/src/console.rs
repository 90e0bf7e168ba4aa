//! The console's runtime settings, which let one build serve every installation, and its
//! Content-Security-Policy.

use std::num::NonZeroU32;

use anyhow::{Context, ensure};
use axum::http::HeaderValue;
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde::Serialize;
use serde_json::Value;
use url::Url;

use crate::config::Config;

/// A placeholder: Supabase clients require a key, but the embedded issuer ignores it.
const ANY_KEY: &str = "sb_publishable_devart";

/// The content of `/config.json`. It has no API URL, because the console uses its own origin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// `None` if users sign in through this API.
    supabase_url: Option<String>,
    /// `None` if the key is not configured, in which case sign-in is unavailable.
    supabase_anon_key: Option<String>,
    /// None: no dashboards are shown.
    grafana_url: Option<String>,
    /// None: the documentation is not hosted.
    docs_url: Option<String>,
    /// Users are signed out after this many minutes of inactivity.
    idle_minutes: NonZeroU32,
    /// Whether this is the local stack, which has the demo and the examples.
    is_clone: bool,
}

/// The console of this installation.
pub struct Console {
    pub settings: Settings,
    /// Its Content-Security-Policy.
    pub policy: HeaderValue,
    /// The path of `API_PUBLIC_URL` without a trailing slash: `/devart`, or empty.
    pub base_path: String,
}

impl Console {
    /// # Errors
    /// When a URL is invalid, or `SUPABASE_ANON_KEY` is a server key.
    pub fn new(config: &Config) -> anyhow::Result<Self> {
        let args = &config.console;
        let supabase = address("SUPABASE_URL", &config.supabase_url)?;
        let grafana = address("API_GRAFANA_URL", &args.grafana_url)?;
        let docs = address("API_DOCS_URL", &args.docs_url)?;
        let public = Url::parse(config.issuer.public_url.trim());
        let base_path = public.as_ref().map_or("", Url::path).trim_end_matches('/');
        let key = args.supabase_anon_key.trim();
        ensure!(
            !is_for_servers(key),
            "SUPABASE_ANON_KEY is a server key, which would be exposed to browsers; use the \
             publishable key"
        );
        let policy = policy(supabase.as_ref(), grafana.as_ref());
        Ok(Self {
            settings: Settings {
                supabase_anon_key: match supabase {
                    None => Some(ANY_KEY.to_owned()),
                    Some(_) => (!key.is_empty()).then(|| key.to_owned()),
                },
                supabase_url: supabase.map(String::from),
                grafana_url: grafana.map(String::from),
                docs_url: docs.map(String::from),
                idle_minutes: args.console_idle_minutes,
                is_clone: args.console_in_clone,
            },
            policy: HeaderValue::from_str(&policy).context("a URL is not valid text")?,
            base_path: base_path.to_owned(),
        })
    }
}

/// Parses a URL setting. Returns `None` if it is empty.
fn address(name: &str, text: &str) -> anyhow::Result<Option<Url>> {
    let text = text.trim();
    if text.is_empty() {
        return Ok(None);
    }
    let url = Url::parse(text).with_context(|| format!("{name} is not a valid URL"))?;
    ensure!(
        matches!(url.scheme(), "http" | "https"),
        "{name} must begin with https:// or http://"
    );
    ensure!(
        url.username().is_empty() && url.password().is_none(),
        "{name} contains credentials, which would be exposed to browsers"
    );
    Ok(Some(url))
}

/// Whether a Supabase key is a server key with full access, which is easy to copy by mistake. Such
/// a key starts with `sb_secret_`, or is a JWT for a role other than `anon`.
fn is_for_servers(key: &str) -> bool {
    let claims = key.split('.').nth(1);
    let claims = claims.and_then(|part| BASE64_URL_SAFE_NO_PAD.decode(part).ok());
    let claims = claims.and_then(|json| serde_json::from_slice::<Value>(&json).ok());
    key.starts_with("sb_secret_") || claims.is_some_and(|it| it["role"] != "anon")
}

/// Builds the Content-Security-Policy. Scripts must come from this origin and cannot be inline.
/// Inline styles are allowed, for the components that position menus and lock scrolling. `'self'`
/// covers WebSockets to the same origin.
fn policy(supabase: Option<&Url>, grafana: Option<&Url>) -> String {
    let origin = |url: &Url| url.origin().ascii_serialization();
    let supabase = supabase.map(origin).map(|https| {
        let websocket = https.replacen("http", "ws", 1);
        format!(" {https} {websocket}")
    });
    let supabase = supabase.unwrap_or_default();
    let frames = grafana.map_or_else(|| "'none'".to_owned(), origin);
    format!(
        "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; \
         img-src 'self' data: blob:; font-src 'self'; manifest-src 'self'; worker-src 'self'; \
         connect-src 'self'{supabase}; frame-src {frames}; base-uri 'none'; form-action 'self'; \
         frame-ancestors 'none'"
    )
}

/// The console page that users land on from an email link or a GitHub sign-in.
pub const LANDING: &str = "login/link";

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    fn console(extra: &[&str]) -> anyhow::Result<Console> {
        let base = [
            "devart-api",
            "--database-url",
            "postgres://a@b/c",
            "--jwt-secret",
            "s",
        ];
        Console::new(&Config::parse_from(base.iter().chain(extra)))
    }

    #[test]
    fn console_uses_its_own_origin_without_supabase() {
        let console = console(&[]).expect("valid");
        let settings = serde_json::to_value(&console.settings).expect("JSON");
        assert_eq!(settings["supabase_url"], serde_json::Value::Null);
        assert_eq!(settings["supabase_anon_key"], ANY_KEY);
        let policy = console.policy.to_str().expect("text");
        assert!(policy.contains("connect-src 'self';"), "{policy}");
        assert!(policy.contains("frame-src 'none';"), "{policy}");
        assert!(policy.contains("script-src 'self';"), "{policy}");
    }

    #[test]
    fn content_policy_allows_the_configured_supabase_and_grafana() {
        let arguments = [
            "--supabase-url=https://p.example.org/",
            "--supabase-anon-key=k",
            "--grafana-url=http://grafana.example.org:3000/g",
        ];
        let console = console(&arguments).expect("valid");
        assert_eq!(console.settings.supabase_anon_key.as_deref(), Some("k"));
        let policy = console.policy.to_str().expect("text");
        for part in [
            "connect-src 'self' https://p.example.org wss://p.example.org;",
            "frame-src http://grafana.example.org:3000;",
        ] {
            assert!(policy.contains(part), "{policy}");
        }
    }

    #[test]
    fn public_settings_contain_no_secret() {
        let token = |claims: &str| format!("e30.{}.", BASE64_URL_SAFE_NO_PAD.encode(claims));
        let (anon, service) = (r#"{"role":"anon"}"#, r#"{"role":"service_role"}"#);
        assert!(console(&["--supabase-anon-key", &token(anon)]).is_ok());
        for arguments in [
            ["--supabase-anon-key", &token(service)],
            ["--supabase-anon-key", "sb_secret_a"],
            ["--grafana-url", "https://admin:pass@grafana.example.org"],
        ] {
            let error = console(&arguments).err();
            let error = error.expect("refused").to_string();
            assert!(error.contains("exposed to browsers"), "{error}");
            assert!(!error.contains("pass"), "{error}");
        }
    }

    #[test]
    fn invalid_url_is_refused_by_name() {
        let error = console(&["--grafana-url", "grafana:3000"]).err();
        let error = error.expect("refused").to_string();
        assert!(error.contains("API_GRAFANA_URL"), "{error}");
    }
}
