//! Evaluates a policy for one call.

use std::collections::{BTreeMap, BTreeSet};

use rust_decimal::Decimal;
use serde::Serialize;
use serde_json::{Number, Value};
use sha2::{Digest, Sha256};

use super::definition::Total;
use super::{Action, Facts, Policy};
use crate::workflow::Work;
use crate::workflow::expression::{self, ExpressionError};

/// The exclusive upper bound of an amount.
const AMOUNT_END: i64 = 1_000_000_000_000_000_000;
/// The length at which a value of `per` is cut for display.
const MAX_LABEL_CHARS: usize = 200;
const MAX_VALUE_CHARS: usize = 2_000;

/// The outcome of a policy, apart from the current count of its total. Amounts are decimal text.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Verdict {
    pub action: Action,
    pub version: String,
    /// Why the policy does not hold. It quotes the policy, but no value of the call.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Which of `require` and `total` the reason is about.
    pub parts: BTreeSet<&'static str>,
    /// The policy holds on the whole record, but not on the calls that the attempt has reached.
    pub is_premature: bool,
    /// The values of `with` as JSON text, if they were requested.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub values: Option<BTreeMap<String, String>>,
    /// Whether an expression failed.
    pub is_error: bool,
    /// Missing if the policy has no total, or the call cannot be counted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<Count>,
}

/// What a call adds to a total.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Count {
    pub amount: String,
    /// Missing if it could not be evaluated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max: Option<String>,
    /// The value of `per` for display. Missing for a total of the whole project.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub per: Option<String>,
    /// The first half of the SHA-256 of the whole value, in hex.
    pub digest: String,
    /// The call's customer, if the value is that customer or a list that contains it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub customer: Option<String>,
}

impl Policy {
    /// Evaluates the policy. The total is evaluated even if `require` is false, because an approved
    /// call is counted.
    pub fn judge(&self, facts: &mut Facts, work: &Work) -> Verdict {
        let mut evaluation = Evaluation {
            policy: self,
            facts,
            work,
            evaluated: Vec::new(),
        };
        let (mut reasons, mut failure) = (Vec::new(), None);
        if let Some(require) = &self.require {
            match evaluation.condition(require) {
                Ok(true) => (),
                Ok(false) => reasons.push(format!("The condition is not met: {require:.200}.")),
                Err(problem) => {
                    reasons.push(format!("The condition cannot be checked: {problem}."));
                    failure = Some(problem);
                }
            }
        }
        let mut parts = BTreeSet::from_iter((!reasons.is_empty()).then_some("require"));
        let count = self.total.as_ref().and_then(|total| {
            let (count, problem) = evaluation.total(total);
            parts.extend(problem.is_some().then_some("total"));
            if let Some(problem) = problem.filter(|it| Some(it) != failure.as_ref()) {
                reasons.push(format!("The total cannot be checked: {problem}."));
                failure = Some(problem);
            }
            count
        });
        // A policy that an earlier release stored can be invalid in a name that it does not use.
        let mut unused = self
            .with
            .iter()
            .filter(|(it, _)| !evaluation.evaluated.contains(it));
        if failure.is_none()
            && let Some(error) = unused.find_map(|(name, text)| self.uses(name, text).err())
        {
            reasons.push(format!("The policy is invalid: {error}."));
            failure = Some(error.to_string());
        }
        let is_error = failure.is_some();
        evaluation.forget_names();
        Verdict {
            action: self.action,
            version: self.version.clone(),
            reason: (!reasons.is_empty()).then(|| storable(&reasons.join(" "))),
            parts,
            is_premature: false,
            values: None,
            is_error,
            count,
        }
    }

    /// The values of `with`, for an approver. A name without a value is null.
    pub(super) fn values(&self, facts: &mut Facts, work: &Work) -> BTreeMap<String, String> {
        let mut evaluation = Evaluation {
            policy: self,
            facts,
            work,
            evaluated: Vec::new(),
        };
        let shown = |name: &String| {
            let text = evaluation.value(name, name).unwrap_or_default().to_string();
            (name.clone(), format!("{text:.MAX_VALUE_CHARS$}"))
        };
        let values = self.with.keys().map(shown).collect();
        evaluation.forget_names();
        values
    }
}

struct Evaluation<'e> {
    policy: &'e Policy,
    facts: &'e mut Facts,
    work: &'e Work<'e>,
    /// The names of `with` that have been evaluated. Those that are not null are in the context.
    evaluated: Vec<String>,
}

impl Evaluation<'_> {
    fn condition(&mut self, text: &str) -> Result<bool, String> {
        let value = self.value("require", text)?;
        let problem = || "require must evaluate to true or false".to_owned();
        value.as_bool().ok_or_else(problem)
    }

    /// Returns the count, and the problem if a field failed.
    fn total(&mut self, total: &Total) -> (Option<Count>, Option<String>) {
        match (self.count(total), self.amount("max", &total.max)) {
            (Err(problem), _) => (None, Some(problem)),
            (Ok(count), Err(problem)) => (Some(count), Some(problem)),
            (Ok(count), Ok(max)) => (
                Some(Count {
                    max: Some(max),
                    ..count
                }),
                None,
            ),
        }
    }

    fn count(&mut self, total: &Total) -> Result<Count, String> {
        let amount = self.amount("sum", &total.sum)?;
        let per = total.per.as_ref().map(|text| self.value("per", text));
        let per = per.transpose()?;
        let is_null = |value: &Value| value.is_null();
        if per.as_ref().is_some_and(|per| has(per, is_null)) {
            return Err("per is null".to_owned());
        }
        let customer = self.facts.context["customer"].as_str();
        let is_customer = |value: &Value| Some(text_of(value).as_str()) == customer;
        let is_of_customer = per.as_ref().is_some_and(|per| has(per, is_customer));
        let text = per.as_ref().map(text_of);
        Ok(Count {
            amount,
            max: None,
            digest: hex::encode(&Sha256::digest(text.as_deref().unwrap_or_default())[..16]),
            per: text.map(|text| storable(&format!("{text:.MAX_LABEL_CHARS$}"))),
            customer: customer.filter(|_| is_of_customer).map(str::to_owned),
        })
    }

    fn amount(&mut self, field: &str, text: &str) -> Result<String, String> {
        let value = self.value(field, text)?;
        amount_of(&value).map_err(|problem| format!("{field} {problem}"))
    }

    /// Evaluates a field, after the names of `with` that it needs.
    fn value(&mut self, field: &str, text: &str) -> Result<Value, String> {
        let policy = self.policy;
        let uses = policy.uses(field, text).map_err(|it| it.to_string())?;
        let prepared = self.facts.prepare(&uses);
        prepared.map_err(|problem| format!("{field} {problem}"))?;
        for name in uses.names {
            if !self.evaluated.contains(&name) {
                let text = &policy.with[&name];
                match expression::strict_value(text, &self.facts.context, self.work) {
                    Ok(Value::Null) | Err(ExpressionError::NoValue) => (),
                    Ok(value) => self.facts.context[&name] = value,
                    Err(error) => return Err(self.describe(&name, text, &error)),
                }
                self.evaluated.push(name);
            }
        }
        let value = expression::strict_value(text, &self.facts.context, self.work);
        value.map_err(|error| self.describe(field, text, &error))
    }

    fn describe(&self, field: &str, text: &str, error: &ExpressionError) -> String {
        let is_missing = matches!(
            error,
            ExpressionError::Missing | ExpressionError::MissingArgument
        );
        match self.undefined_path(text).filter(|_| is_missing) {
            Some(name) if self.evaluated.contains(&name) => {
                format!("no {name:.100} was found")
            }
            Some(path) => format!("there is no {path:.100}"),
            None => format!("{field} {error}"),
        }
    }

    /// The start of the first path in the expression that leads to no value.
    fn undefined_path(&self, text: &str) -> Option<String> {
        let paths = expression::strict_paths(text).ok()?;
        paths.iter().find_map(|path| {
            let mut value = Some(&self.facts.context);
            let length = path.iter().position(|name| {
                value = value.and_then(|it| crate::template::step(it, name));
                value.is_none()
            })?;
            Some(path[..=length].join("."))
        })
    }

    /// Removes this policy's names from the facts, which the next policy shares.
    fn forget_names(self) {
        if let Some(context) = self.facts.context.as_object_mut() {
            context.retain(|name, _| !self.evaluated.contains(name));
        }
    }
}

/// An exact amount, from a number or from a number as text.
pub(super) fn amount_of(value: &Value) -> Result<String, &'static str> {
    let number = match value {
        Value::Number(number) => Some(number.clone()),
        Value::String(text) => text.trim().parse().ok(),
        _ => None,
    };
    let amount = decimal(&number.ok_or("must be a number")?);
    match amount.filter(|it| *it < Decimal::from(AMOUNT_END)) {
        Some(amount) if amount < Decimal::ZERO => Err("must not be negative"),
        Some(amount) => Ok(amount.to_string()),
        None => Err("is too large or has too many digits"),
    }
}

fn decimal(number: &Number) -> Option<Decimal> {
    let text = number.to_string();
    let exact = match text.split_once(['e', 'E']) {
        // from_scientific would round a longer mantissa.
        Some((mantissa, _)) if mantissa.len() <= 28 => Decimal::from_scientific(&text),
        _ => Decimal::from_str_exact(&text),
    };
    Some(exact.ok()?.normalize())
}

/// Whether the value, or an element of it if it is a list, passes a test.
fn has(value: &Value, test: impl Fn(&Value) -> bool) -> bool {
    match value {
        Value::Array(elements) => elements.iter().any(test),
        _ => test(value),
    }
}

/// The text that identifies a count. `7001`, `7001.0` and `"7001"` share one.
fn text_of(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Number(number) => decimal(number).map_or(number.to_string(), |it| it.to_string()),
        Value::Array(elements) => Value::from_iter(elements.iter().map(text_of)).to_string(),
        _ => value.to_string(),
    }
}

/// Postgres cannot store the null character.
fn storable(text: &str) -> String {
    text.replace('\0', "\u{fffd}")
}
