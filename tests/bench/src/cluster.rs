//! The cluster that is measured: private, durable, with Postgres' own defaults.

use std::process::Command;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use devart_common::random;
use devart_stack::cluster::{ClusterOptions, StopMode};
use devart_tests::cluster::{DATABASE, Guarded, set_logins};

/// The tables that grow with devart's tasks.
pub const TASK_TABLES: &str = "devart.tasks, devart.task_dependencies, devart.task_events";

/// A migrated database that is only copied.
const PRISTINE: &str = "pristine";

/// A stopped cluster. Each scenario gets a copy, so none meets the rows or the vacuums of another.
pub struct Template {
    cluster: Guarded,
    password: String,
}

impl Template {
    pub async fn create() -> Result<Self> {
        let password = random::word(32);
        let cluster = Guarded::empty(ClusterOptions {
            preload: false,
            durable: false,
            password: Some(password.clone()),
            ..ClusterOptions::default()
        })?;
        // The programs beside this one are measured, and they may be of another version.
        let migrated = Command::new(std::env::current_exe()?.with_file_name("devart"))
            .arg("migrate")
            .env("DEVART_ROOT", std::env::temp_dir())
            .env("DATABASE_URL", cluster.url(DATABASE))
            .output()?;
        let problem = String::from_utf8_lossy(&migrated.stderr);
        ensure!(migrated.status.success(), "devart migrate: {problem}");
        set_logins(&cluster.url(DATABASE)).await?;
        cluster.psql(DATABASE, include_str!("../sql/bare.sql"))?;
        let copy = format!("create database {PRISTINE} template {DATABASE} strategy file_copy");
        cluster.psql("postgres", &copy)?;
        cluster.stop(StopMode::Fast)?;
        Ok(Self { cluster, password })
    }
}

/// A database of the cluster: migrated, with the bare tables beside it, unless it is a peer's.
#[derive(Clone)]
pub struct BenchCluster {
    cluster: Arc<Guarded>,
    database: &'static str,
}

impl BenchCluster {
    pub async fn start(template: &Template) -> Result<Self> {
        let cluster = Arc::new(Guarded::empty(ClusterOptions {
            copy_of: Some(template.cluster.data_dir()),
            password: Some(template.password.clone()),
            ..ClusterOptions::default()
        })?);
        cluster.notifier(None).await;
        sync()?;
        Ok(Self {
            cluster,
            database: DATABASE,
        })
    }

    /// The same once more in the same server, in another database, which the notifier does not serve: wake-ups are plain
    /// NOTIFY there.
    pub async fn with_plain_notify(&self, database: &'static str) -> Result<Self> {
        self.sql(&format!("create database {database} template {PRISTINE}"))?;
        self.cluster.create_database(database)?;
        let cluster = Arc::clone(&self.cluster);
        Ok(BenchCluster { cluster, database })
    }

    /// An empty database in the same server.
    pub fn without_devart(&self, database: &'static str) -> Result<Self> {
        self.cluster.create_database(database)?;
        let cluster = Arc::clone(&self.cluster);
        Ok(BenchCluster { cluster, database })
    }

    /// The process whose children are the server's other processes.
    pub fn postmaster(&self) -> Result<u32> {
        let file = self.sql("select pg_read_file('postmaster.pid')")?;
        Ok(file
            .lines()
            .next()
            .context("postmaster.pid is empty")?
            .parse()?)
    }

    pub fn url(&self) -> String {
        self.cluster.url(self.database)
    }

    pub fn authenticator_url(&self) -> String {
        self.cluster.authenticator_url(self.database)
    }

    /// For sessions that act for a caller from beginning to end.
    pub fn url_of_caller(&self, role: &str, claims: &str) -> String {
        let settings = format!("-c role={role} -c request.jwt.claims={claims}");
        let options: String = settings
            .bytes()
            .map(|byte| format!("%{byte:02x}"))
            .collect();
        format!("{}?options={options}", self.authenticator_url())
    }

    pub fn realtime_url(&self) -> String {
        self.cluster.realtime_url(self.database)
    }

    pub fn gateway_url(&self) -> String {
        self.cluster.gateway_url(self.database)
    }

    pub fn bridge_url(&self, bridge: &str) -> String {
        self.cluster.bridge_url(bridge, self.database)
    }

    /// Runs SQL as the owner and gives what it prints.
    pub fn sql(&self, sql: &str) -> Result<String> {
        let output = self
            .cluster
            .psql(self.database, sql)
            .with_context(|| format!("running {sql}"))?;
        Ok(output.trim().to_owned())
    }

    /// Empties the queues and fills them with `tasks` waiting ones each, then lets the server settle,
    /// so that no measurement pays for the preparation of another.
    pub fn fill(&self, tasks: u32) -> Result<()> {
        self.sql(&format!(
            "truncate {TASK_TABLES}, bare.queue, bare.plain, bare.woken, bare.notified"
        ))?;
        self.sql(&format!(
            "insert into bare.queue select from generate_series(1, {tasks})"
        ))?;
        self.sql(&format!(
            "insert into devart.tasks (title) select 'bench' from generate_series(1, {tasks})"
        ))?;
        self.settle()
    }

    /// Vacuums, analyzes and checkpoints.
    pub fn settle(&self) -> Result<()> {
        for table in [
            "devart.tasks",
            "devart.task_events",
            "bare.queue",
            "bare.plain",
            "bare.woken",
            "bare.notified",
        ] {
            self.sql(&format!("vacuum (analyze) {table}"))?;
        }
        self.sql("checkpoint")?;
        Ok(())
    }

    /// Does at once what autovacuum and the kernel would do some time in the next minute because of how this database
    /// was made: for what is measured on an idle system.
    pub fn come_to_rest(&self) -> Result<()> {
        self.sql("vacuum (analyze)")?;
        self.sql("checkpoint")?;
        sync()
    }

    /// Registers an agent and gives its id and key.
    pub fn register_agent(&self, name: &str) -> Result<(String, String)> {
        let row = self.sql(&format!(
            "select (a ->> 'id') || ' ' || (a ->> 'api_key') from devart.register_agent('{name}') a"
        ))?;
        let (id, key) = row.split_once(' ').context("register_agent gave no key")?;
        Ok((id.to_owned(), key.to_owned()))
    }
}

fn sync() -> Result<()> {
    ensure!(Command::new("sync").status()?.success(), "sync failed");
    Ok(())
}
