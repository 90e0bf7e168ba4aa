//! How smoothly the console's longest lists are scrolled in Chromium, beside a bare list; and how soon
//! the Overview can be used by who has nothing of the console yet.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use devart_common::layout::Layout;
use devart_stack::setup::node;
use serde_json::Value;

use super::memory::BenchApi;
use crate::cluster::BenchCluster;
use crate::compare::Compared;
use crate::report::Report;

/// Where the scripts are.
const SCRIPTS: &str = "tests/console";

const EMAIL: &str = "console@example.org";
const PASSWORD: &str = "a password of the benchmark";

/// What is scrolled, by its name in `scrolling.mjs`.
const LISTS: [(&str, &str); 2] = [
    ("tasks", "scrolling 100,000 tasks"),
    (
        "events",
        "scrolling the history of a task with 10,000 events",
    ),
];

pub async fn run(cluster: &BenchCluster, report: &mut Report) -> Result<()> {
    if !repo()?.join(SCRIPTS).join("node_modules").exists() {
        eprintln!("nothing is scrolled: `devart setup --tests` installs a browser and its driver");
        return Ok(());
    }
    cluster.fill(0)?;
    cluster.sql(include_str!("../../../console/many_rows.sql"))?;
    let task = cluster.sql("select id from devart.tasks where title = 'task 1'")?;
    add_admin(cluster)?;
    let api = BenchApi::start(cluster).await?;
    let found = measured("scrolling.mjs", &api.url, &task)?;
    for (name, what) in LISTS {
        let list = &found[name];
        let compared = Compared::of(&rates(&list["bare"])?, &rates(&list["own"])?);
        report.judge(
            what,
            format!(
                "{:.0} frames/s, {}, {:.1} ms of a processor for each",
                compared.devart,
                compared.text_against("a bare list"),
                list["busy_ms"].as_f64().context("a time")?,
            ),
            "0.9 of a bare list",
            compared.ratio() >= 0.9,
        );
    }
    let load = measured("cold_load.mjs", &api.url, &task)?;
    let median = load["median_ms"].as_f64().context("a time")?;
    let slowest = load["slowest_ms"].as_f64().context("a time")?;
    report.judge(
        "Overview of 100,000 tasks, from nothing until it can be used",
        format!("{median:.0} ms, {slowest:.0} ms at worst"),
        "under 1,500 ms",
        median < 1_500.0,
    );
    Ok(())
}

fn repo() -> Result<PathBuf> {
    let repo = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    repo.canonicalize().context("where is the repository?")
}

/// What a script has measured in Chromium.
fn measured(script: &str, api_url: &str, task: &str) -> Result<Value> {
    let repo = repo()?;
    let folder = repo.join(SCRIPTS);
    let output = node::command(&Layout { repo }, "node")
        .arg(script)
        .current_dir(folder)
        .env("API_URL", api_url)
        .env("ADMIN_EMAIL", EMAIL)
        .env("ADMIN_PASSWORD", PASSWORD)
        .env("TASK_ID", task)
        .stderr(Stdio::inherit())
        .output()
        .context("starting Node.js")?;
    ensure!(output.status.success(), "{script}: {}", output.status);
    serde_json::from_slice(&output.stdout).context("what was measured")
}

fn rates(list: &Value) -> Result<Vec<f64>> {
    let rates = list.as_array().context("rates")?.iter();
    rates.map(|it| it.as_f64().context("a rate")).collect()
}

/// Somebody who signs in as people do.
fn add_admin(cluster: &BenchCluster) -> Result<()> {
    let mut adding = Command::new(std::env::current_exe()?.with_file_name("devart"))
        .args(["user", "add", EMAIL, "--role", "admin", "--password-stdin"])
        .env("DEVART_ROOT", std::env::temp_dir())
        .env("DATABASE_URL", cluster.url())
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .context("starting devart; was it built?")?;
    let mut password = adding.stdin.take().context("a pipe")?;
    writeln!(password, "{PASSWORD}")?;
    drop(password);
    let ended = adding.wait()?;
    ensure!(ended.success(), "adding an account: {ended}");
    Ok(())
}
