//! Finds the script of a package.json that runs its tests once.

use std::collections::BTreeSet;

use serde_json::Value;

use super::report::Report;
use super::{Folder, MANIFEST};
use crate::detection::folder::entries;
use crate::detection::{file_name, is_among};

/// The later ones are used if `test` is missing or watches.
const NAMES: [&str; 4] = ["test", "test:ci", "test:run", "test:once"];
/// Programs that succeed without running a test.
const NOT_TESTS: &str = ": biome cd echo eslint exit false jshint mkdir oxlint prettier printf rimraf \
    rm rollup standard stylelint true tsc tslint tsup vue-tsc webpack xo";
/// The ends of the names of scripts that run the same tests in another way.
const VARIANTS: &str = "ci cov coverage debug dev once open run ui update verbose watch";
const TEST_WORDS: &str = "cy e2e feature spec specs test tests";

pub struct TestScript {
    pub name: &'static str,
    /// Whether it runs the scripts of all members of a workspace.
    pub runs_members: bool,
    /// Whether it is known to succeed if it finds no test, and to print how many have passed.
    pub passes_without_tests: bool,
    pub report: Option<Report>,
    /// Names the other scripts for tests, which it does not run.
    pub note: Option<String>,
}

pub enum Problem {
    /// There is neither a script nor a file for tests.
    NoTests(String),
    NoScript(String),
    /// There is a script, which must not be run.
    Unusable(String),
}

pub type Command = Vec<String>;

impl TestScript {
    pub fn of(folder: &Folder, manifest: &Value) -> Result<Self, Problem> {
        let (scripts, path) = (&manifest["scripts"], folder.path(MANIFEST));
        let mut first_defect = None;
        for name in NAMES.into_iter().filter(|it| scripts[it].is_string()) {
            let mut called = BTreeSet::new();
            let commands = commands_of(scripts, name, &mut called);
            if let Some(defect) = defect(folder, &commands) {
                first_defect.get_or_insert(format!("the script {name:?} of {path} {defect}"));
                continue;
            }
            let others = others(scripts, &called);
            let mut all = commands.clone();
            for hook in [format!("pre{name}"), format!("post{name}")] {
                all.extend(commands_of(scripts, &hook, &mut BTreeSet::new()));
            }
            return Ok(Self {
                report: Report::of(scripts, name, &all),
                name,
                runs_members: commands.iter().any(runs_members),
                passes_without_tests: commands.iter().any(passes_without_tests),
                note: others.map(|it| format!("other scripts of {path}: {it}")),
            });
        }
        Err(match (first_defect, others(scripts, &BTreeSet::new())) {
            (Some(defect), _) => Problem::Unusable(defect),
            (None, Some(it)) => Problem::NoScript(format!("{path} has no test script, only {it}")),
            _ if has_tests(folder, &[]) => Problem::NoScript(format!("{path} has no test script")),
            _ => Problem::NoTests(format!("{path} has no test script")),
        })
    }
}

/// Whether a file outside these subfolders is named like a test.
pub fn has_tests(folder: &Folder, others: &[Folder]) -> bool {
    folder.paths_outside(others).any(|path| {
        let (name, path) = (file_name(path), path.to_lowercase());
        let is_setting = path.starts_with('.')
            || name.contains(".config.")
            || [".json", ".md", ".gitkeep"]
                .iter()
                .any(|it| name.ends_with(it));
        let mut words = path.split(|it: char| !it.is_ascii_alphanumeric());
        let is_camel_case = ["Test.", "Spec."].iter().any(|it| name.contains(it));
        !is_setting && (is_camel_case || words.any(|it| is_among(it, TEST_WORDS)))
    })
}

fn defect(folder: &Folder, commands: &[Command]) -> Option<&'static str> {
    let is_test = |it: &Command| !is_among(it[0].trim_start_matches("||"), NOT_TESTS);
    let hides_failure = commands.last().is_some_and(|it| {
        is_among(&it[0], "||true ||: ||echo") || it[0] == "||exit" && it[1..] == ["0"]
    });
    if !commands.iter().any(is_test) {
        Some("runs no test")
    } else if commands.iter().any(|it| watches(folder, it)) {
        Some("watches files, so it would never end")
    } else if hides_failure {
        Some("ignores failures")
    } else if !has_tests(folder, &[]) {
        Some("has no file that is named like a test")
    } else {
        None
    }
}

fn watches(folder: &Folder, command: &Command) -> bool {
    let line = format!(" {} ", command.join(" "));
    let has = |texts: &[&str]| texts.iter().any(|it| line.contains(&format!(" {it} ")));
    let is_off = has(&[
        "--watch=false",
        "--watchAll=false",
        "--watch false",
        "--no-watch",
    ]) || has(&["--single-run", "--singleRun"]);
    let runs_once = |name: &str| {
        folder
            .text(name)
            .is_ok_and(|it| it.contains("singleRun: true"))
    };
    !is_off
        && (has(&[
            "--watch",
            "--watch=true",
            "--watchAll",
            "--watchAll=true",
            "--ui",
            "nodemon",
        ]) || has(&["vitest watch", "vitest dev", "cypress open", "ng test"])
            || has(&["-w"]) && has(&["ava", "mocha", "tsc", "vitest"])
            || has(&["karma"]) && !runs_once("karma.conf.js"))
}

fn passes_without_tests(command: &Command) -> bool {
    let has = |words: &str| command.iter().any(|it| is_among(it, words));
    let has_own_format = |it: &String| it.starts_with("--") && it.contains("reporter");
    has("--test --passWithNoTests") && !command.iter().any(has_own_format)
}

fn runs_members(command: &Command) -> bool {
    let has = |words: &str| command.iter().any(|it| is_among(it, words));
    let selects = |word: &String| {
        let flag = word.split('=').next().unwrap_or_default();
        is_among(
            flag,
            "--affected --exclude --filter --ignore --include --projects --scope --since -F -p",
        )
    };
    let is_recursive = match command[0].as_str() {
        "npm" => has("--workspaces -ws"),
        "pnpm" => has("--recursive -r"),
        "yarn" => has("workspaces"),
        "lerna" | "turbo" => true,
        "nx" => has("run-many"),
        _ => false,
    };
    is_recursive && has("test --target=test") && !command.iter().any(selects)
}

/// The scripts such as `test:e2e` that are not among these.
fn others(scripts: &Value, called: &BTreeSet<&str>) -> Option<String> {
    let is_other = |name: &&str| {
        let mut words = name.split([':', '-']);
        words
            .next()
            .is_some_and(|it| is_among(it, "e2e test tests"))
            && !words.any(|it| is_among(it, VARIANTS))
            && *name != "test"
            && !called.contains(name)
    };
    let names = Vec::from_iter(entries(scripts).map(|it| it.0).filter(is_other));
    (!names.is_empty()).then(|| names.join(", "))
}

/// The commands of a script, in which calls of the package's other scripts are replaced by theirs.
fn commands_of<'a>(
    scripts: &'a Value,
    name: &'a str,
    called: &mut BTreeSet<&'a str>,
) -> Vec<Command> {
    called.insert(name);
    let mut commands = Vec::new();
    for command in split(scripts[name].as_str().unwrap_or_default()) {
        let words = Vec::from_iter(command.iter().map(String::as_str));
        let (patterns, arguments) = match &*words {
            _ if runs_members(&command) => (&[][..], &[][..]),
            ["npm" | "pnpm" | "yarn", "run" | "run-script", rest @ ..]
            | ["node", "--run", rest @ ..]
            | ["npm" | "pnpm" | "yarn", rest @ ..] => rest.split_at(rest.len().min(1)),
            [
                "concurrently" | "npm-run-all" | "run-p" | "run-s",
                rest @ ..,
            ] => (rest, &[][..]),
            _ => (&[][..], &[][..]),
        };
        let is_named = |name: &&str| {
            let mut patterns = patterns.iter().map(|it| it.trim_start_matches("npm:"));
            patterns.any(|it| {
                it == *name || it.ends_with('*') && name.starts_with(it.trim_end_matches('*'))
            })
        };
        let names = entries(scripts).map(|it| it.0).filter(is_named);
        let names = Vec::from_iter(names.filter(|it| !called.contains(it)));
        if names.is_empty() {
            commands.push(command.clone());
            continue;
        }
        for name in names {
            commands.extend(commands_of(scripts, name, called));
        }
        if let Some(last) = commands.last_mut() {
            last.extend(arguments.iter().map(|it| (*it).to_owned()));
        }
    }
    commands
}

/// Splits a script into commands, and those into words that begin with the program's name. That has
/// `||` before it if the command follows that operator.
pub fn split(script: &str) -> Vec<Command> {
    let (mut commands, mut words, mut word) = (Vec::new(), Vec::new(), String::new());
    let (mut quote, mut bars, mut previous) = (None, 0, ' ');
    for character in script.chars().chain(['\n']) {
        let is_redirection = character == '&' && previous == '>';
        previous = character;
        match (quote, character) {
            (Some(open), _) if open == character => quote = None,
            (None, '"' | '\'') => quote = Some(character),
            (None, ' ' | '\t' | '(' | ')' | '&' | '|' | ';' | '\n') if !is_redirection => {
                let word = std::mem::take(&mut word);
                let is_prefix = word.contains('=') || is_among(&word, "cross-env env npx");
                if !(word.is_empty() || words.is_empty() && is_prefix) {
                    let operator = if std::mem::take(&mut bars) == 2 {
                        "||"
                    } else {
                        ""
                    };
                    words.push(format!("{operator}{word}"));
                }
                bars += u8::from(character == '|' && bars < 2);
                if "&|;\n".contains(character) && !words.is_empty() {
                    commands.push(std::mem::take(&mut words));
                }
            }
            _ => word.push(character),
        }
    }
    commands
}
