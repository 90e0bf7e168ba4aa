//! Finds the programs outside `/usr` that a sandbox needs, such as those of nvm, pipx or a virtual
//! environment. The parent of a `bin` is not shown whole: `~/.cargo` and `~/.local` hold secrets.

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use devart_sandbox::confinement::View;

use super::toolchains::{self, Root};
use crate::environment::Variables;
use crate::executable::is_executable;

/// Public files that the system's programs link to. Maven's `settings.xml` can hold passwords.
const SETTINGS: [&str; 6] = [
    "/etc/chromium.d",
    "/etc/dotnet",
    "/etc/fonts",
    "/etc/maven/logging",
    "/etc/maven/m2.conf",
    "/etc/os-release",
];
const CERTIFICATES: [&str; 4] = [
    "NODE_EXTRA_CA_CERTS",
    "REQUESTS_CA_BUNDLE",
    "SSL_CERT_DIR",
    "SSL_CERT_FILE",
];

/// The programs on `PATH`, the command with the files that it names, and the paths of `--mount`.
pub fn view(
    variables: &Variables,
    roots: &[Root],
    executable: &Path,
    files: &[&Path],
    mounts: &[PathBuf],
) -> Result<View> {
    let mut search = Search::new();
    let folders = variables.get("PATH").into_iter().flat_map(env::split_paths);
    folders.for_each(|it| search.add_folder(&it));
    for root in roots {
        root.parts
            .iter()
            .for_each(|it| search.add_folder(&root.path.join(it)));
    }
    search.add_program(executable);
    let certificates = CERTIFICATES.iter().filter_map(|it| variables.get(*it));
    for path in certificates.map(Path::new).chain(files.iter().copied()) {
        search.add(path);
    }
    for path in settings() {
        search.add(&path);
    }
    let mut view = search.view;
    for path in mounts {
        let missing = || format!("--mount: {} does not exist", path.display());
        view.show(path).with_context(missing)?;
    }
    for (path, contents, variable) in secrets() {
        ensure!(
            !view.shows(&path),
            "the sandboxed command could read {contents} in {}; --mount a narrower folder, or \
             set {variable} to another one",
            path.display()
        );
    }
    Ok(view)
}

/// Also the folder of each version of Java.
fn settings() -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir("/etc").into_iter().flatten().flatten();
    let java = entries.filter(|it| it.file_name().as_encoded_bytes().starts_with(b"java"));
    java.map(|it| it.path()).chain(SETTINGS.map(PathBuf::from))
}

/// The folders that no sandbox may see, their contents, and the variables that move them.
fn secrets() -> [(PathBuf, &'static str, &'static str); 3] {
    let config = env::var_os("XDG_CONFIG_HOME").filter(|it| !it.is_empty());
    let home = env::home_dir().unwrap_or_default();
    let config = config.map_or_else(|| home.join(".config"), PathBuf::from);
    let keys = |it| (real(&config.join(it)), "devart's keys", "XDG_CONFIG_HOME");
    let tasks = (real(&env::temp_dir()), "other tasks' files", "TMPDIR");
    [keys("devart"), keys("devart/agents"), tasks]
}

/// Resolves the links in the part of a path that exists.
fn real(path: &Path) -> PathBuf {
    let resolve = |it: &Path| Some(it.canonicalize().ok()?.join(path.strip_prefix(it).ok()?));
    let resolved = path.ancestors().find_map(resolve);
    resolved.unwrap_or_else(|| path.to_owned())
}

struct Search {
    view: View,
    /// A folder that contains one of these is not shown, even if it is on `PATH`.
    private: Vec<PathBuf>,
    searched: Vec<PathBuf>,
}

impl Search {
    fn new() -> Self {
        let own = [env::home_dir(), env::current_dir().ok()];
        let own = own.iter().flatten().map(|it| real(it));
        Self {
            view: View::default(),
            private: own.chain(secrets().map(|it| it.0)).collect(),
            searched: Vec::new(),
        }
    }

    fn add(&mut self, path: &Path) -> Option<PathBuf> {
        let real = real(path);
        let is_private = self.private.iter().any(|it| it.starts_with(&real));
        (path.is_absolute() && !is_private).then(|| self.view.show(path))?
    }

    /// Adds a folder of programs, its installation, and the programs that its links lead to.
    fn add_folder(&mut self, folder: &Path) {
        let Some(folder) = self.add(folder).filter(|it| !self.searched.contains(it)) else {
            return;
        };
        self.searched.push(folder.clone());
        if folder.ends_with("bin") {
            for path in toolchains::beside(&folder) {
                self.add(&path);
            }
        } else if let Some(manager) = folder.parent().filter(|_| folder.ends_with("shims")) {
            self.add(manager);
        }
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            if entry.path().is_symlink() && is_executable(&entry.path()) {
                self.add_program(&entry.path());
            }
        }
    }

    /// Adds a program with its installation. A virtual environment's `python` belongs to two.
    fn add_program(&mut self, path: &Path) {
        let Some(real) = self.add(path) else {
            return;
        };
        let packages = real.ancestors().filter(|it| it.ends_with("node_modules"));
        if let Some(outermost) = packages.last() {
            self.add(outermost);
        }
        let folders = [path, &real].into_iter().filter_map(Path::parent);
        for folder in folders.filter(|it| it.ends_with("bin")) {
            self.add_folder(folder);
        }
    }
}
