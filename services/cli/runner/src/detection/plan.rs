//! The scripts of all projects, and their text as a `.github/devart.yml`.

use devart_common::output::shown;

use super::{Coverage, Folder, Project, change_to};

/// Leaves room for the ecosystem in the name of a `verify` command.
const LONGEST_FOLDER: usize = 80;

#[derive(Debug, Default)]
pub struct Plan {
    setup: Vec<String>,
    verify: Vec<(String, Vec<String>)>,
    /// What the scripts do not cover. Each is one line.
    pub notes: Vec<String>,
    pub coverage: Coverage,
}

impl Plan {
    pub(super) fn add(&mut self, ecosystem: &'static str, folder: &Folder, project: Project) {
        let (mut setup, mut tests) = (project.setup, project.tests);
        project.notes.iter().for_each(|it| self.note(it));
        let command = Some(folder.path(ecosystem));
        self.coverage.add(ecosystem, &folder.prefix, command);
        for member in &project.untested {
            self.coverage.add(ecosystem, member, None);
        }
        if tests.is_empty() {
            return;
        }
        let text = [setup.concat(), tests.concat(), folder.prefix.clone()].concat();
        if text.contains(char::is_control) || folder.prefix.len() > LONGEST_FOLDER {
            let path = folder.path(ecosystem);
            return self.note(&format!(
                "a name in the project {path} cannot be used in a script"
            ));
        }
        if !folder.is_root() {
            // The subshell also keeps its variables from the other projects.
            tests.insert(0, change_to(&folder.prefix));
            setup.insert(0, change_to(&folder.prefix));
            setup.iter_mut().for_each(|it| it.insert_str(0, "  "));
            setup.insert(0, "(".to_owned());
            setup.push(")".to_owned());
        }
        self.setup.extend(setup);
        self.verify.push((folder.path(ecosystem), tests));
    }

    pub(super) fn note(&mut self, note: &str) {
        self.notes.push(shown(note).replace(char::is_control, " "));
    }

    /// `None` if it would run no test.
    pub fn text(&self) -> Option<String> {
        if self.verify.is_empty() {
            return None;
        }
        let mut text = "# Written by `devart agent check --init`. Edit it as needed.\n".to_owned();
        for note in &self.notes {
            text += &format!("# Not covered: {note}\n");
        }
        text += &block("", "setup", &self.setup);
        text += "verify:\n";
        for (name, lines) in &self.verify {
            let is_plain = name.chars().all(|it| it.is_alphanumeric() || it == '/');
            let key = match is_plain {
                true => name.clone(),
                false => format!("'{}'", name.replace('\'', "''")),
            };
            text += &block("  ", &key, lines);
        }
        Some(text)
    }
}

fn block(indent: &str, key: &str, lines: &[String]) -> String {
    let lines = String::from_iter(lines.iter().map(|it| format!("{indent}  {it}\n")));
    format!("{indent}{key}: |\n{lines}")
}
