//! `devart stand-in`: what the supervisor runs as long as an outside system is not chosen.

use anyhow::{Context, Result};
use devart_mocks::{mail, provider};

use crate::bridges::BRIDGES;
use crate::mocks;

/// Stands in for a mail server, a model provider, or the system outside of the bridge with this
/// name, until the process ends.
pub async fn run(bridge: &str, port: u16) -> Result<()> {
    if bridge == mail::PART {
        return mail::serve(port).await;
    }
    if bridge == provider::PART {
        return provider::serve(port).await;
    }
    let line = BRIDGES.iter().find(|it| it.name == bridge);
    let stand_in = line.and_then(mocks::of);
    let stand_in = stand_in.with_context(|| format!("there is no mock for {bridge}"))?;
    (stand_in.serve)(port).await
}
