//! The latency that the gateway adds with 10,000 members and their keys, against one.

use std::time::Duration;

use anyhow::Result;

use super::PREPARE;
use super::client::{CHAT, Target};
use super::servers::Server;
use crate::cluster::BenchCluster;
use crate::compare::{Compared, turns};
use crate::report::Report;

const KEYS: &str = include_str!("../../../sql/gateway_keys.sql");
const PAIRS: u8 = 5;

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    let provider = Server::mock_provider().await?;
    let mut sides = Vec::new();
    for (name, count) in [("one_key", "1"), ("many_keys", "10000")] {
        let database = cluster.with_plain_notify(name).await?;
        database.sql(PREPARE)?;
        database.sql(&KEYS.replace("{count}", count))?;
        database.settle()?;
        let key = database.sql("select secret from bare.gateway_key")?;
        let gateway = Server::gateway(&database, &provider, None).await?;
        sides.push((Target::new(&gateway, &key)?, gateway));
    }
    let direct = Target::new(&provider, "")?;
    let length = Duration::from_secs(seconds.into()) / u32::from(PAIRS);
    let mut added = [Vec::new(), Vec::new()];
    for turn in turns(PAIRS.into()) {
        added[turn].push(sides[turn].0.added_ms(&direct, CHAT, 4, length).await?);
    }
    let compared = Compared::of(&added[0], &added[1]);
    report.judge(
        "gateway: added latency with 10,000 keys, against one",
        format!(
            "{:.2} ms against {:.2} ms, {}",
            compared.devart,
            compared.bare,
            compared.text_as_factor()
        ),
        "at most 1.1 times",
        compared.ratio() <= 1.1,
    );
    Ok(())
}
