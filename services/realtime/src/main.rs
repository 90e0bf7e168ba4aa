//! The `devart-realtime` process.

use clap::Parser;
use devart_kit::http_client::{self, install_ring};
use devart_kit::{memory, shutdown, telemetry};
use devart_realtime::config::Config;

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    memory::give_big_blocks_back();
    install_ring();
    let config = Config::parse();
    telemetry::init_logs(&config.telemetry)?;
    http_client::check_settings()?;
    let metrics = telemetry::init_metrics()?;
    devart_realtime::serve(config, metrics, shutdown::on_signal()?).await
}
