//! Lets the leading condition of `[ -f .env ] && . ./.env` fail in a setup. What follows a condition
//! that holds must still succeed.

use std::io;
use std::path::Path;
use std::sync::LazyLock;

use regex::Regex;

use super::strict::{CHECK, INVALID, first_command, parses};

const CONDITION: &str = r"(?:\[\[?|test|command[ \t]+-v)[ \t]";
/// Group 1 is a condition at the start of a command.
static LEADING: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(&format!(
        r"(?m)(?:^|[;{{)]|\b(?:then|do|else)\s)\s*({CONDITION})"
    ))
    .expect("the pattern is valid")
});
static OPERAND: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(&format!(r"^[\s\\]*{CONDITION}")).expect("the pattern is valid"));
/// Has the status 1 like the failed condition, and `-e` ignores it in the same way.
const KEEP_STATUS: &str = "; else ! :";
/// Each ends a compound command whose status is only that of the script.
const CLOSERS: [&str; 3] = ["\n:; fi", "\n:; done", "\n:;; esac"];

pub fn may_have_guard(script: &str) -> bool {
    script.contains("&&") && LEADING.is_match(script)
}

/// Turns `CONDITION && COMMANDS` into an `if`, in a script that has its checks. The line numbers
/// stay the same.
pub fn with_optional_guards(bash: &Path, script: &str) -> io::Result<String> {
    let starts = LEADING.captures_iter(script).filter_map(|it| it.get(1));
    let starts = Vec::from_iter(starts.map(|it| it.start()));
    let mut script = script.to_owned();
    for start in starts.into_iter().rev() {
        let (before, text) = script.split_at(start);
        if let Some(changed) = as_if(bash, before, text)? {
            script = changed;
        }
    }
    Ok(script)
}

/// The whole script, if `text` begins with a guarded list.
fn as_if(bash: &Path, before: &str, text: &str) -> io::Result<Option<String>> {
    if !text.contains("&&") || is_continued(before) {
        return Ok(None);
    }
    let list = first_command(bash, text)?.unwrap_or(text.trim_end());
    let Some(at) = end_of_conditions(bash, list)? else {
        return Ok(None);
    };
    let (conditions, commands) = (&list[..at], &list[at + "&&".len()..]);
    let after = &text[list.len()..];
    let (check, after) = after
        .strip_prefix(CHECK)
        .map_or(("", after), |it| (CHECK, it));
    // The status of a function, a group or a condition decides what happens next.
    let otherwise = match after.contains("$?") || !is_at_top(bash, before, 2)? {
        true => KEEP_STATUS,
        false => "",
    };
    let changed = format!("{before}if {conditions}; then {commands}{check}{otherwise}; fi {after}");
    let is_code = !parses(bash, &[before, INVALID, text].concat())?;
    Ok((is_code && parses(bash, &changed)?).then_some(changed))
}

/// Whether the previous line ends with an operator, so that the next command does not lead.
fn is_continued(before: &str) -> bool {
    let line = before.trim_end().lines().last().unwrap_or_default();
    let code = line.split(" #").next().unwrap_or_default().trim_end();
    code.ends_with(['\\', '|']) || code.ends_with("&&")
}

/// The position of the `&&` that follows the leading conditions. A list with a later `||` or `&`
/// handles a failure by itself.
fn end_of_conditions(bash: &Path, list: &str) -> io::Result<Option<usize>> {
    let (mut start, mut end, mut leads) = (0, None, true);
    for (at, _) in list.match_indices(['&', '|']) {
        let operator = list.get(at..at + 2).unwrap_or_default();
        let is_operator = matches!(operator, "&&" | "||" | "& ");
        if at < start || !is_operator || !parses(bash, &list[start..at])? {
            continue;
        }
        leads &= OPERAND.is_match(&list[start..]);
        start = at + operator.len();
        match operator {
            "&&" if leads => end = Some(at),
            "&&" => (),
            "||" if leads => end = None,
            _ => return Ok(None),
        }
    }
    Ok(end)
}

/// Whether `before` ends within at most `depth` bodies of `if`, `for`, `while` or `case`.
fn is_at_top(bash: &Path, before: &str, depth: u32) -> io::Result<bool> {
    if parses(bash, before)? {
        return Ok(true);
    }
    for closer in CLOSERS {
        if depth > 0 && is_at_top(bash, &[before, closer].concat(), depth - 1)? {
            return Ok(true);
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::super::strict::{strict_setup, with_checks, with_checks_for_setup};
    use super::*;

    /// Whether it succeeds, and what it prints.
    fn run(shell: &str, code: &str) -> io::Result<(bool, String)> {
        let output = Command::new(shell).args(["-ec", code]).output()?;
        let printed = String::from_utf8_lossy(&output.stdout);
        Ok((output.status.success(), printed.replace('\n', "")))
    }

    #[test]
    fn only_a_leading_condition_of_a_setup_may_fail() -> anyhow::Result<()> {
        let bash = Path::new("/bin/bash");
        for (script, succeeds, printed) in [
            ("[ -f /none ] && . /none\necho b", true, "b"),
            ("[ -f /none ] && . /none", true, ""),
            ("command -v none >/dev/null 2>&1 && echo a # c\n", true, ""),
            ("test -d / && [ -d /none ] &&\n echo a; echo b", true, "b"),
            ("[ -d /none ] || [ -d /no ] && echo a && echo b", true, ""),
            ("[ -d / ] && echo a && echo b; echo c", true, "abc"),
            (
                "for it in / /none; do [ -d $it ] && echo a; done",
                true,
                "a",
            ),
            ("if :; then\n [ -d /none ] && echo a\nelse :; fi", true, ""),
            ("[ -d /none ] && exit 1", true, ""),
            ("[ -d /none ] && cat <<END\na\nEND\necho b", true, "b"),
            ("[ -d /none ] && echo a || echo b; echo c", true, "bc"),
            ("f() { [ -d /none ] && echo a; echo b; }; f", true, "b"),
            (
                "f() { [ -d /none ] && :; }; if f; then echo a; fi",
                true,
                "",
            ),
            ("if :; [ -d /none ] && :; then echo a; fi", true, ""),
            ("echo 'a; test b && c'; echo d", true, "a; test b && cd"),
            ("[ -d / ] && false && echo a\necho b", false, ""),
            ("[ -d / ] && false && echo a", false, ""),
            ("[ -d / ] && false; echo b", false, ""),
            ("false && echo a\necho b", false, ""),
            ("true && [ -d /none ] && echo a\necho b", false, ""),
            ("true &&\n [ -d /none ] && echo a\necho b", false, ""),
            ("[ -d /none ]\ntrue && echo b", false, ""),
        ] {
            let expected = (succeeds, printed.to_owned());
            let code = with_checks_for_setup(bash, script)?;
            assert_eq!(run("bash", &code)?, expected, "{code}");
            assert_eq!(run("sh", &strict_setup(script)?)?, expected, "{script}");
        }
        let script = "[[ -d / && -d /none ]] && echo a\necho $LINENO";
        let code = with_checks_for_setup(bash, script)?;
        assert_eq!(run("bash", &code)?, run("bash", script)?, "{code}");
        assert!(!run("bash", &with_checks(bash, script)?)?.0);
        Ok(())
    }
}
