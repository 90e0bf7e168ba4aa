//! The rules for what an assignment is told to do, whether a request, a workflow or a revision says it.

use serde::Deserialize;

use super::goal;

pub const MAX_SCRIPT_BYTES: usize = 64 << 10;
const MAX_NAMES: usize = 15;

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Instructions {
    pub prompt: Option<String>,
    pub goal: Option<String>,
    pub only_if: Option<String>,
    pub script: Option<String>,
    pub dry_run: bool,
    pub pr_title: Option<String>,
    pub pr_body: Option<String>,
    pub labels: Vec<String>,
    pub reviewers: Vec<String>,
}

/// The first invalid field, and a sentence without that subject.
pub fn problem(it: &Instructions) -> Option<(&'static str, String)> {
    if let Some(problem) = it.goal.as_deref().and_then(goal::problem) {
        return Some(("goal", problem));
    } else if let Some(problem) = it.only_if.as_deref().and_then(goal::condition_problem) {
        return Some(("only_if", problem));
    }
    let is =
        |text: &Option<String>, is_wrong: fn(&str) -> bool| text.as_deref().is_some_and(is_wrong);
    let has_check = it.goal.is_some() || it.only_if.is_some() || it.script.is_some();
    let are = |names: &[String], is_valid: fn(&str) -> bool| {
        names.len() <= MAX_NAMES && names.iter().all(|it| is_valid(it))
    };
    let rules = [
        (
            "prompt",
            is(&it.prompt, |it| it.trim().is_empty()),
            "must not be empty",
        ),
        (
            "prompt",
            it.prompt.is_none() && it.script.is_none(),
            "must be given, unless there is a script",
        ),
        (
            "script",
            is(&it.script, |it| {
                it.trim().is_empty() || it.len() > MAX_SCRIPT_BYTES
            }),
            "must have 1 to 65,536 bytes. Give its data and other programs as input files",
        ),
        (
            "dry_run",
            it.dry_run && !has_check,
            "needs a goal, a condition or a script",
        ),
        (
            "pr_title",
            is(&it.pr_title, |it| !is_line(it, 200)),
            "must be one line of 1 to 200 characters",
        ),
        (
            "pr_body",
            is(&it.pr_body, |it| it.chars().count() > 10_000),
            "must have at most 10,000 characters",
        ),
        (
            "labels",
            !are(&it.labels, |it| is_line(it, 50)),
            "must be at most 15 names of 1 to 50 characters",
        ),
        (
            "reviewers",
            !are(&it.reviewers, is_reviewer),
            "must be at most 15 logins, or teams such as acme/platform, without an @",
        ),
    ];
    let broken = rules.into_iter().find(|it| it.1);
    broken.map(|(field, _, problem)| (field, problem.to_owned()))
}

fn is_line(text: &str, most: usize) -> bool {
    !text.trim().is_empty() && !text.contains(char::is_control) && text.chars().count() <= most
}

fn is_reviewer(name: &str) -> bool {
    let is_letter = |it: u8| it.is_ascii_alphanumeric() || b"._-".contains(&it);
    name.splitn(2, '/')
        .all(|it| (1..=100).contains(&it.len()) && it.bytes().all(is_letter))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_first_invalid_field_is_named() {
        for (given, field) in [
            (
                json!({"script": "true", "dry_run": true, "reviewers": ["a", "acme/b"]}),
                None,
            ),
            (
                json!({"prompt": "p", "only_if": "test -f go.mod", "dry_run": true}),
                None,
            ),
            (json!({"goal": "true"}), Some("prompt")),
            (json!({"prompt": " ", "script": "true"}), Some("prompt")),
            (json!({"script": "\n"}), Some("script")),
            (json!({"prompt": "p", "dry_run": true}), Some("dry_run")),
            (
                json!({"prompt": "p", "only_if": "node a.js"}),
                Some("only_if"),
            ),
            (json!({"prompt": "p", "pr_title": "a\nb"}), Some("pr_title")),
            (json!({"prompt": "p", "labels": [""]}), Some("labels")),
            (
                json!({"prompt": "p", "reviewers": ["@a"]}),
                Some("reviewers"),
            ),
        ] {
            let it = serde_json::from_value(given.clone()).expect("instructions");
            assert_eq!(problem(&it).map(|it| it.0), field, "{given}");
        }
    }
}
