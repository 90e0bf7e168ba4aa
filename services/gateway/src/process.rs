//! The entry point. In `main.rs`, it would compile the library's generic code a second time.

use clap::Parser;
use devart_kit::http_client::{self, install_ring};
use devart_kit::{memory, shutdown, telemetry};

use crate::config::Config;
use crate::providers::Providers;
use crate::traffic::TRAFFIC;

/// Runs the gateway until a signal stops it.
pub fn main() -> anyhow::Result<()> {
    tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .on_thread_park(|| TRAFFIC.let_events_collect())
        .build()?
        .block_on(run())
}

async fn run() -> anyhow::Result<()> {
    memory::give_big_blocks_back();
    memory::keep_spare_memory();
    install_ring();
    let mut config = Config::parse();
    // rmcp logs the URLs and messages of tool servers, which may hold credentials.
    config.telemetry.log_filter = match config.telemetry.log_filter.trim() {
        "" => "info,rmcp=off".to_owned(),
        filter => format!("{filter},rmcp=off"),
    };
    telemetry::init_logs(&config.telemetry)?;
    http_client::check_settings()?;
    let metrics = telemetry::init_metrics()?;
    let providers = Providers::from_environment(&config)?;
    crate::serve(config, providers, metrics, shutdown::on_signal()?).await
}
