//! Outgoing webhooks.

use devart_kit::sidecar::Sidecar;

use crate::config::Config;

pub(crate) async fn run(_config: &Config, sidecar: &Sidecar) -> anyhow::Result<()> {
    sidecar.shutdown.cancelled().await;
    Ok(())
}
