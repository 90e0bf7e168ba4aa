//! The small model that embeds knowledge where no key of a provider is set: fetched once from its
//! makers, and kept for all clones of a user. Without it the set-up goes on, and searches compare
//! words instead of meanings.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::{Context, Result};
use devart_common::layout::{Layout, cache_dir};
use devart_common::progress::Stage;

use super::download;

/// Where models are published; `HF_ENDPOINT` names a mirror, as for the hub's own tools.
const HUB: &str = "https://huggingface.co";

/// The model at a state that does not change.
const MODEL: &str =
    "sentence-transformers/all-MiniLM-L6-v2/resolve/1110a243fdf4706b3f48f1d95db1a4f5529b4d41";

/// Its folder, in the cache and in an installation.
pub const FOLDER: &str = "models/all-MiniLM-L6-v2";

struct File {
    name: &'static str,
    size: u64,
    sha256: &'static str,
}

const FILES: [File; 2] = [
    File {
        name: "vocab.txt",
        size: 231_508,
        sha256: "07eced375cec144d27c900241f3e339478dec958f92fddbc551f295c992038a3",
    },
    File {
        name: "model.safetensors",
        size: 90_868_376,
        sha256: "53aa51172d142c89d9012cce15ae4d6cc0ca6895895114379cacb4fab128d9db",
    },
];

/// Puts the model where the bridge reads it; gives whether it was not there before.
pub fn ensure(layout: &Layout, stage: &Stage) -> Result<(bool, String)> {
    let place = layout.resolved_state().join(FOLDER);
    if FILES.iter().all(|file| file.is_in(&place)) {
        return Ok((false, "current".to_owned()));
    }
    let hub = std::env::var("HF_ENDPOINT").ok();
    let hub = hub.filter(|it| !it.is_empty());
    let hub = hub.as_deref().unwrap_or(HUB).trim_end_matches('/');
    Ok(bring(hub, &cache_dir()?.join(FOLDER), &place, stage))
}

/// By way of the cache; says why not, where it cannot be had.
fn bring(hub: &str, cache: &Path, place: &Path, stage: &Stage) -> (bool, String) {
    let brought = FILES.iter().try_for_each(|file| {
        if !file.is_in(cache) {
            file.fetch(hub, cache, stage)?;
        }
        file.share(cache, place)
    });
    match brought {
        Ok(()) => (true, "all-MiniLM-L6-v2 is there".to_owned()),
        Err(error) => {
            let why = format!("{error:#}");
            let why = why.lines().next().unwrap_or_default();
            (
                false,
                format!("not available, so search uses keywords only: {why}"),
            )
        }
    }
}

impl File {
    fn is_in(&self, folder: &Path) -> bool {
        let found = std::fs::metadata(folder.join(self.name));
        found.is_ok_and(|it| it.len() == self.size)
    }

    fn fetch(&self, hub: &str, folder: &Path, stage: &Stage) -> Result<()> {
        let url = format!("{hub}/{MODEL}/{}", self.name);
        download::fetch(&url, &folder.join(self.name), self.sha256, |bytes| {
            let percent = bytes * 100 / self.size;
            stage.progress(format!("fetching the model, {percent} %"));
        })
    }

    /// Readable for the bridge, whose user cannot enter the cache.
    fn share(&self, cache: &Path, place: &Path) -> Result<()> {
        std::fs::create_dir_all(place).with_context(|| format!("creating {}", place.display()))?;
        let (from, to) = (cache.join(self.name), place.join(self.name));
        let _ = std::fs::remove_file(&to);
        if std::fs::hard_link(&from, &to).is_err() {
            std::fs::copy(&from, &to).with_context(|| format!("copying {}", from.display()))?;
        }
        std::fs::set_permissions(&to, std::fs::Permissions::from_mode(0o644))
            .context("setting the model's permissions")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ports;
    use devart_common::random;

    #[test]
    fn failed_model_download_is_reported_and_setup_continues() {
        let folder = std::env::temp_dir().join(format!("devart-model-{}", random::word(8)));
        let nobody = format!("http://127.0.0.1:{}", ports::any_free().expect("a port"));
        let (cache, place) = (folder.join("cache"), folder.join("place"));
        let (is_new, said) = bring(&nobody, &cache, &place, &Stage::begin("model"));
        let is_there = FILES.iter().any(|file| file.is_in(&place));
        std::fs::remove_dir_all(&folder).expect("removed");
        assert!(!is_new && !is_there);
        assert!(
            said.starts_with("not available, so search uses keywords only: "),
            "{said}"
        );
    }
}
