//! A task's files: `inputs/` and `outputs/` in the command's working directory.

use std::fs::{self, File};
use std::io::Read;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use devart_snapshot::Folder;
use nix::fcntl::OFlag;
use reqwest::{Method, Url};

use crate::api::{Api, Failure};
use crate::leases::Lease;

pub const MAX_BYTES: u64 = 25 << 20;
const MAX_FILES: usize = 100;
/// The output file from which a later attempt continues the verification of a change.
pub const PROGRESS_FILE: &str = "proposal.progress";
/// Begins the name of each output file that has the whole output of a script.
pub const OUTPUT_PREFIX: &str = "proposal.output-";

/// Downloads the input files, and returns their paths within `work`. They get a separate folder,
/// because a coding agent could mistake a customer's file for its own settings.
pub async fn download_inputs(
    api: &Api,
    lease: Lease,
    work: &Path,
    folder: &Path,
) -> Result<Vec<String>> {
    let list = format!("/api/tasks/{}/files", lease.task_id);
    let files = match api.retrying(|| api.get(&list)).await {
        // An older API has no files endpoint.
        Err(failure) if failure.status == Some(404) => return Ok(Vec::new()),
        files => files?,
    };
    let mut paths = Vec::new();
    for file in files["items"].as_array().context("no list of files")? {
        let [id, kind, name] = ["id", "kind", "name"].map(|it| file[it].as_str().unwrap_or(""));
        if kind != "input" {
            continue;
        }
        ensure!(!name.contains('/'), "{name} is not a file name");
        let path = folder.join("inputs").join(name).display().to_string();
        // A resumed attempt keeps the earlier attempt's changes to the file.
        if work.join(&path).symlink_metadata().is_err() {
            let url = format!("{list}/{id}");
            let content = api
                .retrying(|| api.bytes(api.request(Method::GET, &url)))
                .await?;
            Folder::open(work)?
                .write(&path, content)
                .with_context(|| format!("writing {path}"))?;
        }
        paths.push(path);
    }
    Ok(paths)
}

/// Returns a message for each file that was not saved. Those do not fail the task, since a command
/// may use the folder for other purposes.
pub async fn upload_outputs(api: &Api, lease: Lease, folder: &Path) -> Result<Vec<String>> {
    let root = folder.join("outputs");
    let (mut paths, mut problems) = (Vec::new(), Vec::new());
    if root.symlink_metadata().is_ok() && !folder.is_symlink() {
        collect(root.clone(), &mut paths);
    }
    if paths.len() > MAX_FILES {
        problems.push(format!(
            "only the first {MAX_FILES} files of outputs/ were saved"
        ));
    }
    for path in paths.iter().take(MAX_FILES) {
        if let Err(error) = upload(api, lease, &root, path).await {
            let problem = format!(
                "{} was not saved: {error}",
                path.strip_prefix(folder)?.display()
            );
            ensure!(
                !error.downcast_ref().is_some_and(Failure::is_temporary),
                problem
            );
            problems.push(problem);
        }
    }
    Ok(problems)
}

/// Adds everything below `path` except readable folders, without following links.
fn collect(path: PathBuf, found: &mut Vec<PathBuf>) {
    if found.len() > MAX_FILES {
        return;
    }
    match fs::read_dir(&path) {
        Ok(entries) if !path.is_symlink() => {
            let mut paths: Vec<_> = entries.flatten().map(|entry| entry.path()).collect();
            paths.sort();
            paths.into_iter().for_each(|path| collect(path, found));
        }
        _ => found.push(path),
    }
}

async fn upload(api: &Api, lease: Lease, root: &Path, path: &Path) -> Result<()> {
    let name = path.strip_prefix(root)?.to_str();
    let name = name.context("its name is not UTF-8")?;
    let is_reserved = name == PROGRESS_FILE || name.starts_with(OUTPUT_PREFIX);
    ensure!(!is_reserved, "the runner needs that name");
    ensure!(!path.is_symlink(), "it is a link");
    let flags = (OFlag::O_NOFOLLOW | OFlag::O_NONBLOCK).bits();
    let file = File::options().read(true).custom_flags(flags).open(path)?;
    ensure!(file.metadata()?.is_file(), "it is not a regular file");
    let mut content = Vec::new();
    let size = file.take(MAX_BYTES + 1).read_to_end(&mut content)?;
    ensure!(size as u64 <= MAX_BYTES, "it is larger than 25 MiB");
    store(api, lease, name, &content).await
}

/// Reads an output file, if the task has it.
pub async fn load(api: &Api, lease: Lease, name: &str) -> Result<Option<Vec<u8>>> {
    let list = format!("/api/tasks/{}/files", lease.task_id);
    let files = api.retrying(|| api.get(&list)).await?;
    let mut files = files["items"].as_array().into_iter().flatten();
    let Some(file) = files.find(|it| it["kind"] == "output" && it["name"] == name) else {
        return Ok(None);
    };
    let url = format!("{list}/{}", file["id"].as_str().unwrap_or_default());
    Ok(Some(
        api.retrying(|| api.bytes(api.request(Method::GET, &url)))
            .await?,
    ))
}

/// Stores an output file.
pub async fn store(api: &Api, lease: Lease, name: &str, content: &[u8]) -> Result<()> {
    let named = Url::parse_with_params(&api.url, [("name", name)])?;
    let query = named.query().unwrap_or_default();
    let url = format!("/api/tasks/{}/files?{query}", lease.task_id);
    let send = || {
        let request = api.request(Method::POST, &url).body(content.to_vec());
        api.bytes(request.header("X-Lease-Token", lease.lease_token.to_string()))
    };
    api.retrying(send).await?;
    Ok(())
}
