//! The order of the idempotent files, from `sql/idempotent/order.txt`.

use anyhow::{Context, Result, bail};

use crate::files::SqlFile;

const FILE: &str = "sql/idempotent/order.txt";

/// The idempotent files, in the order in which they run.
#[derive(Debug)]
pub(super) struct Order {
    files: Vec<SqlFile>,
    /// The index of the first file under `[always]`.
    always_from: usize,
}

impl Order {
    /// Sorts `unlisted` as `text` says. Fails unless `text` lists each file exactly once.
    pub(super) fn parse(text: &str, mut unlisted: Vec<SqlFile>) -> Result<Self> {
        let mut files = Vec::new();
        let mut always_from = unlisted.len();
        for (line, number) in text.lines().map(str::trim).zip(1..) {
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            if line == "[always]" {
                always_from = files.len();
                continue;
            }
            let (folder, names) = line
                .split_once(':')
                .with_context(|| format!("{FILE}:{number}: expected \"folder: name name ...\""))?;
            for name in names.split_whitespace() {
                let path = format!("{folder}/{name}.sql");
                let Some(index) = unlisted.iter().position(|file| file.name == path) else {
                    bail!("{FILE}:{number}: {path} does not exist, or is listed twice");
                };
                files.push(unlisted.swap_remove(index));
            }
        }
        if let Some(file) = unlisted.first() {
            bail!(
                "sql/idempotent/{} is not listed in {FILE}; add it after the files that it needs",
                file.name
            );
        }
        Ok(Self { files, always_from })
    }

    pub(super) fn files(&self) -> &[SqlFile] {
        &self.files
    }

    /// The stale files and, if there are any, those under `[always]`.
    pub(super) fn to_run(&self, is_stale: impl Fn(&SqlFile) -> bool) -> Vec<&SqlFile> {
        if !self.files.iter().any(&is_stale) {
            return Vec::new();
        }
        let (others, always) = self.files.split_at(self.always_from);
        let stale = others.iter().filter(|file| is_stale(file));
        stale.chain(always).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Order> {
        let names = ["a/one.sql", "a/two.sql", "b/one.sql", "b/grants.sql"];
        Order::parse(text, names.map(|name| SqlFile { name, text: "" }).into())
    }

    #[test]
    fn a_changed_file_reruns_only_itself_and_the_files_under_always() {
        let order = parse("# Note\nb: one\na: two one\n\n[always]\nb: grants\n").expect("valid");
        let to_run = |changed: &str| -> Vec<&str> {
            let files = order.to_run(|file| file.name.starts_with(changed));
            files.iter().map(|file| file.name).collect()
        };
        assert_eq!(to_run("a/one.sql"), ["a/one.sql", "b/grants.sql"]);
        assert_eq!(to_run("b/grants.sql"), ["b/grants.sql"]);
        assert_eq!(
            to_run(""),
            ["b/one.sql", "a/two.sql", "a/one.sql", "b/grants.sql"]
        );
        assert!(to_run("nothing").is_empty());
    }

    #[test]
    fn an_unlisted_missing_or_repeated_file_is_refused_by_name() {
        for (text, expected) in [
            ("a: one two\nb: grants", "b/one.sql is not listed"),
            ("a: one two\nb: one three", ":2: b/three.sql does not exist"),
            (
                "a: one two one",
                ":1: a/one.sql does not exist, or is listed twice",
            ),
            ("a/one.sql", ":1: expected"),
        ] {
            let error = parse(text).expect_err("refused").to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
