//! Makes a script stop at a failed `a && b` or `! a`, both of which `bash -e` ignores.
//! A later command would otherwise turn a failed build or test into a pass.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};

use super::guards::{may_have_guard, with_optional_guards};
use crate::executable;

/// Repeats the last status in a command that `-e` does not ignore. In a condition or after
/// `set +e`, it leaves that status as it is.
pub const CHECK: &str = "; (exit $?) ";
/// A syntax error in code, but not in a string, a comment or a here-document.
pub const INVALID: &str = "; ; ";
pub const EXPLANATION: &str = concat!(
    r#"trap '[[ $- != *e* || $BASH_COMMAND != "( exit \$? )" ]] || echo "A command with && or ! "#,
    r#"failed. If it may fail, write it with \"if\" or end it with \"|| true\"." >&2' ERR; "#,
);
/// `sh` has no `ERR` trap, so it cannot tell which command has failed.
const SH_EXPLANATION: &str = concat!(
    r#"trap '[ $? = 0 ] || echo "--setup also stops at a failed command with && or !. If one may "#,
    r#"fail, write it with \"if\" or end it with \"|| true\"." >&2' EXIT; "#,
);

/// Returns the script with a check after each such command, and with the same line numbers.
pub fn with_checks(bash: &Path, script: &str) -> io::Result<String> {
    insert_checks(bash, script, EXPLANATION)
}

/// The same for a repository's `setup`, in which a leading condition may fail.
pub fn with_checks_for_setup(bash: &Path, script: &str) -> io::Result<String> {
    with_optional_guards(bash, &with_checks(bash, script)?)
}

/// The same for `--setup`, which `sh` runs. A single command without a condition needs no bash.
pub fn strict_setup(script: &str) -> Result<String> {
    let has_operator = script.contains("&&") || script.contains("! ");
    if !(has_operator && script.trim_end().contains([';', '\n']) || may_have_guard(script)) {
        return Ok(script.to_owned());
    }
    let bash = executable::find("bash").context("checking the commands of --setup")?;
    let checked = insert_checks(&bash, script, SH_EXPLANATION)?;
    Ok(with_optional_guards(&bash, &checked)?)
}

/// Bash's own parser decides where a command ends.
fn insert_checks(bash: &Path, script: &str, explanation: &str) -> io::Result<String> {
    let mut ends = BTreeSet::new();
    for (start, operator) in script.match_indices("&&").chain(script.match_indices("! ")) {
        let start = start + operator.len();
        let Some(command) = first_command(bash, script[start..].trim_end())? else {
            continue;
        };
        let (before, after) = script.split_at(start + command.len());
        if !ends_with_jump(bash, command)?
            && !handles_pipe_status(before, after)
            && parses(bash, &[before, CHECK, after].concat())?
            && !parses(bash, &[before, INVALID, after].concat())?
        {
            ends.insert(before.len());
        }
    }
    let mut checked = script.to_owned();
    for end in ends.iter().rev() {
        checked.insert_str(*end, CHECK);
    }
    if !ends.is_empty() {
        checked.insert_str(0, explanation);
    }
    Ok(checked)
}

/// Returns nothing for a last command, whose status is the script's anyway.
pub fn first_command<'a>(bash: &Path, text: &'a str) -> io::Result<Option<&'a str>> {
    for (end, separator) in text.match_indices([';', '\n', '#']) {
        let command = &text[..end];
        let is_in_word = separator == "#" && !command.ends_with([' ', '\t']);
        if !is_in_word && !command.ends_with('\\') && parses(bash, &format!(": && {command}"))? {
            return Ok(Some(command));
        }
    }
    Ok(None)
}

/// The author of `curl URL && break` expects a failure.
fn ends_with_jump(bash: &Path, command: &str) -> io::Result<bool> {
    let parts = command.rsplit([';', '\n']).flat_map(|it| it.rsplit("&&"));
    let mut parts = parts.map(str::trim).filter(|it| !it.is_empty()).peekable();
    parts.next_if(|it| matches!(*it, "}" | "} >&2"));
    let last = parts.next().unwrap_or_default().trim_start_matches('{');
    let word = last.split_whitespace().next().unwrap_or_default();
    // The end of a quoted program, such as awk's, does not parse by itself.
    Ok(matches!(word, "break" | "continue" | "exit" | "return") && parses(bash, last)?)
}

/// A script that turns off `-e` or `pipefail` may rely on `PIPESTATUS`, which a check overwrites.
fn handles_pipe_status(before: &str, after: &str) -> bool {
    let lines = after.lines().filter(|it| !it.trim().starts_with('#'));
    let mut commands = lines.flat_map(|it| it.split(';'));
    let next = commands.find(|it| !it.trim().is_empty());
    before.contains("set +") && next.is_some_and(|it| it.contains("PIPESTATUS"))
}

/// With `-n`, bash runs nothing.
pub fn parses(bash: &Path, script: &str) -> io::Result<bool> {
    let arguments = ["--norc", "-O", "extglob", "-nc", "--", script];
    let output = Command::new(bash).env_clear().args(arguments).output()?;
    // Bash 5.2 reports an error within `[[ ]]`, and still exits with 0.
    let has_error = String::from_utf8_lossy(&output.stderr).contains("conditional");
    Ok(output.status.success() && !has_error)
}

#[cfg(test)]
mod tests {
    use std::process::Output;

    use super::super::WRAPPER;
    use super::*;

    fn run(script: &str) -> io::Result<Output> {
        let arguments = ["-eo", "pipefail", "-c", WRAPPER, "verify", "/dev/null"];
        Command::new("bash").args(arguments).arg(script).output()
    }

    fn run_checked(script: &str) -> io::Result<Output> {
        run(&with_checks(Path::new("/bin/bash"), script)?)
    }

    #[test]
    fn ignored_failure_stops_the_script() -> io::Result<()> {
        for script in [
            "false && true\necho later",
            "false && true; echo later",
            "false && true # Don't stop; go on\necho later",
            "false &&\n  true\necho later",
            "false \\\n  && echo 'a;\nb' $# \\;\necho later",
            "false && { true; true; }\necho later",
            "false && for it in a; do true; done\necho later",
            "false && cat <<END\ntext\nEND\necho later",
            "false && awk '{ if ($1 < 80) { exit 1 } }' file\necho later",
            "false && awk '{ print; exit 1; }' file\necho later",
            "false && sh -c 'true; exit 1'\necho later",
            "false && { true || { echo bad; exit 1; }; }\necho later",
            "false && for it in a; do\n  continue\ndone\necho later",
            "false && true | cat\necho ${PIPESTATUS[0]}",
            "! echo TODO | grep -q TODO\necho later",
            "for it in false true; do $it && echo later; done",
            "if true; then\n  false && true\n  echo later\nfi",
            "case a in a) false && true;; esac; echo later",
        ] {
            assert!(run(script)?.status.success(), "{script}");
            let output = run_checked(script)?;
            assert_eq!(output.status.code(), Some(1), "{script}");
            assert_eq!(output.stdout, b"", "{script}");
            assert!(output.stderr.starts_with(b"A command with &&"), "{script}");
        }
        Ok(())
    }

    #[test]
    fn the_setup_flag_stops_there_too() -> Result<()> {
        for (script, printed) in [
            ("false && true\necho later", ""),
            ("! true; echo later", ""),
            ("true && true\nfalse && true || true\necho later", "later\n"),
        ] {
            let output = Command::new("sh")
                .arg("-ec")
                .arg(strict_setup(script)?)
                .output()?;
            assert_eq!(output.stdout, printed.as_bytes(), "{script}");
            assert_eq!(output.status.success(), !printed.is_empty(), "{script}");
            assert_eq!(
                output.stderr.starts_with(b"--setup"),
                printed.is_empty(),
                "{script}"
            );
        }
        Ok(())
    }

    #[test]
    fn other_scripts_behave_as_before() -> io::Result<()> {
        for script in [
            "true && echo a\necho $_ $LINENO",
            "false && true || true\necho later",
            "if false && true; then echo a; else echo b; fi; echo later",
            "while ! true\ndo echo a; done; echo later",
            "set +e\n(exit 3) && true\necho $?",
            "set +e; true && true\nfalse | true\necho ${PIPESTATUS[@]}",
            "echo 'a && b; c\nd' \"e && f # g\"\necho later",
            "cat <<END\na && b; c\nEND\necho later",
            "true && cat <<END\ntext\nEND\necho later",
            "for it in false true; do $it && break; done; echo $it",
            "false && exit 1\necho later",
            "false && { echo found; exit 1; }\necho later",
            "false && echo found >&2 && exit ${code}\necho later",
            "false && {\n  exit 1\n} >&2\necho later",
            "false && { exit 1; }\necho later",
            "set +e +o pipefail\ntrue && false | cat # a; b\nexit ${PIPESTATUS[0]}",
            "true && true | cat\nexit ${PIPESTATUS[0]}",
            "for ((i = 0; i < 2 && 1; i++)); do echo $i; done",
            "true && list=(a\nb); echo ${list[@]}",
            "true && [[ a &&\n b ]]; echo $((1 &&\n 2))",
            "true && true &\nwait; echo later",
            "true && true\nfalse\necho later",
            "true && echo a\nfi",
        ] {
            assert_eq!(run_checked(script)?, run(script)?, "{script}");
        }
        Ok(())
    }
}
