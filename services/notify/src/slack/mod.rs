//! Slack: alerts and approval requests go out through the Web API, and clicks and commands come in
//! through Socket Mode. The database decides who a user is and what they may do.

mod api;
mod blocks;
mod interactions;
mod posting;
mod socket;

use std::sync::Arc;

use anyhow::{Result, ensure};
use devart_kit::outbox::OutboxHandler;
use devart_kit::sidecar::Sidecar;
use secrecy::{ExposeSecret, SecretString};
use tokio_util::task::AbortOnDropHandle;

use crate::config::Config;
use crate::topics;
use api::Api;
use interactions::Interactions;
use posting::Posting;

/// The settings of the Slack app.
#[derive(Debug, Clone, clap::Args)]
pub struct SlackArgs {
    /// The Slack app's bot token (xoxb-...).
    #[arg(long, env = "SLACK_BOT_TOKEN", hide_env_values = true)]
    slack_bot_token: Option<SecretString>,

    /// The Slack app's app-level token (xapp-...), with the scope connections:write.
    #[arg(long, env = "SLACK_APP_TOKEN", hide_env_values = true)]
    slack_app_token: Option<SecretString>,

    /// Base URL of Slack's Web API, if it is not the usual one.
    #[arg(long, env = "SLACK_API_URL")]
    slack_api_url: Option<String>,
}

impl SlackArgs {
    fn api(&self) -> Result<Option<Api>> {
        let [bot, app] = [&self.slack_bot_token, &self.slack_app_token]
            .map(|token| token.as_ref().map_or("", |it| it.expose_secret().trim()));
        if app.is_empty() {
            // This is not an error, because Slack's tool servers use a variable of the same name.
            if !bot.is_empty() {
                tracing::warn!("Slack is off: SLACK_BOT_TOKEN is set, but SLACK_APP_TOKEN is not");
            }
            return Ok(None);
        }
        ensure!(
            bot.starts_with("xoxb-"),
            "SLACK_BOT_TOKEN must be the app's bot token, which begins with xoxb-"
        );
        ensure!(
            app.starts_with("xapp-"),
            "SLACK_APP_TOKEN must be an app-level token, which begins with xapp-"
        );
        let url = self.slack_api_url.as_deref().filter(|it| !it.is_empty());
        Api::new(url.unwrap_or("https://slack.com/api"), bot, app).map(Some)
    }
}

/// Serves Slack until the process is asked to stop, if it is configured.
///
/// # Errors
/// When a setting is invalid.
pub async fn run(config: &Config, sidecar: &Sidecar) -> Result<()> {
    let Some(api) = config.slack.api()?.map(Arc::new) else {
        topics::unregister(sidecar, Posting::TOPIC).await;
        return Ok(());
    };
    let pool = sidecar.database.pool.clone();
    let interactions = Interactions {
        api: Arc::clone(&api),
        pool: pool.clone(),
    };
    let _socket = AbortOnDropHandle::new(tokio::spawn(socket::run(interactions)));
    let links = config.links.clone();
    sidecar.deliver(Posting { api, pool, links }).await
}
