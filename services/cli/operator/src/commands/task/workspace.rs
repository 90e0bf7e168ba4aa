//! Downloads the changed files of a task's workspaces.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use devart_common::output::one_line;
use devart_snapshot::{Archives, Area, Folder, SAVED_GIT, export};
use reqwest::Method;
use serde::Deserialize;

use crate::ids::GivenId;
use crate::remote::Remote;

#[derive(Deserialize)]
struct Workspace {
    name: String,
    changes: Vec<String>,
}

pub async fn download(id: &GivenId, name: Option<&str>, output: Option<&Path>) -> Result<()> {
    let remote = Remote::to_read().await?;
    let id = crate::commands::proposal::last_turn(&remote, id)
        .await?
        .to_string();
    let workspace = choose(&remote, &id, name).await?;
    let archives = fetch(&remote, &id, &workspace).await;
    let archives =
        archives.context("cannot download the workspace; if the task is running, try again")?;
    let usual = PathBuf::from(format!("task-{}", &id[id.len() - 8..]));
    let path = output.unwrap_or(&usual);
    let shown = path.display();
    std::fs::create_dir(path)
        .with_context(|| format!("cannot create {shown}; name a new folder with --output"))?;
    export(&archives, &Folder::open(path)?).with_context(|| format!("{shown} is incomplete"))?;
    for (file, status, _) in archives.changes.files() {
        say!("{status:8}  {}", one_line(&file.to_string_lossy()));
    }
    warn!("Saved the added and modified files in {shown}.");
    let changes = archives.changes.of(Area::Work);
    for (file, _) in changes.filter(|it| archives.masks(it.1)) {
        let file = one_line(&file.to_string_lossy());
        warn!("{file} has asterisks in place of a secret of the runner.");
    }
    if path.join(SAVED_GIT).join("objects").exists() {
        warn!(
            "To get the agent's commits, copy {shown}/{SAVED_GIT}/objects into the .git of a clone. \
             Their ids are in the other files of {SAVED_GIT}."
        );
    }
    Ok(())
}

async fn choose(remote: &Remote, id: &str, name: Option<&str>) -> Result<Workspace> {
    let listed = remote.get(&format!("/api/tasks/{id}/workspaces")).await?;
    let mut saved = Vec::<Workspace>::deserialize(&listed["items"])?;
    saved.retain(|it| !it.changes.is_empty());
    ensure!(
        !saved.is_empty(),
        "the task has no saved workspace; to download a file, name one from `devart task files`"
    );
    let names = Vec::from_iter(saved.iter().map(|it| it.name.as_str())).join(", ");
    saved.retain(|it| name.is_none_or(|name| it.name == name));
    ensure!(
        saved.len() == 1,
        "choose one of the task's workspaces with --workspace: {names}"
    );
    Ok(saved.remove(0))
}

async fn fetch(remote: &Remote, id: &str, workspace: &Workspace) -> Result<Archives> {
    let mut archives = Archives::new()?;
    for archive in &workspace.changes {
        let url = format!("/api/tasks/{id}/workspace-archives/{archive}");
        let mut response = remote.api().await?.follow(Method::GET, &url, None).await?;
        let mut file = tempfile::tempfile()?;
        while let Some(chunk) = response.chunk().await? {
            file.write_all(&chunk)?;
        }
        archives.add(file)?;
    }
    Ok(archives)
}
