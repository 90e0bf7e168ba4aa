//! Steps and tool calls beside DBOS and Restate. `durable/compare.py` measures them.

use anyhow::{Result, ensure};
use devart_common::run_as::run as run_command;

use super::install::Peers;
use crate::cluster::BenchCluster;
use crate::report::Report;
use crate::scenarios::create_by_api::{supervisor, token_of};
use crate::scenarios::gateway::servers::Server;
use crate::scenarios::memory::BenchApi;
use crate::scenarios::pickup::python_agent;

const ADD_MODEL: &str = "select devart.add_model(
    'bench', 'mock', input_price => 1, output_price => 4, budget_usd => 1000000000)";

pub async fn run(cluster: &BenchCluster, report: &mut Report) -> Result<()> {
    let peers = Peers::install()?;
    peers.build_typescript_sdk()?;
    cluster.sql(ADD_MODEL)?;
    let (_, key) = cluster.register_agent("durable")?;
    cluster.sql(include_str!("../../../sql/real_budgets.sql"))?;
    let provider = Server::mock_provider().await?;
    let gateway = Server::gateway(cluster, &provider, None).await?;
    let api = BenchApi::start_with(cluster, &[("GATEWAY_URL", &gateway.url)]).await?;
    let pids = [cluster.postmaster()?, api.child.id(), gateway.child.id()];
    let table = run_command(
        python_agent("durable/compare.py", &api.url, &key)
            .env("SERVER_PIDS", pids.map(|it| it.to_string()).join(" "))
            .env("DEVART_TOKEN", token_of(&supervisor(cluster)?)?)
            .env("PEERS", &peers.dir)
            .env("NODE", peers.node("").get_program())
            .env("PROVIDER_URL", &provider.url)
            .env("DBOS_URL", peers.dbos(cluster)?.url())
            .env("DBOS_TS_URL", cluster.without_devart("dbos_ts")?.url()),
    )?;
    let unfinished = cluster.sql("select count(*) from devart.tasks where status <> 'DONE'")?;
    ensure!(unfinished == "0", "{unfinished} tasks are not done");
    report.append(table);
    Ok(())
}
