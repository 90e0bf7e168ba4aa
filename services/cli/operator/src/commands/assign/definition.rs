//! The workflow that `devart assign` makes for a campaign.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use anyhow::{Context, Result, anyhow, bail};
use base64::prelude::{BASE64_STANDARD, Engine};
use devart_common::hash::text_sha256;
use devart_core::argument_error::ArgumentError;
use devart_core::workflow;
use devart_repository_file::{PATH, RepositoryFile};
use serde_json::{Value, json};

use super::New;
use super::instructions::joined;
use crate::remote::without_nulls;
use crate::table;
use crate::yaml::write::block;

/// With the workflow's name, it identifies the work in a repository, so it must never change.
pub const KEY: &str = "change";
const DEFAULT_MAX_OPEN: u32 = 10;
const MAX_FILE_BYTES: u64 = 500 << 10;
const DRY_RUN: &str = "-dry-run";

/// The end of a field's path, and the argument that gave its value.
const ARGUMENTS: [(&str, &str); 18] = [
    ("only_if", "--only-if"),
    ("script", "--script"),
    ("dry_run", "--dry-run"),
    ("files", "--file"),
    ("pr_title", "--pr-title"),
    ("pr_body", "--pr-body"),
    ("labels", "--label"),
    ("reviewers", "--reviewer"),
    ("name", "--name"),
    ("budget_usd", "--budget"),
    ("max_parallel", "--max-open"),
    ("title_template", "--title"),
    ("prompt", "the prompt"),
    ("goal", "--goal"),
    ("base", "--base"),
    ("match", "--repo"),
    ("except", "--except"),
    ("topic", "--topic"),
];

/// Builds and validates the definition.
pub fn build(it: &New, prompt: Option<&str>) -> Result<Value> {
    refuse_unsupported(it)?;
    let except = Some(&it.except).filter(|it| !it.is_empty());
    let repositories = json!({"match": it.repositories, "except": except, "topic": it.topic});
    let assign = json!({
        "repositories": without_nulls(repositories), "prompt": prompt.map(literal),
        "base": it.base.as_deref().map(literal), "dry_run": it.dry_run.then_some(true),
        "files": files(it)?,
    });
    let mut assign = joined(it.instructions.read()?, assign);
    if let Some(text) = assign["environment"].as_str().filter(|it| *it != "none") {
        assign["environment"] = environment(it, text)?;
    }
    let template = json!({
        "key": KEY, "title_template": it.title.as_deref().map(literal),
        "max_parallel": (!it.dry_run).then(|| it.max_open.unwrap_or(DEFAULT_MAX_OPEN)),
        "assign": without_nulls(assign),
    });
    let definition = without_nulls(json!({
        "name": name(it, prompt.unwrap_or_default()), "budget_usd": it.budget.map(table::number),
        "templates": [without_nulls(template)],
    }));
    let checked = workflow::read(&definition).and_then(workflow::check);
    checked.map_err(explain)?;
    Ok(definition)
}

/// The definition as a file for `devart workflow apply`.
pub fn yaml(definition: &Value) -> String {
    let (mut head, mut template) = (definition.clone(), definition["templates"][0].clone());
    head["templates"].take();
    template["key"].take();
    format!(
        "{}templates:\n  - key: {KEY}\n{}",
        block(&without_nulls(head), 0),
        block(&without_nulls(template), 4)
    )
}

fn refuse_unsupported(it: &New) -> Result<()> {
    if !it.depends_on.is_empty() {
        bail!(
            "a campaign takes no --depends-on. Write its workflow with --print, and add the task \
             as a template that it depends on"
        );
    }
    if it.untrusted {
        bail!("a campaign takes no --untrusted. Assign an untrusted prompt to each repository");
    }
    Ok(())
}

/// A reworded prompt with the same goal gets the same name, and so no second pull requests. A dry
/// run has a name of its own, so that it never replaces the version that a schedule starts.
fn name(it: &New, prompt: &str) -> String {
    let digest = text_sha256(it.instructions.goal.as_deref().unwrap_or(prompt).trim());
    let name = it.name.clone();
    let name = name.unwrap_or_else(|| format!("campaign-{}", &digest[..12]));
    match it.dry_run && !name.ends_with(DRY_RUN) {
        true => name + DRY_RUN,
        false => name,
    }
}

/// A template that renders as exactly this text.
fn literal(text: &str) -> String {
    text.replace("{{", "{{ '{{' }}").replace("{%", "{{ '{%' }}")
}

fn environment(it: &New, text: &str) -> Result<Value> {
    let file = RepositoryFile::parse(text.as_bytes()).map_err(|error| {
        let name = it
            .instructions
            .environment
            .as_deref()
            .unwrap_or(Path::new(PATH));
        anyhow!(
            error
                .to_string()
                .replacen(PATH, &name.display().to_string(), 1)
        )
    })?;
    Ok(without_nulls(serde_json::to_value(file)?))
}

/// A workflow keeps its files for later runs, so they are part of its definition.
fn files(it: &New) -> Result<Option<Vec<Value>>> {
    let (mut files, mut room) = (Vec::new(), MAX_FILE_BYTES);
    for path in &it.files {
        let mut bytes = Vec::new();
        let read = File::open(path).and_then(|it| it.take(room + 1).read_to_end(&mut bytes));
        let size = read.with_context(|| format!("cannot read {}", path.display()))?;
        room = room
            .checked_sub(size as u64)
            .context("a campaign's files may have 500 KiB in all")?;
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        files.push(match str::from_utf8(&bytes) {
            Ok(text) if !text.contains('\0') => json!({"name": name, "content": text}),
            _ => json!({"name": name, "base64": BASE64_STANDARD.encode(&bytes)}),
        });
    }
    Ok(Some(files).filter(|it| !it.is_empty()))
}

/// What a definition asks of each repository. Only `revise` adds notes, so they are left out.
pub fn instructions(definition: &Value) -> Value {
    let mut assign = definition["templates"][0]["assign"].clone();
    if let Some(members) = assign.as_object_mut() {
        members.retain(|name, _| !["repositories", "base", "notes"].contains(&name.as_str()));
    }
    assign
}

fn explain(mut error: ArgumentError) -> anyhow::Error {
    let field = error.field.rsplit('.').next();
    if let Some((_, argument)) = ARGUMENTS.iter().find(|it| Some(it.0) == field) {
        error.field = (*argument).into();
    }
    error.into()
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use devart_core::workflow::{Plan, Planning, Work};

    use super::super::Assign;
    use super::*;

    #[derive(Parser)]
    struct Program {
        #[command(flatten)]
        assign: Assign,
    }

    fn built(prompt: &str, arguments: &[&str]) -> Result<Value> {
        let line = ["assign", prompt, "--repo", "a/*"];
        let it = Program::try_parse_from(line.iter().chain(arguments))?.assign;
        build(&it.new, Some(prompt))
    }

    #[test]
    fn the_prompt_title_and_base_stay_text() -> Result<()> {
        for text in [
            "{{ x }} $(id) @acme/all",
            "{{",
            "{{{ run.id }}}",
            "{{% a %} {{{% b %}",
            "{{{{ a }} }} {",
            "}} {{ '{{' }} {% if x %} \\",
        ] {
            let definition = built(text, &["--title", text, "--base", text, "--goal", text])?;
            assert_eq!(crate::yaml::read(&yaml(&definition))?.value, definition);
            let template = &definition["templates"][0];
            assert_eq!(template["assign"]["goal"], text);
            let planning: Planning = serde_json::from_value(json!({
                "title_template": template["title_template"],
                "description_template": template["assign"]["prompt"],
                "payload_template": template["assign"]["base"],
            }))?;
            let Plan::Tasks(tasks) =
                workflow::plan(&planning, &json!({}), &Work::of_a_call(&|| ()))
            else {
                panic!("{text} was not rendered");
            };
            assert_eq!(tasks[0].title, text);
            assert_eq!(tasks[0].description.as_deref(), Some(text));
            assert_eq!(tasks[0].payload, json!(text).to_string());
        }
        Ok(())
    }

    #[test]
    fn the_name_follows_the_goal_and_a_dry_run_has_its_own() -> Result<()> {
        let name =
            |prompt, more: &[&str]| Ok::<_, anyhow::Error>(built(prompt, more)?["name"].take());
        assert_ne!(name("One", &[])?, name("Other", &[])?);
        let goal = ["--goal", "true"];
        assert_eq!(name("One", &goal)?, "campaign-b5bea41b6c62");
        assert_eq!(name("Other", &goal)?, "campaign-b5bea41b6c62");
        let dry = built("One", &["--goal=true", "--name=weekly", "--dry-run"])?;
        assert_eq!(dry["name"], "weekly-dry-run");
        assert_eq!(dry["templates"][0]["max_parallel"], Value::Null);
        assert_eq!(built("One", &[])?["templates"][0]["max_parallel"], 10);
        Ok(())
    }

    #[test]
    fn a_prompt_over_64_kib_is_refused_and_its_escapes_do_not_count() {
        let longest = "{{".repeat(100) + &"x".repeat(65_336);
        assert!(built(&longest, &[]).is_ok());
        let error = built(&(longest + "x"), &[]).expect_err("too long");
        assert_eq!(error.to_string(), "the prompt must have at most 64 KiB");
    }

    #[test]
    fn an_error_names_its_argument() {
        for (argument, start) in [
            ("--repo=acme", "--repo has \"acme\""),
            ("--except=a/b/c", "--except has"),
            ("--topic=a,b", "--topic must"),
            ("--goal= ", "--goal must"),
            ("--budget=-1", "--budget must"),
            ("--file=absent", "cannot read absent"),
            ("--only-if=node check.js", "--only-if runs `node`"),
            ("--depends-on=0123abcd", "a campaign takes no --depends-on"),
            ("--untrusted", "a campaign takes no --untrusted"),
        ] {
            let error = built("Fix", &[argument]).expect_err(argument).to_string();
            assert!(error.starts_with(start), "{error}");
        }
    }
}
