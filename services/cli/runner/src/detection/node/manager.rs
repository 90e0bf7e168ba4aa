//! Chooses npm, pnpm or Yarn, and its version. A runner needs only Node.js with npm.

use anyhow::Result;
use serde_json::Value;

use super::test_script::TestScript;
use super::{Folder, MANIFEST, PNPM_WORKSPACE};
use crate::detection::quoted;

const LOCK_FILES: [(&str, &str); 6] = [
    ("package-lock.json", "npm"),
    ("npm-shrinkwrap.json", "npm"),
    ("pnpm-lock.yaml", "pnpm"),
    ("yarn.lock", "yarn"),
    ("bun.lock", "bun"),
    ("bun.lockb", "bun"),
];

/// HOME is another mount, so pnpm would put its store into the checkout. pnpm 11 reads the first
/// variable, and earlier versions read the second.
const PNPM_STORE: &str =
    "export pnpm_config_store_dir=~/.pnpm-store npm_config_store_dir=~/.pnpm-store";
/// npm 12 then runs the install scripts of dependencies, as earlier versions do.
const ALLOW_SCRIPTS: &str = "npm_config_dangerously_allow_all_scripts=true ";

pub struct Manager {
    name: &'static str,
    /// The npm package that has the program, with its version.
    package: Option<String>,
    /// The arguments that install the dependencies without writing a tracked file.
    install: &'static str,
    /// Whether dependencies may need install scripts, about which the project has not decided.
    needs_scripts: bool,
    /// Projects in subfolders may need other versions than the root, so each has its own folder.
    is_root: bool,
}

impl Manager {
    /// The inner error says why it cannot be determined.
    pub fn of(folder: &Folder, manifest: &Value) -> Result<Result<Self, String>> {
        let path = folder.path(MANIFEST);
        let locks = Vec::from_iter(LOCK_FILES.iter().filter(|it| folder.has(it.0)));
        let (name, version) = match (declared(manifest), &*locks) {
            (Some(declared), _) => declared,
            (None, []) if folder.has(PNPM_WORKSPACE) => ("pnpm", None),
            (None, []) => ("npm", None),
            (None, [first, ..]) if locks.iter().all(|it| it.1 == first.1) => (first.1, None),
            (None, _) => {
                let names = Vec::from_iter(locks.iter().map(|it| it.0)).join(" and ");
                return Ok(Err(format!(
                    "{path} has both {names}. Delete one, or set \"packageManager\""
                )));
            }
        };
        let is_locked = locks.iter().any(|it| it.1 == name);
        let found = match name {
            "npm" if is_locked => Some(("npm", npm(version), "ci")),
            "npm" => Some(("npm", npm(version), "install --no-package-lock")),
            "pnpm" => pnpm(folder, manifest, version)?.map(|package| match is_locked {
                true => ("pnpm", Some(package), "install --frozen-lockfile"),
                false => ("pnpm", Some(package), "install --no-frozen-lockfile"),
            }),
            "yarn" => yarn(folder, version)?.map(|(it, install)| ("yarn", Some(it), install)),
            _ => {
                return Ok(Err(format!(
                    "{path} is for {name}, which --init does not know"
                )));
            }
        };
        let needs_scripts = name == "npm" && needs_scripts(folder, manifest, version)?;
        let manager = found.map(|(name, package, install)| Self {
            name,
            package,
            install,
            needs_scripts,
            is_root: folder.is_root(),
        });
        let unknown =
            || format!("{path} needs an unknown version of {name}. Set \"packageManager\"");
        Ok(manager.ok_or_else(unknown))
    }

    pub fn setup(&self) -> Vec<String> {
        // The runner's own folders are read-only, and Node.js 25 has no Corepack. Unlike `npx`, a
        // global installation works in a project whose `devEngines` names another manager.
        let install = self.package.as_deref().map(|package| {
            let (prefix, package) = (self.prefix(), quoted(package));
            format!("npm install --global --prefix {prefix} {package}")
        });
        let mut lines = Vec::from_iter(install.into_iter().chain(self.exports()));
        let variable = if self.needs_scripts {
            ALLOW_SCRIPTS
        } else {
            ""
        };
        lines.push(format!("{variable}{} {}", self.name, self.install));
        lines
    }

    /// The variables that its commands need.
    pub fn exports(&self) -> Vec<String> {
        let path = format!("export PATH={}/bin:$PATH", self.prefix());
        let path = self.package.is_some().then_some(path);
        let store = (self.name == "pnpm").then(|| PNPM_STORE.to_owned());
        path.into_iter().chain(store).collect()
    }

    /// `report` is the name of the script's report, without an extension.
    pub fn run(&self, script: &TestScript, report: &str) -> String {
        let command = format!("{} run {}", self.name, script.name);
        let version = self.package.as_deref().and_then(major);
        // The others would pass `--` on to the script.
        let separator = match (self.name, version) {
            ("npm", _) | ("pnpm", Some(..=6)) => "-- ",
            _ => "",
        };
        match &script.report {
            Some(kind) => kind.requested(&command, separator, report),
            None => command,
        }
    }

    /// Runs `test` in each member that has it. Yarn has no such command in all of its versions.
    pub fn run_members(&self) -> Option<String> {
        let arguments = match self.name {
            "npm" => "run test --workspaces --if-present",
            "pnpm" => "--recursive --no-bail run test",
            _ => return None,
        };
        Some(format!("{} {arguments}", self.name))
    }

    fn prefix(&self) -> String {
        let Some(package) = self.package.as_deref().filter(|_| !self.is_root) else {
            return "~/.local".to_owned();
        };
        let is_special = |it: char| !it.is_ascii_alphanumeric() && it != '.';
        format!("~/.local/opt/{}", package.replace(is_special, "_"))
    }
}

/// The name and the version of `"packageManager": "pnpm@10.4.1+sha512.…"`, or of `devEngines`.
fn declared(manifest: &Value) -> Option<(&str, Option<&str>)> {
    if let Some(text) = manifest["packageManager"].as_str() {
        let (name, version) = text.trim().split_once('@').unwrap_or((text, ""));
        return Some((name, version.split('+').next().filter(|it| !it.is_empty())));
    }
    let engine = &manifest["devEngines"]["packageManager"];
    let version = engine["version"].as_str();
    Some((
        engine["name"].as_str()?,
        version.and_then(|it| it.split('+').next()),
    ))
}

/// Not a URL or a path, which npm would also install.
fn is_version(text: &&str) -> bool {
    text.contains(|it: char| it.is_ascii_digit()) && !text.contains([':', '/'])
}

fn major(version: &str) -> Option<u32> {
    let mut numbers = version.split(|it: char| !it.is_ascii_digit());
    numbers.find_map(|it| it.parse().ok())
}

/// `None` for the runner's own npm. The newest one of an open range may not support its Node.js.
fn npm(declared: Option<&str>) -> Option<String> {
    let version = declared.filter(|it| is_version(it) && !it.contains(['>', '|']));
    version.map(|it| format!("npm@{it}"))
}

fn needs_scripts(folder: &Folder, manifest: &Value, declared: Option<&str>) -> Result<bool> {
    let has_decided = npm(declared).is_some()
        || declared.and_then(major) >= Some(12)
        || !manifest["allowScripts"].is_null()
        || folder.text(".npmrc")?.contains("-scripts");
    let lock = folder.text("package-lock.json")? + &folder.text("npm-shrinkwrap.json")?;
    // The first format of the lock file does not mark such dependencies.
    let is_marked = lock.contains("\"packages\":");
    Ok(!has_decided && (!is_marked || lock.contains("\"hasInstallScript\":")))
}

fn pnpm(folder: &Folder, manifest: &Value, declared: Option<&str>) -> Result<Option<String>> {
    let lock = folder.text("pnpm-lock.yaml")?;
    // Only an exact engine is used, because a range such as >=8 admits versions that refuse the file.
    let engine = manifest["engines"]["pnpm"].as_str();
    let engine = engine.filter(|it| !it.contains(['>', '|']));
    let version = declared
        .or(engine)
        .or(match value_of(&lock, "lockfileVersion") {
            Some("5.3") => Some("6"),
            Some("5.4") => Some("7"),
            Some("6.0" | "6.1") => Some("8"),
            Some("9.0") | None => Some("10"),
            Some(_) => None,
        });
    Ok(version.filter(is_version).map(|it| format!("pnpm@{it}")))
}

/// The package, and the arguments that install.
fn yarn(folder: &Folder, declared: Option<&str>) -> Result<Option<(String, &'static str)>> {
    let lock = folder.text("yarn.lock")?;
    let metadata = lock
        .split_once("\n__metadata:")
        .or(lock.split_once("__metadata:"));
    let format = metadata.map(|it| value_of(it.1, "version").and_then(|it| it.parse::<u8>().ok()));
    let version = declared.or(match format {
        None => Some("1"),
        Some(Some(4)) => Some("2"),
        Some(Some(5 | 6)) => Some("3"),
        Some(Some(8..)) => Some("4"),
        Some(_) => None,
    });
    let Some(version) = version.filter(is_version) else {
        return Ok(None);
    };
    // Yarn 1 starts the version that the repository has committed.
    let is_committed = value_of(&folder.text(".yarnrc.yml")?, "yarnPath").is_some();
    let is_classic = major(version) == Some(1) && !is_committed;
    let package = match is_committed {
        true => "yarn@1".to_owned(),
        false if is_classic => format!("yarn@{version}"),
        false => format!("@yarnpkg/cli-dist@{version}"),
    };
    let install = match (is_classic, folder.has("yarn.lock")) {
        (true, true) => "install --frozen-lockfile",
        (true, false) => "install --no-lockfile",
        (false, true) => "install --immutable",
        (false, false) => "install --no-immutable",
    };
    Ok(Some((package, install)))
}

/// The first value of a key in a YAML file that a tool has written.
fn value_of<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    let mut pairs = text.lines().filter_map(|it| it.split_once(':'));
    let (_, value) = pairs.find(|it| it.0.trim().trim_matches(['\'', '"']) == key)?;
    Some(value.split_whitespace().next()?.trim_matches(['\'', '"']))
}
