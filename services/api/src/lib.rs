//! The HTTP API: REST under `/api`, GitHub webhooks and OpenAPI. It has no business rules. The
//! database decides what a caller may do, under the caller's own role.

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

/// The subcommand that prints the OpenAPI document. It needs no settings.
const DOCUMENT: &str = "openapi";

/// Runs the process until shutdown. It is not in `main.rs`, because generic code from other crates
/// would then be compiled a second time.
///
/// # Errors
/// When a setting is invalid or the address cannot be bound.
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
