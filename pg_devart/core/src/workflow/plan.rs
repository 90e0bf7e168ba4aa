//! Plans a template whose dependencies have finished: renders its tasks, or says why there are
//! none.

use std::borrow::Cow;

use serde::Deserialize;
use serde_json::{Value, json};

use super::expression;
use super::json_text::{self, Held};
use super::names::Scope;
use super::placeholder;
use super::work::{VISIT, Work};
use crate::argument_error::ArgumentError;
use crate::json::{MAX_TASK_BYTES, check_text};
use crate::template::{self, TemplateError};

const TITLE_MOST_CHARS: usize = 500;
pub(super) const DESCRIPTION_MOST_BYTES: usize = 65_536;
/// The default maximum number of elements in a fan-out.
const DEFAULT_ITEMS: usize = 1_000;
/// The maximum total size of a template's tasks. Their results have the same limit
/// (sql/idempotent/workflows/run_tasks.sql).
const TOGETHER_MOST_BYTES: usize = 16 * 1024 * 1024;

/// The columns of devart.task_templates that planning needs.
#[derive(Debug, Clone, Default, Deserialize)]
pub struct Planning {
    pub title_template: String,
    pub description_template: Option<String>,
    #[serde(default)]
    pub payload_template: Value,
    pub condition: Option<String>,
    pub for_each: Option<String>,
    pub max_items: Option<usize>,
    /// False for some stored versions, in which `default` covers a field of any text.
    #[serde(default)]
    pub strict_for_each: bool,
}

/// The outcome of planning a template.
#[derive(Debug, Clone, PartialEq)]
pub enum Plan {
    /// Its condition is not met.
    Unmet(String),
    /// The template is invalid with these values. A retry would fail in the same way.
    Failed(String),
    /// One task, or one for each element of a fan-out.
    Tasks(Vec<PlannedTask>),
}

/// A task to create.
#[derive(Debug, Clone, PartialEq)]
pub struct PlannedTask {
    /// The element's zero-based index in a fan-out.
    pub index: Option<i32>,
    pub title: String,
    pub description: Option<String>,
    /// JSON text, which takes far less memory than a parsed value.
    pub payload: String,
}

/// Evaluates the condition and renders the tasks. `context` has `variables`, `tasks` and `run`.
pub fn plan(template: &Planning, context: &Value, work: &Work) -> Plan {
    match try_plan(template, context, work) {
        Ok(plan) => plan,
        Err(reason) => Plan::Failed(reason),
    }
}

fn try_plan(template: &Planning, context: &Value, work: &Work) -> Result<Plan, String> {
    if let Some(condition) = &template.condition {
        let holds = expression::condition(condition, context, work);
        if !holds.map_err(|error| format!("condition {error}"))? {
            return Ok(Plan::Unmet(format!("condition is not met: {condition}")));
        }
    }
    let renderer = Renderer::new(template, context, work);
    let Some(for_each) = &template.for_each else {
        return Ok(Plan::Tasks(vec![renderer.render(None, &[])?]));
    };
    let most = template.max_items.unwrap_or(DEFAULT_ITEMS);
    let items = expression::list(for_each, context, most, template.strict_for_each, work);
    let items = items.map_err(|error| format!("for_each {error}"))?;
    Ok(Plan::Tasks(renderer.render_each(&items)?))
}

/// Renders a template's tasks, within the limit on their total size.
struct Renderer<'r> {
    template: &'r Planning,
    context: &'r Value,
    work: &'r Work<'r>,
    /// The size in bytes of the template text that is read for each task.
    length: usize,
}

impl<'r> Renderer<'r> {
    fn new(template: &'r Planning, context: &'r Value, work: &'r Work<'r>) -> Self {
        let description = template.description_template.as_deref().unwrap_or_default();
        let payload = template.payload_template.to_string();
        Renderer {
            template,
            context,
            work,
            length: template.title_template.len() + description.len() + payload.len(),
        }
    }

    fn render_each(&self, items: &[Cow<Value>]) -> Result<Vec<PlannedTask>, String> {
        let earlier = self.context["tasks"].as_object().into_iter().flatten();
        let texts = earlier.filter_map(|(_, task)| task["result"].as_str());
        let decode = |text: &'r str| {
            self.spend(text.len())
                .map(|()| (text, json_text::decode(text)))
        };
        let decoded = texts.map(decode).collect::<Result<Vec<_>, _>>()?;
        let mut left = TOGETHER_MOST_BYTES;
        let mut tasks = Vec::with_capacity(items.len());
        for item in items.iter().enumerate() {
            let task = self.render(Some(item), &decoded)?;
            let description = task.description.as_ref().map_or(0, String::len);
            let bytes = task.title.len() + description + task.payload.len();
            left = left
                .checked_sub(bytes)
                .ok_or("for_each produces more than 16 MiB of tasks")?;
            tasks.push(task);
        }
        Ok(tasks)
    }

    fn render(
        &self,
        item: Option<(usize, &Cow<Value>)>,
        decoded: &[(&str, Held)],
    ) -> Result<PlannedTask, String> {
        let template = self.template;
        self.spend(VISIT + self.length)?;
        let index = item.map(|(index, _)| json!(index));
        let scope = Scope {
            context: self.context,
            element: index.as_ref().zip(item.map(|(_, item)| &**item)),
            decoded,
        };
        let look_up = |text: &str| placeholder::value(text, scope, self.work);
        let told = |part: &str, error: TemplateError| {
            format!("{part} {}", ArgumentError::from(error).problem)
        };
        let text = |part, text| {
            let text = template::render_with(text, &look_up).map_err(|error| told(part, error))?;
            self.spend(text.len())?;
            Ok::<String, String>(text)
        };
        let title = text("title_template", &template.title_template)?;
        let description = template.description_template.as_deref();
        let description = description
            .map(|it| text("description_template", it))
            .transpose()?;
        if description
            .as_ref()
            .is_some_and(|it| it.len() > DESCRIPTION_MOST_BYTES)
        {
            return Err("description_template produces more than 64 KiB".to_owned());
        }
        let payload = template::render_json(&template.payload_template, &look_up)
            .map_err(|error| told("payload_template", error))?
            .to_string();
        // Charged twice: for building the payload and for serializing it.
        self.spend(2 * payload.len())?;
        check_text(&payload, MAX_TASK_BYTES).map_err(|problem| format!("payload {problem}"))?;
        Ok(PlannedTask {
            index: item.map(|(index, _)| index as i32),
            title: title_of(&title),
            description,
            payload,
        })
    }

    fn spend(&self, bytes: usize) -> Result<(), String> {
        let spent = self.work.spend(bytes);
        spent.map_err(|_| "is too expensive to render".to_owned())
    }
}

/// Titles are only for display, so a long one is truncated instead of rejected.
fn title_of(text: &str) -> String {
    let text = text.trim();
    match text.chars().count() {
        0 => "(no title)".to_owned(),
        1..=TITLE_MOST_CHARS => text.to_owned(),
        _ => text
            .chars()
            .take(TITLE_MOST_CHARS - 1)
            .chain(['…'])
            .collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn context() -> Value {
        json!({
            "variables": {"name": "x", "files": ["a", "b"], "n": 3, "long": "y".repeat(600)},
            "tasks": {
                "left": {"status": "SKIPPED", "result": null},
                "right": {"status": "DONE", "result": {"n": 1}},
            },
        })
    }

    fn planning(title: &str) -> Planning {
        Planning {
            title_template: title.to_owned(),
            payload_template: json!({}),
            ..Planning::default()
        }
    }

    fn plan(template: &Planning, context: &Value) -> Plan {
        super::plan(template, context, &Work::of_a_call(&|| ()))
    }

    fn payload(task: &PlannedTask) -> Value {
        serde_json::from_str(&task.payload).expect("JSON")
    }

    fn tasks(template: &Planning) -> Vec<PlannedTask> {
        match plan(template, &context()) {
            Plan::Tasks(tasks) => tasks,
            other => panic!("no tasks: {other:?}"),
        }
    }

    #[test]
    fn a_template_becomes_a_task() {
        let mut template = planning("Look at {{ variables.name }}");
        template.payload_template = json!({"n": "{{ tasks.right.result.n }}"});
        let task = &tasks(&template)[0];
        assert_eq!(task.title, "Look at x");
        assert_eq!(payload(task), json!({"n": 1}));
    }

    #[test]
    fn a_list_becomes_a_task_for_each_element() {
        let mut template = planning("{{ index }}: {{ item }}");
        template.for_each = Some("variables.files".to_owned());
        let tasks = tasks(&template);
        let titles: Vec<&str> = tasks.iter().map(|task| task.title.as_str()).collect();
        assert_eq!(titles, ["0: a", "1: b"]);
        assert_eq!(tasks[1].index, Some(1));
        template.for_each = Some("[]".to_owned());
        assert_eq!(plan(&template, &context()), Plan::Tasks(vec![]));
    }

    #[test]
    fn unmet_condition_is_named() {
        let mut template = planning("t");
        template.condition = Some("variables.n > 5".to_owned());
        let reason = "condition is not met: variables.n > 5".to_owned();
        assert_eq!(plan(&template, &context()), Plan::Unmet(reason));
    }

    #[test]
    fn invalid_template_fails_planning_with_a_reason() {
        let told = |template: &Planning| match plan(template, &context()) {
            Plan::Failed(reason) => reason,
            other => panic!("no failure: {other:?}"),
        };
        let mut template = planning("{{ tasks.right.result.m }}");
        assert_eq!(
            told(&template),
            "title_template has an unknown variable: tasks.right.result.m"
        );
        template.for_each = Some("variables.n".to_owned());
        assert_eq!(
            told(&template),
            "for_each must evaluate to a list, not a number"
        );
        template.for_each = Some("variables.files".to_owned());
        template.max_items = Some(1);
        assert_eq!(
            told(&template),
            "for_each produces 2 elements, but max_items is 1"
        );
    }

    #[test]
    fn result_fields_of_a_skipped_task_are_null() {
        let mut template = planning("t");
        template.payload_template = json!({"left": "{{ tasks.left.result.deep.er }}"});
        assert_eq!(payload(&tasks(&template)[0]), json!({"left": null}));
    }

    #[test]
    fn for_each_over_null_fails_unless_it_has_a_default() {
        let mut context = context();
        context["tasks"]["right"]["result"]["none"] = Value::Null;
        let mut template = planning("t");
        for text in [
            "tasks.left.result.files",
            "tasks.right.result.none",
            "variables.none",
        ] {
            template.for_each = Some(text.to_owned());
            let reason = "for_each must evaluate to a list, not null".to_owned();
            assert_eq!(plan(&template, &context), Plan::Failed(reason));
            template.for_each = Some(format!("{text} | default([])"));
            assert_eq!(plan(&template, &context), Plan::Tasks(vec![]));
        }
    }

    /// The titles of a fan-out after a task with this result.
    fn titles_after(result: Value, for_each: &str, title: &str) -> Result<Vec<String>, Plan> {
        let mut template = planning(title);
        template.for_each = Some(for_each.to_owned());
        template.strict_for_each = true;
        match plan(&template, &json!({"tasks": {"a": {"result": result}}})) {
            Plan::Tasks(tasks) => Ok(tasks.into_iter().map(|task| task.title).collect()),
            other => Err(other),
        }
    }

    #[test]
    fn a_field_of_text_that_holds_json_is_read() {
        let text = r#" {"files": ["a.py"], "base-ref": "main"}"#;
        for (result, for_each, title, expected) in [
            (
                json!(text),
                "tasks.a.result.files | default([])",
                "{{ item }}",
                "a.py",
            ),
            (
                json!(text),
                "tasks.a.result.other | default([1])",
                "{{ item }}",
                "1",
            ),
            (json!(text), "[1]", "{{ tasks.a.result.base-ref }}", "main"),
            (json!(text), "[1]", "{{ tasks.a.result }}", text.trim()),
            (
                json!([text]),
                "tasks.a.result",
                "{{ item.files[0] }}",
                "a.py",
            ),
            (
                json!([text, null]),
                "tasks.a.result | map(attribute='files') | flatten",
                "{{ item }}",
                "a.py",
            ),
            (json!("[[1], [2]]"), "tasks.a.result[-1]", "{{ item }}", "2"),
            (
                json!("prose"),
                "tasks.a.result | split",
                "{{ item.name | default(item) }}",
                "prose",
            ),
        ] {
            let titles = titles_after(result, for_each, title);
            assert_eq!(titles, Ok(vec![expected.to_owned()]), "{for_each}: {title}");
        }
    }

    #[test]
    fn every_kind_of_expression_reads_json_in_a_code_fence() {
        let json = r#"{"ok": true, "files": ["a.py"], "note": "Use ``` for code"}"#;
        let holds = |text: &str| {
            let context = json!({"tasks": {"a": {"result": text}}});
            let condition = "tasks.a.result.ok | default(false)";
            expression::condition(condition, &context, &Work::of_a_call(&|| ()))
        };
        for text in [
            "Here it is:\n\n```json\n#\n```\nAnything else?",
            "```sh\nls\n```\r\nSo:\r\n````\r\n#\r\n````\r\n",
            "The verdict: ```JSON #```",
            "The verdict: ```json #```.",
            "I ran ```echo \"\\\"\"```, so:\n```json\n#\n``` Anything else?",
            "```A 5\" disk```\n```json #``` is the verdict.",
            "```json\n#\n```\nAgain:\n```json\n#\n```",
        ] {
            let text = text.replace('#', json);
            assert_eq!(holds(&text), Ok(true), "{text}");
            let title = "{{ item }} {{ tasks.a.result.ok }}";
            let titles = titles_after(json!(text), "tasks.a.result.files", title);
            assert_eq!(titles, Ok(vec!["a.py true".to_owned()]), "{text}");
        }
        assert_eq!(holds(&format!("```python\n{json}\n```")), Ok(false));
        let two = holds(&format!("```\n{{}}\n```\n```\n{json}\n```"));
        assert_eq!(two, Err(expression::ExpressionError::SeveralFences));
    }

    #[test]
    fn a_field_of_other_text_fails_a_fan_out_despite_a_default() {
        let reason = "for_each reads a field of text that is not a JSON object or list";
        for for_each in [
            "tasks.a.result.files | default([])",
            "[1] if tasks.a.result.files is defined else []",
            "[tasks.a.result] | map(attribute='files', default=[]) | flatten",
        ] {
            for text in [
                "",
                "Sorry.",
                "7",
                r#"{"files": ["a"#,
                r#"{"files": ["\u0000"]}"#,
            ] {
                let titles = titles_after(json!(text), for_each, "t");
                assert_eq!(titles, Err(Plan::Failed(reason.to_owned())), "{text}");
            }
            assert_eq!(titles_after(Value::Null, for_each, "t"), Ok(vec![]));
        }
    }

    #[test]
    fn every_task_of_a_fan_out_can_read_a_large_text() {
        let result = json!({"files": vec!["x".repeat(100); 1_000]}).to_string();
        let title = "{{ tasks.a.result.files[index] }}";
        let titles = titles_after(json!(result), "tasks.a.result.files", title);
        assert_eq!(titles.map(|it| it.len()), Ok(1_000));
    }

    #[test]
    fn total_size_of_planned_tasks_is_bounded() {
        let text = "x".repeat(190_000);
        let context = json!({"tasks": {"plan": {
            "status": "DONE", "result": {"l": vec![0; 10_000], "text": text},
        }}});
        let in_each = "{{ tasks.plan.result.text }}";
        let mut template = planning("t");
        template.for_each = Some("tasks.plan.result.l".to_owned());
        template.max_items = Some(10_000);
        let too_large = "more than 16 MiB of tasks";
        for (title, description, payload, cause) in [
            ("t", None, json!({"text": in_each}), too_large),
            ("t", Some("y".repeat(60_000)), json!({}), too_large),
            (in_each, None, json!({}), "too expensive to render"),
        ] {
            template.title_template = title.to_owned();
            template.description_template = description;
            template.payload_template = payload;
            let Plan::Failed(reason) = plan(&template, &context) else {
                panic!("the plan did not fail with: {cause}");
            };
            assert!(reason.contains(cause), "{reason}");
        }
    }

    #[test]
    fn a_long_title_is_cut() {
        let title = &tasks(&planning("{{ variables.long }}"))[0].title;
        assert_eq!(title.chars().count(), 500);
        assert!(title.ends_with('…'));
    }
}
