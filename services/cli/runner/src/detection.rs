//! Derives a first `.github/devart.yml` from a repository's tracked files. It reads nothing else,
//! and runs nothing.
//!
//! A file that passes without running a test is worse than none. So a project whose tests cannot be
//! determined is left out, with a note.

mod cargo;
mod coverage;
mod folder;
mod go;
mod gradle;
mod maven;
mod node;
mod plan;
mod python;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use anyhow::Result;
use devart_common::shell::quote as quoted;

pub use coverage::Coverage;
pub use folder::Files;
use folder::Folder;
pub use plan::Plan;

/// A project is looked for in the root, and this many levels below it.
const DEPTH: usize = 2;
/// The manifests in such folders are seldom the repository's own projects.
const SAMPLES: &str = "__fixtures__ __tests__ bench benches benchmark benchmarks demo demos doc docs \
    example examples fixture fixtures fuzz sample samples template templates test testdata tests \
    third-party third_party";
const UNSUPPORTED: &str = "CMakeLists.txt Gemfile MODULE.bazel Package.swift build.sbt build.zig \
    composer.json deno.json deps.edn meson.build mix.exs pubspec.yaml .cabal .csproj .fsproj";
/// Whether Maven or Gradle has reported a test.
const HAS_JUNIT_REPORT: &str = "grep -rqs --include='TEST-*.xml' --exclude-dir=src '<testcase' .";
/// A list in a note is cut after this many paths.
const MOST_PATHS: usize = 20;

struct Ecosystem {
    name: &'static str,
    /// The file that makes a folder one of its projects.
    manifest: fn(&Folder) -> Option<&'static str>,
    /// Fails if a manifest is invalid.
    detect: fn(&Folder) -> Result<Project>,
}

const ECOSYSTEMS: [Ecosystem; 6] = [
    node::ECOSYSTEM,
    python::ECOSYSTEM,
    go::ECOSYSTEM,
    cargo::ECOSYSTEM,
    maven::ECOSYSTEM,
    gradle::ECOSYSTEM,
];

/// The lines of the scripts run in the project's folder.
#[derive(Default)]
struct Project {
    setup: Vec<String>,
    /// Empty if the tests cannot be determined.
    tests: Vec<String>,
    /// What those lines do not cover, and why.
    notes: Vec<String>,
    /// The members whose tests those lines do not run, as [`Folder::prefix`].
    untested: Vec<String>,
    /// The folders whose manifests are part of it, as [`Folder::prefix`].
    members: Vec<String>,
    /// Whether the tool would take any other manifest below it for a part of it.
    is_workspace: bool,
}

impl Project {
    fn unknown(reason: String) -> Self {
        Self {
            notes: vec![reason],
            ..Self::default()
        }
    }
}

/// Fails if a manifest in the root, or a member of its workspace, is invalid.
pub fn detect(files: &Files) -> Result<Plan> {
    let (root, mut plan) = (Folder::root(files), Plan::default());
    let (folders, mut others) = (root.with_subfolders(), BTreeSet::new());
    for ecosystem in &ECOSYSTEMS {
        let (mut members, mut workspaces) = (BTreeSet::new(), Vec::<&str>::new());
        for folder in &folders {
            let prefix = folder.prefix.as_str();
            let Some(manifest) = (ecosystem.manifest)(folder).filter(|_| !members.contains(prefix))
            else {
                continue;
            };
            if !may_be_project(prefix) || workspaces.iter().any(|it| prefix.starts_with(it)) {
                others.insert(folder.path(manifest));
                plan.coverage
                    .add_other(ecosystem.name, &folder.path(manifest));
                continue;
            }
            let project = match (ecosystem.detect)(folder) {
                Err(error) if !folder.is_root() => Project::unknown(format!("{error:#}")),
                project => project?,
            };
            members.extend(project.members.iter().cloned());
            workspaces.extend(project.is_workspace.then_some(prefix));
            plan.add(ecosystem.name, folder, project);
        }
    }
    let unsupported = Vec::from_iter(root.paths().filter(|it| is_unsupported(it)));
    let strays = python::strays(&root);
    for path in &unsupported {
        plan.coverage.add_other(coverage::UNKNOWN, path);
    }
    if !strays.is_empty() {
        plan.coverage.add("python", "", None);
    }
    let notes = [
        listing("manifests that --init does not know", &unsupported),
        listing("other manifests in subfolders", &Vec::from_iter(others)),
        listing("Python tests without a manifest", &strays),
    ];
    notes.iter().flatten().for_each(|it| plan.note(it));
    Ok(plan)
}

/// A note, unless there are no paths.
fn listing(subject: &str, paths: &[impl AsRef<str>]) -> Option<String> {
    let listed = Vec::from_iter(paths.iter().take(MOST_PATHS).map(AsRef::as_ref)).join(", ");
    match paths.len() {
        0 => None,
        1..=MOST_PATHS => Some(format!("{subject}: {listed}")),
        count => Some(format!(
            "{subject}: {listed} and {} more",
            count - MOST_PATHS
        )),
    }
}

fn may_be_project(prefix: &str) -> bool {
    let is_sample = |it: &str| it.starts_with('.') || is_among(&it.to_lowercase(), SAMPLES);
    prefix.matches('/').count() <= DEPTH && !prefix.split('/').any(is_sample)
}

fn is_unsupported(path: &str) -> bool {
    let name = file_name(path);
    let extension = name.rfind('.').map(|it| &name[it..]);
    is_among(name, UNSUPPORTED) || extension.is_some_and(|it| is_among(it, UNSUPPORTED))
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or_default()
}

fn is_among(word: &str, words: &str) -> bool {
    words.split_whitespace().any(|it| it == word)
}

fn change_to(folder: &str) -> String {
    let dot = if folder.starts_with('-') { "./" } else { "" };
    format!("cd {dot}{}", quoted(folder.trim_end_matches('/')))
}

/// Runs every command, and then fails if one of them has failed.
fn without_stopping(commands: Vec<String>) -> Vec<String> {
    if commands.len() < 2 {
        return commands;
    }
    let mut lines = vec!["failed=0".to_owned()];
    lines.extend(commands.iter().map(|it| format!("{it} || failed=1")));
    lines.push("test $failed = 0".to_owned());
    lines
}

/// For a command that also succeeds without a test. `sign` matches a line of its output if one ran.
fn requiring_a_test(command: &str, sign: &str) -> Vec<String> {
    vec![
        format!(r#"{command} 2>&1 | tee "$TMPDIR/tests.log""#),
        or_no_test(&format!(r#"grep -qE '{sign}' "$TMPDIR/tests.log""#)),
    ]
}

fn or_no_test(condition: &str) -> String {
    format!("{condition} || {{ echo 'No test ran.'; exit 1; }}")
}
