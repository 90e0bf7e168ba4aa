//! The runner's own git repository: how `git.sh` is started, and the files that it leaves there.

use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use devart_snapshot::Folder;
use reqwest::Url;
use tokio::process::Command;

use super::{Checkout, OWN_FOLDER};
use crate::environment;
use crate::files::MAX_BYTES;
use crate::launch::{Launch, Launcher};

/// Names the earlier turn's side in conflict markers.
pub const CONFLICT_LABEL: &str = "the unpublished change of an earlier turn";
const SETTINGS: [(&str, &str); 13] = [
    ("advice.addEmbeddedRepo", "false"),
    ("core.abbrev", "12"),
    ("core.fsmonitor", ""),
    ("core.hooksPath", "/dev/null"),
    ("core.quotePath", "false"),
    ("core.safecrlf", "false"),
    ("http.followRedirects", "false"),
    ("http.lowSpeedLimit", "1"),
    ("http.lowSpeedTime", "300"),
    ("init.defaultBranch", "main"),
    ("maintenance.auto", "false"),
    ("user.email", "agent@devart.invalid"),
    ("user.name", "devart"),
];
/// git exits with 128 after any failure, so only its messages identify an outage.
const OUTAGE_SIGNS: [&str; 12] = [
    "returned error: 5",
    "returned error: 429",
    "RPC failed; curl",
    "Failed to connect",
    "Could not resolve",
    "from proxy after CONNECT",
    "CONNECT tunnel failed",
    "Empty reply",
    "Connection reset",
    "transfer closed",
    "too slow",
    "early EOF",
];

/// The stages of `git.sh`.
#[derive(Clone, Copy, PartialEq)]
pub enum Stage {
    Fetch,
    HideConfiguration,
    Begin,
    Collect,
}

pub struct Repository<'a> {
    pub checkout: &'a Checkout,
    pub launcher: &'a Launcher<'a>,
    path: PathBuf,
}

impl<'a> Repository<'a> {
    pub fn create(checkout: &'a Checkout, launcher: &'a Launcher<'a>) -> Result<Self> {
        let path = Self::path_in(launcher.directory);
        std::fs::create_dir(&path).with_context(|| format!("creating {}", path.display()))?;
        Ok(Self {
            checkout,
            launcher,
            path,
        })
    }

    /// Its place in a task's directory.
    pub fn path_in(directory: &Path) -> PathBuf {
        directory.join("git")
    }

    pub fn launch(&self, stage: Stage) -> Launch {
        let name = match stage {
            Stage::Fetch => "fetch",
            Stage::HideConfiguration => "hide_configuration",
            Stage::Begin => "begin",
            Stage::Collect => "collect",
        };
        let checkout = self.checkout;
        let mut command = Command::new("/bin/sh");
        command
            .args(["-ec", include_str!("git.sh"), "checkout", name])
            .current_dir(self.launcher.directory.join("work"))
            .env_clear()
            .envs(environment::inherited())
            .env("GIT_DIR", &self.path)
            .env("COMMIT", &checkout.commit)
            .env("BRANCH", checkout.branch.as_deref().unwrap_or("review"))
            .env("CONFLICT_LABEL", CONFLICT_LABEL)
            .env("OWN_FOLDER", OWN_FOLDER);
        if let Some(patch) = checkout
            .patch
            .as_ref()
            .filter(|_| self.has("earlier.patch"))
        {
            command.env("PATCH_PARENT", &patch.parent);
        }
        let mut settings = Vec::from(SETTINGS.map(|(key, value)| (key, value.to_owned())));
        if stage == Stage::Fetch {
            settings.extend(self.connect(&mut command));
        }
        command.env("GIT_CONFIG_COUNT", settings.len().to_string());
        for (number, (key, value)) in settings.into_iter().enumerate() {
            command.env(format!("GIT_CONFIG_KEY_{number}"), key);
            command.env(format!("GIT_CONFIG_VALUE_{number}"), value);
        }
        Launch {
            command,
            input: None,
            needs_reply: false,
            owns_repository: true,
        }
    }

    /// Lets the command reach the API's git proxy, and returns git's settings for it.
    fn connect(&self, command: &mut Command) -> Vec<(&'static str, String)> {
        let [url, id, token] = ["DEVART_API_URL", "DEVART_TASK_ID", "DEVART_TASK_TOKEN"]
            .map(|it| self.launcher.variable(it));
        command.env("DEVART_API_URL", url);
        command.env("REMOTE", format!("{url}/api/tasks/{id}/git"));
        let mut settings = vec![("http.extraHeader", format!("Authorization: Bearer {token}"))];
        for (key, name) in [
            ("http.sslCAInfo", "SSL_CERT_FILE"),
            ("http.sslCAPath", "SSL_CERT_DIR"),
        ] {
            let path = std::env::var(name)
                .ok()
                .and_then(|it| std::path::absolute(it).ok());
            settings.extend(path.map(|it| (key, it.display().to_string())));
        }
        let is_local = |it: Url| matches!(it.host_str(), Some("localhost" | "127.0.0.1" | "[::1]"));
        if Url::parse(url).is_ok_and(is_local) {
            settings.push(("http.proxy", String::new()));
        }
        settings
    }

    pub fn has(&self, name: &str) -> bool {
        self.path.join(name).exists()
    }

    pub fn write(&self, name: &str, content: &[u8]) -> Result<()> {
        Ok(Folder::open(&self.path)?.write(name, content)?)
    }

    /// Returns `None` if the file is too large to upload.
    pub fn read(&self, name: &str) -> std::io::Result<Option<Vec<u8>>> {
        let (file, mut content) = (Folder::open(&self.path)?.read(name)?, Vec::new());
        let size = file.take(MAX_BYTES + 1).read_to_end(&mut content)?;
        Ok((size as u64 <= MAX_BYTES).then_some(content))
    }

    /// A missing file counts as empty.
    pub fn text(&self, name: &str) -> Result<String> {
        let content = match self.read(name) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(String::new()),
            content => content?.context("git's output is too large")?,
        };
        Ok(String::from_utf8_lossy(&content).trim_end().to_owned())
    }
}

/// Whether a fetch that printed these errors may succeed later.
pub fn is_outage(errors: &str) -> bool {
    OUTAGE_SIGNS.iter().any(|it| errors.contains(it))
}
