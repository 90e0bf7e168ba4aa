//! The time, storage and memory that workspaces take.

use std::fs;
use std::process::Stdio;
use std::time::Instant;

use anyhow::{Context, Result, bail, ensure};
use devart_common::run_as;
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};

use super::create_by_api::{supervisor, token_of};
use super::memory::BenchApi;
use super::pickup::python_agent;
use crate::cluster::BenchCluster;
use crate::latencies::Latencies;
use crate::report::Report;

/// Commits `$1` files of 4 kB, 50 in each folder.
const ORIGIN: &str = "git init -q; git config gc.auto 0
    for folder in $(seq $(($1 / 50))); do
        mkdir $folder; base64 /dev/urandom | head -c 200000 | split -db 4000 - $folder/
    done
    git add .; git -c user.name=a -c user.email=a@example.org commit -qm all; git gc -q";
/// The files are older than a clock tick when they are first scanned.
const SETUP: &str = "git clone -q $TMPDIR/../../origin .; mkdir node_modules; sync -f .; sleep 1";
/// Edits each of 20 files five times, with a save after each edit.
const EDITS: &str = "for it in $(seq 100); do echo $it >> $((it % 20 + 1))/00; sleep 0.4; done";
const EDITED_BYTES: f64 = 20.0 * 4000.0;

pub async fn run(cluster: &BenchCluster, report: &mut Report) -> Result<()> {
    let api = BenchApi::start(cluster).await?;
    for files in [5_000, 50_000] {
        let bench = Bench {
            cluster,
            api: &api,
            files,
            folder: tempfile::tempdir()?,
        };
        fs::create_dir(bench.folder.path().join("origin"))?;
        bench.in_origin("sh", &["-ec", ORIGIN, "sh", &files.to_string()])?;
        bench.time(report).await?;
        bench.storage(report).await?;
        bench.memory(report).await?;
    }
    Ok(())
}

pub async fn in_sdks(cluster: &BenchCluster, report: &mut Report) -> Result<()> {
    cluster.fill(0)?;
    let api = BenchApi::start(cluster).await?;
    let (_, key) = cluster.register_agent("sdk workspaces")?;
    let mut script = python_agent("sdk_workspaces.py", &api.url, &key);
    script.env("DEVART_TOKEN", token_of(&supervisor(cluster)?)?);
    for line in run_as::run(&mut script)?.lines() {
        match Vec::from_iter(line.split('\t'))[..] {
            [what, measured, "", _] => report.note(what, measured.to_owned()),
            [what, measured, target, met] => {
                report.judge(what, measured.to_owned(), target, met == "true")
            }
            _ => bail!("unexpected output: {line}"),
        }
    }
    Ok(())
}

struct Bench<'a> {
    cluster: &'a BenchCluster,
    api: &'a BenchApi,
    files: u32,
    folder: tempfile::TempDir,
}

impl Bench<'_> {
    async fn time(&self, report: &mut Report) -> Result<()> {
        let mut runner = self.runner("time", "3600", "echo edit >> 1/00")?;
        let (mut saves, mut statuses) = (Vec::new(), Vec::new());
        for _ in 0..9 {
            saves.push((runner.work(self.cluster).await?.1 * 1000.0) as u64);
            self.in_origin("sh", &["-c", "echo edit >> 1/00; git status"])?;
            let started = Instant::now();
            self.in_origin("git", &["status"])?;
            statuses.push(started.elapsed().as_micros().try_into()?);
        }
        let [save, status] = [saves, statuses].map(|it| Latencies::of(it).p50_ms());
        report.judge(
            &format!("runner, {} files: saving after one edit", self.files),
            format!("{save:.0} ms, {:.2} times `git status`", save / status),
            "at most 2 times",
            save <= 2.0 * status,
        );
        Ok(())
    }

    async fn storage(&self, report: &mut Report) -> Result<()> {
        let (id, _) = self
            .runner("storage", "0.1", EDITS)?
            .work(self.cluster)
            .await?;
        let sum = format!("select sum(size) from devart_private.files where task_id = '{id}'");
        let ratio = self.cluster.sql(&sum)?.parse::<f64>()? / EDITED_BYTES;
        report.judge(
            &format!("runner, {} files: storage for 100 edits", self.files),
            format!("{ratio:.2} times the changed files"),
            "at most 2 times",
            ratio <= 2.0,
        );
        Ok(())
    }

    async fn memory(&self, report: &mut Report) -> Result<()> {
        let (small, large) = (self.peak("10MB").await?, self.peak("300MB").await?);
        report.judge(
            &format!(
                "runner, {} files: memory to save and restore 300 MB",
                self.files
            ),
            format!("{large:.0} MB, {:.2} times that for 10 MB", large / small),
            "at most 1.5 times",
            large <= 1.5 * small,
        );
        Ok(())
    }

    /// The runner's peak memory in MB, after it has saved and restored a file of this size.
    async fn peak(&self, size: &str) -> Result<f64> {
        let script = format!(
            "grep -q 'attempt.:1,' $DEVART_TASK_FILE || exec test -e large
             head -c {size} /dev/urandom > large
             touch $DEVART_STATE_DIR/session; kill -KILL $$"
        );
        let mut runner = self.runner(size, "3600", &script)?;
        runner.work(self.cluster).await?;
        let id = runner.child.id().context("the runner has ended")?;
        let status = fs::read_to_string(format!("/proc/{id}/status"))?;
        let mut words = status.split_whitespace().skip_while(|it| *it != "VmHWM:");
        Ok(words.nth(1).context("no VmHWM")?.parse::<f64>()? / 1024.0)
    }

    fn in_origin(&self, program: &str, arguments: &[&str]) -> Result<String> {
        let origin = self.folder.path().join("origin");
        run_as::run(
            std::process::Command::new(program)
                .args(arguments)
                .current_dir(origin),
        )
    }

    fn runner(&self, name: &str, interval: &str, script: &str) -> Result<Runner> {
        let (_, key) = self
            .cluster
            .register_agent(&format!("{name} {}", self.files))?;
        let mut child = Command::new(std::env::current_exe()?.with_file_name("devart"))
            .args([
                "agent",
                "run",
                "--no-sandbox",
                "--workspace",
                "--setup",
                SETUP,
            ])
            .args(["--save-interval", interval, "--", "sh", "-c", script])
            .env("DEVART_API_URL", &self.api.url)
            .env("DEVART_API_KEY", key)
            .env("TMPDIR", self.folder.path())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let lines = BufReader::new(child.stdout.take().context("no output")?).lines();
        Ok(Runner { child, lines })
    }
}

struct Runner {
    child: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl Runner {
    /// Completes a task. Returns its id, and the milliseconds of its last save.
    async fn work(&mut self, cluster: &BenchCluster) -> Result<(String, f64)> {
        let id = cluster.sql("select id from devart.create_task('edit')")?;
        let mut elapsed = None;
        while let Some(line) = self.lines.next_line().await? {
            ensure!(!line.contains(": failed"), line);
            if let Some((_, rest)) = line.split_once("saved its workspace in ") {
                elapsed = Some(rest.trim_end_matches(" ms").parse()?);
            } else if line.ends_with(": completed") {
                return Ok((id, elapsed.context("nothing was saved")?));
            }
        }
        bail!("the runner has ended")
    }
}
