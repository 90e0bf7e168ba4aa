//! The package registries that a repository's tests need.
//!
//! The repository says only which kinds it uses. Their addresses come from the user's own settings,
//! read outside it, because its `.npmrc` could name any host. No login is passed on.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{SocketAddr, ToSocketAddrs};
use std::process::Command;

use devart_kit::sandbox::is_private;
use devart_operator::git;
use url::Url;

struct Kind {
    /// The ends of the paths that show that a repository uses it.
    files: &'static [&'static str],
    /// The public registry, which a mirror replaces.
    host: &'static str,
    /// The hosts of its downloads.
    others: &'static [&'static str],
    /// The variables that name a mirror, for the user and in the sandbox.
    variables: &'static [&'static str],
    /// A command that prints the user's mirror.
    query: &'static [&'static str],
}

const KINDS: [Kind; 5] = [
    Kind {
        files: &["package.json"],
        host: "registry.npmjs.org",
        others: &["registry.yarnpkg.com", "repo.yarnpkg.com"],
        variables: &["npm_config_registry", "COREPACK_NPM_REGISTRY"],
        query: &["npm", "config", "get", "registry"],
    },
    Kind {
        files: &[
            "pyproject.toml",
            "setup.py",
            "setup.cfg",
            "requirements.txt",
            "Pipfile",
            "tox.ini",
        ],
        host: "pypi.org",
        others: &["files.pythonhosted.org"],
        variables: &["PIP_INDEX_URL", "UV_DEFAULT_INDEX", "UV_INDEX_URL"],
        query: &["python3", "-m", "pip", "config", "get", "global.index-url"],
    },
    Kind {
        files: &["go.mod"],
        host: "proxy.golang.org",
        others: &["sum.golang.org"],
        variables: &["GOPROXY"],
        query: &["go", "env", "GOPROXY"],
    },
    Kind {
        files: &["Cargo.toml"],
        host: "index.crates.io",
        others: &["static.crates.io"],
        variables: &[],
        query: &[],
    },
    Kind {
        files: &["pom.xml", "build.gradle", "build.gradle.kts"],
        host: "repo.maven.apache.org",
        others: &[
            "repo1.maven.org",
            "plugins.gradle.org",
            "plugins-artifacts.gradle.org",
        ],
        variables: &[],
        query: &[],
    },
];

/// What the sandbox needs to install packages.
#[derive(Default)]
pub struct Registries {
    /// Each as `HOST:PORT`.
    pub egress: BTreeSet<String>,
    /// The URLs of the user's mirrors, by variable.
    pub variables: BTreeMap<&'static str, String>,
}

/// For the files of a folder's branch.
pub fn of(folder: &str, base: &str) -> Registries {
    let listed = git::ask(&[
        "-C",
        folder,
        "ls-tree",
        "-rz",
        "--name-only",
        &format!("refs/heads/{base}"),
    ]);
    let paths = Vec::from_iter(listed.iter().flat_map(|it| it.split('\0')));
    let mut all = Registries::default();
    for kind in KINDS.iter().filter(|kind| {
        paths
            .iter()
            .any(|it| kind.files.iter().any(|end| it.ends_with(end)))
    }) {
        all.add(kind, kind.configured().as_deref());
    }
    all
}

impl Kind {
    fn configured(&self) -> Option<String> {
        self.variables
            .iter()
            .find_map(|it| devart_deployment::variable(it))
            .or_else(|| {
                let (program, arguments) = self.query.split_first()?;
                git::text(Command::new(program).args(arguments).current_dir("/")).ok()
            })
    }
}

impl Registries {
    fn add(&mut self, kind: &Kind, configured: Option<&str>) {
        self.egress
            .extend(kind.others.iter().map(|it| format!("{it}:443")));
        let Some(mirror) = configured
            .and_then(without_login)
            .filter(|it| it.host_str() != Some(kind.host))
        else {
            self.egress.insert(format!("{}:443", kind.host));
            return;
        };
        let address = format!(
            "{}:{}",
            mirror.host_str().unwrap_or_default(),
            mirror.port_or_known_default().unwrap_or(443)
        );
        // A name alone gives the sandbox only public addresses.
        let found = address.to_socket_addrs().into_iter().flatten();
        self.egress.extend(
            found
                .filter(|it| is_private(it.ip()))
                .map(|it: SocketAddr| it.to_string()),
        );
        self.egress.insert(address);
        self.variables
            .extend(kind.variables.iter().map(|it| (*it, mirror.to_string())));
    }
}

/// The first URL of a setting, which for Go is a list.
fn without_login(setting: &str) -> Option<Url> {
    let mut url = Url::parse(setting.split([',', '|']).next()?.trim()).ok()?;
    url.set_username("").and(url.set_password(None)).ok()?;
    url.set_query(None);
    url.scheme().starts_with("http").then_some(url)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mirror_replaces_the_public_registry_and_loses_its_login() {
        let mut all = Registries::default();
        all.add(
            &KINDS[1],
            Some("https://ada:secret@10.1.2.3:8443/simple?token=secret"),
        );
        all.add(&KINDS[2], Some("https://proxy.golang.org,direct"));
        let hosts = [
            "10.1.2.3:8443",
            "files.pythonhosted.org:443",
            "proxy.golang.org:443",
            "sum.golang.org:443",
        ];
        assert_eq!(Vec::from_iter(&all.egress), hosts);
        assert_eq!(
            all.variables["PIP_INDEX_URL"],
            "https://10.1.2.3:8443/simple"
        );
        assert_eq!(all.variables.len(), 3);
    }
}
