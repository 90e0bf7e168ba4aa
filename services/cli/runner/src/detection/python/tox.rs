//! The settings of tox's default environment for tests.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use anyhow::Result;
use serde_json::Value;

use super::factors::{applied, expand, python_version};
use super::ini::{self, Ini};
use super::{Folder, is_among};
use crate::detection::folder::{entries, strings};

const BASE: &str = "testenv";
/// Variables that the runner or the virtual environment sets, or that only concern tox's own steps.
const OTHERS_VARIABLES: &str = "COVERAGE HOME PATH PIP PYTEST TMPDIR TOX UV VIRTUAL VIRTUALENV";
/// How often `{[section]key}` is replaced within its own replacement.
const DEEPEST_REFERENCE: usize = 2;
const MOST_LINES: usize = 200;

#[derive(Default)]
pub struct Tox {
    /// Lines of a requirements file.
    pub requirements: Vec<String>,
    pub extras: Vec<String>,
    pub groups: Vec<String>,
    pub variables: Vec<(String, String)>,
}

impl Tox {
    pub fn of(folder: &Folder, pyproject: &Value) -> Result<Self> {
        let settings = settings(folder, pyproject)?;
        let commands = lines(&settings, BASE, &["commands"], 0).concat();
        let runs_tests = ["test", "coverage"].iter().any(|it| commands.contains(it));
        if !commands.is_empty() && !runs_tests {
            return Ok(Self::default());
        }
        let environments = environments(&settings);
        let newest = environments.values().next_back().map_or("py", |it| it);
        let values = |keys| values(&settings, keys, newest);
        let names = |keys| {
            let list = values(keys).join(",");
            let names = list.split(',').map(str::trim).filter(|it| is_name(it));
            names.map(Into::into).collect()
        };
        let requirements = lines(&settings, BASE, &["deps"], 0);
        let requirements = requirements.iter();
        let variables = values(&["setenv", "set_env"]);
        Ok(Self {
            requirements: Vec::from_iter(
                requirements.filter_map(|it| requirement(it, &environments, newest)),
            ),
            extras: names(&["extras"]),
            groups: names(&["dependency_groups"]),
            variables: variables.iter().filter_map(|it| variable(it)).collect(),
        })
    }
}

/// Those of the first file that has any, in tox's order.
fn settings(folder: &Folder, pyproject: &Value) -> Result<Ini> {
    let table = &pyproject["tool"]["tox"];
    let all = [
        ini::parse(&folder.text("tox.ini")?),
        ini::parse(&folder.text("setup.cfg")?),
        ini::parse(table["legacy_tox_ini"].as_str().unwrap_or_default()),
        from_toml(table),
        from_toml(&folder.toml("tox.toml")?),
    ];
    let found = all.into_iter().find(|it| it.contains_key(BASE));
    Ok(found.unwrap_or_default())
}

fn from_toml(table: &Value) -> Ini {
    let mut ini = Ini::new();
    for (key, value) in entries(&table["env_run_base"]) {
        let pairs = entries(value).filter_map(|it| Some(format!("{}={}", it.0, it.1.as_str()?)));
        let lines = match key {
            "commands" => vec![value.to_string()],
            "set_env" | "setenv" => pairs.collect(),
            _ => strings(value),
        };
        ini.entry(BASE.into())
            .or_default()
            .insert(key.into(), lines);
    }
    ini
}

/// The lines of these keys, with those of the keys that they refer to.
fn lines(settings: &Ini, section: &str, keys: &[&str], depth: usize) -> Vec<String> {
    let own = keys.iter().filter_map(|it| settings.get(section)?.get(*it));
    let resolved = own.flatten().flat_map(|line| {
        let reference = line.strip_prefix("{[").and_then(|it| it.strip_suffix('}'));
        match reference.and_then(|it| it.split_once(']')) {
            Some((section, key)) if depth < DEEPEST_REFERENCE => {
                lines(settings, section, &[key], depth + 1)
            }
            _ => vec![
                line.replace("{toxinidir}", ".")
                    .replace("{tox_root}", ".")
                    .replace("{/}", "/"),
            ],
        }
    });
    resolved.take(MOST_LINES).collect()
}

fn values(settings: &Ini, keys: &[&str], environment: &str) -> Vec<String> {
    let lines = lines(settings, BASE, keys, 0);
    let values = lines.iter().filter_map(|it| applied(it, environment));
    values.map(Into::into).collect()
}

/// One listed environment for each version of Python: the first of the plainest ones among those
/// with the most extras, since they skip the fewest tests.
fn environments(settings: &Ini) -> BTreeMap<u8, String> {
    let list = ["tox", "tox:tox"].map(|it| lines(settings, it, &["envlist", "env_list"], 0));
    let mut names = expand(&list.concat().join(","));
    // An environment with commands of its own is for something else, such as type checks.
    for (section, _) in settings.iter().filter(|it| it.1.contains_key("commands")) {
        let others = expand(section.strip_prefix("testenv:").unwrap_or_default());
        names.retain(|it| !others.contains(it));
    }
    names.sort_by_cached_key(|name| {
        let extras = values(settings, &["extras"], name).len();
        (Reverse(extras), name.matches('-').count())
    });
    let versions = names.into_iter().rev();
    versions
        .filter_map(|it| Some((python_version(&it)?, it)))
        .collect()
}

/// The runner's Python is unknown, so a requirement of only some versions gets a marker.
fn requirement(line: &str, environments: &BTreeMap<u8, String>, newest: &str) -> Option<String> {
    let numbered = Vec::from_iter(environments.iter().filter(|it| *it.0 > 0));
    let uses = numbered
        .iter()
        .filter_map(|it| Some((it.0, applied(line, it.1)?)));
    let (versions, values): (Vec<&u8>, Vec<&str>) = uses.unzip();
    let takes_marker = |it: &&&str| !it.starts_with(['-', '.']) && !it.contains([';', '/']);
    match values.first().filter(takes_marker) {
        Some(value) if versions.len() < numbered.len() => {
            let tests = versions
                .iter()
                .map(|it| format!("python_version == \"3.{it}\""));
            Some(format!("{value}; {}", Vec::from_iter(tests).join(" or ")))
        }
        _ => applied(line, newest).map(Into::into),
    }
}

/// `None` if only tox can compute the value.
fn variable(line: &str) -> Option<(String, String)> {
    let (name, value) = line.split_once('=')?;
    let (name, value) = (name.trim(), value.trim());
    let is_valid = name.starts_with(|it: char| it.is_ascii_alphabetic())
        && name
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || it == '_');
    let is_own = !is_among(name.split('_').next()?, OTHERS_VARIABLES);
    (is_valid && is_own && !value.contains('{')).then(|| (name.into(), value.into()))
}

/// Whether it can be the name of an extra or a group.
fn is_name(text: &str) -> bool {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-_.".contains(it);
    text.starts_with(|it: char| it.is_ascii_alphanumeric()) && text.chars().all(is_allowed)
}
