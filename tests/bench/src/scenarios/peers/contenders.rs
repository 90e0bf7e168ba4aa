//! The SQL that each queue runs. Each has its own database, since a NOTIFY wakes every listener of one.

use anyhow::Result;

use crate::cluster::{BenchCluster, TASK_TABLES};
use crate::scenarios::pickup::Statements;

pub const RAW: &str = "raw";
pub const GRAPHILE: &str = "graphile-worker";
pub const PGMQ: &str = "pgmq";
pub const DBOS: &str = "DBOS";
pub const DEVART: &str = "devart";

pub struct Contender {
    pub name: &'static str,
    pub database: BenchCluster,
    /// The tables that grow with its tasks.
    tables: &'static str,
    /// The `:agent` of its scripts.
    pub agent: String,
    pub create_bulk: &'static str,
    pub create: &'static str,
    pub drain: &'static str,
    pub batch: &'static str,
    pub pickup: Statements,
}

impl Contender {
    pub async fn raw(cluster: &BenchCluster) -> Result<Self> {
        Ok(Contender {
            name: RAW,
            database: cluster.with_plain_notify("raw").await?,
            tables: "bare.queue, bare.plain, bare.notified",
            agent: "nobody".to_owned(),
            create_bulk: include_str!("../../../sql/bare_create_bulk.sql"),
            create: include_str!("../../../sql/bare_create.sql"),
            drain: include_str!("../../../sql/bare_drain.sql"),
            batch: include_str!("../../../sql/bare_batch.sql"),
            pickup: Statements::bare(),
        })
    }

    pub fn graphile(database: BenchCluster) -> Self {
        Contender {
            name: GRAPHILE,
            database,
            tables: "graphile_worker._private_jobs",
            agent: "nobody".to_owned(),
            create_bulk: "select count(*) from public.bulk, graphile_worker.add_jobs(bulk.jobs)",
            create: "select id from graphile_worker.add_job('bench')",
            drain: include_str!("../../../sql/peers/graphile_drain.sql"),
            batch: include_str!("../../../sql/peers/graphile_batch.sql"),
            pickup: Statements {
                create: "select graphile_worker.add_job('bench', json_build_object('enqueued_at_us', $1::bigint))",
                channel: "jobs:insert",
                claim: include_str!("../../../sql/peers/graphile_pickup.sql").to_owned(),
            },
        }
    }

    pub fn pgmq(database: BenchCluster) -> Self {
        let claim =
            "select (message ->> 'enqueued_at_us')::bigint from pgmq.read('pickup', 3600, 1)";
        Contender {
            name: PGMQ,
            database,
            tables: "pgmq.q_bench, pgmq.q_pickup",
            agent: "nobody".to_owned(),
            create_bulk: "select count(*) from public.bulk, pgmq.send_batch('bench', bulk.messages)",
            create: "select pgmq.send('bench', '{}')",
            drain: include_str!("../../../sql/peers/pgmq_drain.sql"),
            batch: include_str!("../../../sql/peers/pgmq_batch.sql"),
            pickup: Statements {
                create: "select pgmq.send('pickup', jsonb_build_object('enqueued_at_us', $1::bigint))",
                channel: "pgmq.q_pickup.INSERT",
                claim: claim.to_owned(),
            },
        }
    }

    pub fn devart(cluster: &BenchCluster) -> Result<Self> {
        let (agent, _) = cluster.register_agent("peers")?;
        Ok(Contender {
            name: DEVART,
            database: cluster.clone(),
            tables: TASK_TABLES,
            create_bulk: include_str!("../../../sql/create_bulk.sql"),
            create: include_str!("../../../sql/create.sql"),
            drain: include_str!("../../../sql/drain.sql"),
            batch: include_str!("../../../sql/batch.sql"),
            pickup: Statements::devart(&agent),
            agent,
        })
    }

    pub fn empty(&self) -> Result<()> {
        self.on_tables("truncate")
    }

    pub fn vacuum(&self) -> Result<()> {
        self.on_tables("vacuum (analyze)")
    }

    fn on_tables(&self, command: &str) -> Result<()> {
        self.database.sql(&format!("{command} {}", self.tables))?;
        Ok(())
    }
}
