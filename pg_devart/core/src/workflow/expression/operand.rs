//! Values within an expression. Nothing is lazy, so the cost of a value is known when it is
//! created.

use std::borrow::Cow;
use std::cmp::Ordering;

use serde_json::{Number, Value};

use super::super::names;
use super::super::work::{TooMuchWork, VISIT, Work};
use super::{ExpressionError, equality, number};

/// A value that is borrowed from the context or created by the expression.
#[derive(Debug, Clone)]
pub enum Operand<'c> {
    Json(Cow<'c, Value>),
    List(Vec<Operand<'c>>),
}

/// A borrowed view of an operand or of a nested value.
#[derive(Clone, Copy)]
enum View<'v> {
    Json(&'v Value),
    List(&'v [Operand<'v>]),
}

impl From<Value> for Operand<'_> {
    fn from(value: Value) -> Self {
        Operand::Json(Cow::Owned(value))
    }
}

impl<'c> From<&'c Value> for Operand<'c> {
    fn from(value: &'c Value) -> Self {
        Operand::Json(Cow::Borrowed(value))
    }
}

impl<'c> Operand<'c> {
    pub const NULL: Operand<'static> = Operand::Json(Cow::Owned(Value::Null));

    fn view(&self) -> View<'_> {
        match self {
            Operand::Json(value) => View::Json(value),
            Operand::List(items) => View::List(items),
        }
    }

    /// Returns the name of the value's type, for error messages.
    pub fn kind(&self) -> &'static str {
        match self {
            Operand::List(_) => "a list",
            Operand::Json(value) => match &**value {
                Value::Null => "null",
                Value::Bool(_) => "true or false",
                Value::Number(_) => "a number",
                Value::String(_) => "a text",
                Value::Array(_) => "a list",
                Value::Object(_) => "an object",
            },
        }
    }

    pub fn is_null(&self) -> bool {
        self.json().is_some_and(Value::is_null)
    }

    pub fn is_list(&self) -> bool {
        self.view().items().is_some()
    }

    /// Returns the JSON value, or `None` for a list that the expression created.
    pub fn json(&self) -> Option<&Value> {
        match self {
            Operand::Json(value) => Some(value),
            Operand::List(_) => None,
        }
    }

    pub fn number(&self) -> Option<&Number> {
        match self.json()? {
            Value::Number(number) => Some(number),
            _ => None,
        }
    }

    pub fn text(&self) -> Option<&str> {
        self.json()?.as_str()
    }

    /// Whether the value is truthy. Null, false, 0 and empty values are not.
    pub fn is_true(&self) -> bool {
        match self.view() {
            View::List(items) => !items.is_empty(),
            View::Json(value) => match value {
                Value::Null => false,
                Value::Bool(flag) => *flag,
                Value::Number(number) => number.as_f64() != Some(0.0),
                Value::String(text) => !text.is_empty(),
                Value::Array(items) => !items.is_empty(),
                Value::Object(members) => !members.is_empty(),
            },
        }
    }

    /// Returns the number of characters, elements or members in the value.
    pub fn length(&self, work: &Work) -> Result<Option<usize>, TooMuchWork> {
        Ok(Some(match self.view() {
            View::List(items) => items.len(),
            View::Json(Value::Null) => 0,
            View::Json(Value::Array(items)) => items.len(),
            View::Json(Value::Object(members)) => members.len(),
            View::Json(Value::String(text)) => {
                work.spend(text.len())?;
                text.chars().count()
            }
            View::Json(_) => return Ok(None),
        }))
    }

    /// Returns the elements of a list or the keys of an object. Null has no elements.
    pub fn elements(self, work: &Work) -> Result<Vec<Operand<'c>>, ExpressionError> {
        let length = match self.text() {
            Some(_) => None,
            None => self.length(work)?,
        };
        let length = length.ok_or(ExpressionError::Gives {
            wanted: "a list",
            found: self.kind(),
        });
        work.spend(VISIT * length?)?;
        Ok(match self {
            Operand::List(items) => items,
            Operand::Json(Cow::Borrowed(Value::Array(items))) => {
                items.iter().map(Operand::from).collect()
            }
            Operand::Json(Cow::Owned(Value::Array(items))) => {
                items.into_iter().map(Operand::from).collect()
            }
            Operand::Json(value) => {
                let names = value.as_object().into_iter().flatten();
                names.map(|(name, _)| text(name.as_str())).collect()
            }
        })
    }

    /// Returns the member with this key or index. Every member of null is null.
    pub fn member(&self, name: &str, work: &Work) -> Result<Option<Operand<'c>>, TooMuchWork> {
        Ok(match self {
            Operand::List(items) => match name.parse::<usize>().ok().and_then(|at| items.get(at)) {
                Some(item) => Some(item.copy(work)?),
                None => None,
            },
            Operand::Json(Cow::Borrowed(value)) => names::step(value, name).map(Operand::from),
            Operand::Json(Cow::Owned(value)) => match names::step(value, name) {
                Some(member) => Some(copy(member, work)?.into()),
                None => None,
            },
        })
    }

    /// Clones the operand. Values from the context stay borrowed.
    pub fn copy(&self, work: &Work) -> Result<Operand<'c>, TooMuchWork> {
        work.spend(VISIT)?;
        Ok(match self {
            Operand::Json(Cow::Borrowed(value)) => Operand::from(*value),
            Operand::Json(Cow::Owned(value)) => copy(value, work)?.into(),
            Operand::List(items) => Operand::List(
                items
                    .iter()
                    .map(|item| item.copy(work))
                    .collect::<Result<_, _>>()?,
            ),
        })
    }

    pub fn into_json(self, work: &Work) -> Result<Value, TooMuchWork> {
        work.spend(VISIT)?;
        Ok(match self {
            Operand::Json(Cow::Borrowed(value)) => copy(value, work)?,
            Operand::Json(Cow::Owned(value)) => value,
            Operand::List(items) => {
                let items = items.into_iter().map(|item| item.into_json(work));
                Value::Array(items.collect::<Result<_, _>>()?)
            }
        })
    }

    /// Returns a string unchanged, and any other value as JSON text.
    pub fn into_text(self, work: &Work) -> Result<String, TooMuchWork> {
        let value = self.into_json(work)?;
        match value {
            Value::String(text) => Ok(text),
            other => {
                weigh(&other, work)?;
                Ok(other.to_string())
            }
        }
    }

    pub fn equals(
        &self,
        other: &Operand,
        is_strict: bool,
        work: &Work,
    ) -> Result<bool, ExpressionError> {
        self.view().equals(other.view(), is_strict, work)
    }

    /// Compares two numbers or two strings. Returns `None` if either is null.
    pub fn compare(
        &self,
        other: &Operand,
        work: &Work,
    ) -> Result<Option<Ordering>, ExpressionError> {
        if self.is_null() || other.is_null() {
            return Ok(None);
        }
        if let (Some(one), Some(other)) = (self.number(), other.number()) {
            return Ok(Some(number::compare(one, other)));
        }
        if let (Some(one), Some(other)) = (self.text(), other.text()) {
            work.spend(one.len().min(other.len()))?;
            return Ok(Some(one.cmp(other)));
        }
        let (one, other) = (self.kind(), other.kind());
        Err(ExpressionError::Fails(format!(
            "{one} and {other} cannot be compared"
        )))
    }

    /// Whether a list has this element, an object this key, or a string this substring.
    pub fn contains(
        &self,
        part: &Operand,
        is_strict: bool,
        work: &Work,
    ) -> Result<bool, ExpressionError> {
        if let Some(items) = self.view().items() {
            for item in items {
                if item.equals(part.view(), is_strict, work)? {
                    return Ok(true);
                }
            }
            return Ok(false);
        }
        match (self.json(), part.text()) {
            (Some(Value::Null), _) if !is_strict => Ok(false),
            (Some(Value::Object(members)), Some(name)) => Ok(members.contains_key(name)),
            (Some(Value::String(text)), Some(part)) => {
                work.spend(text.len() + part.len())?;
                Ok(text.contains(part))
            }
            _ => {
                let (whole, part) = (self.kind(), part.kind());
                Err(ExpressionError::Fails(format!(
                    "{part} cannot be in {whole}"
                )))
            }
        }
    }
}

pub fn text<'c>(text: impl Into<String>) -> Operand<'c> {
    Value::String(text.into()).into()
}

/// Charges the work budget for a value and its contents.
fn weigh(value: &Value, work: &Work) -> Result<(), TooMuchWork> {
    work.spend(VISIT)?;
    match value {
        Value::String(text) => work.spend(text.len()),
        Value::Array(items) => items.iter().try_for_each(|item| weigh(item, work)),
        Value::Object(members) => members.iter().try_for_each(|(name, member)| {
            work.spend(name.len())?;
            weigh(member, work)
        }),
        _ => Ok(()),
    }
}

fn copy(value: &Value, work: &Work) -> Result<Value, TooMuchWork> {
    weigh(value, work)?;
    Ok(value.clone())
}

impl<'v> View<'v> {
    fn items(self) -> Option<Box<dyn ExactSizeIterator<Item = View<'v>> + 'v>> {
        match self {
            View::List(items) => Some(Box::new(items.iter().map(Operand::view))),
            View::Json(Value::Array(items)) => Some(Box::new(items.iter().map(View::Json))),
            View::Json(_) => None,
        }
    }

    fn equals(self, other: View, is_strict: bool, work: &Work) -> Result<bool, ExpressionError> {
        work.spend(VISIT)?;
        if let (Some(items), Some(others)) = (self.items(), other.items()) {
            return all_equal(items, others, is_strict, work);
        }
        let (View::Json(one), View::Json(other)) = (self, other) else {
            return Ok(false);
        };
        match (one, other) {
            (Value::Number(one), Value::Number(other)) => Ok(number::compare(one, other).is_eq()),
            (Value::String(one), Value::String(other)) => {
                work.spend(one.len().min(other.len()))?;
                Ok(one == other)
            }
            (Value::Object(one), Value::Object(other)) => {
                for (name, member) in one {
                    work.spend(name.len())?;
                    let same = other.get(name).map(View::Json);
                    if !same.map_or(Ok(false), |it| {
                        it.equals(View::Json(member), is_strict, work)
                    })? {
                        return Ok(false);
                    }
                }
                Ok(one.len() == other.len())
            }
            (Value::Number(number), value) | (value, Value::Number(number)) if is_strict => {
                work.spend(value.as_str().map_or(0, str::len))?;
                equality::equals_number(value, number)
            }
            (Value::Bool(flag), value) | (value, Value::Bool(flag)) if is_strict => {
                equality::equals_flag(value, *flag)
            }
            (one, other) => Ok(one == other),
        }
    }
}

fn all_equal<'v, 'o>(
    items: impl ExactSizeIterator<Item = View<'v>>,
    others: impl ExactSizeIterator<Item = View<'o>>,
    is_strict: bool,
    work: &Work,
) -> Result<bool, ExpressionError> {
    if items.len() != others.len() {
        return Ok(false);
    }
    for (item, other) in items.zip(others) {
        if !item.equals(other, is_strict, work)? {
            return Ok(false);
        }
    }
    Ok(true)
}
