//! Prints the verification of a proposal.

use devart_common::colors::without_colors;
use devart_common::output::one_line;
use serde_json::Value;

use super::{print_exactly, print_paths};
use crate::table::plain;

fn verdict(verification: &Value) -> String {
    match plain(&verification["status"]).as_str() {
        _ if verification["is_flaky"] == true => "FLAKY",
        _ if verification["has_no_new_failures"] == true => "found no new failures",
        "passed" if verification["is_verified"] == false => "passed but is INCOMPLETE",
        status => status,
    }
    .to_owned()
}

/// Prints what equal changes have in common.
pub(in crate::commands) fn print_verdict(verification: &Value) {
    match verification["status"] == "not_verified" {
        true => say!("\nNot verified."),
        false => say!("\nVerification {}.", verdict(verification)),
    }
    print_source(verification);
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
    match verification["status"] == "not_verified" {
        true => say!("\nNot verified. {reason}"),
        false => say!(
            "\nVerification {}, run by {agent} on the tree {tree}",
            verdict(verification)
        ),
    }
    print_tests(verification);
    print_source(verification);
    let print_runs = |key: &str| {
        let runs = verification[key].as_array().into_iter().flatten();
        runs.for_each(|it| print_run(it, task_id));
    };
    print_runs("commands");
    for text in verification["not_covered"].as_array().into_iter().flatten() {
        say!("  not covered: {}", one_line(&plain(text)));
    }
    if verification["also_fails_without_change"] == true && verification["tests"].is_null() {
        say!(
            "It also fails without this change, so devart cannot tell whether the change broke more."
        );
    }
    print_goal(&verification["goal"], task_id);
    if verification["is_flaky"] == true {
        say!(
            "The same tree failed before. A test may be flaky, or the change may have added a race:"
        );
        print_runs("earlier_commands");
    }
    print_test_changes(verification);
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
    for (is_new, label) in [(true, "FAILED"), (false, "also fails without this change")] {
        for test in list("failed_tests").filter(|it| it["is_new"] == is_new) {
            say!("  {label}: {}", one_line(&plain(&test["name"])));
            let message = without_colors(test["message"].as_str().unwrap_or_default());
            for line in message.lines().filter(|_| is_new) {
                print_exactly(&format!("  > {line}"));
            }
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
    if verification["ran_same_tests"] != true {
        print_paths(
            "existing tests and test settings that it changes",
            &verification["edited_tests"],
        );
    }
    print_paths(
        "changes after which devart cannot tell whether the same tests ran",
        &verification["unchecked_test_changes"],
    );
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
    for line in without_colors(run["output"].as_str().unwrap_or_default()).lines() {
        print_exactly(&format!("  > {line}"));
    }
    if let Some(name) = run["output_file"].as_str() {
        say!(
            "  The whole output: devart task download {task_id} {}",
            one_line(name)
        );
    }
}
