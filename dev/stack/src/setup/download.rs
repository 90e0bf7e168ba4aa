//! Files from outside that never change, known by their hash.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use devart_common::hash::file_sha256;
use devart_common::progress::Stage;

use crate::shell::run_logged;

/// The `bin` folder of a language's runtime, which is fetched into `cache` once.
/// `archives` has the name of each kind of machine, the end of its URL, and its checksum.
pub fn runtime(
    cache: &Path,
    name: &str,
    url: &str,
    archives: &[(&str, &str, &str)],
    stage: &Stage,
    log: &Path,
) -> Result<PathBuf> {
    let machine = std::env::consts::ARCH;
    let Some((_, end, sha256)) = archives.iter().find(|(kind, ..)| *kind == machine) else {
        bail!("no download is available for {machine}");
    };
    let folder = cache.join(name);
    if !folder.exists() {
        std::fs::create_dir_all(cache).context("creating the cache")?;
        // Another clone may be at it, too.
        let draft = tempfile::tempdir_in(cache).context("creating a folder in the cache")?;
        let (archive, unpacked) = (draft.path().join("archive"), draft.path().join(name));
        stage.note(&format!("fetching {name}"));
        fetch(&format!("{url}{end}"), &archive, sha256, |bytes| {
            stage.progress(format!("fetching {name}, {} MB", bytes / 1_000_000));
        })?;
        std::fs::create_dir(&unpacked).context("creating a folder in the cache")?;
        let mut tar = Command::new("tar");
        tar.args(["--strip-components=1", "-xf"]).arg(archive);
        run_logged(tar.arg("-C").arg(&unpacked), log)?;
        if let Err(error) = std::fs::rename(unpacked, &folder) {
            ensure!(folder.exists(), "keeping {}: {error}", folder.display());
        }
    }
    Ok(folder.join("bin"))
}

/// Brings a file to its place, or nothing at all. `watch` hears how many bytes have come.
pub fn fetch(url: &str, place: &Path, sha256: &str, watch: impl FnMut(u64)) -> Result<()> {
    if let Some(folder) = place.parent() {
        std::fs::create_dir_all(folder)
            .with_context(|| format!("creating {}", folder.display()))?;
    }
    // Another clone may be at it, too.
    let mut draft = place.as_os_str().to_owned();
    draft.push(format!(".{}", std::process::id()));
    let draft = Path::new(&draft);
    let fetched = download(url, draft, watch).and_then(|()| {
        ensure!(
            file_sha256(draft)? == sha256,
            "{url} does not match its expected checksum"
        );
        std::fs::rename(draft, place).with_context(|| format!("keeping {}", place.display()))
    });
    if fetched.is_err() {
        let _ = std::fs::remove_file(draft);
    }
    fetched
}

fn download(url: &str, to: &Path, mut watch: impl FnMut(u64)) -> Result<()> {
    let mut curl = Command::new("curl")
        .args(["--location", "--fail", "--silent", "--show-error"])
        .args([
            "--connect-timeout",
            "10",
            "--speed-limit",
            "10000",
            "--speed-time",
            "30",
        ])
        .arg("--output")
        .arg(to)
        .arg(url)
        .stdin(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .context("starting curl")?;
    while curl.try_wait().context("waiting for curl")?.is_none() {
        watch(std::fs::metadata(to).map_or(0, |it| it.len()));
        std::thread::sleep(std::time::Duration::from_millis(100));
    }
    let ended = curl.wait_with_output().context("waiting for curl")?;
    if !ended.status.success() {
        bail!("{}", String::from_utf8_lossy(&ended.stderr).trim());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runtime_is_unpacked_once_and_only_with_its_checksum() -> Result<()> {
        let work = tempfile::tempdir()?;
        let (work, stage) = (work.path(), Stage::begin_beside_others("runtime"));
        let (cache, log, archive) = (work.join("cache"), work.join("log"), work.join("a.tar.gz"));
        let pack = "mkdir -p top/bin && echo it > top/bin/program && tar czf a.tar.gz top";
        run_logged(
            Command::new("sh").args(["-c", pack]).current_dir(work),
            &log,
        )?;
        let (url, sha256) = (
            format!("file://{}/", work.display()),
            file_sha256(&archive)?,
        );
        let get = |sha256| {
            let archives = [(std::env::consts::ARCH, "a.tar.gz", sha256)];
            runtime(&cache, "one", &url, &archives, &stage, &log)
        };
        assert!(get("another").is_err());
        assert_eq!(std::fs::read_dir(&cache)?.count(), 0);
        assert_eq!(
            std::fs::read_to_string(get(&sha256)?.join("program"))?,
            "it\n"
        );
        std::fs::remove_file(archive)?;
        assert_eq!(get(&sha256)?, cache.join("one/bin"));
        Ok(())
    }
}
