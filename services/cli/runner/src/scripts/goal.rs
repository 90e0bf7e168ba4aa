//! Finds the errors that a goal's exit code hides: `! git grep --typo` and `test -z "$(missing)"`
//! both exit with 0. `goal.sh` traces the status of each command, and this file reads that trace.

use std::io;
use std::path::Path;

use super::strict;

pub const WRAPPER: &str = include_str!("goal.sh");
/// The status of a command whose reader has stopped early, as `grep -q` does after a match.
const BROKEN_PIPE: i32 = 141;

/// What the trace adds to the exit code.
#[derive(Debug, PartialEq)]
pub enum Finding {
    Nothing,
    /// `pipefail` has turned a failure into 0. This is the real status.
    Failed(i32),
    Broken(String),
}

/// A line of the trace.
struct Pipeline {
    is_substituted: bool,
    /// `$?`, which is 0 if `!` or `if` has taken a failure for an answer.
    result: i32,
    statuses: Vec<i32>,
}

/// Returns the code for [`WRAPPER`], or `None` after a syntax error. Bash would otherwise run the
/// lines before that error, and exit with 2 like an ordinary failure.
pub fn code(bash: &Path, command: &str) -> io::Result<Option<String>> {
    if !strict::parses(bash, command)? {
        return Ok(None);
    }
    let code = strict::with_checks(bash, command)?;
    Ok(Some(
        code.trim_start_matches(strict::EXPLANATION).to_owned(),
    ))
}

pub fn examine(command: &str, exit_code: i32, trace: &str) -> Finding {
    let pipelines = Vec::from_iter(trace.lines().filter_map(Pipeline::read));
    let all = || pipelines.iter().flat_map(|it| &it.statuses);
    let broken = |cause: &str| Finding::Broken(cause.to_owned());
    match all().chain([&exit_code]).find(|it| matches!(it, 126 | 127)) {
        Some(126) => return broken("a command is not executable"),
        Some(_) => {
            return broken(
                "a command was not found. Install it in setup. If the agent is to create it, write \
                 `test -x FILE && FILE`",
            );
        }
        None => (),
    }
    let hidden = || {
        let pipelines = pipelines.iter();
        pipelines.filter(|it| it.result == 0 || exit_code == 0)
    };
    let is_error = |status: &&i32| **status > 1 && **status != BROKEN_PIPE;
    if let Some(status) = hidden().flat_map(|it| &it.statuses).find(is_error) {
        return Finding::Broken(format!(
            "a command exited with {status}, which `!`, `if`, `||` or `$(...)` would hide. Only 1 \
             means \"no\". If {status} is expected, write `sh -c 'COMMAND || exit 1'`"
        ));
    }
    let mut overruled = hidden().filter(|it| it.is_overruled()).peekable();
    if overruled.peek().is_none() {
        return Finding::Nothing;
    }
    let mut words = command.split(|it: char| !it.is_alphanumeric());
    let has_branches =
        command.contains("||") || words.any(|it| matches!(it, "if" | "while" | "until"));
    match !has_branches && overruled.all(|it| !it.statuses.contains(&1)) {
        true if exit_code == 0 => Finding::Failed(1),
        true => Finding::Nothing,
        false => broken(
            "the last command of a tested pipeline passed, but an earlier one did not. Remove the \
             last one if the earlier one decides, and otherwise write `{ EARLIER || true; } | LAST`",
        ),
    }
}

impl Pipeline {
    fn read(line: &str) -> Option<Self> {
        let mut words = line.split(' ');
        Some(Self {
            // A command substitution is a subshell in which bash turns off the option e.
            is_substituted: matches!(words.next()?.parse::<u32>(), Ok(1..)),
            result: words.next()?.parse().ok()?,
            statuses: words.filter_map(|it| it.parse().ok()).collect(),
        })
    }

    /// Whether it fails only because of `pipefail`. In `$(git grep a | wc -l)` the output counts.
    fn is_overruled(&self) -> bool {
        let has_failure = self.statuses.iter().any(|it| *it != 0);
        has_failure && self.statuses.last() == Some(&0) && !self.is_substituted
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::process::Command;

    use super::*;

    /// Runs a goal in a folder whose file `code` has the word `old`.
    fn status(command: &str) -> io::Result<&'static str> {
        let folder = tempfile::tempdir()?;
        let trace = folder.path().join("trace");
        fs::write(folder.path().join("code"), "old\n")?;
        let Some(code) = code(Path::new("/bin/bash"), command)? else {
            return Ok("broken");
        };
        let mut bash = Command::new("bash");
        bash.args(["-eo", "pipefail", "-c", WRAPPER, "goal"]);
        let output = bash.arg(&trace).arg(code).current_dir(&folder).output()?;
        let exit_code = output.status.code().unwrap_or(-1);
        let trace = fs::read_to_string(trace).unwrap_or_default();
        Ok(match examine(command, exit_code, &trace) {
            Finding::Nothing if exit_code == 0 => "met",
            Finding::Nothing | Finding::Failed(_) => "failed",
            Finding::Broken(_) => "broken",
        })
    }

    #[test]
    fn every_form_of_a_negation_is_met_failed_or_broken_like_its_search() -> io::Result<()> {
        for form in [
            "! SEARCH",
            "! SEARCH # A comment",
            "! SEARCH && ! grep other code",
            "! grep other code && ! SEARCH",
            "test -f code && ! SEARCH",
            "! SEARCH | grep -v comment",
            "! cat code | SEARCH",
            "! SEARCH; ! grep other code",
            "! SEARCH\n! grep other code\necho done\n",
            "! (SEARCH)",
            "! { SEARCH; }",
            "(! SEARCH) | cat",
            "check() { ! SEARCH; }; check",
            "for it in 1 2; do ! SEARCH; done; true",
            "echo 1 | while read -r it; do ! SEARCH; done",
            "trap 'echo bye' EXIT; ! SEARCH",
            "set -ux; ! SEARCH",
            "if SEARCH; then exit 1; fi",
            "SEARCH && exit 1 || exit 0",
            "test -z \"$(SEARCH)\"",
            "test -z \"`SEARCH`\" && true",
            "[[ $(SEARCH | wc -l) -eq 0 ]]",
        ] {
            for (search, expected) in [
                ("grep new code", "met"),
                ("grep old code", "failed"),
                ("grep --typo old code", "broken"),
                ("missing old code", "broken"),
                ("./missing", "broken"),
                ("./code", "broken"),
            ] {
                let command = form.replace("SEARCH", search);
                assert_eq!(status(&command)?, expected, "{command}");
            }
        }
        Ok(())
    }

    #[test]
    fn an_ordinary_failure_is_not_broken_and_a_doubtful_pass_is_not_met() -> io::Result<()> {
        for (command, expected) in [
            ("true", "met"),
            ("grep new code || grep old code", "met"),
            ("! sh -c 'grep --typo || exit 1'", "met"),
            ("test -n \"$(yes | head -1)\"", "met"),
            ("! { false || true; } | grep old", "met"),
            ("sh -c 'exit 2'", "failed"),
            ("sh -c 'exit 101' | cat", "failed"),
            ("sh -c 'exit 2' && true\ntrue", "failed"),
            ("! grep new code && sh -c 'exit 2'", "failed"),
            ("test -x ./missing && ./missing", "failed"),
            ("! yes | grep -q y", "failed"),
            ("! (yes | grep -q y)", "failed"),
            ("set +e; ! yes | grep -q y", "failed"),
            ("! { yes || true; } | grep -q y || false", "failed"),
            ("! yes | grep -q y || true", "broken"),
            ("! (cat code; exit 1) | grep old", "broken"),
            ("! grep --typo && false", "broken"),
            ("missing | true", "broken"),
            ("exec missing", "broken"),
            ("!grep old code", "broken"),
            ("true\ntest 'a", "broken"),
        ] {
            assert_eq!(status(command)?, expected, "{command}");
        }
        Ok(())
    }
}
