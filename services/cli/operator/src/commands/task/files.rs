//! The input and output files of a task.

use std::fs::File;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::Args;
use reqwest::Method;
use serde_json::Value;
use url::form_urlencoded::byte_serialize;

use super::workspace;
use crate::api;
use crate::commands::proposal;
use crate::ids::GivenId;
use crate::remote::{Refusal, Remote};
use crate::table::{Column, Format};

const COLUMNS: &[Column] = &[("KIND", "kind"), ("BYTES", "size"), ("NAME", "name")];
/// One byte more than the API's limit, so that the API refuses a file that is too large.
const READ_BYTES: u64 = (25 << 20) + 1;

/// The arguments of `devart task files`.
#[derive(Debug, Args)]
pub struct Files {
    /// Task ID or its last 8 characters
    id: GivenId,
    #[command(flatten)]
    format: Format,
}

/// The arguments of `devart task download`.
#[derive(Debug, Args)]
pub struct Download {
    /// Task ID or its last 8 characters
    id: GivenId,
    /// The file's name; an output comes before an input of the same name. Omit it for a workspace
    name: Option<String>,
    /// The workspace to save, if the task has several
    #[arg(long, value_name = "NAME", conflicts_with = "name")]
    workspace: Option<String>,
    /// Write to this file, even if it exists, or with - to standard output; or a workspace to this
    /// new folder [default: the file's name or task-ID, if that is free]
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

/// Returns the upload's id.
pub async fn upload(remote: &Remote, path: &Path) -> Result<String> {
    let mut content = Vec::new();
    File::open(path)
        .and_then(|file| file.take(READ_BYTES).read_to_end(&mut content))
        .with_context(|| format!("cannot read {}", path.display()))?;
    let name = path.file_name().unwrap_or_default().as_encoded_bytes();
    let url = format!(
        "/api/files?name={}",
        String::from_iter(byte_serialize(name))
    );
    let file = remote
        .api()
        .await?
        .upload(&url, content)
        .await
        .and_then(Refusal::check);
    let file = file.with_context(|| format!("cannot upload {}", path.display()))?;
    api::text(&file, "id")
}

pub async fn list(it: &Files) -> Result<()> {
    let files = files_of(&Remote::to_read().await?, &it.id).await?;
    let files = Vec::from_iter(files.into_iter().map(|it| it.1));
    it.format.list(files, COLUMNS, "The task has no files.");
    Ok(())
}

pub async fn download(it: &Download) -> Result<()> {
    let Some(name) = &it.name else {
        anyhow::ensure!(
            it.output.as_deref() != Some(Path::new("-")),
            "a workspace needs a folder as --output"
        );
        return workspace::download(&it.id, it.workspace.as_deref(), it.output.as_deref()).await;
    };
    let remote = Remote::to_read().await?;
    let files = files_of(&remote, &it.id).await?;
    let found = files.iter().rfind(|it| it.1["name"] == *name);
    let (list, file) =
        found.with_context(|| format!("the task has no file {name}; see `devart task files`"))?;
    let url = format!("{list}/{}", api::text(file, "id")?);
    let response = remote.api().await?.follow(Method::GET, &url, None).await?;
    let content = response
        .bytes()
        .await
        .context("the download was interrupted")?;
    if it.output.as_deref() == Some(Path::new("-")) {
        return Ok(std::io::stdout().write_all(&content)?);
    }
    let own = Path::new(Path::new(name).file_name().unwrap_or_default());
    let (path, file) = match it.output.as_deref() {
        Some(path) => (path, File::create(path)),
        None => (own, File::create_new(own)),
    };
    file.and_then(|mut file| file.write_all(&content))
        .with_context(|| format!("cannot write {}", path.display()))?;
    warn!("Saved {}.", path.display());
    Ok(())
}

/// Each file with the path of its list. An assignment also has the outputs of its last turn.
async fn files_of(remote: &Remote, id: &GivenId) -> Result<Vec<(String, Value)>> {
    let own = remote.resolve(id, &["task"]).await?;
    let turn = Some(proposal::last_turn(remote, id).await?).filter(|it| *it != own);
    let mut all = Vec::new();
    for id in [own].into_iter().chain(turn) {
        let path = format!("/api/tasks/{id}/files");
        let files: Vec<Value> = serde_json::from_value(remote.get(&path).await?["items"].take())?;
        let files = files
            .into_iter()
            .filter(|it| id == own || it["kind"] == "output");
        all.extend(files.map(|it| (path.clone(), it)));
    }
    Ok(all)
}
