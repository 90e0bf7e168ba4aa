//! Checks the names in a policy's expressions, and finds the facts that they read.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::Value;

use super::Policy;
use super::verdict::amount_of;
use crate::argument_error::ArgumentError;
use crate::workflow::Work;
use crate::workflow::expression::{self, ExpressionError};

const FACTS: [&str; 9] = [
    "args",
    "tool",
    "agent",
    "customer",
    "task",
    "untrusted",
    "now",
    "results",
    "calls",
];
const TASK_FIELDS: [&str; 3] = ["id", "title", "payload"];

/// The facts that must be loaded for a policy.
#[derive(Debug, Default, PartialEq, Eq, Serialize)]
pub struct Reads {
    pub facts: BTreeSet<String>,
    /// The tools whose results it reads.
    pub results: BTreeSet<String>,
    /// Those of `sum` and `max` that depend on results. Seeing their values requires the right to
    /// read prompts.
    pub private: BTreeSet<&'static str>,
}

/// What one expression reads, directly or through the names of `with`.
#[derive(Default)]
pub(super) struct Uses {
    pub facts: BTreeSet<String>,
    pub results: BTreeSet<String>,
    /// Each name comes after those that it depends on.
    pub names: Vec<String>,
}

impl Policy {
    /// Checks the expressions, and returns the facts that they read.
    ///
    /// # Errors
    /// The first expression with a syntax error, an unknown name or an impossible type.
    pub fn reads(&self) -> Result<Reads, ArgumentError> {
        for (name, text) in &self.with {
            let field = format!("with.{name:.100}");
            let is_name = expression::paths(name).is_ok_and(|paths| paths.iter().eq([name]));
            // Policies could define `calls` before it became a fact.
            let is_fact = FACTS.contains(&name.as_str()) && name != "calls";
            if !is_name || name.contains('.') || is_fact {
                let facts = FACTS.join(", ");
                let problem =
                    format!("must be a name of letters, digits and _, and none of {facts}");
                return Err(ArgumentError::new(field, problem));
            }
            self.uses(&field, text)?;
        }
        let mut reads = Reads::default();
        let mut add = |field: &'static str, text: &str| -> Result<(), ArgumentError> {
            let uses = self.uses(field, text)?;
            if let Some(name @ ("sum" | "max")) = field.strip_prefix("total.") {
                if uses.facts.is_empty() && uses.names.is_empty() {
                    check_constant(field, text)?;
                } else if !uses.results.is_empty() || uses.facts.contains("calls") {
                    reads.private.insert(name);
                }
            }
            reads.facts.extend(uses.facts);
            reads.results.extend(uses.results);
            Ok(())
        };
        if let Some(require) = &self.require {
            add("require", require)?;
            expression::check_precondition(require)
                .map_err(|error| ArgumentError::new("require", error.to_string()))?;
        }
        if let Some(total) = &self.total {
            add("total.sum", &total.sum)?;
            add("total.max", &total.max)?;
            if let Some(per) = &total.per {
                add("total.per", per)?;
            }
        }
        Ok(reads)
    }

    pub(super) fn uses(&self, field: &str, text: &str) -> Result<Uses, ArgumentError> {
        let mut uses = Uses::default();
        self.collect(field, text, &mut Vec::new(), &mut uses)?;
        Ok(uses)
    }

    /// `open` has the names whose expressions are being read.
    fn collect(
        &self,
        field: &str,
        text: &str,
        open: &mut Vec<String>,
        uses: &mut Uses,
    ) -> Result<(), ArgumentError> {
        let invalid = |problem: String| ArgumentError::new(field.to_owned(), problem);
        let paths = expression::strict_paths(text).map_err(|it| invalid(with_hint(&it, text)))?;
        for path in &paths {
            let (root, member) = (&path[0], path.get(1));
            if let Some(text) = self.with.get(root) {
                if open.contains(root) {
                    return Err(invalid("depends on itself".to_owned()));
                }
                if !uses.names.contains(root) {
                    open.push(root.clone());
                    self.collect(&format!("with.{root:.100}"), text, open, uses)?;
                    uses.names.extend(open.pop());
                }
                continue;
            }
            check_fact(root, member.map(String::as_str)).map_err(invalid)?;
            uses.facts.insert(root.clone());
            if root == "results" {
                uses.results.extend(member.cloned());
            }
        }
        Ok(())
    }
}

/// A syntax error, with advice if the text has a common mistake.
fn with_hint(error: &ExpressionError, text: &str) -> String {
    const HINTS: [(&[&str], &str); 5] = [
        (&["{{"], "Write it without {{ and }}"),
        (&["$", "€", "£"], "Write amounts without a currency sign"),
        (&["&&", "||"], "Join conditions with `and` or `or`"),
        (&["“", "”", "‘", "’"], "Use straight quotes"),
        (&[" = "], "Compare with =="),
    ];
    let applies = |(signs, _): &&(&[&str], &str)| signs.iter().any(|it| text.contains(it));
    match HINTS.iter().find(applies) {
        Some((_, hint)) => format!("{error}. {hint}"),
        None => error.to_string(),
    }
}

fn check_fact(root: &str, member: Option<&str>) -> Result<(), String> {
    match (root, member) {
        ("results", None) => {
            Err("must name a tool, as in results.get_order or results['SERVER/TOOL']".to_owned())
        }
        ("task", Some(name)) if !TASK_FIELDS.contains(&name) => Err(format!(
            "reads task.{name:.100}, but a task has only {}",
            TASK_FIELDS.join(", ")
        )),
        ("args" | "results" | "task", _) => Ok(()),
        ("calls", Some(name)) if name.parse::<usize>().is_err() => Err(format!(
            "reads calls.{name:.100}, but calls is a list. Use selectattr('tool', 'eq', NAME)"
        )),
        ("calls", _) => Ok(()),
        _ if !FACTS.contains(&root) => Err(format!(
            "reads the unknown name {root:.100}. The names are {}, and those under `with`",
            FACTS.join(", ")
        )),
        (_, Some(name)) => Err(format!(
            "reads {root}.{name:.100}, but {root} has no fields"
        )),
        (_, None) => Ok(()),
    }
}

fn check_constant(field: &'static str, text: &str) -> Result<(), ArgumentError> {
    let value = expression::strict_value(text, &Value::Null, &Work::of_a_call(&|| ()));
    let amount = value.map_err(|error| error.to_string());
    let amount = amount.and_then(|it| amount_of(&it).map_err(str::to_owned));
    amount
        .map(drop)
        .map_err(|problem| ArgumentError::new(field, problem))
}
