//! Finds the dependencies of a project's tests.

use anyhow::Result;
use serde_json::Value;

use super::tox::Tox;
use super::{Folder, NAMES, is_among, quoted};
use crate::detection::folder::entries;

#[derive(Default)]
pub struct Wanted {
    pub files: Vec<String>,
    pub extras: Vec<String>,
    pub groups: Vec<String>,
    /// Quoted arguments of `pip install`.
    pub arguments: Vec<String>,
    /// The requirements of tox that cannot be installed without it, or from a registry.
    pub omitted: Vec<String>,
}

impl Wanted {
    pub fn of(folder: &Folder, pyproject: &Value) -> Result<Self> {
        let poetry = &pyproject["tool"]["poetry"];
        let has = |table, name: &str| entries(table).any(|it| normal(it.0) == normal(name));
        // setup.py is a program, so this can find an extra that does not exist. pip only warns.
        let legacy = folder.text("setup.py")? + &folder.text("setup.cfg")?;
        let legacy = legacy.split_once("extras_require").unwrap_or_default().1;
        let has_extra = |name: &str| {
            let keys = [
                format!("'{name}':"),
                format!("\"{name}\":"),
                format!("\n{name} ="),
                format!("\n{name}="),
            ];
            has(&pyproject["project"]["optional-dependencies"], name)
                || has(&poetry["extras"], name)
                || keys.iter().any(|it| legacy.contains(it))
        };
        let has_group =
            |name: &str| has(&pyproject["dependency-groups"], name) || has(&poetry["group"], name);
        let (tox, mut wanted) = (Tox::of(folder, pyproject)?, Self::default());
        let is_static = !folder.has("setup.py") && pyproject["project"]["dynamic"].is_null();
        wanted.extras = tox.extras;
        wanted.extras.retain(|it| !is_static || has_extra(it));
        wanted.groups = tox.groups;
        wanted.groups.retain(|it| has_group(it));
        for names in NAMES {
            for name in names.split(' ') {
                wanted
                    .files
                    .extend(files(name).into_iter().filter(|it| folder.has(it)));
                let is_new = |list: &[String]| !list.iter().any(|it| it == name);
                if has_extra(name) && is_new(&wanted.extras) {
                    wanted.extras.push(name.into());
                }
                if has_group(name) && is_new(&wanted.groups) {
                    wanted.groups.push(name.into());
                }
            }
            let lists = [
                &wanted.files,
                &wanted.extras,
                &wanted.groups,
                &tox.requirements,
            ];
            if lists.iter().any(|it| !it.is_empty()) {
                break;
            }
        }
        tox.requirements.into_iter().for_each(|it| wanted.add(it));
        Ok(wanted)
    }

    /// Adds a line of a requirements file.
    fn add(&mut self, line: String) {
        let (option, value) = match line.split_at_checked(2) {
            Some((option @ ("-r" | "-c" | "-e"), value)) => (option, value.trim()),
            _ => ("", &*line),
        };
        let file = value.trim_start_matches("./");
        let name = value.split(['<', '>', '=', '~', ' ']).next();
        if value.contains('{') || value.contains("://") || value.starts_with('-') {
            self.omitted.push(line);
        } else if option == "-r" && self.files.iter().any(|it| it == file)
            || name.is_some_and(|it| is_among(it, "poetry uv"))
        {
            // It is installed anyway.
        } else if value.starts_with('.') && option.is_empty() {
            // A copy of the project would hide the changes to its files.
            self.arguments.push(format!("-e {}", quoted(value)));
        } else {
            let argument = format!("{option} {}", quoted(value));
            self.arguments.push(argument.trim_start().into());
        }
    }
}

fn files(name: &str) -> [String; 7] {
    [
        format!("requirements-{name}.txt"),
        format!("requirements_{name}.txt"),
        format!("requirements.{name}.txt"),
        format!("{name}-requirements.txt"),
        format!("{name}_requirements.txt"),
        format!("requirements/{name}.txt"),
        format!("{name}/requirements.txt"),
    ]
}

/// A name in the form in which Python's tools compare it, and in which it is imported.
pub fn normal(name: &str) -> String {
    name.to_lowercase().replace(['-', '.'], "_")
}
