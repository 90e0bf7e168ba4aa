//! Installs the pinned peers into `.devart/peers`, and each one's schema into a database of its own.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use devart_common::layout::Layout;
use devart_common::run_as::run;
use devart_stack::setup::node;

use crate::cluster::BenchCluster;

/// The claims in `sql/peers` use this version's table.
const GRAPHILE: &str = "graphile-worker@0.18.1";
const NPM_PACKAGES: [&str; 3] = [
    GRAPHILE,
    "@dbos-inc/dbos-sdk@5.3.0",
    "@restatedev/restate-server@1.8.1",
];
const PYPI_PACKAGES: [&str; 4] = [
    "pgmq==1.1.4",
    "dbos==3.9.0",
    "restate-sdk==1.5.5",
    "hypercorn==0.19.2",
];

pub struct Peers {
    layout: Layout,
    pub dir: PathBuf,
}

impl Peers {
    /// Needs a network only the first time.
    pub fn install() -> Result<Self> {
        let repo = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let layout = Layout { repo };
        let dir = layout.home().join("peers");
        if !dir.join("bin/pip").exists() {
            run(Command::new(layout.venv().join("bin/python"))
                .args(["-m", "venv"])
                .arg(&dir))?;
        }
        run(Command::new(dir.join("bin/pip"))
            .arg("install")
            .args(PYPI_PACKAGES))
        .context("installing the peers from PyPI")?;
        run(node::command(&layout, "npm")
            .args([
                "install",
                "--prefer-offline",
                "--ignore-scripts",
                "--no-audit",
            ])
            .args(["--save-exact", "--prefix=."])
            .args(NPM_PACKAGES)
            .current_dir(&dir))
        .context("installing the peers from npm; did `devart setup` run?")?;
        Ok(Peers { layout, dir })
    }

    pub fn graphile(&self, cluster: &BenchCluster) -> Result<BenchCluster> {
        let database = cluster.without_devart("graphile")?;
        run(node::command(&self.layout, "node")
            .args(["node_modules/.bin/graphile-worker", "--schema-only"])
            .env("DATABASE_URL", database.url())
            .current_dir(&self.dir))?;
        database.sql(include_str!("../../../sql/peers/graphile_setup.sql"))?;
        Ok(database)
    }

    pub fn pgmq(&self, cluster: &BenchCluster) -> Result<BenchCluster> {
        let database = cluster.without_devart("pgmq")?;
        let print = "from pgmq.install import get_embedded_install_sql as sql; print(sql())";
        database.sql(&run(self.python().args(["-c", print]))?)?;
        database.sql(include_str!("../../../sql/peers/pgmq_setup.sql"))?;
        Ok(database)
    }

    pub fn dbos(&self, cluster: &BenchCluster) -> Result<BenchCluster> {
        let database = cluster.without_devart("dbos")?;
        run(Command::new(self.dir.join("bin/dbos"))
            .args(["migrate", "--sys-db-url", &database.url()])
            .current_dir(&self.dir))?;
        Ok(database)
    }

    /// Compiles the TypeScript SDK for its worker.
    pub fn build_typescript_sdk(&self) -> Result<()> {
        let sdk = self.layout.repo.join("agents/sdk-ts");
        let npm = |arguments: &[&str]| {
            run(node::command(&self.layout, "npm")
                .args(arguments)
                .current_dir(&sdk))
        };
        if !sdk.join("node_modules").exists() {
            npm(&["ci"])?;
        }
        npm(&["run", "build", "--", "--noCheck"])?;
        Ok(())
    }

    /// Runs a script of the benchmark in the folder that has graphile-worker.
    pub fn node(&self, script: &str) -> Command {
        let mut command = node::command(&self.layout, "node");
        command
            .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join(script))
            .current_dir(&self.dir);
        command
    }

    /// The Python that has pgmq and DBOS.
    pub fn python(&self) -> Command {
        Command::new(self.dir.join("bin/python"))
    }
}
