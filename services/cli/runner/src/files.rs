//! A task's files: `inputs/` and `outputs/` in the command's working directory.

use std::fs::{self, File};
use std::io::Read;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use devart_snapshot::Folder;
use nix::fcntl::OFlag;
use reqwest::{Method, Url};

use crate::access::TMPDIR;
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
    let files = api.retrying(|| api.get(&list)).await?;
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

/// Stores the files of `outputs/`, which is in `folder` within `work`. Returns the problem if that
/// would lose one. An error means that a later attempt may store them.
pub async fn upload_outputs(
    api: &Api,
    lease: Lease,
    work: &Path,
    folder: &Path,
    secrets: &[String],
) -> Result<Option<String>> {
    let (folder, mut paths) = (work.join(folder), Vec::new());
    let root = folder.join("outputs");
    if root.symlink_metadata().is_ok() && !folder.is_symlink() {
        collect(root.clone(), &mut paths);
    }
    if paths.len() > MAX_FILES {
        let problem = format!("outputs/ has more than {MAX_FILES} files. Put them into an archive");
        return Ok(Some(problem));
    }
    let mut problems = Vec::new();
    for path in &paths {
        let Err(error) = upload(api, lease, &root, path, secrets).await else {
            continue;
        };
        let name = path.strip_prefix(&folder)?.display();
        let problem = format!("{name} was not saved: {error}");
        match error.downcast_ref::<Failure>() {
            Some(it) if it.is_temporary() || it.is_lease_lost() => bail!(problem),
            _ if would_be_lost(path, &root, work) => problems.push(problem),
            _ => lease.log(api, &problem).await,
        }
    }
    Ok((!problems.is_empty()).then(|| problems.join("\n")))
}

/// A pipe has no content. Nor has a link, unless its target is deleted with the task's directory.
fn would_be_lost(path: &Path, root: &Path, work: &Path) -> bool {
    let Ok(target) = path.read_link() else {
        return !path
            .metadata()
            .is_ok_and(|it| !it.is_file() && !it.is_dir());
    };
    let real = |path: &Path| path.canonicalize().ok();
    let leads_into = |folder: &Path| {
        real(path)
            .zip(real(folder))
            .is_some_and(|(it, to)| it.starts_with(to))
    };
    let is_stored = !root.is_symlink() && leads_into(root);
    target.starts_with(TMPDIR) || work.parent().is_some_and(leads_into) && !is_stored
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

async fn upload(
    api: &Api,
    lease: Lease,
    root: &Path,
    path: &Path,
    secrets: &[String],
) -> Result<()> {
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
    let has_secret =
        |it: &String| name.contains(it) || String::from_utf8_lossy(&content).contains(it);
    ensure!(
        !secrets.iter().any(has_secret),
        "it contains a secret of --secret or --env (if that is none, use --plain-env)"
    );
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
