//! An application's calls per second with 2,000 customers' budgets, against none.

use std::time::Duration;

use anyhow::Result;

use super::contender::Contender;
use super::servers::Server;
use super::{PREPARE, audit};
use crate::cluster::BenchCluster;
use crate::compare::{Compared, turns};
use crate::report::Report;

const CUSTOMERS: &str = r#"
    select devart.update_budget_defaults('{"customer_budget_usd": 1000}');
    select count(devart_private.customer_budget(devart.default_project(), 'c_' || n))
    from generate_series(1, 2000) n"#;

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    let provider = Server::mock_provider().await?;
    let mut sides = Vec::new();
    for name in ["no_customers", "customers"] {
        let database = cluster.with_plain_notify(name).await?;
        database.sql(PREPARE)?;
        let key = database.sql("select devart.create_gateway_key('app', true) ->> 'api_key'")?;
        let mut keys = vec![key.clone()];
        if name == "customers" {
            database.sql(CUSTOMERS)?;
            // A key is written into the request's head as it is.
            keys = (1..=2000)
                .map(|n| format!("{key}\r\nx-devart-customer: c_{n}"))
                .collect();
        }
        database.settle()?;
        let gateway = Server::gateway(&database, &provider, None).await?;
        let contender = Contender::new(name, &[&gateway], &keys, &provider, cluster.postmaster()?);
        contender.warm_up()?;
        sides.push((contender, gateway, database));
    }
    for turn in turns(5) {
        sides[turn]
            .0
            .take_turn(Duration::from_secs(seconds.into()) / 2)?;
    }
    let rate = Compared::of(&sides[0].0.rates, &sides[1].0.rates);
    for (contender, ..) in &sides {
        report.note(&format!("gateway: {}", contender.name), contender.text());
    }
    report.judge(
        "gateway: calls with 2,000 customers' budgets, against none",
        format!("{} of {:.0}/s", rate.text_as_factor(), rate.bare),
        "at least 0.7 ×",
        rate.ratio() >= 0.7,
    );
    sides.iter().try_for_each(|side| audit(&side.2))
}
