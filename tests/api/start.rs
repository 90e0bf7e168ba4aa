//! What the API refuses to start with. It says which setting is wrong, and needs no database for
//! that.

use std::time::Duration;

use anyhow::{Context, Result};
use tokio::process::Command;

use crate::support::caller::JWT_SECRET;
use crate::support::program;
use crate::support::wait::ends_within;

/// What the API says before it ends, with these settings and good ones else.
async fn refusal(settings: &[(&str, &str)]) -> Result<String> {
    let mut api = Command::new(program::path("devart-api")?);
    api.env_clear()
        .env("API_BIND", "127.0.0.1:0")
        .env("API_DATABASE_URL", "postgres://nobody@127.0.0.1:1/nowhere")
        .env("SUPABASE_JWT_SECRET", JWT_SECRET)
        .envs(settings.iter().copied())
        .kill_on_drop(true);
    let timeout = Duration::from_secs(30);
    let what = format!("it ends with {settings:?}");
    let output = ends_within(timeout, &what, api.output()).await;
    let output = output.context("starting devart-api")?;
    assert!(!output.status.success(), "{settings:?}");
    Ok(String::from_utf8(output.stderr)?)
}

#[tokio::test]
async fn unsafe_or_unusable_auth_setting_is_refused_by_name() -> Result<()> {
    const DEMO: &str = "super-secret-jwt-token-with-at-least-32-characters-long";
    let nowhere = "/nowhere/at/all.pem";
    let refused: [(&[(&str, &str)], &str); 12] = [
        (
            &[("SUPABASE_JWT_SECRET", "")],
            "SUPABASE_JWT_SECRET is missing",
        ),
        (
            &[("SUPABASE_JWT_SECRET", "hunter2")],
            "SUPABASE_JWT_SECRET has 7 bytes",
        ),
        (
            &[("SUPABASE_JWT_SECRET", DEMO)],
            "SUPABASE_JWT_SECRET is a well-known",
        ),
        (&[("API_JWT_ALGORITHM", "ES256")], "API_JWT_SIGNING_KEY"),
        (&[("API_JWT_ALGORITHM", "none")], "JWT_ALGORITHM"),
        (&[("API_JWT_SIGNING_KEY", "hunter2")], "API_JWT_SIGNING_KEY"),
        (
            &[("SUPABASE_JWKS_URL", "keys.example.org")],
            "SUPABASE_JWKS_URL",
        ),
        (&[("API_JWT_ISSUERS", ",")], "API_JWT_ISSUERS"),
        (
            &[(
                "API_CORS_ORIGINS",
                "https://a.example.org, https://b.example.org/",
            )],
            "`https://b.example.org/`",
        ),
        (
            &[("API_CORS_ORIGINS", "https://a.example.org,*")],
            "API_CORS_ORIGINS",
        ),
        (&[("API_TLS_CERT", nowhere)], "API_TLS_KEY"),
        (
            &[("API_TLS_CERT", nowhere), ("API_TLS_KEY", nowhere)],
            nowhere,
        ),
    ];
    for (settings, named) in refused {
        let said = refusal(settings).await?;
        assert!(said.contains(named), "{settings:?}: {said}");
        assert!(!said.contains("hunter2"), "{said}");
    }
    Ok(())
}
