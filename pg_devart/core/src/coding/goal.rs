//! Which commands can be an assignment's goal, and its status after the runner's record of a run.

use serde::{Deserialize, Serialize};

use super::shell::{self, Command, Script, Unreadable};
use super::verification::Run;

/// The `stage` of the goal's run.
pub const STAGE: &str = "goal";
/// The same for the command of `--only-if`.
pub const CONDITION_STAGE: &str = "only_if";
const MAX_BYTES: usize = 10_000;
/// These exit with 1 only to say "no", and write no file.
const ANSWERING: &str = "grep, egrep, fgrep, zgrep, rg, git grep, git diff, git ls-files, \
    git check-ignore, test, [, [[, ((, diff, cmp, jq, command -v, type, which, true, false";

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Facts {
    /// The assignment's goal.
    pub command: String,
    pub run: Run,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "status", content = "cause", rename_all = "snake_case")]
pub enum Outcome {
    Met,
    Failed,
    /// The run says nothing about the repository, for this reason.
    Broken(String),
}

/// The goal without the carriage returns of a file from Windows.
pub fn cleaned(goal: &str) -> String {
    goal.replace("\r\n", "\n").trim_end_matches('\r').to_owned()
}

/// The program that a command runs, and its first argument, such as `git` and `grep`.
pub fn program<'a>(command: &Command<'a>) -> (&'a str, &'a str) {
    let mut words = &command.words[..];
    loop {
        words = match words {
            ["timeout", _, rest @ ..] => rest,
            ["env" | "command", next, ..] if !next.starts_with('-') => &words[1..],
            [variable, rest @ ..] if variable.contains('=') && !rest.is_empty() => rest,
            _ => break,
        };
    }
    let mut words = words.iter().copied();
    let name = words.next().unwrap_or_default().trim_start_matches('\\');
    let name = name.trim_start_matches("/usr").trim_start_matches("/bin/");
    let mut second = words.next();
    while let Some(option) = second.filter(|it| name == "git" && it.starts_with('-')) {
        let has_value = matches!(option, "-C" | "-c" | "--git-dir" | "--work-tree");
        second = words.nth(usize::from(has_value));
    }
    (name, second.unwrap_or_default())
}

/// Whether its status 1 always means "no". A script in Python or Node.js also exits with 1 if it
/// crashes.
pub fn answers(command: &Command<'_>) -> bool {
    let found = program(command);
    let mut known = ANSWERING.split(", ");
    known.any(|it| it == found.0 || it.split_once(' ') == Some(found))
}

/// Reads a [`cleaned`] goal. The error is a sentence without its subject, "the goal".
pub fn read(goal: &str) -> Result<Script<'_>, String> {
    if goal.trim().is_empty() || goal.len() > MAX_BYTES {
        return Err("must be a command of at most 10,000 bytes".to_owned());
    }
    let script = shell::read(goal).map_err(|Unreadable(at)| {
        let line = 1 + goal.bytes().take(at).filter(|it| *it == b'\n').count();
        format!("has a syntax error in line {line}. Check it with `bash -n`")
    })?;
    for negated in &script.negations {
        let name = match negated.map(|it| &script.commands[it]) {
            Some(it) if answers(it) && !script.functions.contains(&it.words[0]) => continue,
            Some(it) => format!("`{:.60}`", it.words[0]),
            None => "a loop, a branch or a redirection".to_owned(),
        };
        return Err(format!(
            "negates {name}, so an error would count as done. Write a command that passes when the \
             work is done, search with `! git grep TEXT -- '*.py'`, or test the output with \
             `! COMMAND | grep TEXT`"
        ));
    }
    Ok(script)
}

/// Why a new goal is refused.
pub fn problem(goal: &str) -> Option<String> {
    read(&cleaned(goal)).err()
}

/// Why the command of `--only-if` is refused. Its status 1 rules a repository out, so it must not
/// be that of a crash.
pub fn condition_problem(condition: &str) -> Option<String> {
    let condition = cleaned(condition);
    let script = match read(&condition) {
        Ok(script) => script,
        Err(problem) => return Some(problem),
    };
    let is_unfit = |it: &&Command<'_>| !answers(it) || script.functions.contains(&it.words[0]);
    script.commands.iter().find(is_unfit).map(|it| {
        format!(
            "runs `{:.60}`, whose errors could rule a repository out. Use only {ANSWERING}",
            it.words[0]
        )
    })
}

/// Whether a goal may depend on `setup`: it runs a program of its own, looks for one, or names one
/// of these folders of installed packages.
pub fn may_need_setup(goal: &str, folders: &[String]) -> bool {
    let goal = cleaned(goal);
    let reads = |it: &Command<'_>| match program(it).0 {
        "command" | "type" | "which" => false,
        name => answers(it) || matches!(name, "cat" | "head" | "sort" | "wc"),
    };
    folders.iter().any(|it| goal.contains(it))
        || !read(&goal).is_ok_and(|it| it.commands.iter().all(reads))
}

/// For a condition, `Met` means that it has passed, so the repository is not ruled out.
pub fn judge(command: &str, run: &Run) -> Outcome {
    let broken = |cause: &str| Outcome::Broken(cause.to_owned());
    let is_condition = run.stage == CONDITION_STAGE;
    let problem = if is_condition {
        condition_problem
    } else {
        problem
    };
    if run.stage != STAGE && !is_condition || run.command != command {
        return broken("the runner ran another command");
    } else if let Some(problem) = problem(command) {
        return Outcome::Broken(format!("it {problem}"));
    }
    match (&run.problem, run.exit_code) {
        (Some(problem), _) => broken(problem),
        (None, None) => broken("it has no exit code"),
        (None, Some(0.0)) => Outcome::Met,
        (None, Some(126.0)) => broken("a command is not executable"),
        (None, Some(127.0)) => broken("a command was not found"),
        (None, Some(code)) if is_condition && code != 1.0 => {
            Outcome::Broken(format!("it exited with {code}, and only 1 means \"no\""))
        }
        (None, Some(_)) => Outcome::Failed,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn a_condition_rules_out_only_with_the_answer_of_a_search() {
        assert_eq!(
            condition_problem("test -f go.mod && ! git grep -q old"),
            None
        );
        for command in [
            "python3 check.py",
            "git grep a | head -1",
            "grep() { x; }; grep a",
        ] {
            assert!(condition_problem(command).is_some(), "{command}");
        }
        let outcome = |code: i32| {
            let run = serde_json::json!({
                "stage": "only_if", "name": "only_if", "command": "git grep a", "exit_code": code});
            judge("git grep a", &serde_json::from_value(run).expect("a run"))
        };
        assert_eq!((outcome(0), outcome(1)), (Outcome::Met, Outcome::Failed));
        assert!(matches!(outcome(129), Outcome::Broken(_)));
    }

    #[test]
    fn a_search_of_source_files_needs_no_setup() {
        let needs = |goal| may_need_setup(goal, &["node_modules".to_owned()]);
        assert!(!needs("! grep -r old src && test -f LICENSE"));
        assert!(needs("! test -d node_modules/left-pad") && needs("npm test") && needs("which x"));
    }

    #[test]
    fn only_a_program_whose_failure_means_no_can_be_negated() {
        for goal in [
            "! git grep -n old\r",
            "! git -C lib --no-pager grep old && ! LC_ALL=C /usr/bin/grep -r old .",
            "! { npm outdated || true; } | grep lodash",
            "! (cd lib && rg old) 2>/dev/null",
            "if ! make test; then exit 1; elif ! node a; then exit 1; fi",
            "! timeout 60 env A=1 grep -r old . && ! hits=$(git --git-dir .git grep old)",
            "! [[ -e a ]]\r\n! command -v a\r\n",
            "python3 check.py '! node a.js' && [ ! -e a ] && find . ! -name a",
        ] {
            assert_eq!(problem(goal), None, "{goal}");
        }
        for (goal, cause) in [
            ("! node missing.js", "negates `node`"),
            ("true && ! python3 check.py", "negates `python3`"),
            ("! git grep old | head", "negates `head`"),
            ("! git log old", "negates `git`"),
            ("if true; then ! sh -c 'grep a b'; fi", "negates `sh`"),
            ("test -z \"$(!(./check))\"", "negates `./check`"),
            ("grep() { node a; }; ! grep", "negates `grep`"),
            ("! { grep old; } <typo", "negates a loop"),
            ("true\ngrep 'a", "syntax error in line 2"),
            (" \r", "must be a command"),
        ] {
            let found = problem(goal).unwrap_or_default();
            assert!(found.contains(cause), "{goal}: {found}");
            let run = json!({"stage": "goal", "name": "goal", "command": goal, "exit_code": 0});
            let stored = judge(goal, &serde_json::from_value(run).expect("a run"));
            assert_eq!(stored, Outcome::Broken(format!("it {found}")));
        }
    }

    #[test]
    fn only_a_clean_exit_of_the_stored_command_is_met_or_failed() {
        for (member, value, status) in [
            ("exit_code", json!(0), "met"),
            ("exit_code", json!(0.0), "met"),
            ("exit_code", json!(1), "failed"),
            ("exit_code", json!(2), "failed"),
            ("exit_code", json!(101), "failed"),
            ("exit_code", json!(126), "broken"),
            ("exit_code", json!(127), "broken"),
            ("exit_code", Value::Null, "broken"),
            ("problem", json!("timed out"), "broken"),
            ("command", json!("true"), "broken"),
            ("stage", json!("verify"), "broken"),
        ] {
            let mut run = json!({"stage": "goal", "name": "goal", "command": "a", "exit_code": 0});
            run[member] = value;
            let found = judge("a", &serde_json::from_value(run.clone()).expect("a run"));
            assert_eq!(json!(found)["status"], status, "{run}");
        }
    }
}
