//! The runner's own git repository: how `git.sh` is started, and the files that it leaves there.

use std::fmt;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use devart_repository_file::generated::RULES;
use devart_snapshot::Folder;
use reqwest::Url;

use super::Checkout;
use crate::access::Access;
use crate::directory::{OWN_FOLDER, REPOSITORY};
use crate::environment;
use crate::files::MAX_BYTES;
use crate::shell::{Group, Shell};

/// Names the earlier turn's side in conflict markers.
pub const CONFLICT_LABEL: &str = "the unpublished change of an earlier turn";
/// Names the base branch's side.
pub const MERGE_LABEL: &str = "the-base-branch-that-devart-merged";
const SCRIPT: &str = concat!(
    include_str!("git.sh"),
    include_str!("checks.sh"),
    include_str!("changes.sh")
);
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

/// The stages of `git.sh`, `checks.sh` and `changes.sh`.
#[derive(Clone, Copy)]
pub enum Stage<'a> {
    Fetch(&'a Remote),
    /// Adds this commit to a repository that has been fetched.
    Download(&'a Remote, &'a str),
    /// Checks out the submodule at this path.
    Submodule(&'a Remote, &'a str),
    HideConfiguration,
    Carry,
    Reset,
    Restore,
    Inspect,
    /// Notes the files as `setup` has left them.
    Remember,
    /// Returns to those files, but for the ignored ones.
    Forget,
    /// This and the next two take the base's commit.
    ListChanges(&'a str),
    ShowChange(&'a str, &'a str),
    TakeOldTests(&'a str),
    Begin,
    /// Lists a script's work that is not in its change.
    ListLost,
    Collect,
    Recollect,
    MergeBase,
    /// Fetches from another repository, and commits the change that it has collected, with this message.
    CommitChange(&'a Remote, &'a str),
}

/// The API's git proxy with a task's token, or a folder.
pub struct Remote {
    pub url: String,
    pub token: Option<String>,
}

/// The errors that a stage has printed.
#[derive(Debug)]
pub struct GitFailed(pub String);

pub struct Repository<'a> {
    pub checkout: &'a Checkout,
    path: PathBuf,
}

impl<'a> Repository<'a> {
    pub fn create(checkout: &'a Checkout, directory: &Path) -> Result<Self> {
        let path = directory.join(REPOSITORY);
        std::fs::create_dir(&path).with_context(|| format!("creating {}", path.display()))?;
        Ok(Self { checkout, path })
    }

    /// The same repository for a checkout of the same commit, with other scripts or another goal.
    pub fn with<'c>(&self, checkout: &'c Checkout) -> Repository<'c> {
        let path = self.path.clone();
        Repository { checkout, path }
    }

    /// For a fresh checkout. A fetch computes the id of each object, so the copy can be trusted even
    /// if the command has found a way to alter this repository.
    pub fn as_remote(&self) -> Remote {
        Remote {
            url: self.path.display().to_string(),
            token: None,
        }
    }

    /// The error has a [`GitFailed`] if git has run.
    pub async fn run(&self, shell: &mut Shell<'_>, stage: Stage<'_>) -> Result<()> {
        let (arguments, remote) = match stage {
            Stage::Fetch(remote) => (vec!["fetch"], Some(remote)),
            Stage::Download(remote, commit) => (vec!["download", commit], Some(remote)),
            Stage::Submodule(remote, path) => (vec!["submodule", path], Some(remote)),
            Stage::HideConfiguration => (vec!["hide_configuration"], None),
            Stage::Carry => (vec!["carry"], None),
            Stage::Reset => (vec!["reset"], None),
            Stage::Restore => (vec!["restore"], None),
            Stage::Inspect => (vec!["inspect"], None),
            Stage::Remember => (vec!["remember"], None),
            Stage::Forget => (vec!["forget"], None),
            Stage::ListChanges(base) => (vec!["list_changes", base], None),
            Stage::ShowChange(base, path) => (vec!["show_change", base, path], None),
            Stage::TakeOldTests(base) => (vec!["take_old_tests", base], None),
            Stage::ListLost => (vec!["list_lost"], None),
            Stage::Begin => (vec!["begin"], None),
            Stage::Collect => (vec!["collect"], None),
            Stage::Recollect => (vec!["recollect"], None),
            Stage::MergeBase => (vec!["merge_base_branch"], None),
            Stage::CommitChange(remote, message) => (vec!["commit_change", message], Some(remote)),
        };
        let folder = remote.map(|it| PathBuf::from(&it.url));
        let access = Access {
            services: remote.iter().map(|it| it.url.clone()).collect(),
            owns_repository: true,
            readable: folder.filter(|it| it.is_absolute()),
            ..Access::default()
        };
        let ended = shell.run(&access, self.command(&arguments, remote)).await?;
        let cause = match ended.status {
            Ok(status) if status.success() => return Ok(()),
            Ok(_) => ended.printed.errors,
            Err(timeout) => timeout,
        };
        let name = &self.checkout.repository;
        Err(GitFailed(cause)).context(match stage {
            Stage::Fetch(_) | Stage::Download(..) => format!("cannot fetch {name}"),
            Stage::Submodule(_, path) => format!("cannot fetch the submodule {path:?}"),
            Stage::MergeBase => format!("cannot merge the base branch of {name}"),
            _ => format!("git cannot read the checkout of {name}"),
        })
    }

    /// Checks out the commit without its history, in a group that can reach `remote`.
    pub async fn fetch_one(
        &self,
        shell: &mut Shell<'_>,
        group: &mut Group,
        remote: &Remote,
    ) -> Result<()> {
        let command = self.command(&["fetch_one"], Some(remote));
        let ended = shell.run_script(group, command).await?;
        let cause = match ended.status {
            Ok(status) if status.success() => return Ok(()),
            Ok(_) => ended.printed.ends(),
            Err(timeout) => timeout,
        };
        Err(GitFailed(cause)).context(format!("cannot fetch {}", self.checkout.repository))
    }

    /// The commit at which the branch left, or last merged, the base branch.
    pub fn fork_point(&self) -> Result<String> {
        let commit = Some(self.text("fork-point")?).filter(|it| !it.is_empty());
        Ok(commit.unwrap_or_else(|| self.checkout.commit.clone()))
    }

    /// Whether the earlier turn's change, or the merge of the base, needs work before it is proposed.
    pub fn has_conflicts(&self) -> Result<bool> {
        let is_lost = self.checkout.patch.is_some() && !self.has("earlier.patch");
        let conflicts = self.text("conflicts")? + &self.text("merge-conflicts")?;
        Ok(is_lost || self.has("unapplied") || !conflicts.is_empty())
    }

    /// The tracked files that scripts have changed or deleted.
    pub async fn altered_paths(&self, shell: &mut Shell<'_>) -> Result<Vec<String>> {
        self.run(shell, Stage::Inspect).await?;
        self.listed("altered")
    }

    /// Ends the scripts' part, and returns their files that the command can add to its change. A lock
    /// file to which they wrote a secret is not proposed merely because `git add --all` has staged it.
    pub async fn begin(&self, shell: &mut Shell<'_>, secrets: &[String]) -> Result<Vec<String>> {
        self.run(shell, Stage::Begin).await?;
        let (work, locks) = (
            Folder::open(&shell.directory.join("work"))?,
            self.text("locks")?,
        );
        let is_harmless = |line: &&str| {
            let file = work.read(line.rsplit('\t').next().unwrap_or_default());
            let text = file.and_then(|it| std::io::read_to_string(it.take(MAX_BYTES)));
            !text.is_ok_and(|text| secrets.iter().any(|it| text.contains(it)))
        };
        let harmless = Vec::from_iter(locks.lines().filter(is_harmless));
        self.write("locks", harmless.join("\n").as_bytes())?;
        let mut paths = self.listed("locks")?;
        paths.extend(self.text("made")?.lines().map(str::to_owned));
        Ok(paths)
    }

    /// The paths in a file of index entries.
    pub fn listed(&self, name: &str) -> Result<Vec<String>> {
        let path = |line: &str| Some(line.split_once('\t')?.1.to_owned());
        Ok(self.text(name)?.lines().filter_map(path).collect())
    }

    fn command(&self, arguments: &[&str], remote: Option<&Remote>) -> Command {
        let checkout = self.checkout;
        let mut command = Command::new("/bin/sh");
        command
            .args(["-efc", SCRIPT, "checkout"])
            .args(arguments)
            .envs(environment::inherited())
            .env("GIT_DIR", &self.path)
            .env("COMMIT", &checkout.commit)
            .env("BRANCH", checkout.branch.as_deref().unwrap_or("review"))
            .env("CONFLICT_LABEL", CONFLICT_LABEL)
            .env(
                "MERGE",
                checkout.merge_commit.as_deref().unwrap_or_default(),
            )
            .env("MERGE_LABEL", MERGE_LABEL)
            .env("OWN_FOLDER", OWN_FOLDER)
            .envs(rules())
            .envs(
                checkout
                    .plan
                    .replaces_change
                    .then_some(("REPLACES_CHANGE", "1")),
            )
            .envs(checkout.plan.script.as_ref().map(|_| ("HAS_SCRIPT", "1")));
        if checkout.plan.may_infer || checkout.plan.is_inferred {
            command.env("LISTS_FILES", "1");
        }
        if let (Some(name), Some(commit)) = (&checkout.base_ref, &checkout.base_commit) {
            command.envs([("BASE", name), ("BASE_COMMIT", commit)]);
        }
        if let Some((name, commit)) = checkout.pull_base() {
            command.envs([("PULL_BASE", name), ("PULL_BASE_COMMIT", commit)]);
        }
        if let Some(patch) = checkout
            .patch
            .as_ref()
            .filter(|_| self.has("earlier.patch"))
        {
            command.env("PATCH_PARENT", &patch.parent);
        }
        let mut settings = Vec::from(SETTINGS.map(|(key, value)| (key, value.to_owned())));
        if let Some(remote) = remote {
            command.env("REMOTE", &remote.url);
            settings.extend(remote.settings());
        }
        command.env("GIT_CONFIG_COUNT", settings.len().to_string());
        for (number, (key, value)) in settings.into_iter().enumerate() {
            command.env(format!("GIT_CONFIG_KEY_{number}"), key);
            command.env(format!("GIT_CONFIG_VALUE_{number}"), value);
        }
        command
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

/// The rules for generated files, as lists of words.
fn rules() -> [(&'static str, String); 3] {
    let markers = RULES.markers.iter();
    let markers = markers.map(|it| format!("{}:{}", it.folder, it.file));
    let locks = RULES.lock_files.iter().map(|it| format!(":(glob)**/{it}"));
    let vendored = RULES.vendored.iter();
    let locks = locks.chain(vendored.map(|it| format!(":(exclude,glob)**/{it}/**")));
    [
        ("GENERATED_FOLDERS", RULES.folders.join(" ")),
        ("MARKERS", Vec::from_iter(markers).join(" ")),
        ("LOCK_FILES", Vec::from_iter(locks).join(" ")),
    ]
}

impl Remote {
    fn settings(&self) -> Vec<(&'static str, String)> {
        let header = |token| ("http.extraHeader", format!("Authorization: Bearer {token}"));
        let mut settings = Vec::from_iter(self.token.as_ref().map(header));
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
        if Url::parse(&self.url).is_ok_and(is_local) {
            settings.push(("http.proxy", String::new()));
        }
        settings
    }
}

impl GitFailed {
    /// Whether a fetch may succeed later.
    pub fn is_outage(&self) -> bool {
        OUTAGE_SIGNS.iter().any(|it| self.0.contains(it))
    }
}

impl fmt::Display for GitFailed {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for GitFailed {}
