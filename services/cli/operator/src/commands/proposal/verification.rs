//! Prints the verification of a proposal.

use devart_common::colors::without_colors;
use devart_common::output::one_line;
use devart_core::coding::verification::Verdict;
use serde::Deserialize;
use serde_json::Value;

use super::{print_exactly, print_paths};
use crate::table::plain;

fn verdict(verification: &Value) -> &'static str {
    Verdict::deserialize(&verification["verdict"]).map_or("unknown", Verdict::in_words)
}

/// Prints what equal changes have in common.
pub(in crate::commands) fn print_verdict(verification: &Value) {
    say!("\nVerdict: {}.", verdict(verification));
    match verification["goal"]["status"].as_str() {
        None => (),
        Some("met") => say!("The goal is met."),
        Some("not_run") => say!("The goal was not checked."),
        Some(_) => say!("The goal is NOT MET."),
    }
    print_test_changes(verification);
}

pub(super) fn print(verification: &Value, task_id: &str) {
    let [reason, agent, tree] =
        ["reason", "agent", "tree"].map(|it| one_line(&plain(&verification[it])));
    let line = format!("\nVerdict: {}. {reason}", verdict(verification));
    say!("{}", line.trim_end());
    print_test_changes(verification);
    print_paths(
        "files that are not covered",
        &verification["uncovered_paths"],
    );
    print_tests(verification);
    print_source(verification);
    if verification["verdict"] != "not_run" {
        say!("Run by {agent} on the tree {tree}:");
    }
    let print_runs = |key: &str| {
        let runs = verification[key].as_array().into_iter().flatten();
        runs.for_each(|it| print_run(it, task_id));
    };
    print_runs("commands");
    for text in verification["not_covered"].as_array().into_iter().flatten() {
        let text = without_colors(text.as_str().unwrap_or_default());
        let (cause, output) = text.split_once('\n').unwrap_or((&text, ""));
        say!("  not covered: {}", one_line(cause));
        print_output(output);
    }
    if verification["old_tests"].is_string() {
        say!("The old tests on the new code:");
        print_runs("old_test_commands");
    }
    if verification["also_fails_without_change"] == true && verification["tests"].is_null() {
        say!(
            "It also fails without this change, so devart cannot tell whether the change broke more."
        );
    }
    print_goal(&verification["goal"], task_id);
    if verification["is_flaky"] == true {
        say!("The run that failed:");
        print_runs("earlier_commands");
    }
    if verification["repairs"] != 0 {
        say!("repairs: {}", verification["repairs"]);
        print_paths("changed by repairs", &verification["repaired_paths"]);
    }
}

/// Prints the counts, and then the tests that failed or no longer run.
fn print_tests(verification: &Value) {
    if let Some(summary) = verification["summary"].as_str() {
        say!("{}", one_line(summary));
    }
    let list = |key: &str| verification[key].as_array().into_iter().flatten();
    for (key, is_new, label) in [
        ("failed_tests", true, "FAILED"),
        ("failed_tests", false, "also fails without this change"),
        ("failed_old_tests", true, "OLD TEST FAILS"),
        ("failed_old_tests", false, "old test fails, on the base too"),
    ] {
        for test in list(key).filter(|it| it["is_new"] == is_new) {
            say!("  {label}: {}", one_line(&plain(&test["name"])));
            print_output(
                test["message"]
                    .as_str()
                    .filter(|_| is_new)
                    .unwrap_or_default(),
            );
        }
    }
    for name in list("missing_tests") {
        say!("  MISSING OR SKIPPED: {}", one_line(&plain(name)));
    }
}

fn print_source(verification: &Value) {
    match verification["commands_from"].as_str() {
        _ if verification["tree"].is_null() => (),
        Some("assignment") => {
            say!("The requester chose these commands, because the repository has no devart.yml.")
        }
        Some("inferred") => {
            say!("devart inferred these commands, because the repository has no devart.yml.")
        }
        _ => (),
    }
}

fn print_test_changes(verification: &Value) {
    print_paths(
        "existing tests and test settings that it changes",
        &verification["edited_tests"],
    );
}

fn print_output(output: &str) {
    for line in without_colors(output).lines() {
        print_exactly(&format!("  > {line}"));
    }
}

fn print_goal(goal: &Value, task_id: &str) {
    match goal["status"].as_str() {
        None => return,
        Some("not_run") => {
            return say!(
                "The goal was not checked: {}",
                one_line(&plain(&goal["command"]))
            );
        }
        Some("met") => say!("The goal is met."),
        Some(_) if goal["is_required"] == true => say!("The goal is NOT MET."),
        Some(_) => say!("The goal is NOT MET, which is only reported once a pull request exists."),
    }
    let mut run = goal.clone();
    run["name"] = "goal".into();
    print_run(&run, task_id);
}

/// Prints the output only of a command that failed.
fn print_run(run: &Value, task_id: &str) {
    let name = one_line(&plain(&run["name"]));
    let lines = Vec::from_iter(plain(&run["command"]).trim_end().lines().map(one_line));
    let command = match lines.as_slice() {
        [line] => line.clone(),
        _ => String::from_iter(lines.iter().map(|line| format!("\n  | {line}"))),
    };
    let seconds = run["seconds"].as_f64().unwrap_or_default();
    let problem = match (run["problem"].as_str(), run["exit_code"].as_i64()) {
        (None, Some(0)) => return say!("  {name} passed in {seconds:.1} s: {command}"),
        (None, Some(code)) => format!("exit code {code}"),
        (problem, _) => one_line(problem.unwrap_or("no exit code")),
    };
    say!("  {name} FAILED in {seconds:.1} s ({problem}): {command}");
    print_output(run["output"].as_str().unwrap_or_default());
    if let Some(name) = run["output_file"].as_str() {
        say!(
            "  The whole output: devart task download {task_id} {}",
            one_line(name)
        );
    }
}
