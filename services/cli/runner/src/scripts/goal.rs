//! Finds the errors that a goal's exit code hides: `! git grep --typo` and `test -z "$(missing)"`
//! both exit with 0. `goal.sh` traces the status of each command, and this file reads that trace.

use std::cmp::Reverse;
use std::io;
use std::path::Path;

use devart_core::coding::goal;
use devart_core::coding::shell::{Command, Script};

use super::strict;

pub const WRAPPER: &str = include_str!("goal.sh");
/// The status of a command whose reader has stopped early, as `grep -q` does after a match.
const BROKEN_PIPE: i32 = 141;
/// These would act on the function that watches them, or their failure says nothing about the code.
const UNWATCHED: &str = ". : = [[ (( break continue declare echo eval exec exit export false getopts \
    kill let local mapfile printf read readarray readonly return set shift shopt source trap true \
    typeset unset wait";

/// A goal that is ready to run.
pub struct Prepared {
    /// The argument of [`WRAPPER`].
    pub code: String,
    pub may_write: bool,
    /// Whether it looks for changes itself, as in `make generate && git diff --exit-code`.
    pub compares: bool,
}

/// A line of the trace.
struct Pipeline {
    is_substituted: bool,
    /// `$?`, which is 0 if `!` or `if` has taken a failure for an answer.
    result: i32,
    statuses: Vec<i32>,
}

/// The inner error says why the goal is broken. After a syntax error, bash would run the earlier
/// lines, and exit with 2 like an ordinary failure.
pub fn prepare(bash: &Path, command: &str) -> io::Result<Result<Prepared, String>> {
    let command = goal::cleaned(command);
    let script = match goal::read(&command) {
        Ok(script) if strict::parses(bash, &command)? => script,
        Ok(_) => return Ok(Err("it has a syntax error. Check it with `bash -n`".into())),
        Err(problem) => return Ok(Err(format!("it {problem}"))),
    };
    let mut watched = Vec::from_iter(script.commands.iter().filter(|it| {
        let name = it.words[0];
        let is_own = script.functions.contains(&name) || UNWATCHED.split(' ').any(|it| it == name);
        !is_own && !it.is_in_background
    }));
    watched.sort_by_key(|it| Reverse(it.name_at));
    let mut code = command.clone();
    for it in watched {
        code.insert_str(it.name_at, &format!("devart_run {} ", role(&script, it)));
    }
    let code = strict::with_checks(bash, &code)?;
    let only_reads = |it: &Command<'_>| goal::answers(it) && !it.opens_file;
    let mut programs = script.commands.iter().map(goal::program);
    Ok(Ok(Prepared {
        code: code.trim_start_matches(strict::EXPLANATION).to_owned(),
        may_write: !script.commands.iter().all(only_reads),
        compares: programs.any(|it| matches!(it, ("git", "diff" | "diff-index" | "status"))),
    }))
}

/// The first argument of `devart_run`.
fn role(script: &Script<'_>, command: &Command<'_>) -> String {
    let at = |index: Option<usize>| index.map(|it| &script.commands[it]);
    let answers = goal::answers(command);
    let fallback = at(command.fallback).map(|it| it.words[0]);
    let may_fail = fallback.is_some_and(|it| !matches!(it, "exit" | "return"));
    let is_read = at(command.reader).is_some_and(|it| match goal::program(it).0 {
        "wc" => command.substitutions > 0,
        // It passes without input.
        "jq" => false,
        _ => goal::answers(it),
    });
    let letters = [
        // It answers with 0 or 1.
        ("a", answers),
        // Its failure is written down, because a goal that passes must not depend on it.
        ("w", !answers && !may_fail),
        // Any of its failures is expected.
        ("e", !answers && matches!(fallback, Some("true" | ":"))),
        // Its reader may stop early.
        ("p", command.is_piped),
        // Its "no" is only empty output, as in `git grep old | wc -l | grep -qx 0`.
        ("n", answers && command.is_piped && is_read),
        // It opens a file, and does not start if that fails.
        ("f$(devart_opening)", command.opens_file),
    ];
    let letters = letters.iter().filter(|it| it.1).map(|it| it.0);
    format!("-{}", String::from_iter(letters))
}

/// Returns why the goal is broken, if it is. Either result of a condition has consequences, so
/// neither may depend on an error.
pub fn examine(exit_code: i32, trace: &str, is_condition: bool) -> Option<String> {
    let pipelines = Vec::from_iter(trace.lines().filter_map(Pipeline::read));
    let notes = |kind| trace.lines().filter_map(move |it| it.strip_prefix(kind));
    let all = || pipelines.iter().flat_map(|it| &it.statuses);
    match all().chain([&exit_code]).find(|it| matches!(it, 126 | 127)) {
        Some(126) => return Some("a command is not executable".to_owned()),
        Some(_) => {
            return Some(
                "a command was not found. Install it in setup. If the agent is to create it, write \
                 `test -x FILE && FILE`"
                    .to_owned(),
            );
        }
        None => (),
    }
    if let Some(name) = notes("module ").next() {
        return Some(format!(
            "Python has no module {name:.200}. Install it in setup. If the agent is to create it, \
             begin with `test -f FILE &&`"
        ));
    } else if let Some(file) = notes("missing ").next() {
        return Some(format!(
            "the script {file:.200} does not exist. If the agent is to create it, begin with \
             `test -f FILE &&`"
        ));
    }
    let hidden = || {
        let pipelines = pipelines.iter();
        pipelines.filter(|it| it.result == 0 || exit_code == 0 || is_condition && exit_code == 1)
    };
    let is_error = |status: &&i32| **status > 1 && **status != BROKEN_PIPE;
    if let Some(status) = hidden().flat_map(|it| &it.statuses).find(is_error) {
        return Some(format!(
            "a command exited with {status}, which `!`, `if`, `||` or `$(...)` would hide. Only 1 \
             means \"no\". To search files that may be missing, use `git grep TEXT -- '*.py'`. If \
             another program may fail, write `{{ COMMAND || true; }}`"
        ));
    } else if is_condition && notes("opening").count() > notes("opened").count() {
        return Some("a file after `<` or `>` cannot be opened".to_owned());
    } else if exit_code != 0 {
        return None;
    }
    let mut failures = notes("failed ").filter_map(|it| it.split_once(' '));
    if let Some((status, name)) = failures.find(|it| it.0.parse() != Ok(BROKEN_PIPE)) {
        return Some(format!(
            "`{name:.200}` exited with {status}, which may be an error, and yet the goal passed. If \
             that failure is expected, write `{{ COMMAND || true; }}`"
        ));
    } else if notes("opening").count() > notes("opened").count() {
        return Some(
            "a file after `<` or `>` cannot be opened, and yet the goal passed".to_owned(),
        );
    }
    hidden().any(Pipeline::is_overruled).then(|| {
        "the last command of a tested pipeline passed, but an earlier one did not. Remove the last \
         one if the earlier one decides, and otherwise write `{ EARLIER || true; } | LAST`"
            .to_owned()
    })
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

    /// Runs a goal in a folder whose file `code` has the word `old`, and whose `crash.sh` fails.
    fn status(command: &str) -> io::Result<&'static str> {
        let folder = tempfile::tempdir()?;
        let trace = folder.path().join("trace");
        fs::write(folder.path().join("code"), "old\n")?;
        fs::write(folder.path().join("crash.sh"), "exit 1\n")?;
        let Ok(Prepared { code, .. }) = prepare(Path::new("/bin/bash"), command)? else {
            return Ok("broken");
        };
        let mut bash = Command::new("bash");
        bash.args(["-eo", "pipefail", "-c", WRAPPER, "goal"]);
        let output = bash.arg(&trace).arg(code).current_dir(&folder).output()?;
        let exit_code = output.status.code().unwrap_or(-1);
        let trace = fs::read_to_string(trace).unwrap_or_default();
        Ok(match examine(exit_code, &trace, false) {
            Some(_) => "broken",
            None if exit_code == 0 => "met",
            None => "failed",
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
            "SEARCH | wc -l | grep -qx 0",
            "count=$(SEARCH | wc -l); test $count = 0",
            "! SEARCH\r\n! SEARCH\r",
        ] {
            for (search, expected) in [
                ("grep new code", "met"),
                ("grep old code", "failed"),
                ("grep --typo old code", "broken"),
                ("missing old code", "broken"),
                ("./missing", "broken"),
                ("./code", "broken"),
                ("sh missing.sh", "broken"),
            ] {
                let command = form.replace("SEARCH", search);
                // Without a negation, grep's error is an ordinary failure.
                let is_plain = form.starts_with("SEARCH |") || form.starts_with("count");
                let expected = if is_plain && search.contains("typo") {
                    "failed"
                } else {
                    expected
                };
                assert_eq!(status(&command)?, expected, "{command}");
            }
            for error in [
                "sh crash.sh",
                "grep old <typo",
                "cat typo | grep old",
                "grep old code >a/b",
            ] {
                let command = form.replace("SEARCH", error);
                assert_ne!(status(&command)?, "met", "{command}");
            }
        }
        Ok(())
    }

    #[test]
    fn an_ordinary_failure_is_not_broken_and_a_doubtful_pass_is_not_met() -> io::Result<()> {
        for (command, expected) in [
            ("true", "met"),
            ("grep new code || grep old code", "met"),
            ("! sh -c 'grep --typo || true' | grep old", "met"),
            ("sh crash.sh || grep old <code >out", "met"),
            ("! { sh crash.sh || true; } | grep old", "met"),
            ("yes | grep -q y", "met"),
            ("grep new code || [ $? = 1 ] >out", "met"),
            ("sleep 9 >&- 2>&- & kill $!", "met"),
            ("A=1 sh -c 'test $A = 1' && cd / && test $PWD = /", "met"),
            ("if ! sh -c true; then exit 1; fi", "met"),
            ("if hits=$(grep new code | sort); then exit 1; fi", "met"),
            ("! ls code | { xargs grep -l new || true; } | grep .", "met"),
            ("out=$(sh crash.sh) || true; test -z $out", "met"),
            ("sh crash.sh || rc=$?; test $rc = 1", "met"),
            ("v=$(grep new code | cut -c1); test \"$v\" != 1", "failed"),
            ("out=$(diff code crash.sh | head); echo $out", "failed"),
            ("env -C / sh -c false a.sh", "failed"),
            ("sh -s a.sh <crash.sh", "failed"),
            ("bash -euo pipefail missing.sh", "broken"),
            ("python3 -W error -u scripts/check", "broken"),
            ("if ! sh crash.sh; then exit 0; fi; false", "broken"),
            ("test -z \"$(cat typo | grep old || true)\"", "broken"),
            ("test -z \"$(grep --typo old code || true)\"", "broken"),
            ("(cd typo && grep old code && exit 1) || true", "broken"),
            ("{ missing || true; } | cat", "broken"),
            ("sh crash.sh", "failed"),
            ("grep new code | head", "failed"),
            ("grep old <absent", "failed"),
            ("test -f new.py && python3 new.py", "failed"),
            ("python3 -m unittest absent.py", "failed"),
            ("python3 missing.py", "broken"),
            ("env A=1 python3 -u missing.py", "broken"),
            ("! grep -q old <typo", "broken"),
            ("! cat typo | grep -q old", "broken"),
            ("test -z \"$(sh crash.sh)\" || false", "broken"),
            ("sh crash.sh || exit 0; false", "broken"),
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
            ("! yes | grep -q y || true", "met"),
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
