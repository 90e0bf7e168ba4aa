//! A clone through the git proxy against a direct one, and the GitHub writes of a proposal.

use std::fs;
use std::process::Stdio;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use devart_mocks::github::{StandIn, private_key};
use devart_stack::ports;
use devart_tests::support::proposals::{APP, Hosted};
use tokio::process::{Child, Command};

use super::memory::{BenchApi, until_ready};
use crate::cluster::BenchCluster;
use crate::compare::{Compared, turns};
use crate::report::Report;

/// `x-access-token:bench`
const DIRECT_LOGIN: &str = "Basic eC1hY2Nlc3MtdG9rZW46YmVuY2g=";

pub async fn run(cluster: &BenchCluster, megabytes: u32, report: &mut Report) -> Result<()> {
    let (agent, key) = cluster.register_agent("coder")?;
    cluster.sql(&format!(
        "update devart.agents set capabilities = '{{coding}}' where id = '{agent}'"
    ))?;
    let hosted = Hosted::create(&cluster.url(), agent.parse()?).await?;
    let (bridge, api) = start_services(cluster, &hosted.github).await?;
    count_writes(&hosted, report).await?;

    grow(&hosted, megabytes)?;
    let task = hosted.new_issue().await?.claim.task_id;
    cluster.sql(
        "update devart.tasks set lease_expires_at = now() + '1 h' where status = 'IN_PROGRESS'",
    )?;
    let remotes = [
        (
            format!("{}/{APP}.git", hosted.github.url()),
            DIRECT_LOGIN.to_owned(),
        ),
        (
            format!("{}/api/tasks/{task}/git", api.url),
            format!("Bearer {key}"),
        ),
    ];
    let processes = [api.child.id(), bridge.id().context("the bridge has ended")?];
    let before = memory(processes, "VmRSS:")?;
    let mut seconds = [Vec::new(), Vec::new()];
    for turn in turns(3) {
        seconds[turn].push(clone(&remotes[turn]).await?);
    }
    let (compared, added) = (
        Compared::of(&seconds[0], &seconds[1]),
        memory(processes, "VmHWM:")? - before,
    );
    report.judge(
        &format!("a clone of {megabytes} MB through the proxy"),
        format!(
            "{:.1} s, {} a direct one",
            compared.devart,
            compared.text_as_factor()
        ),
        "at most 1.2 times",
        compared.ratio() <= 1.2,
    );
    report.judge(
        "its added memory in the API and the bridge",
        format!("{added:.1} MB"),
        "under 20 MB",
        added < 20.0,
    );
    Ok(())
}

/// The GitHub bridge with an App at this mock, and an API that uses its git proxy.
pub async fn start_services(cluster: &BenchCluster, github: &StandIn) -> Result<(Child, BenchApi)> {
    let bind = format!("127.0.0.1:{}", ports::any_free()?);
    let bridge = Command::new(std::env::current_exe()?.with_file_name("devart-github"))
        .env_clear()
        .env("BRIDGE_BIND", &bind)
        .env("BRIDGE_DATABASE_URL", cluster.bridge_url("github"))
        .env("GITHUB_API_URL", github.url())
        .env("GITHUB_APP_ID", "1")
        .env("GITHUB_APP_PRIVATE_KEY", private_key())
        .env("RUST_LOG", "warn")
        .stdout(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .context("starting devart-github; was it built?")?;
    let url = format!("http://{bind}");
    until_ready(&url).await?;
    let api = BenchApi::start_with(cluster, &[("API_GITHUB_BRIDGE_URL", &url)]).await?;
    Ok((bridge, api))
}

async fn count_writes(hosted: &Hosted, report: &mut Report) -> Result<()> {
    let texts = Vec::from_iter((0..100).map(|it| {
        (
            format!("{}/{it}", it % 10),
            format!("{it:79}\n").repeat(100),
        )
    }));
    let files = Vec::from_iter(
        texts
            .iter()
            .map(|(path, it)| (&path[..], "100644", it.as_bytes())),
    );
    let turn = hosted.new_issue().await?;
    let before = hosted.writes();
    hosted.publish(&turn, &hosted.edit(&turn, &files)?).await?;
    let writes = hosted.writes() - before;
    report.judge(
        "GitHub writes to publish 100 text files of 8 kB",
        writes.to_string(),
        "under 10",
        writes < 10,
    );
    Ok(())
}

/// Adds a branch with incompressible files in one pack, which git serves without recompressing.
fn grow(hosted: &Hosted, megabytes: u32) -> Result<()> {
    let mut import = b"commit refs/heads/large\ncommitter a <a> 1 +0000\ndata 0\n".to_vec();
    let mut content = vec![0_u8; 100_000];
    for file in 0..megabytes * 10 {
        rand::fill(&mut content[..]);
        import.extend(format!("M 100644 inline {file}\ndata {}\n", content.len()).bytes());
        import.extend(&content);
    }
    hosted
        .github
        .git_with_input(APP, &["fast-import", "--depth=0"], &import)
        .map(drop)
}

async fn clone((url, login): &(String, String)) -> Result<f64> {
    let (folder, started) = (tempfile::tempdir()?, Instant::now());
    let mut git = Command::new("git");
    git.args([
        "-c",
        &format!("http.extraHeader=Authorization: {login}"),
        "clone",
        "--bare",
        "-q",
        url,
    ]);
    ensure!(
        git.current_dir(&folder).status().await?.success(),
        "the clone of {url} failed"
    );
    Ok(started.elapsed().as_secs_f64())
}

/// The sum of a field of `/proc/PID/status`, in MB.
fn memory(processes: [u32; 2], field: &str) -> Result<f64> {
    let of_process = |id| {
        let status = fs::read_to_string(format!("/proc/{id}/status"))?;
        let mut words = status.split_whitespace().skip_while(|it| *it != field);
        Ok(words.nth(1).context("no such field")?.parse::<f64>()? / 1024.0)
    };
    processes.into_iter().map(of_process).sum()
}
