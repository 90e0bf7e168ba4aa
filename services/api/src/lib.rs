//! The HTTP gateway: REST under `/api`, GitHub webhooks, OpenAPI. Holds no business rule: whatever
//! a caller may do or not is decided in the database, under the caller's own role.

mod app;
mod console;
mod http;
mod openapi;
#[cfg(any(test, fuzzing))]
pub mod properties;
mod server;
#[cfg(test)]
mod tests;
mod webhook_events;

use clap::Parser;
use devart_api_base::config;
use devart_kit::{memory, shutdown, telemetry};

/// The argument with which the OpenAPI document is written, which needs no settings.
const DOCUMENT: &str = "openapi";

/// The process, from its settings to its orderly end. Here and not in `main.rs`, where all that
/// this library has compiled of other crates would be compiled again.
///
/// # Errors
/// When a setting is unusable or the address cannot be bound.
#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    if std::env::args_os().nth(1).is_some_and(|it| it == DOCUMENT) {
        serde_json::to_writer_pretty(std::io::stdout().lock(), &app::document())?;
        return Ok(());
    }
    memory::give_big_blocks_back();
    let config = config::Config::parse();
    telemetry::init_logs(&config.telemetry)?;
    devart_kit::http_client::check_settings()?;
    let metrics = telemetry::init_metrics()?;
    server::serve(config, metrics, shutdown::on_signal()?).await
}
