//! What the API and Postgres write while every kind of secret is used.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};

use super::world::World;
use crate::support::cluster;

#[tokio::test]
async fn no_log_reveals_a_secret() -> Result<()> {
    let postgres = cluster::shared().log_file();
    let before = std::fs::read(&postgres)?.len();
    let world = World::create().await?;
    let log = world.api.log();
    ensure!(log.contains("/auth/v1/token"), "what the API logs: {log}");
    assert_eq!(world.secrets.told_by(&log), BTreeSet::new());
    // Other tests write there, too, and have secrets of their own.
    let log = std::fs::read(&postgres)?.split_off(before);
    let log = String::from_utf8_lossy(&log);
    assert_eq!(world.secrets.in_text(&log), BTreeSet::new());
    Ok(())
}
