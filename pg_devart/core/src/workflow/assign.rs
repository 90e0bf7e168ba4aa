//! Task templates with `assign`, whose tasks are assignments for a coding agent.

mod environment;

use serde::{Deserialize, Serialize};
use serde_json::{Number, json};

use super::check::{check_usd, mistake};
use super::definition::Template;
use super::placeholder;
use crate::argument_error::ArgumentError;
use crate::coding::{instructions, tracked_search};
use crate::template;
use environment::Environment;

const MAX_PATTERNS: usize = 10_000;
const MAX_FILES: usize = 20;

/// What to assign, and where.
#[derive(Debug, Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Assign {
    pub repository: Option<String>,
    pub repositories: Option<Repositories>,
    /// It may be left out if there is a script.
    pub prompt: Option<String>,
    /// Additions to the prompt. They are no part of the work's key.
    #[serde(default)]
    pub notes: Vec<String>,
    pub base: Option<String>,
    /// A command, so it has no placeholders.
    pub goal: Option<String>,
    pub only_if: Option<String>,
    pub script: Option<String>,
    #[serde(default)]
    pub files: Vec<InputFile>,
    pub pr_title: Option<String>,
    pub pr_body: Option<String>,
    pub labels: Option<Vec<String>>,
    pub reviewers: Option<Vec<String>>,
    #[serde(default)]
    pub dry_run: bool,
    #[serde(default, deserialize_with = "environment::read")]
    pub environment: Option<Environment>,
    /// For each assignment.
    pub budget_usd: Option<Number>,
    /// Whether the prompt reads a value, so that different prompts are different work.
    #[serde(skip_deserializing)]
    pub has_variable_prompt: bool,
    /// The last check that can rule a repository out without `setup`: `only_if` or `goal`.
    #[serde(skip_deserializing)]
    pub screening: Option<&'static str>,
}

/// An input file of every assignment, as text or as bytes.
#[derive(Debug, Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct InputFile {
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base64: Option<String>,
}

/// Names as `owner/name`, in which `*` matches any characters.
#[derive(Debug, Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Repositories {
    #[serde(rename = "match")]
    pub patterns: Vec<String>,
    #[serde(default)]
    pub except: Vec<String>,
    pub topic: Option<String>,
}

impl Assign {
    fn instructions(&self) -> instructions::Instructions {
        instructions::Instructions {
            prompt: self.prompt.clone(),
            goal: self.goal.clone(),
            only_if: self.only_if.clone(),
            script: self.script.clone(),
            dry_run: self.dry_run,
            pr_title: self.pr_title.clone(),
            pr_body: self.pr_body.clone(),
            labels: self.labels.clone().unwrap_or_default(),
            reviewers: self.reviewers.clone().unwrap_or_default(),
        }
    }

    /// The texts that may have placeholders, with their places.
    pub(super) fn texts(&self) -> impl Iterator<Item = (&'static str, &str)> {
        [
            ("assign.prompt", self.prompt.as_ref()),
            ("assign.repository", self.repository.as_ref()),
            ("assign.base", self.base.as_ref()),
        ]
        .into_iter()
        .filter_map(|(part, text)| Some((part, text?.as_str())))
    }
}

/// Validates `assign` and the fields beside it.
pub(super) fn check(template: &Template, assign: &Assign) -> Result<(), ArgumentError> {
    let refuse = |part: &str, problem: &str| Err(mistake(&template.key, part, problem));
    let unused = [
        (
            "description_template",
            template.description_template.is_some(),
        ),
        ("payload_template", template.payload_template != json!({})),
        (
            "required_capabilities",
            !template.required_capabilities.is_empty(),
        ),
        ("service", template.service.is_some()),
        ("service_id", template.service_id.is_some()),
        ("estimated_cost_usd", template.estimated_cost_usd.is_some()),
        ("max_retries", template.max_retries != 3),
        ("timeout_seconds", template.timeout_seconds.is_some()),
        ("concurrency_key", template.concurrency_key.is_some()),
    ];
    if let Some((part, _)) = unused.into_iter().find(|(_, is_given)| *is_given) {
        return refuse(part, "cannot be combined with assign");
    }
    if template.when_exhausted == "skip" {
        let problem = "cannot be skip with assign, because dependents need a merge: use \
                       skip_cascade, or min_success";
        return refuse("when_exhausted", problem);
    }
    if let Some((part, problem)) = instructions::problem(&assign.instructions()) {
        return refuse(&format!("assign.{part}"), &problem);
    }
    check_files(&assign.files).or_else(|it| refuse("assign.files", &it))?;
    check_usd(assign.budget_usd.as_ref()).or_else(|it| refuse("assign.budget_usd", it))?;
    match (&assign.repository, &assign.repositories) {
        (Some(name), None) if name.contains("{{") || is_pattern(name) && !name.contains('*') => {
            Ok(())
        }
        (Some(_), None) => refuse(
            "assign.repository",
            "must be owner/name, such as acme/shop. For a pattern, use repositories",
        ),
        (None, Some(_)) if template.for_each.is_some() => {
            refuse("for_each", "cannot be combined with assign.repositories")
        }
        (None, Some(repositories)) => check_repositories(repositories)
            .or_else(|(part, problem)| refuse(&format!("assign.repositories.{part}"), &problem)),
        _ => refuse("assign", "must have either repository or repositories"),
    }
}

fn check_files(files: &[InputFile]) -> Result<(), String> {
    let is_base64 = |text: &str| {
        let digits = text.strip_suffix('=').unwrap_or(text);
        let digits = digits.strip_suffix('=').unwrap_or(digits);
        let is_digit = |it: u8| it.is_ascii_alphanumeric() || b"+/".contains(&it);
        text.len().is_multiple_of(4) && digits.bytes().all(is_digit)
    };
    if files.len() > MAX_FILES {
        return Err(format!("must be {MAX_FILES} at most"));
    }
    for (
        index,
        InputFile {
            name,
            content,
            base64,
        },
    ) in files.iter().enumerate()
    {
        let problem = if matches!(name.as_str(), "" | "." | "..")
            || name.len() > 255
            || name.contains(|it: char| it.is_control() || matches!(it, '/' | '\\'))
        {
            "is not the name of a file"
        } else if files[..index].iter().any(|it| it.name == *name) {
            "is given twice"
        } else if content.is_some() == base64.is_some() || !base64.as_deref().is_none_or(is_base64)
        {
            "needs either content or valid base64"
        } else {
            continue;
        };
        return Err(format!("has {name:.100?}, which {problem}"));
    }
    Ok(())
}

fn check_repositories(it: &Repositories) -> Result<(), (&'static str, String)> {
    for (part, patterns, least) in [("match", &it.patterns, 1), ("except", &it.except, 0)] {
        if !(least..=MAX_PATTERNS).contains(&patterns.len()) {
            return Err((part, format!("must list {least} to 10000 repositories")));
        }
        if let Some(wrong) = patterns.iter().find(|it| *it != "*" && !is_pattern(it)) {
            let wrong: String = wrong.chars().take(100).collect();
            let problem = format!("has {wrong:?}, which is not like acme/shop or acme/*");
            return Err((part, problem));
        }
    }
    let is_topic = |topic: &str| {
        (1..=50).contains(&topic.len())
            && topic
                .chars()
                .all(|it| it.is_ascii_alphanumeric() || it == '-')
    };
    match it.topic.as_deref().is_none_or(is_topic) {
        true => Ok(()),
        false => Err(("topic", "must be one topic, such as python".to_owned())),
    }
}

fn is_pattern(text: &str) -> bool {
    let is_part = |part: &str| {
        (1..=100).contains(&part.len())
            && part
                .chars()
                .all(|it| it.is_ascii_alphanumeric() || "._-*".contains(it))
    };
    text.split_once('/')
        .is_some_and(|(owner, name)| is_part(owner) && is_part(name))
}

/// Moves the texts of a checked `assign` to the fields that `plan` renders.
pub(super) fn lower(mut template: Template) -> Template {
    let Some(assign) = &mut template.assign else {
        return template;
    };
    let reads = |text: &str| !placeholder::paths(text).is_ok_and(|paths| paths.is_empty());
    let prompt = assign.prompt.as_deref().unwrap_or_default();
    let placeholders = template::paths(prompt).unwrap_or_default();
    let is_cheap = tracked_search::reads_only_tracked_files;
    assign.screening = match assign.goal.as_deref().is_some_and(is_cheap) {
        true => Some("goal"),
        false => assign.only_if.as_ref().map(|_| "only_if"),
    };
    assign.has_variable_prompt = placeholders.into_iter().any(reads);
    if template.title_template.is_none() {
        let line = prompt.trim().lines().next();
        let line = line.or(assign.pr_title.as_deref().filter(|it| !it.contains('{')));
        // A placeholder can span lines.
        let line = line.filter(|line| template::paths(line).is_ok());
        template.title_template = Some(line.unwrap_or(&template.key).to_owned());
    }
    template.description_template = assign.prompt.clone();
    template.payload_template = json!({"repository": assign.repository, "base": assign.base});
    template
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::super::{check, read};
    use super::*;

    fn checked(head: Value, beside: Value, assign: Value) -> Result<Template, String> {
        let merged = |mut base: Value, more: Value| {
            let more = more.as_object().expect("an object").clone();
            base.as_object_mut().expect("an object").extend(more);
            base
        };
        let assign = merged(json!({"repository": "a/b", "prompt": "Fix\nit"}), assign);
        let template = merged(json!({"key": "k", "assign": assign}), beside);
        let schema = json!({"properties": {"ticket": {"type": "string"}}});
        let workflow = json!({"name": "w", "variables_schema": schema, "templates": [template]});
        let checked = read(&merged(workflow, head)).and_then(check);
        let mut templates = checked.map_err(|it| it.to_string())?.templates;
        Ok(templates.remove(0).template)
    }

    #[test]
    fn an_error_names_its_field() {
        let many = |more: Value| json!({"repository": null, "repositories": more});
        let all = || many(json!({"match": ["a/*"]}));
        let none = || json!({});
        for (beside, assign, place) in [
            (json!({"timeout_seconds": 1}), none(), "timeout_seconds"),
            (json!({"concurrency_key": "k"}), none(), "concurrency_key"),
            (json!({"on_failure": "skip"}), none(), "when_exhausted"),
            (json!({"max_parallel": 2}), none(), "max_parallel"),
            (json!({"for_each": "[1]"}), all(), "for_each"),
            (none(), json!({"prompt": " "}), "assign.prompt"),
            (none(), json!({"prompt": "{{ x }}"}), "assign.prompt"),
            (
                none(),
                json!({"prompt": "x".repeat(65_537) + "{{ variables.ticket }}"}),
                "assign.prompt must have at most 64 KiB",
            ),
            (none(), json!({"base": "{{ item }}"}), "assign.base"),
            (none(), json!({"dry_run": true}), "assign.dry_run"),
            (none(), json!({"goal": ""}), "assign.goal"),
            (none(), json!({"goal": "! node a.js"}), "assign.goal"),
            (none(), json!({"budget_usd": -1}), "assign.budget_usd"),
            (none(), json!({"repository": "a/*"}), "assign.repository"),
            (none(), json!({"repository": null}), "assign must"),
            (
                none(),
                json!({"has_variable_prompt": true}),
                "assign.has_variable_prompt",
            ),
            (
                none(),
                many(json!({"match": ["acme"]})),
                "assign.repositories.match",
            ),
            (
                none(),
                many(json!({"match": ["*"], "topic": "a, b"})),
                "assign.repositories.topic",
            ),
        ] {
            let error = checked(none(), beside, assign).expect_err(place);
            let expected = format!("templates.k.{place}");
            assert!(error.starts_with(&expected), "{error}");
        }
        for field in ["timeout_seconds", "budget_usd"] {
            let value = if field == "budget_usd" { -1 } else { 60 };
            let error = checked(json!({field: value}), none(), none()).expect_err(field);
            assert!(error.starts_with(field), "{error}");
        }
        assert!(checked(none(), json!({"max_parallel": 2}), all()).is_ok());
    }

    #[test]
    fn only_a_prompt_that_reads_a_value_is_variable() {
        for (prompt, title, is_variable) in [
            ("\nFix\nit", "Fix", false),
            ("Keep {{ '{{' }} x }}", "Keep {{ '{{' }} x }}", false),
            ("Fix {{\nvariables.ticket }}", "k", true),
        ] {
            let assign = json!({"prompt": prompt, "goal": "echo {{ x }}"});
            let template = checked(json!({}), json!({}), assign).expect(prompt);
            assert_eq!(template.title_template.as_deref(), Some(title));
            let found = template.assign.map(|it| it.has_variable_prompt);
            assert_eq!(found, Some(is_variable), "{prompt}");
        }
    }
}
