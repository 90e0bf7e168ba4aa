//! Makes a package's script write a report of each test, without changing the script.

use serde_json::Value;

use super::test_script::{Command, split};
use crate::detection::{file_name, is_among};

/// Programs that run tests.
const RUNNERS: &str = "--test ava cypress jasmine jest jest.js karma mocha playwright \
    react-scripts tap tape uvu vitest";
/// More scripts in a row than this call each other in a circle.
const LONGEST_CHAIN: usize = 8;

pub enum Report {
    /// With the number of `npm run` calls in the scripts that the arguments must pass through.
    Jest(usize),
    Vitest(usize),
    Node,
}

impl Report {
    /// `commands` are all that the script runs. `None` unless exactly one of them runs tests,
    /// because a report of only some tests would hide the others.
    pub fn of(scripts: &Value, name: &str, commands: &[Command]) -> Option<Self> {
        let is_runner = |it: &&Command| it.iter().any(|it| is_among(file_name(it), RUNNERS));
        let [runner] = Vec::from_iter(commands.iter().filter(is_runner))[..] else {
            return None;
        };
        if runner.iter().any(|it| it == "--test") {
            // Node.js refuses a reporter without a destination as soon as there are two.
            let has_reporter = runner.iter().any(|it| it.starts_with("--test-reporter"));
            let is_node = runner.iter().any(|it| is_among(it, "node tsx"));
            return (is_node && !has_reporter).then_some(Self::Node);
        }
        let (command, calls) = last_command(scripts, name)?;
        let words = Vec::from_iter(command.iter().map(String::as_str));
        let is_taken = |it: &&str| is_among(it, "-- --json") || it.starts_with("--output");
        match &*words {
            _ if words.iter().any(is_taken) => None,
            ["pnpm" | "yarn", "exec", rest @ ..] | ["pnpm" | "yarn", rest @ ..] | rest => {
                Self::of_program(rest, calls)
            }
        }
    }

    fn of_program(words: &[&str], calls: usize) -> Option<Self> {
        match words {
            ["jest", ..] | ["react-scripts", "test", ..] => Some(Self::Jest(calls)),
            ["vitest", "bench" | "list" | "typecheck", ..] => None,
            ["vitest", ..] => Some(Self::Vitest(calls)),
            ["node", rest @ ..] => {
                let program = rest.iter().find(|it| !it.starts_with('-'))?;
                is_among(file_name(program), "jest jest.js").then_some(Self::Jest(calls))
            }
            _ => None,
        }
    }

    /// Extends `command`, which runs the script. `separator` must precede the script's arguments.
    pub fn requested(&self, command: &str, separator: &str, name: &str) -> String {
        let (arguments, calls) = match *self {
            Self::Jest(calls) => (
                format!(r#"--json --outputFile="$TMPDIR/{name}.json""#),
                calls,
            ),
            Self::Vitest(calls) => {
                let file = format!(r#"--outputFile.junit="$TMPDIR/{name}.xml""#);
                (format!("--reporter=default --reporter=junit {file}"), calls)
            }
            Self::Node => {
                return format!(
                    "NODE_OPTIONS=\"$NODE_OPTIONS --test-reporter=spec \
                     --test-reporter-destination=stdout --test-reporter=junit \
                     --test-reporter-destination=\\\"$TMPDIR/{name}.xml\\\"\" {command}"
                );
            }
        };
        format!("{command} {separator}{}{arguments}", "-- ".repeat(calls))
    }
}

/// The command that gets a script's arguments, and the number of `npm run` calls that lead to it.
fn last_command(scripts: &Value, name: &str) -> Option<(Command, usize)> {
    let (mut script, mut calls) = (scripts[name].as_str()?, 0);
    for _ in 0..LONGEST_CHAIN {
        let syntax = ['&', '|', ';', '\n', '(', ')', '<', '>', '#', '`', '$', '\\'];
        let last = script.rsplit("&&").next()?;
        let [command] = &split(last)[..] else {
            return None;
        };
        if last.contains(syntax) || script.contains(['|', ';', '\n', '#']) {
            return None;
        }
        let words = Vec::from_iter(command.iter().map(String::as_str));
        script = match *words {
            ["npm", "run", name] => {
                calls += 1;
                scripts[name].as_str()?
            }
            ["pnpm" | "yarn", "run", name, ..] => scripts[name].as_str()?,
            ["pnpm" | "yarn", name, ..] if scripts[name].is_string() => scripts[name].as_str()?,
            _ => return Some((command.clone(), calls)),
        };
    }
    None
}
