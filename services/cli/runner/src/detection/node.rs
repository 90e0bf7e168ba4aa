//! JavaScript packages and workspaces.

mod manager;
mod report;
mod test_script;

use anyhow::{Result, anyhow};
use saphyr_parser::{Event, Parser};
use serde_json::Value;

use super::folder::{prefixes, strings};
use super::{Ecosystem, Folder, Project, change_to, listing, requiring_a_test, without_stopping};
use manager::Manager;
use test_script::{Problem, TestScript};

pub const ECOSYSTEM: Ecosystem = Ecosystem {
    name: "node",
    manifest: |it| it.first_of(&[MANIFEST]),
    detect,
};

const MANIFEST: &str = "package.json";
const PNPM_WORKSPACE: &str = "pnpm-workspace.yaml";
/// The runner reads the files in `TMPDIR` whose names begin with this.
const REPORT: &str = "devart-report";
/// Jest, Vitest and Create React App then neither watch files nor write snapshots. They would also
/// print colors, which a log shows as escapes.
const NO_WATCHING: &str = "export CI=true NO_COLOR=1";

fn detect(folder: &Folder) -> Result<Project> {
    let manifest = folder.json(MANIFEST)?;
    let patterns = workspace(folder, &manifest)?;
    let members = folder.members(MANIFEST, &patterns)?;
    let mut project = Project {
        members: prefixes(&members),
        is_workspace: !patterns.is_empty() || folder.has(PNPM_WORKSPACE),
        ..Project::default()
    };
    let manager = match Manager::of(folder, &manifest)? {
        Ok(manager) => manager,
        Err(reason) => {
            project.notes.push(reason);
            return Ok(project);
        }
    };
    let lines = tests(folder, &manifest, &members, &manager, &mut project)?;
    if !lines.is_empty() {
        project.setup = [vec![NO_WATCHING.to_owned()], manager.setup()].concat();
        // The variables of a subfolder's setup end with it.
        if !folder.is_root() {
            project.tests = [vec![NO_WATCHING.to_owned()], manager.exports()].concat();
        }
        project.tests.extend(lines);
    }
    Ok(project)
}

/// The commands for the tests of the root and of each member.
fn tests(
    root: &Folder,
    manifest: &Value,
    members: &[Folder],
    manager: &Manager,
    project: &mut Project,
) -> Result<Vec<String>> {
    let (notes, untested) = (&mut project.notes, &mut project.untested);
    let (mut lines, mut scripts, mut without_script) = (Vec::new(), Vec::new(), Vec::new());
    // Whether one command can run the `test` of every member that has one.
    let mut is_uniform = true;
    for member in members {
        match TestScript::of(member, &member.json(MANIFEST)?) {
            Ok(script) => {
                is_uniform &= script.name == "test";
                let enter = change_to(root.path_to(member));
                let command = manager.run(&script, &format!("{REPORT}-{}", lines.len() + 1));
                lines.push(format!("({enter} && {command})"));
                scripts.push(script);
            }
            Err(Problem::NoTests(_)) => {}
            Err(Problem::NoScript(_)) => without_script.push(member.path(MANIFEST)),
            Err(Problem::Unusable(reason)) => {
                is_uniform = false;
                untested.push(member.prefix.clone());
                notes.push(reason);
            }
        }
    }
    is_uniform &= !scripts.is_empty();
    // With one command, each member would overwrite the report of the previous one.
    let has_reports = scripts.iter().any(|it| it.report.is_some());
    if let Some(command) = manager.run_members().filter(|_| is_uniform && !has_reports) {
        lines = vec![command];
    }
    let mut subject = "members with tests, but without a test script";
    let mut may_test_members = false;
    match TestScript::of(root, manifest) {
        // It knows the order of the members, and what they must build first.
        Ok(script) if script.runs_members && is_uniform => {
            lines = vec![manager.run(&script, REPORT)];
            notes.extend(script.note);
        }
        Ok(script) if script.runs_members && !members.is_empty() => notes.push(format!(
            "the test script of {}, because it runs those of all members",
            root.path(MANIFEST)
        )),
        Ok(script) => {
            subject = "members without a test script, unless that of the root runs their tests";
            may_test_members = true;
            lines.insert(0, manager.run(&script, REPORT));
            scripts.push(script);
        }
        Err(Problem::NoTests(_) | Problem::NoScript(_))
            if !lines.is_empty() && !test_script::has_tests(root, members) => {}
        Err(Problem::NoTests(it) | Problem::NoScript(it) | Problem::Unusable(it)) => notes.push(it),
    }
    notes.extend(listing(subject, &without_script));
    let members = without_script.iter().filter(|_| !may_test_members);
    untested.extend(members.map(|it| it.trim_end_matches(MANIFEST).to_owned()));
    lines = without_stopping(lines);
    if !scripts.is_empty() && scripts.iter().all(|it| it.passes_without_tests) {
        let command = format!("{{ {}; }}", lines.join("; "));
        lines = requiring_a_test(&command, "pass [1-9]|[1-9][0-9]* passed");
    }
    notes.extend(scripts.into_iter().filter_map(|it| it.note));
    Ok(lines)
}

/// The patterns of its members.
fn workspace(folder: &Folder, manifest: &Value) -> Result<Vec<String>> {
    if folder.has(PNPM_WORKSPACE) || folder.has("pnpm-lock.yaml") {
        return pnpm_packages(folder);
    }
    let listed = &manifest["workspaces"];
    Ok(strings(listed.get("packages").unwrap_or(listed)))
}

fn pnpm_packages(folder: &Folder) -> Result<Vec<String>> {
    let text = folder.text(PNPM_WORKSPACE)?;
    let (mut patterns, mut depth, mut is_packages) = (Vec::new(), 0, false);
    for event in Parser::new_from_str(&text) {
        let (event, _) = event.map_err(|error| {
            let (path, line) = (folder.path(PNPM_WORKSPACE), error.marker().line());
            anyhow!("{path} is not valid YAML: {} at line {line}", error.info())
        })?;
        match event {
            Event::MappingStart(..) | Event::SequenceStart(..) => depth += 1,
            Event::MappingEnd | Event::SequenceEnd => depth -= 1,
            Event::Scalar(key, ..) if depth == 1 => is_packages = key == "packages",
            Event::Scalar(pattern, ..) if is_packages => patterns.push(pattern.into_owned()),
            _ => {}
        }
    }
    Ok(patterns)
}
