//! Which files of a repository its inferred commands test.

use devart_core::coding::test_files::{is_document, is_test_file};

use super::{file_name, is_among};

/// The ecosystem of the manifests that devart does not know.
pub(super) const UNKNOWN: &str = "unknown";
/// They tell apart the projects of one folder.
const EXTENSIONS: [(&str, &str); 7] = [
    ("node", "cjs cts js jsx mjs mts svelte ts tsx vue"),
    ("python", "py pyi"),
    ("go", "go"),
    ("cargo", "rs"),
    ("maven", "groovy java kt"),
    ("gradle", "groovy java kt"),
    (
        UNKNOWN,
        "c cc clj cpp cs dart ex exs fs h hpp hs php rb scala swift zig",
    ),
];

#[derive(Debug, Default)]
pub struct Coverage {
    projects: Vec<Project>,
}

#[derive(Debug)]
struct Project {
    ecosystem: &'static str,
    /// As `Folder::prefix`.
    prefix: String,
    /// The name that its `verify` command has, if there is one.
    command: Option<String>,
}

impl Project {
    fn has_language_of(&self, path: &str) -> bool {
        let extension = file_name(path).rsplit('.').next().unwrap_or_default();
        let mut all = EXTENSIONS.iter();
        all.any(|it| it.0 == self.ecosystem && is_among(extension, it.1))
    }
}

impl Coverage {
    pub(super) fn add(&mut self, ecosystem: &'static str, prefix: &str, command: Option<String>) {
        self.projects.push(Project {
            ecosystem,
            prefix: prefix.to_owned(),
            command,
        });
    }

    /// For a manifest that gets no command. One among tests is their data.
    pub(super) fn add_other(&mut self, ecosystem: &'static str, manifest: &str) {
        if !is_test_file(manifest) {
            self.add(
                ecosystem,
                manifest.trim_end_matches(file_name(manifest)),
                None,
            );
        }
    }

    /// Whether one of these commands tests the nearest project that has the file. Documents need no
    /// test, and neither do hidden files outside of all projects, such as `.gitignore`.
    pub fn covers(&self, commands: &[&str], path: &str) -> bool {
        let around = || {
            self.projects
                .iter()
                .filter(|it| path.starts_with(&it.prefix))
        };
        let Some(depth) = around().map(|it| it.prefix.len()).max() else {
            return is_document(path) || path.starts_with('.');
        };
        let mut nearest = Vec::from_iter(around().filter(|it| it.prefix.len() == depth));
        if nearest.iter().any(|it| it.has_language_of(path)) {
            nearest.retain(|it| it.has_language_of(path));
        }
        let mut own = nearest.iter().filter_map(|it| it.command.as_deref());
        is_document(path) || own.any(|it| commands.contains(&it))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use crate::detection::{Files, detect};

    /// The paths that these commands do not cover in a repository with these files.
    fn uncovered(files: &str, commands: &[&str], paths: &str) -> String {
        let contents = BTreeMap::from([("package.json", r#"{"scripts": {"test": "jest"}}"#)]);
        let read = |path: &str| {
            Ok(contents
                .get(super::file_name(path))
                .map_or("", |it| it)
                .into())
        };
        let files = Files {
            paths: files.split(' ').map(str::to_owned).collect(),
            read: &read,
        };
        let coverage = detect(&files).expect("a plan").coverage;
        let paths = paths.split(' ').filter(|it| !coverage.covers(commands, it));
        Vec::from_iter(paths).join(" ")
    }

    #[test]
    fn a_file_is_covered_by_the_command_of_its_nearest_project() {
        let web = "web/package.json web/a.test.js";
        let paths = "web/a.js web/a.css api/a.go README.md .gitignore";
        assert_eq!(uncovered(web, &["web/node"], paths), "api/a.go");
        let both = format!("{web} api/go.mod api/a_test.go");
        assert_eq!(uncovered(&both, &["web/node", "api/go"], paths), "");
        assert_eq!(uncovered(&both, &["web/node"], paths), "api/a.go");

        let root = "package.json a.test.js go.mod Gemfile examples/a/package.json \
            test/app/package.json";
        let paths = "a.js a.css a.go a.rb examples/a/b.js test/app/b.js";
        assert_eq!(
            uncovered(root, &["node"], paths),
            "a.go a.rb examples/a/b.js"
        );
    }
}
