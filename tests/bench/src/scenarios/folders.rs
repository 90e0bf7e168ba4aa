//! A dry run over local folders against a shell loop. Its first round fills the bridge's mirrors.

use std::io::Write;
use std::path::Path;
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use devart_stack::ports;
use tokio::process::Command;

use super::campaigns::{Bench, files, history, names};
use super::memory::{BenchApi, until_ready};
use crate::cluster::BenchCluster;
use crate::report::Report;

pub async fn run(cluster: &BenchCluster, count: u32, report: &mut Report) -> Result<()> {
    let (root, names) = (tempfile::tempdir()?, names(count));
    let bind = format!("127.0.0.1:{}", ports::any_free()?);
    let _bridge = Command::new(std::env::current_exe()?.with_file_name("devart-git"))
        .env("BRIDGE_BIND", &bind)
        .env("BRIDGE_DATABASE_URL", cluster.bridge_url("git"))
        .env("GIT_BRIDGE_FOLDERS", root.path())
        .env("GIT_BRIDGE_CACHE", root.path().join("mirrors"))
        .env("RUST_LOG", "warn")
        .kill_on_drop(true)
        .spawn()
        .context("starting devart-git; was it built?")?;
    let url = format!("http://{bind}");
    until_ready(&url).await?;
    cluster.sql("select devart_private.enable_topic('git.check')")?;
    for (number, name) in (0..).zip(&names) {
        let folder = root.path().join(format!("{name}.git"));
        create(&folder, number)?;
        cluster.sql(&format!(
            "select devart.add_repository('{}', '{name}')",
            folder.display()
        ))?;
    }
    let api = BenchApi::start_with(cluster, &[("API_GIT_BRIDGE_URL", &url)]).await?;
    let are_checked = "select bool_and(status = 'ready') from devart.list_repositories()";
    let bench = Bench::new(cluster, &api.url, are_checked).await?;
    let url = format!("file://{}", root.path().display());
    let what = format!("a dry run over {count} folders");
    bench
        .compare((&url, &names), "", (&what, 1.5), report)
        .await
}

fn create(folder: &Path, number: u32) -> Result<()> {
    let mut first =
        "commit refs/heads/main\ncommitter a <a@example.org> 0 +0000\ndata 0\n".to_owned();
    for (path, text) in files(number).as_object().into_iter().flatten() {
        let text = text.as_str().unwrap_or_default();
        first += &format!("M 100644 inline {path}\ndata {}\n{text}\n", text.len());
    }
    let script = r#"git init -q --bare -b main "$0" && git -C "$0" fast-import --quiet"#;
    for stream in [first, history()] {
        let mut git = std::process::Command::new("sh");
        let mut git = git
            .args(["-c", script])
            .arg(folder)
            .stdin(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()?;
        git.stdin
            .take()
            .context("no input")?
            .write_all(stream.as_bytes())?;
        ensure!(git.wait()?.success(), "cannot create {}", folder.display());
    }
    Ok(())
}
