//! The files that toolchains need outside their `bin`. Each list leaves out the places for
//! credentials, such as Maven's `conf/settings.xml`, Gradle's `init.d` and Node's `etc/npmrc`.

use std::env;
use std::path::{Path, PathBuf};

use crate::environment::Variables;

/// What belongs to any installation.
const BESIDE_BIN: [&str; 5] = ["include", "lib", "lib64", "libexec", "pyvenv.cfg"];
/// A file that identifies a toolchain, and its further parts.
const PARTS: [(&str, &[&str]); 7] = [
    (
        "pkg/tool",
        &["VERSION", "api", "go.env", "misc", "pkg", "src"],
    ),
    (
        "lib/modules",
        &[
            "conf/jaxp.properties",
            "conf/logging.properties",
            "conf/net.properties",
            "conf/security",
            "jmods",
            "release",
        ],
    ),
    ("jre/lib", &["jre", "release"]),
    ("bin/m2.conf", &["boot", "conf/logging"]),
    ("bin/kotlinc", &["build.txt"]),
    ("bin/groovy", &["conf/groovy-starter.conf"]),
    ("bin/initdb", &["share/postgresql"]),
];

/// The paths beside a `bin` that belong to its installation. Some may not exist.
pub fn beside(bin: &Path) -> impl Iterator<Item = PathBuf> {
    let found = PARTS
        .iter()
        .filter(|(sign, _)| bin.with_file_name(sign).exists());
    let names = BESIDE_BIN.iter().chain(found.flat_map(|(_, parts)| *parts));
    names.map(|it| bin.with_file_name(it))
}

/// A folder that a toolchain finds through a variable, or else in the runner's home.
pub struct Root {
    pub variable: &'static str,
    pub path: PathBuf,
    /// What a sandbox can read there.
    pub parts: &'static [&'static str],
}

/// The roots of the toolchains on `PATH`.
pub fn roots(variables: &Variables) -> Vec<Root> {
    let folders = Vec::from_iter(variables.get("PATH").into_iter().flat_map(env::split_paths));
    let root = |program: &str, variable: &'static str, in_home: Option<&str>, parts| {
        let given = variables
            .get(variable)
            .cloned()
            .or_else(|| env::var(variable).ok());
        let path = given
            .map(PathBuf::from)
            .or_else(|| Some(env::home_dir()?.join(in_home?)))?;
        let is_used = path.is_dir() && folders.iter().any(|it| it.join(program).exists());
        is_used.then_some(Root {
            variable,
            path,
            parts,
        })
    };
    let roots = [
        root(
            "rustup",
            "RUSTUP_HOME",
            Some(".rustup"),
            &["settings.toml", "toolchains", "update-hashes"],
        ),
        root(
            "pyenv",
            "PYENV_ROOT",
            Some(".pyenv"),
            &["version", "versions"],
        ),
        root("java", "JAVA_HOME", None, &["bin"]),
    ];
    roots.into_iter().flatten().collect()
}
