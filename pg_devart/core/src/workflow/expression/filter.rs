//! Filters, as in `items | map(attribute='result') | sum`. They follow Jinja, within the limits of
//! `Work`. Null counts as an empty list, and sums skip it.

use std::cmp::Ordering;
use std::collections::HashSet;

use rust_decimal::RoundingStrategy;
use serde_json::{Number, Value};

use super::super::work::VISIT;
use super::evaluation::{Arguments, Evaluation, Given};
use super::operand::{Operand, text};
use super::{ExpressionError, date, equality, number, strict, test};

pub const NAMES: &[&str] = &[
    "default",
    "d",
    "length",
    "count",
    "list",
    "first",
    "last",
    "reverse",
    "sort",
    "unique",
    "flatten",
    "sum",
    "min",
    "max",
    "join",
    "map",
    "select",
    "reject",
    "selectattr",
    "rejectattr",
    "batch",
    "items",
    "lower",
    "upper",
    "trim",
    "replace",
    "split",
    "string",
    "bool",
    "int",
    "float",
    "abs",
    "round",
    "attr",
    "chain",
    "days_until",
];

type List<'c> = Vec<Operand<'c>>;

pub fn apply<'c>(
    scope: &Evaluation<'c>,
    name: &str,
    value: Operand<'c>,
    mut arguments: Arguments<'c>,
) -> Given<'c> {
    let work = scope.work;
    work.spend(VISIT)?;
    if scope.is_strict {
        strict::check_input(name, &value)?;
    }
    Ok(match name {
        "default" | "d" => {
            let otherwise = arguments
                .take(0, "default_value")
                .unwrap_or_else(|| text(""));
            let also_empty = arguments.take(1, "boolean").is_some_and(|it| it.is_true());
            match value.is_null() || (also_empty && !value.is_true()) {
                true => otherwise,
                false => value,
            }
        }
        "length" | "count" => {
            let kind = value.kind();
            let length = value.length(work)?;
            let no_length = || ExpressionError::Fails(format!("{kind} has no length"));
            Value::from(length.ok_or_else(no_length)?).into()
        }
        "attr" => {
            let name = arguments.require(0, "name")?.into_text(work)?;
            scope
                .member(&value, &name)?
                .ok_or(ExpressionError::Missing)?
        }
        "lower" | "upper" | "trim" | "replace" | "split" | "string" => {
            of_text(scope, name, value.into_text(work)?, arguments)?
        }
        "bool" => Value::from(value.is_true()).into(),
        "int" | "float" | "abs" | "round" => of_number(scope, name, value, arguments)?,
        "days_until" => match arguments.require(0, "date")? {
            date if date.is_null() || value.is_null() => scope.no_value()?,
            date => date::days_between(&value, &date)?,
        },
        _ => of_list(scope, name, value, arguments)?,
    })
}

fn of_text<'c>(
    scope: &Evaluation<'c>,
    name: &str,
    value: String,
    mut arguments: Arguments<'c>,
) -> Given<'c> {
    let work = scope.work;
    work.spend(value.len())?;
    let mut argument = |place, name| -> Result<String, ExpressionError> {
        Ok(arguments.require(place, name)?.into_text(work)?)
    };
    Ok(match name {
        "lower" => text(value.to_lowercase()),
        "upper" => text(value.to_uppercase()),
        "trim" => text(value.trim()),
        "replace" => {
            let (old, new) = (argument(0, "old")?, argument(1, "new")?);
            work.spend(value.matches(&old).count().saturating_mul(new.len()))?;
            text(value.replace(&old, &new))
        }
        "split" => {
            let parts: Vec<&str> = match argument(0, "separator") {
                Ok(separator) if !separator.is_empty() => value.split(&separator).collect(),
                Ok(_) => return valid(None, "the separator is empty"),
                Err(_) => value.split_whitespace().collect(),
            };
            work.spend(VISIT * parts.len())?;
            Operand::List(parts.into_iter().map(text).collect())
        }
        _ => text(value),
    })
}

/// Applies a numeric filter. A string is parsed as a number.
fn of_number<'c>(
    scope: &Evaluation<'c>,
    name: &str,
    value: Operand<'c>,
    mut arguments: Arguments<'c>,
) -> Given<'c> {
    if value.is_null() {
        return Ok(Operand::NULL);
    }
    let kind = value.kind();
    let named = || value.text()?.trim().parse().ok();
    let number: Option<Number> = value.number().cloned().or_else(named);
    let number = number.filter(|it| it.as_f64().is_some()).ok_or_else(|| {
        ExpressionError::Fails(format!("{kind} is not a number: {name} needs one"))
    })?;
    let result = match name {
        "int" => number::round(&number, 0, RoundingStrategy::ToZero),
        "abs" => number.to_string().trim_start_matches('-').parse().ok(),
        "round" => {
            let digits = arguments.take(0, "precision");
            let digits = digits.map_or(Some(0), |it| it.number()?.as_u64());
            let digits = valid(digits, "precision must be a whole number, and not negative")?;
            let method = arguments.take(1, "method");
            let strategy = match method.as_ref().map_or(Some("common"), Operand::text) {
                Some("ceil") => RoundingStrategy::ToPositiveInfinity,
                Some("floor") => RoundingStrategy::ToNegativeInfinity,
                Some("common") => RoundingStrategy::MidpointAwayFromZero,
                _ => return valid(None, "method must be common, ceil or floor"),
            };
            number::round(&number, u32::try_from(digits).unwrap_or(28), strategy)
        }
        _ => Some(number),
    };
    scope.work.spend(VISIT)?;
    Ok(Value::Number(result.ok_or(ExpressionError::NoNumber)?).into())
}

fn of_list<'c>(
    scope: &Evaluation<'c>,
    name: &str,
    value: Operand<'c>,
    mut arguments: Arguments<'c>,
) -> Given<'c> {
    let work = scope.work;
    if let ("items", Some(Value::Object(members))) = (name, value.json()) {
        work.spend(2 * VISIT * members.len())?;
        let names: Vec<String> = members.keys().cloned().collect();
        let pair = |name: String| -> Given<'c> {
            let member = value.member(&name, work)?.unwrap_or(Operand::NULL);
            Ok(Operand::List(vec![text(name), member]))
        };
        return Ok(Operand::List(
            names.into_iter().map(pair).collect::<Result<_, _>>()?,
        ));
    }
    let mut items = value.elements(work)?;
    Ok(match name {
        "first" => items
            .into_iter()
            .next()
            .map_or_else(|| scope.no_value(), Ok)?,
        "last" => items.pop().map_or_else(|| scope.no_value(), Ok)?,
        "reverse" => {
            items.reverse();
            Operand::List(items)
        }
        "sort" => {
            let is_reverse = option(scope, &mut arguments, 0, "reverse")?.unwrap_or(false);
            let keys = keys(scope, &items, &mut arguments, 2, 1)?;
            Operand::List(sorted(scope, items, keys, is_reverse)?)
        }
        "unique" => {
            let keys = keys(scope, &items, &mut arguments, 1, 0)?;
            unique(scope, items, keys)?
        }
        "flatten" => flat(scope, Vec::new(), items)?,
        "chain" => {
            items.extend(arguments.require(0, "other")?.elements(work)?);
            Operand::List(items)
        }
        "sum" => {
            let items = read_each(scope, items, arguments.take(0, "attribute"))?;
            match arguments.take(1, "start") {
                Some(start) if start.is_list() => {
                    if scope.is_strict && !items.iter().all(Operand::is_list) {
                        return Err(ExpressionError::Fails(
                            "sum can add only lists to a list".to_owned(),
                        ));
                    }
                    flat(scope, start.elements(work)?, items)?
                }
                start => sum(scope, start.unwrap_or_else(|| Value::from(0).into()), items)?,
            }
        }
        "min" | "max" => {
            let keys = keys(scope, &items, &mut arguments, 0, 1)?;
            let mut sorted = sorted(scope, items, keys, name == "max")?.into_iter();
            let found = sorted.find(|item| !item.is_null());
            found.map_or_else(|| scope.no_value(), Ok)?
        }
        "join" => {
            let between = arguments.take(0, "separator").unwrap_or_else(|| text(""));
            let between = between.into_text(work)?;
            let items = read_each(scope, items, arguments.take(1, "attribute"))?;
            let texts = items.into_iter().map(|item| item.into_text(work));
            let texts = texts.collect::<Result<Vec<String>, _>>()?;
            let length: usize = texts.iter().map(|text| text.len() + between.len()).sum();
            work.spend(length)?;
            text(texts.join(&between))
        }
        "map" => map(scope, items, arguments)?,
        "select" | "reject" | "selectattr" | "rejectattr" => select(scope, name, items, arguments)?,
        "batch" => {
            let size = arguments.require(0, "count")?;
            let size = size.number().and_then(Number::as_u64).filter(|it| *it > 0);
            let size = valid(size, "count must be a positive whole number")?;
            let size = usize::try_from(size).unwrap_or(usize::MAX);
            work.spend(VISIT * items.len())?;
            let mut items = items.into_iter().peekable();
            let mut batches = Vec::new();
            while items.peek().is_some() {
                batches.push(Operand::List(items.by_ref().take(size).collect()));
            }
            Operand::List(batches)
        }
        _ => Operand::List(items),
    })
}

fn sum<'c>(scope: &Evaluation<'c>, start: Operand<'c>, items: List<'c>) -> Given<'c> {
    let is_known = |item: &Operand| scope.is_strict || !item.is_null();
    let mut known = items.into_iter().filter(is_known);
    known.try_fold(start, |sum, item| {
        scope.work.spend(VISIT)?;
        match item.number() {
            Some(_) => scope.add(sum, item),
            None => {
                let kind = item.kind();
                Err(ExpressionError::Fails(format!(
                    "sum needs numbers, not {kind}"
                )))
            }
        }
    })
}

/// Flattens `items` by one level and appends them to `all`.
fn flat<'c>(scope: &Evaluation<'c>, mut all: List<'c>, items: List<'c>) -> Given<'c> {
    for item in items {
        match item.is_list() || item.is_null() {
            true => all.extend(item.elements(scope.work)?),
            false => all.push(item),
        }
    }
    Ok(Operand::List(all))
}

/// An argument's value, or the error for one that the filter cannot use.
fn valid<T>(value: Option<T>, problem: &str) -> Result<T, ExpressionError> {
    value.ok_or_else(|| ExpressionError::Fails(problem.to_owned()))
}

/// Takes an argument that is true or false.
fn option(
    scope: &Evaluation,
    arguments: &mut Arguments,
    place: usize,
    name: &str,
) -> Result<Option<bool>, ExpressionError> {
    let value = arguments.take(place, name).map(|value| {
        let flag = value.json().and_then(Value::as_bool);
        scope.or_lenient(
            flag,
            value.is_true(),
            format_args!("{name} must be true or false"),
        )
    });
    value.transpose()
}

/// The values by which elements are sorted or told apart.
fn keys<'c>(
    scope: &Evaluation<'c>,
    items: &[Operand<'c>],
    arguments: &mut Arguments<'c>,
    attribute_place: usize,
    case_place: usize,
) -> Result<List<'c>, ExpressionError> {
    let attribute = arguments.take(attribute_place, "attribute");
    let mut keys = read_each(scope, copies(scope, items)?, attribute)?;
    if option(scope, arguments, case_place, "case_sensitive")? == Some(false) {
        for key in &mut keys {
            if let Some(written) = key.text() {
                scope.work.spend(written.len())?;
                *key = text(written.to_lowercase());
            }
        }
    }
    Ok(keys)
}

fn unique<'c>(scope: &Evaluation<'c>, items: List<'c>, keys: List<'c>) -> Given<'c> {
    let mut known = HashSet::new();
    let mut kept = Vec::new();
    for (item, key) in items.into_iter().zip(keys) {
        // A workflow must not lose the elements that lack the attribute.
        let lacks_key = !scope.is_strict && key.is_null() && !item.is_null();
        let mut key = key.into_json(scope.work)?;
        if scope.is_strict {
            equality::normalize(&mut key);
        }
        let text = key.to_string();
        scope.work.spend(text.len())?;
        if lacks_key || known.insert(text) {
            kept.push(item);
        }
    }
    Ok(Operand::List(kept))
}

/// Sorts by numbers or strings. Null is the greatest.
fn sorted<'c>(
    scope: &Evaluation<'c>,
    items: List<'c>,
    by: List<'c>,
    is_reverse: bool,
) -> Result<List<'c>, ExpressionError> {
    let known = by.iter().filter(|it| scope.is_strict || !it.is_null());
    let mut kinds = known.map(Operand::kind);
    let first = kinds.next().unwrap_or("a number");
    if !matches!(first, "a number" | "a text") || kinds.any(|kind| kind != first) {
        let problem = "values to be ordered must be all numbers or all strings".to_owned();
        return Err(ExpressionError::Fails(problem));
    }
    let bytes: usize = by
        .iter()
        .map(|it| VISIT + it.text().map_or(0, str::len))
        .sum();
    let steps = usize::BITS - items.len().leading_zeros();
    scope.work.spend(bytes.saturating_mul(steps as usize))?;
    let mut pairs: Vec<_> = by.into_iter().zip(items).collect();
    // Reversing twice keeps the order of equal elements, as Jinja does.
    if is_reverse && scope.is_strict {
        pairs.reverse();
    }
    pairs.sort_by(|(one, _), (other, _)| order(one, other));
    if is_reverse {
        pairs.reverse();
    }
    Ok(pairs.into_iter().map(|(_, item)| item).collect())
}

fn order(one: &Operand, other: &Operand) -> Ordering {
    let by_null = one.is_null().cmp(&other.is_null());
    by_null.then_with(|| match (one.number(), other.number()) {
        (Some(one), Some(other)) => number::compare(one, other),
        _ => one.text().cmp(&other.text()),
    })
}

fn copies<'c>(scope: &Evaluation<'c>, items: &[Operand<'c>]) -> Result<List<'c>, ExpressionError> {
    let copies = items.iter().map(|item| item.copy(scope.work));
    Ok(copies.collect::<Result<_, _>>()?)
}

/// Returns each element's value at the path `attribute`, or null if it is missing and the
/// evaluation is not strict.
fn read_each<'c>(
    scope: &Evaluation<'c>,
    items: List<'c>,
    attribute: Option<Operand<'c>>,
) -> Result<List<'c>, ExpressionError> {
    let Some(attribute) = attribute.filter(|it| !it.is_null()) else {
        return Ok(items);
    };
    let path = attribute.into_text(scope.work)?;
    let items = items
        .into_iter()
        .map(|item| match read(scope, item, &path)? {
            None if scope.is_strict => Err(strict::missing_attribute(&path)),
            value => Ok(value.unwrap_or(Operand::NULL)),
        });
    items.collect()
}

fn read<'c>(
    scope: &Evaluation<'c>,
    mut item: Operand<'c>,
    path: &str,
) -> Result<Option<Operand<'c>>, ExpressionError> {
    for name in path.split('.') {
        scope.work.spend(VISIT + name.len())?;
        match scope.member(&item, name)? {
            Some(member) => item = member,
            None => return Ok(None),
        }
    }
    Ok(Some(item))
}

/// Maps each element to an attribute, or through a filter.
fn map<'c>(scope: &Evaluation<'c>, items: List<'c>, mut arguments: Arguments<'c>) -> Given<'c> {
    let Some(filter) = arguments.take(0, "filter") else {
        let attribute = arguments.require(1, "attribute")?;
        let Some(otherwise) = arguments.take(2, "default") else {
            return Ok(Operand::List(read_each(scope, items, Some(attribute))?));
        };
        let path = attribute.into_text(scope.work)?;
        let items = items
            .into_iter()
            .map(|item| match read(scope, item, &path)? {
                Some(value) if !value.is_null() => Ok(value),
                _ => Ok(otherwise.copy(scope.work)?),
            });
        let items = items.collect::<Result<_, ExpressionError>>()?;
        return Ok(Operand::List(items));
    };
    let filter = filter.into_text(scope.work)?;
    if !NAMES.contains(&&*filter) || filter == "map" {
        return Err(ExpressionError::Fails(format!(
            "map has no filter {filter}"
        )));
    }
    let arguments = arguments.behind(1);
    let items = items.into_iter().map(|item| {
        let arguments = arguments.copy(scope.work)?;
        apply(scope, &filter, item, arguments)
    });
    Ok(Operand::List(items.collect::<Result<_, _>>()?))
}

/// Selects or rejects elements by a test, or by truthiness if there is no test.
fn select<'c>(
    scope: &Evaluation<'c>,
    name: &str,
    items: List<'c>,
    mut arguments: Arguments<'c>,
) -> Given<'c> {
    let work = scope.work;
    let attribute = match name.ends_with("attr") {
        true => Some(arguments.require(0, "attribute")?.into_text(work)?),
        false => None,
    };
    let place = usize::from(attribute.is_some());
    let question = arguments.take(place, "test");
    let question = question.map(|it| it.into_text(work)).transpose()?;
    let arguments = arguments.behind(place + 1);
    let wanted = name.starts_with("select");
    let values = copies(scope, &items)?.into_iter();
    let values = values.map(|item| match &attribute {
        Some(path) => read(scope, item, path),
        None => Ok(Some(item)),
    });
    let values = values.collect::<Result<Vec<_>, _>>()?;
    if let Some(path) = attribute.filter(|_| scope.is_strict) {
        strict::check_attribute(&path, question.as_deref(), &values)?;
    }
    let mut kept = Vec::new();
    for (item, value) in items.into_iter().zip(values) {
        let value = value.unwrap_or(Operand::NULL);
        let holds = match &question {
            Some(question) => test::holds(question, &value, arguments.copy(work)?, scope)?,
            None => value.is_true(),
        };
        if holds == wanted {
            kept.push(item);
        }
    }
    Ok(Operand::List(kept))
}
