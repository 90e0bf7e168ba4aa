//! Where the bridge may go. The list is in its own environment, so no user of the API can make it
//! read another folder, or send a credential to another host.

use std::ffi::OsString;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use devart_changes::refusal::Refusal;
use devart_core::coding::location::Location;

use crate::config::Config;
use crate::git::Git;

pub struct Sources {
    folders: Vec<PathBuf>,
    folders_file: Option<PathBuf>,
    hosts: Vec<String>,
}

/// A location that is allowed, as git takes it.
pub struct Source {
    pub url: OsString,
    /// The value of `GIT_ALLOW_PROTOCOL`.
    pub protocol: &'static str,
    /// `None` for a folder.
    pub host: Option<String>,
}

impl Sources {
    pub fn new(config: &Config) -> Self {
        let entries = |list: &[String]| Vec::from_iter(list.iter().map(|it| it.trim().to_owned()));
        let folders = entries(&config.git_bridge_folders)
            .into_iter()
            .map(PathBuf::from);
        Self {
            folders: folders.filter(|it| it.is_absolute()).collect(),
            folders_file: config.git_bridge_folders_file.clone(),
            hosts: entries(&config.git_bridge_hosts),
        }
    }

    /// It is asked before each use, because a folder can become a link.
    pub async fn allow(&self, location: &str) -> Result<Source, Refusal> {
        let parsed = Location::parse(location);
        match parsed.map_err(|it| Refusal::invalid(format!("The location {it}.")))? {
            Location::Folder(path) => Ok(Source {
                url: self.git_directory(Path::new(path)).await?.into(),
                protocol: "file",
                host: None,
            }),
            Location::Remote(remote) if self.hosts.iter().any(|it| remote.is_listed_as(it)) => {
                Ok(Source {
                    url: location.into(),
                    protocol: remote.protocol,
                    host: Some(remote.host.to_owned()),
                })
            }
            Location::Remote(_) => Err(Refusal::invalid(format!(
                "The host of {location} is not in the git bridge's GIT_BRIDGE_HOSTS. Its operator \
                 can add it there as HOST, HOST:PORT or http://HOST:PORT."
            ))),
        }
    }

    /// The answer is the same for a path that does not exist, unless it would be in a listed folder.
    fn listed(&self, path: &Path) -> Result<PathBuf, Refusal> {
        let more = self
            .folders_file
            .as_ref()
            .and_then(|it| std::fs::read_to_string(it).ok());
        let more = more
            .iter()
            .flat_map(|it| it.lines())
            .map(Path::new)
            .filter(|it| it.is_absolute());
        let all = Vec::from_iter(self.folders.iter().map(PathBuf::as_path).chain(more));
        let is_listed = |path: &Path| {
            let mut folders = all.iter();
            folders.any(|it| it.canonicalize().is_ok_and(|it| path.starts_with(it)))
        };
        let (name, known) = (
            path.display(),
            path.ancestors().find_map(|it| it.canonicalize().ok()),
        );
        if !known.is_some_and(|it| is_listed(&it))
            && !all.iter().any(|it| *it == path && !it.exists())
        {
            return Err(Refusal::invalid(format!(
                "{name} is not in a folder of the git bridge's GIT_BRIDGE_FOLDERS, or is a link out \
                 of one. Its operator can add the folder there."
            )));
        }
        path.canonicalize().map_err(|error| {
            Refusal::invalid(format!(
                "The git bridge cannot open {name}: {error}. If it was moved, add it again with \
                 the same name: devart repo add PATH --name OWNER/NAME"
            ))
        })
    }

    async fn git_directory(&self, path: &Path) -> Result<PathBuf, Refusal> {
        let folder = self.listed(path)?;
        let own = Some(folder.join(".git"))
            .filter(|it| it.exists())
            .unwrap_or(folder);
        let directory = match own.is_dir() && !own.join("commondir").exists() {
            true => own,
            // A linked worktree has its branches in another folder.
            false => {
                let query = ["rev-parse", "--path-format=absolute", "--git-common-dir"];
                let found = Git::on(&own).args(query).text().await;
                found.map_err(|it| Refusal::invalid(it.words))?.into()
            }
        };
        let (directory, name) = (self.listed(&directory)?, path.display());
        let Ok(head) = directory.join("HEAD").metadata() else {
            return Err(Refusal::invalid(format!(
                "{name} is not the top folder of a git repository."
            )));
        };
        if head.uid() != rustix::process::geteuid().as_raw() {
            return Err(Refusal::invalid(format!(
                "{name} does not belong to the git bridge's user, so its owner could not delete \
                 devart's branches. Run the bridge as that owner."
            )));
        }
        Ok(directory)
    }
}
