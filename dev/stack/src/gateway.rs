//! The model gateway as a part of an installation, with the mock provider and its model.

use anyhow::{Context, Result, ensure};
use sqlx::PgConnection;

pub use devart_deployment::gateway::{
    BIND, DATABASE_URL, PART, PROGRAM, ROLE, SHARED, URL, is_of_provider, owns,
};

/// The setting that gives it the provider `mock`.
pub const MOCK_URL: &str = "GATEWAY_PROVIDER_MOCK_URL";

/// The model of the mock provider.
pub const MOCK_MODEL: &str = "mock";

/// Refuses a provider's setting with which the gateway would not start, while it still runs.
pub fn check_provider(setting: &str, value: &str) -> Result<()> {
    let value = value.trim().to_lowercase();
    if !is_of_provider(setting) || value.is_empty() {
        return Ok(());
    }
    let (is_valid, problem) = match setting.rsplit('_').next() {
        Some("URL") => (
            value.starts_with("http://") || value.starts_with("https://"),
            "must be a URL such as http://localhost:11434/v1",
        ),
        Some("KIND") => (
            ["openai", "anthropic", "gemini"].contains(&value.as_str()),
            "must be openai, anthropic or gemini",
        ),
        Some("KEY") => (
            value.bytes().all(|byte| byte.is_ascii_graphic()),
            "has a space or a character that is not ASCII",
        ),
        Some("HEADERS") => (
            value.split_terminator(',').all(|it| it.contains('=')),
            "must be NAME=VALUE pairs, separated by commas",
        ),
        Some("FILE") if setting.ends_with("_KEY_FILE") => {
            (value.starts_with('/'), "must be an absolute path")
        }
        _ => (
            false,
            "is unknown: it must end in _URL, _KEY, _KEY_FILE, _KIND or _HEADERS",
        ),
    };
    ensure!(is_valid, "{setting} {problem}");
    Ok(())
}

/// Adds the mock model, once: a user who removes it does not get it back.
pub async fn add_mock_model(connection: &mut PgConnection) -> Result<()> {
    sqlx::query(
        "select devart.update_service(
             devart.add_model(
                 $1, 'mock', input_price => 1, output_price => 4, budget_usd => 5, period => 'day'),
             '{\"description\": \"A mock: canned replies at made-up prices. No model is called.\"}')
         where not exists (select from devart.service_registry s where s.name = $1)",
    )
    .bind(MOCK_MODEL)
    .execute(connection)
    .await
    .context("adding the mock model")?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistyped_provider_setting_is_refused() {
        for (end, value) in [("URL", "localhost:1"), ("KIND", "x"), ("TOKEN", "x")] {
            assert!(check_provider(&format!("GATEWAY_PROVIDER_A_{end}"), value).is_err());
        }
        assert!(check_provider("GATEWAY_PROVIDER_A_URL", "http://localhost:1").is_ok());
    }
}
