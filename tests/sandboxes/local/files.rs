//! Files in and out, and archives that were made to harm.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::json;
use uuid::Uuid;

use super::World;
use crate::support::http::{Answer, send};

/// A folder of this machine that goes away with the test.
struct Folder(PathBuf);

impl Folder {
    fn create() -> Result<Self> {
        let path = std::env::temp_dir().join(format!("devart-files-{}", Uuid::now_v7()));
        fs::create_dir(&path)?;
        Ok(Self(path))
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// An archive of what is in a folder.
fn tar(folder: &Path, arguments: &[&str]) -> Result<Vec<u8>> {
    let mut command = Command::new("tar");
    command.arg("-C").arg(folder).args(["-P", "-cf", "-"]);
    let output = command.args(arguments).output().context("tar")?;
    ensure!(output.status.success(), "{output:?}");
    Ok(output.stdout)
}

async fn put(world: &World, id: Uuid, path: &str, archive: Vec<u8>) -> Result<Answer> {
    let path = format!("/sandboxes/{id}/files?path={path}");
    send(world.machine.api.request(Method::PUT, &path).body(archive)).await
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn files_come_back_as_they_went_in() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let (here, back) = (Folder::create()?, Folder::create()?);
    let content: Vec<u8> = (0..1_000_000_u32).map(|it| (it % 251) as u8).collect();
    fs::create_dir(here.0.join("a folder"))?;
    fs::write(here.0.join("a folder/-file"), &content)?;
    let archive = tar(&here.0, &["a folder"])?;
    assert_eq!(put(&world, id, "/work/new", archive).await?.status, 204);
    let path = format!("/sandboxes/{id}/files?path=/work/new/a%20folder");
    let answer = world.machine.api.request(Method::GET, &path).send().await?;
    assert_eq!(answer.status(), 200);
    fs::write(back.0.join("all.tar"), answer.bytes().await?)?;
    let mut unpack = Command::new("tar");
    unpack.arg("-C").arg(&back.0).args(["-xf", "all.tar"]);
    assert!(unpack.current_dir(&back.0).status()?.success());
    assert!(fs::read(back.0.join("a folder/-file"))? == content);
    for (path, status, code) in [
        ("/work/nothing", 404, "not_found"),
        ("work", 422, "invalid_argument"),
        ("/work/../etc", 422, "invalid_argument"),
    ] {
        let path = format!("/sandboxes/{id}/files?path={path}");
        assert_eq!(world.machine.api.get(&path).await?.problem(status), code);
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn links_and_paths_of_an_archive_lead_nowhere_outside() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let (target, links, files) = (Folder::create()?, Folder::create()?, Folder::create()?);
    // Whoever the sandbox runs as could write there.
    fs::set_permissions(
        &target.0,
        std::os::unix::fs::PermissionsExt::from_mode(0o777),
    )?;
    let target_path = target.0.to_str().context("text")?;
    symlink(&target.0, links.0.join("way"))?;
    put(&world, id, "/work", tar(&links.0, &["way"])?).await?;
    fs::create_dir(files.0.join("way"))?;
    fs::write(files.0.join("way/file"), "escaped")?;
    put(&world, id, "/work", tar(&files.0, &["way/file"])?).await?;
    for name in [
        format!("{target_path}/file"),
        format!("../../..{target_path}/file"),
    ] {
        let renamed = format!("--transform=s,.*,{name},");
        put(&world, id, "/work", tar(&files.0, &[&renamed, "way/file"])?).await?;
    }
    assert_eq!(fs::read_dir(&target.0)?.count(), 0, "something came out");
    // And back: a link is read as one.
    world
        .machine
        .sh(id, "ln -sfn /etc/shadow /work/secrets")
        .await?;
    let path = format!("/sandboxes/{id}/files?path=/work/secrets");
    let read = world.machine.api.get(&path).await?;
    assert_eq!(read.status, 200);
    assert!(!read.text.contains("root:"), "{}", read.text);
    Ok(())
}
