//! The values that a policy's expressions read, from the recorded text of calls.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use super::Call;
use super::reads::Uses;
use crate::json;

/// The facts of one call.
#[derive(Debug, Clone)]
pub struct Facts {
    pub(super) context: Value,
    /// Why the arguments could not be loaded.
    arguments_problem: Option<String>,
    /// Why a tool's results could not be loaded, by tool.
    result_problems: BTreeMap<String, String>,
    calls_problem: Option<String>,
    /// The results that a server sent as `{"result": VALUE}`: their tool, and their index.
    pub(super) unwrapped: Vec<(String, usize)>,
}

impl Facts {
    /// `plain` has the facts other than `args`, `results` and `calls`.
    pub fn new(mut plain: Map<String, Value>) -> Self {
        plain.insert("results".to_owned(), Value::Object(Map::new()));
        plain.insert("calls".to_owned(), Value::Array(Vec::new()));
        Facts {
            context: Value::Object(plain),
            arguments_problem: None,
            result_problems: BTreeMap::new(),
            calls_problem: None,
            unwrapped: Vec::new(),
        }
    }

    /// Sets `args` from the call's JSON text.
    pub fn set_arguments(&mut self, text: &str) {
        match parse(text) {
            Ok(arguments) => self.context["args"] = arguments,
            Err(problem) => {
                self.arguments_problem =
                    Some(format!("cannot read the arguments, which {problem}"));
            }
        }
    }

    /// Appends a recorded result to the tool's list. `None` means that the tool's results were too
    /// large to load.
    pub fn add_result(&mut self, tool: &str, text: Option<&str>) {
        let read = text.map_or(Err("are too large".to_owned()), |it| read_result(tool, it));
        let (value, was_wrapped) = match read {
            Ok(read) => read,
            Err(problem) => {
                let problem = format!("cannot read the results of {tool}, which {problem}");
                self.result_problems.insert(tool.to_owned(), problem);
                return;
            }
        };
        let index = push(&mut self.context["results"][tool], value);
        if was_wrapped {
            self.unwrapped.push((tool.to_owned(), index));
        }
    }

    /// Appends an earlier call to `calls`, and to `results` if it succeeded.
    pub(super) fn add_call(&mut self, call: &Call) {
        let has_result = call.outcome == "succeeded";
        if has_result {
            self.add_result(call.tool, call.result);
        }
        let Some(Ok(mut entry @ Value::Object(_))) = call.details.map(parse) else {
            let problem = || "cannot read calls, whose arguments are too large".to_owned();
            self.calls_problem.get_or_insert_with(problem);
            return;
        };
        let results = self.context["results"][call.tool].as_array();
        let result = results.and_then(|it| it.last()).filter(|_| has_result);
        if let Some(result) = result {
            entry["result"] = result.clone();
        }
        (entry["tool"], entry["outcome"]) = (call.tool.into(), call.outcome.into());
        push(&mut self.context["calls"], entry);
    }

    /// Checks that the facts of an expression were loaded. A tool without results gets an empty
    /// list.
    pub(super) fn prepare(&mut self, uses: &Uses) -> Result<(), String> {
        if let Some(problem) = &self.arguments_problem
            && uses.facts.contains("args")
        {
            return Err(problem.clone());
        }
        if let Some(problem) = self
            .calls_problem
            .iter()
            .chain(self.result_problems.values())
            .next()
            && uses.facts.contains("calls")
        {
            return Err(problem.clone());
        }
        for tool in &uses.results {
            if let Some(problem) = self.result_problems.get(tool) {
                return Err(problem.clone());
            }
            let results = &mut self.context["results"][tool];
            if results.is_null() {
                *results = Value::Array(Vec::new());
            }
        }
        Ok(())
    }
}

/// A recorded result as expressions see it. `tool` has a slash if it is a tool server's, whose
/// result is in MCP's format.
///
/// # Errors
/// When the text exceeds a limit of [`json`]. The message follows "which".
pub fn result_value(tool: &str, text: &str) -> Result<Value, String> {
    read_result(tool, text).map(|(value, _)| value)
}

/// Also returns whether the value was in a wrapper that some stored policies read.
fn read_result(tool: &str, text: &str) -> Result<(Value, bool), String> {
    let mut result = parse(text)?;
    if !tool.contains('/') {
        return Ok((decoded(result), false));
    }
    if let Some(structured) = result
        .get_mut("structuredContent")
        .filter(|it| !it.is_null())
    {
        // MCP's Python SDK wraps a value that need not be an object in {"result": VALUE}.
        let is_wrapper = structured.as_object().is_some_and(|it| it.len() == 1);
        let Some(value) = structured.get_mut("result").filter(|_| is_wrapper) else {
            return Ok((structured.take(), false));
        };
        let container = value.as_str().and_then(json::container_in);
        return Ok(container.map_or_else(|| (value.take(), true), |it| (it, false)));
    }
    let blocks = result["content"].as_array().into_iter().flatten();
    let texts = blocks.filter_map(|block| block.get("text"));
    let mut values: Vec<Value> = texts.cloned().map(decoded).collect();
    Ok(match values.len() {
        1 => (values.remove(0), false),
        _ => (Value::Array(values), false),
    })
}

/// Appends to a list that may not exist yet, and returns the element's index.
fn push(list: &mut Value, value: Value) -> usize {
    let Value::Array(elements) = list else {
        *list = Value::Array(vec![value]);
        return 0;
    };
    elements.push(value);
    elements.len() - 1
}

fn decoded(value: Value) -> Value {
    value.as_str().and_then(json::container_in).unwrap_or(value)
}

fn parse(text: &str) -> Result<Value, String> {
    json::check_text(text, usize::MAX).map_err(|problem| problem.to_string())?;
    serde_json::from_str(text).map_err(|_| "must be valid JSON".to_owned())
}
