//! A repository's files, as seen from one of its folders.

use std::collections::BTreeSet;
use std::io;
use std::ops::Bound;

use anyhow::{Context, Result, anyhow, ensure};
use devart_common::text_file;
use globset::GlobBuilder;
use serde_json::Value;

use super::is_among;

/// Copies of other projects.
const VENDORED: &str = "node_modules vendor .yarn";

pub struct Files<'a> {
    /// Relative to the repository's root.
    pub paths: BTreeSet<String>,
    pub read: &'a dyn Fn(&str) -> io::Result<Vec<u8>>,
}

#[derive(Clone)]
pub struct Folder<'a> {
    files: &'a Files<'a>,
    /// Empty for the root, and otherwise a path that ends with a slash.
    pub prefix: String,
}

impl<'a> Folder<'a> {
    pub fn root(files: &'a Files<'a>) -> Self {
        let prefix = String::new();
        Self { files, prefix }
    }

    pub fn is_root(&self) -> bool {
        self.prefix.is_empty()
    }

    /// The path of one of its files, from the repository's root.
    pub fn path(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }

    /// The path of a folder below it, without a final slash.
    pub fn path_to<'f>(&self, folder: &'f Folder) -> &'f str {
        let path = folder.prefix.strip_prefix(&self.prefix);
        path.unwrap_or(&folder.prefix).trim_end_matches('/')
    }

    pub fn contains(&self, folder: &Folder) -> bool {
        folder.prefix.starts_with(&self.prefix)
    }

    /// Follows a manifest's relative path. `None` if it leaves the repository.
    pub fn join(&self, path: &str) -> Option<Self> {
        let mut names = Vec::new();
        for name in self.prefix.split('/').chain(path.split(['/', '\\'])) {
            match name {
                "" | "." => {}
                ".." => drop(names.pop()?),
                name => names.push(name),
            }
        }
        let prefix = String::from_iter(names.iter().flat_map(|it| [*it, "/"]));
        (!path.starts_with('/')).then_some(Self { prefix, ..*self })
    }

    pub fn has(&self, name: &str) -> bool {
        self.files.paths.contains(&self.path(name))
    }

    pub fn first_of(&self, names: &[&'static str]) -> Option<&'static str> {
        names.iter().copied().find(|it| self.has(it))
    }

    /// The relative paths of its files, at any depth.
    pub fn paths(&self) -> impl Iterator<Item = &'a str> {
        let range = (Bound::Included(self.prefix.as_str()), Bound::Unbounded);
        let paths = self.files.paths.range::<str, _>(range);
        let paths = paths.map_while(|it| it.strip_prefix(&self.prefix));
        paths.filter(|path| !path.split('/').any(|it| is_among(it, VENDORED)))
    }

    /// Those that are in none of these subfolders.
    pub fn paths_outside(&self, folders: &[Folder]) -> impl Iterator<Item = &'a str> {
        self.paths().filter(move |it| {
            let path = self.path(it);
            !folders.iter().any(|it| path.starts_with(&it.prefix))
        })
    }

    /// Itself and all folders below it. A folder precedes its subfolders.
    pub fn with_subfolders(&self) -> Vec<Self> {
        let parents = |path: &'a str| path.match_indices('/').map(|it| &path[..=it.0]);
        let paths = BTreeSet::from_iter(self.paths().flat_map(parents).chain([""]));
        let folder = |path| Self {
            prefix: self.path(path),
            ..*self
        };
        paths.into_iter().map(folder).collect()
    }

    /// The folders below it that have this file.
    pub fn subfolders_with(&self, name: &str) -> Vec<Self> {
        let folders = self.with_subfolders().into_iter().skip(1);
        folders.filter(|it| it.has(name)).collect()
    }

    /// Those of them that a workspace's patterns select. A pattern after `!` excludes.
    pub fn members(&self, name: &str, patterns: &[String]) -> Result<Vec<Self>> {
        let (mut included, mut excluded) = (Vec::new(), Vec::new());
        for pattern in patterns {
            let (list, text) = match pattern.strip_prefix('!') {
                Some(text) => (&mut excluded, text),
                None => (&mut included, pattern.as_str()),
            };
            let text = text.trim_start_matches("./").trim_end_matches('/');
            let glob = GlobBuilder::new(text).literal_separator(true).build();
            let invalid = || format!("the workspace of {} is invalid", self.path(name));
            list.push(glob.with_context(invalid)?.compile_matcher());
        }
        let mut folders = self.subfolders_with(name);
        folders.retain(|folder| {
            let path = self.path_to(folder);
            // `a/**` also selects `a`.
            let paths = [path.to_owned(), format!("{path}/{name}")];
            let selects = |it: &globset::GlobMatcher| {
                it.is_match(&paths[0]) || it.glob().glob().ends_with("**") && it.is_match(&paths[1])
            };
            included.iter().any(selects) && !excluded.iter().any(selects)
        });
        Ok(folders)
    }

    /// A missing file counts as empty.
    pub fn text(&self, name: &str) -> Result<String> {
        if !self.has(name) {
            return Ok(String::new());
        }
        let path = self.path(name);
        let bytes = (self.files.read)(&path).map_err(Into::into);
        let text = bytes.and_then(|it| text_file::decode(&it, None));
        text.with_context(|| format!("cannot read {path}"))
    }

    pub fn json(&self, name: &str) -> Result<Value> {
        let invalid = || format!("{} is not valid JSON", self.path(name));
        let value: Value = serde_json::from_str(&self.text(name)?).with_context(invalid)?;
        ensure!(value.is_object(), "{} is not an object", self.path(name));
        Ok(value)
    }

    pub fn toml(&self, name: &str) -> Result<Value> {
        let text = self.text(name)?;
        toml::from_str(&text).map_err(|error| {
            let before = text.bytes().take(error.span().map_or(0, |it| it.start));
            let line = before.filter(|it| *it == b'\n').count() + 1;
            let (path, cause) = (self.path(name), error.message());
            anyhow!("{path} is not valid TOML: {cause} at line {line}")
        })
    }
}

/// The strings of an array.
pub fn strings(array: &Value) -> Vec<String> {
    let items = array.as_array().into_iter().flatten();
    items.filter_map(Value::as_str).map(Into::into).collect()
}

/// The members of an object.
pub fn entries(object: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let members = object.as_object().into_iter().flatten();
    members.map(|(key, value)| (key.as_str(), value))
}

pub fn prefixes(folders: &[Folder]) -> Vec<String> {
    folders.iter().map(|it| it.prefix.clone()).collect()
}
