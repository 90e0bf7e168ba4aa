//! Validates a workflow before it runs.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::{Number, Value, json};

use super::assign;
use super::definition::{Definition, Template};
use super::expression::{self, ExpressionError};
use super::graph::{self, Place};
use super::names::{self, Declared, Names};
use super::placeholder;
use super::plan::DESCRIPTION_MOST_BYTES;
use crate::argument_error::ArgumentError;
use crate::status::TaskPriority;
use crate::template;

const MOST_TEMPLATES: usize = 2_000;
const MOST_ITEMS: i64 = 10_000;
/// Low enough that the next version never overflows.
const MOST_VERSION: i32 = 1_000_000_000;
const KEY_MOST_CHARS: usize = 60;
/// The largest valid estimate (sql/incremental/0027_money_limit.sql).
const MOST_USD: f64 = 1e9;

/// A workflow that can run.
#[derive(Debug)]
pub struct Checked {
    pub definition: Definition,
    /// The templates in topological order.
    pub templates: Vec<CheckedTemplate>,
}

/// A template and its place in the graph. Positions are indexes into [`Checked::templates`]. The
/// position after the last one represents the end of the run.
#[derive(Debug, Serialize)]
pub struct CheckedTemplate {
    #[serde(flatten)]
    pub template: Template,
    pub position: usize,
    pub level: usize,
    /// The number of templates that must finish first. It is 1 for a root template, which waits for
    /// the start of the run, and for a compensation.
    pub predecessors: usize,
    /// The positions that wait for this template.
    pub successors: Vec<usize>,
    /// The positions of the templates whose results this one reads.
    pub reads: Vec<usize>,
    /// Whether this template runs only when another has failed.
    pub compensates: bool,
}

/// Validates a workflow and sorts its templates.
///
/// # Errors
/// The first error, with its path, such as `templates.review.condition`.
pub fn check(definition: Definition) -> Result<Checked, ArgumentError> {
    check_head(&definition)?;
    let numbers = numbers(&definition.templates)?;
    let before = before(&definition.templates, &numbers)?;
    let places = graph::order(&before).map_err(|circle| {
        let keys: Vec<&str> = circle
            .iter()
            .map(|&number| definition.templates[number].key.as_str())
            .collect();
        let problem = format!("must not form a cycle: {}", keys.join(" → "));
        mistake(keys[0], "depends_on", problem)
    })?;
    let reads = reads(&definition, &before, &places)?;
    check_dependents(&definition.templates, &numbers)?;
    Ok(assemble(definition, &before, &places, &reads, &numbers))
}

pub(super) fn mistake(key: &str, part: &str, problem: impl Into<String>) -> ArgumentError {
    ArgumentError::new(format!("templates.{key}.{part}"), problem.into())
}

fn check_head(definition: &Definition) -> Result<(), ArgumentError> {
    let head =
        |field: &'static str, problem: &str| Err(ArgumentError::new(field, problem.to_owned()));
    if !(1..=200).contains(&definition.name.trim().chars().count()) {
        return head("name", "must be 1 to 200 characters long");
    }
    if definition.name.contains(char::is_control) {
        return head("name", "must be a single line without control characters");
    }
    if definition
        .version
        .is_some_and(|version| !(1..=MOST_VERSION).contains(&version))
    {
        return head("version", "must be 1 to 1000000000");
    }
    if definition
        .timeout_seconds
        .is_some_and(|seconds| !(1..=31_536_000).contains(&seconds))
    {
        return head("timeout_seconds", "must be 1 to 31536000");
    }
    let assigns = definition.templates.iter().any(|it| it.assign.is_some());
    if assigns && definition.timeout_seconds.is_some() {
        let problem = "cannot be combined with assign, because a pull request waits for users";
        return head("timeout_seconds", problem);
    }
    check_usd(definition.budget_usd.as_ref()).or_else(|it| head("budget_usd", it))?;
    if !(1..=MOST_TEMPLATES).contains(&definition.templates.len()) {
        return head("templates", "must contain 1 to 2000 task templates");
    }
    Ok(())
}

/// Validates each template's own fields, and maps its key to its index.
fn numbers(templates: &[Template]) -> Result<BTreeMap<String, usize>, ArgumentError> {
    let mut numbers = BTreeMap::new();
    for (number, template) in templates.iter().enumerate() {
        check_key(number, &template.key)?;
        if let Some(assign) = &template.assign {
            assign::check(template, assign)?;
        }
        check_values(template)?;
        check_concurrency(template)?;
        if numbers.insert(template.key.clone(), number).is_some() {
            return Err(mistake(&template.key, "key", "is used twice"));
        }
    }
    Ok(numbers)
}

fn check_key(number: usize, key: &str) -> Result<(), ArgumentError> {
    let is_plain = key.starts_with(|first: char| first.is_ascii_lowercase())
        && key.len() <= KEY_MOST_CHARS
        && key
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'));
    is_plain.then_some(()).ok_or_else(|| {
        ArgumentError::new(
            format!("templates.{number}.key"),
            "must be 1 to 60 lowercase letters, digits or underscores, beginning with a letter",
        )
    })
}

fn check_values(template: &Template) -> Result<(), ArgumentError> {
    let refuse = |part: &str, problem: &str| Err(mistake(&template.key, part, problem));
    let outside = |value: Option<i64>, from, to| value.is_some_and(|it| !(from..=to).contains(&it));
    match &template.title_template {
        None if template.assign.is_none() => return refuse("title_template", "must be given"),
        Some(title) if title.trim().is_empty() => {
            return refuse("title_template", "must not be empty");
        }
        _ => (),
    }
    if let Some(priority) = &template.priority
        && priority.parse::<TaskPriority>().is_err()
    {
        return refuse("priority", "must be CRITICAL, HIGH, MEDIUM or LOW");
    }
    if let Some(rule) = &template.when_unmet
        && !["skip", "skip_cascade", "fail"].contains(&rule.as_str())
    {
        return refuse("when_unmet", "must be skip, skip_cascade or fail");
    }
    if !["fail_run", "skip", "skip_cascade", "compensate"]
        .contains(&template.when_exhausted.as_str())
    {
        let problem = "must be fail_run, skip, skip_cascade or compensate";
        return refuse("when_exhausted", problem);
    }
    if (template.when_exhausted == "compensate") != template.compensate_with.is_some() {
        let problem = "is required with when_exhausted: compensate, and not allowed otherwise";
        return refuse("compensate_with", problem);
    }
    if outside(Some(template.max_retries), 0, 100) {
        return refuse("max_retries", "must be 0 to 100");
    }
    if outside(template.timeout_seconds, 1, 2_592_000) {
        return refuse("timeout_seconds", "must be 1 to 2592000");
    }
    if template.service.is_some() && template.service_id.is_some() {
        return refuse("service", "must be omitted when service_id is given");
    }
    check_usd(template.estimated_cost_usd.as_ref())
        .or_else(|it| refuse("estimated_cost_usd", it))?;
    let assign = template.assign.as_ref();
    let fans_out =
        template.for_each.is_some() || assign.is_some_and(|it| it.repositories.is_some());
    for (part, value) in [
        ("max_items", template.max_items),
        ("max_parallel", template.max_parallel),
        ("min_success", template.min_success),
    ] {
        if value.is_some() && !fans_out {
            return refuse(part, "applies only with for_each");
        }
        if outside(value, 1, MOST_ITEMS) {
            return refuse(part, "must be 1 to 10000");
        }
    }
    Ok(())
}

pub(super) fn check_usd(amount: Option<&Number>) -> Result<(), &'static str> {
    let is_valid = |it: &Number| {
        it.as_f64()
            .is_some_and(|usd| (0.0..=MOST_USD).contains(&usd))
    };
    match amount.is_none_or(is_valid) {
        true => Ok(()),
        false => Err("must be 0 to 1000000000"),
    }
}

fn check_concurrency(template: &Template) -> Result<(), ArgumentError> {
    let refuse = |part: &str, problem: &str| Err(mistake(&template.key, part, problem));
    match (&template.concurrency_key, template.concurrency_limit) {
        (None, Some(_)) => refuse("concurrency_limit", "requires a concurrency_key"),
        (Some(key), _) if !(1..=200).contains(&key.chars().count()) => {
            refuse("concurrency_key", "must be 1 to 200 characters long")
        }
        (_, Some(limit)) if !(1..=10_000).contains(&limit) => {
            refuse("concurrency_limit", "must be 1 to 10000")
        }
        _ => Ok(()),
    }
}

/// Returns the indexes of each template's predecessors. A compensation follows the template that it
/// compensates for.
fn before(
    templates: &[Template],
    numbers: &BTreeMap<String, usize>,
) -> Result<Vec<Vec<usize>>, ArgumentError> {
    let mut before = Vec::with_capacity(templates.len());
    for template in templates {
        let mut others = BTreeSet::new();
        for key in &template.depends_on {
            let other = numbers.get(key).ok_or_else(|| {
                mistake(
                    &template.key,
                    "depends_on",
                    format!("refers to an unknown template: {key}"),
                )
            })?;
            if !others.insert(*other) {
                return Err(mistake(
                    &template.key,
                    "depends_on",
                    format!("lists {key} twice"),
                ));
            }
        }
        before.push(others.into_iter().collect::<Vec<usize>>());
    }
    for (number, template) in templates.iter().enumerate() {
        if let Some(key) = &template.compensate_with {
            let refuse = |problem: String| Err(mistake(&template.key, "compensate_with", problem));
            let Some(&other) = numbers.get(key) else {
                return refuse(format!("refers to an unknown template: {key}"));
            };
            if !before[other].is_empty() {
                return refuse(format!(
                    "refers to {key}, which must have no dependencies and compensate for only one \
                     template"
                ));
            }
            if templates[other].assign.is_some() {
                return refuse(format!("refers to {key}, which cannot have assign"));
            }
            if templates[other].compensate_with.is_some() {
                return refuse(format!(
                    "refers to {key}, which is a compensation and cannot have one of its own"
                ));
            }
            if templates
                .iter()
                .any(|waiting| waiting.depends_on.contains(key))
            {
                return refuse(format!("refers to {key}, so no template may depend on it"));
            }
            before[other].push(number);
        }
    }
    Ok(before)
}

/// Requires `when_unmet` where it decides whether a dependent runs. No default is right for both
/// an optional step and a gate.
fn check_dependents(
    templates: &[Template],
    numbers: &BTreeMap<String, usize>,
) -> Result<(), ArgumentError> {
    for dependent in templates {
        for key in &dependent.depends_on {
            let template = &templates[numbers[key]];
            if template.condition.is_some() && template.when_unmet.is_none() {
                let problem = format!(
                    "must be given, because {0} depends on it. Add when_unmet: skip_cascade to \
                     skip {0} too if the condition is false, or when_unmet: skip to run it anyway",
                    dependent.key
                );
                return Err(mistake(key, "when_unmet", problem));
            }
        }
    }
    Ok(())
}

/// Validates each template's expressions and placeholders, and returns the keys of the templates
/// that it reads.
fn reads(
    definition: &Definition,
    before: &[Vec<usize>],
    places: &[Place],
) -> Result<Vec<BTreeSet<String>>, ArgumentError> {
    let no_schema = json!({});
    let schema = definition.variables_schema.as_ref().unwrap_or(&no_schema);
    let applied = super::variables::applied(schema);
    let (variables, sample) = (Declared::by(&applied), names::sample(schema));
    let upstream = upstream(before, places);
    let assigning = definition.templates.iter().filter(|it| it.assign.is_some());
    let assigning = assigning.map(|it| it.key.as_str()).collect();
    let templates = definition.templates.iter().zip(upstream);
    templates
        .map(|(template, upstream)| {
            let tasks = upstream.numbers();
            let tasks = tasks
                .map(|number| definition.templates[number].key.as_str())
                .collect();
            check_texts(template, &variables, &tasks, &assigning, &sample)
        })
        .collect()
}

fn check_texts(
    template: &Template,
    variables: &Declared,
    tasks: &BTreeSet<&str>,
    assigning: &BTreeSet<&str>,
    sample: &Value,
) -> Result<BTreeSet<String>, ArgumentError> {
    let mut read = BTreeSet::new();
    let names = |has_item| Names {
        variables,
        tasks,
        assigning,
        has_item,
    };
    let mut check_paths = |part: &str, paths: Vec<String>, names: Names| {
        paths.iter().try_for_each(|path| {
            names
                .check(path, &mut read)
                .map_err(|problem| mistake(&template.key, part, problem))
        })
    };
    for (part, text, check_kind) in [
        (
            "condition",
            &template.condition,
            expression::check_condition as CheckKind,
        ),
        (
            "for_each",
            &template.for_each,
            expression::check_list as CheckKind,
        ),
    ] {
        if let Some(text) = text {
            let told = |error: ExpressionError| mistake(&template.key, part, error.to_string());
            let paths = expression::paths(text).map_err(told)?;
            check_paths(part, paths.into_iter().collect(), names(false))?;
            check_kind(text, sample).map_err(told)?;
        }
    }
    let is_each = template.for_each.is_some();
    let title = template.title_template.as_deref();
    let mut texts = Vec::from_iter(title.map(|text| ("title_template", text)));
    texts.extend(template.assign.iter().flat_map(|it| it.texts()));
    texts.extend(
        template
            .description_template
            .iter()
            .map(|text| ("description_template", &**text)),
    );
    if let Some(key) = &template.concurrency_key {
        texts.push(("concurrency_key", key.as_str()));
    }
    collect_strings(&template.payload_template, &mut texts);
    for (part, text) in texts {
        let told = |error: template::TemplateError| {
            let problem = ArgumentError::from(error).problem.into_owned();
            mistake(&template.key, part, problem)
        };
        if let Some(statement) = template::statement(text) {
            let problem = format!(
                "has {statement:.60}, but statements are not evaluated. Use an expression, such as \
                 {{{{ 'a' if condition else 'b' }}}}, or for this text write {{{{ '{{%' }}}}"
            );
            return Err(mistake(&template.key, part, problem));
        }
        for text in template::paths(text).map_err(told)? {
            check_paths(
                part,
                placeholder::paths(text).map_err(told)?,
                names(is_each),
            )?;
        }
        if matches!(part, "assign.prompt" | "description_template")
            && text.len() > DESCRIPTION_MOST_BYTES
            && !placeholder::least_bytes(text).is_ok_and(|it| it <= DESCRIPTION_MOST_BYTES)
        {
            return Err(mistake(&template.key, part, "must have at most 64 KiB"));
        }
    }
    Ok(read)
}

type CheckKind = fn(&str, &Value) -> Result<(), ExpressionError>;

fn collect_strings<'v>(value: &'v Value, texts: &mut Vec<(&'static str, &'v str)>) {
    match value {
        Value::String(text) => texts.push(("payload_template", text)),
        Value::Array(items) => items.iter().for_each(|item| collect_strings(item, texts)),
        Value::Object(members) => members
            .values()
            .for_each(|item| collect_strings(item, texts)),
        _ => (),
    }
}

/// A set of numbers, as bits.
#[derive(Clone)]
struct Set(Vec<u64>);

impl Set {
    fn add(&mut self, number: usize) {
        self.0[number / 64] |= 1 << (number % 64);
    }

    fn add_all(&mut self, other: &Set) {
        self.0
            .iter_mut()
            .zip(&other.0)
            .for_each(|(word, more)| *word |= more);
    }

    fn numbers(&self) -> impl Iterator<Item = usize> {
        (0..self.0.len() * 64).filter(|number| self.0[number / 64] >> (number % 64) & 1 == 1)
    }
}

/// Returns each template's direct and indirect predecessors.
fn upstream(before: &[Vec<usize>], places: &[Place]) -> Vec<Set> {
    let mut upstream = vec![Set(vec![0; before.len().div_ceil(64)]); before.len()];
    let mut in_order: Vec<usize> = (0..before.len()).collect();
    in_order.sort_unstable_by_key(|&number| places[number].position);
    for number in in_order {
        for &other in &before[number] {
            let more = upstream[other].clone();
            upstream[number].add_all(&more);
            upstream[number].add(other);
        }
    }
    upstream
}

fn assemble(
    definition: Definition,
    before: &[Vec<usize>],
    places: &[Place],
    reads: &[BTreeSet<String>],
    numbers: &BTreeMap<String, usize>,
) -> Checked {
    let end = places.len();
    let position = |number: usize| places[number].position;
    let compensates: BTreeSet<usize> = definition
        .templates
        .iter()
        .filter_map(|template| numbers.get(template.compensate_with.as_ref()?).copied())
        .collect();
    let mut successors = vec![Vec::new(); end];
    for (number, others) in before.iter().enumerate() {
        if !compensates.contains(&number) {
            others
                .iter()
                .for_each(|&other| successors[other].push(position(number)));
        }
    }
    let mut templates: Vec<CheckedTemplate> = definition
        .templates
        .iter()
        .zip(successors)
        .enumerate()
        .map(|(number, (template, mut successors))| {
            let compensates = compensates.contains(&number);
            if successors.is_empty() && !compensates {
                successors.push(end);
            }
            successors.sort_unstable();
            CheckedTemplate {
                template: assign::lower(template.clone()),
                position: position(number),
                level: places[number].level,
                predecessors: before[number].len().max(1),
                successors,
                reads: reads[number]
                    .iter()
                    .map(|key| position(numbers[key]))
                    .collect(),
                compensates,
            }
        })
        .collect();
    templates.sort_unstable_by_key(|template| template.position);
    Checked {
        definition,
        templates,
    }
}

#[cfg(test)]
mod tests {
    use super::super::definition::read;
    use super::*;

    fn checked(templates: Value) -> Result<Checked, ArgumentError> {
        let schema = json!({"properties": {
            "name": {"type": "string"}, "files": {"type": "array"}, "n": {"type": "integer"},
        }});
        let definition = json!({"name": "w", "variables_schema": schema, "templates": templates});
        check(read(&definition)?)
    }

    fn told(templates: Value) -> String {
        checked(templates).expect_err("refused").to_string()
    }

    fn template(key: &str, more: Value) -> Value {
        let mut template = json!({"key": key, "title_template": key});
        let members = template.as_object_mut().expect("an object");
        members.extend(more.as_object().expect("an object").clone());
        template
    }

    #[test]
    fn a_graph_gets_an_order_and_an_end() {
        let checked = checked(json!([
            template("last", json!({"depends_on": ["left", "right"]})),
            template("left", json!({"depends_on": ["first"]})),
            template("right", json!({"depends_on": ["first"]})),
            template("first", json!({})),
        ]));
        let templates = checked.expect("valid").templates;
        let rows: Vec<_> = templates
            .iter()
            .map(|it| {
                (
                    it.template.key.as_str(),
                    it.level,
                    it.predecessors,
                    it.successors.clone(),
                )
            })
            .collect();
        assert_eq!(
            rows,
            [
                ("first", 0, 1, vec![1, 2]),
                ("left", 1, 1, vec![3]),
                ("right", 1, 1, vec![3]),
                ("last", 2, 2, vec![4]),
            ]
        );
    }

    #[test]
    fn compensation_waits_for_a_failure_and_may_read_the_failed_task() {
        let undo = json!({"payload_template": {"failed": "{{ tasks.pay.status }}"}});
        let checked = checked(json!([
            template("undo", undo),
            template(
                "pay",
                json!({"when_exhausted": "compensate", "compensate_with": "undo"})
            ),
        ]));
        let templates = checked.expect("valid").templates;
        assert_eq!(templates[0].successors, [2]);
        assert!(templates[1].compensates && templates[1].successors.is_empty());
        assert_eq!(templates[1].reads, [0]);
    }

    #[test]
    fn oversized_version_and_control_characters_in_the_name_are_refused() {
        for (head, told) in [
            (
                json!({"version": i32::MAX}),
                "version must be 1 to 1000000000",
            ),
            (
                json!({"name": "w\u{1b}"}),
                "name must be a single line without control characters",
            ),
        ] {
            let mut definition = json!({"name": "w", "templates": [template("a", json!({}))]});
            let members = definition.as_object_mut().expect("an object");
            members.extend(head.as_object().expect("an object").clone());
            let definition = read(&definition).expect("readable");
            let refused = check(definition).expect_err("refused");
            assert_eq!(refused.to_string(), told);
        }
    }

    #[test]
    fn compensation_cannot_have_a_compensation() {
        let with = |key: &str| json!({"when_exhausted": "compensate", "compensate_with": key});
        let templates = json!([
            template("pay", with("undo")),
            template("undo", with("tell")),
            template("tell", json!({})),
        ]);
        assert_eq!(
            told(templates),
            "templates.pay.compensate_with refers to undo, which is a compensation and cannot \
             have one of its own"
        );
    }

    #[test]
    fn errors_name_the_template_and_location() {
        let one = |more: Value| json!([template("a", json!({})), template("b", more)]);
        for (more, expected) in [
            (
                json!({"depends_on": ["c"]}),
                "templates.b.depends_on refers to an unknown template: c",
            ),
            (
                json!({"depends_on": ["b"]}),
                "templates.b.depends_on must not form a cycle: b",
            ),
            (
                json!({"condition": "variables.name"}),
                "templates.b.condition must evaluate to true or false, not a text",
            ),
            (
                json!({"depends_on": ["a"], "condition": "tasks.a.status"}),
                "templates.b.condition must evaluate to true or false, not a text",
            ),
            (
                json!({"for_each": "variables.n"}),
                "templates.b.for_each must evaluate to a list, not a number",
            ),
            (
                json!({"condition": "tasks.a.result"}),
                "templates.b.condition reads tasks.a, which it does not depend on",
            ),
            (
                json!({"title_template": "{{ variables.nam }}"}),
                "templates.b.title_template uses the variable nam, which variables_schema does \
                 not declare",
            ),
            (
                json!({"payload_template": [{"x": "{{ item }}"}]}),
                "templates.b.payload_template uses item, which is available only with for_each",
            ),
            (
                json!({"title_template": "{{ variables.name"}),
                "templates.b.title_template has a {{ without }} at character 1",
            ),
            (
                json!({"when_unmet": "no"}),
                "templates.b.when_unmet must be skip, skip_cascade or fail",
            ),
            (
                json!({"min_success": 1}),
                "templates.b.min_success applies only with for_each",
            ),
        ] {
            assert_eq!(told(one(more)), expected);
        }
        let twice = json!([template("a", json!({})), template("a", json!({}))]);
        assert_eq!(told(twice), "templates.a.key is used twice");
    }

    #[test]
    fn condition_with_a_dependent_needs_when_unmet() {
        let announce = template("announce", json!({"depends_on": ["publish"]}));
        let publish = template("publish", json!({"condition": "variables.n == 1"}));
        assert_eq!(
            told(json!([announce, publish])),
            "templates.publish.when_unmet must be given, because announce depends on it. Add \
             when_unmet: skip_cascade to skip announce too if the condition is false, or \
             when_unmet: skip to run it anyway"
        );
        checked(json!([publish])).expect("nothing depends on it");
        for rule in ["skip", "skip_cascade", "fail"] {
            let mut publish = publish.clone();
            publish["when_unmet"] = json!(rule);
            checked(json!([announce, publish])).expect(rule);
        }
    }

    #[test]
    fn condition_on_a_result_needs_a_comparison() {
        let asks = |condition: &str| {
            let asks = json!({"depends_on": ["a"], "condition": condition});
            json!([template("a", json!({})), template("b", asks)])
        };
        let checked = checked(asks("tasks.a.result.approved == true"));
        assert_eq!(checked.expect("valid").templates[1].reads, [0]);
        assert_eq!(
            told(asks("tasks.a.result.approved")),
            "templates.b.condition might not evaluate to true or false: use a comparison, such as \
             x == true"
        );
    }

    #[test]
    fn boolean_variable_is_a_condition_only_if_required_or_defaulted() {
        let with = |schema: Value| {
            let templates = [template("a", json!({"condition": "variables.is_new"}))];
            let definition = json!({
                "name": "w", "variables_schema": schema, "templates": templates,
            });
            check(read(&definition).expect("readable")).map(|_| ())
        };
        let flag = json!({"type": "boolean"});
        let required = json!({"properties": {"is_new": flag}, "required": ["is_new"]});
        let has_default = json!({"properties": {"is_new": {"type": "boolean", "default": false}}});
        for schema in [required, has_default] {
            assert_eq!(with(schema), Ok(()));
        }
        assert!(with(json!({"properties": {"is_new": flag}})).is_err());
    }
}
