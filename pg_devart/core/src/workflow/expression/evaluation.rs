//! The expression evaluator. Each operation is charged to the work budget before it runs, which
//! bounds both time and memory.

use std::cmp::Ordering;
use std::fmt::Display;

use minijinja::machinery::ast::{BinOpKind, CallArg, CompareOpKind, Expr, UnaryOpKind};
use minijinja::value::ValueKind;
use serde_json::{Map, Number, Value};

use super::super::json_text::{self, Held};
use super::super::names::Scope;
use super::super::work::{VISIT, Work};
use super::number::{self, Operation};
use super::operand::{Operand, text};
use super::{ExpressionError, filter, strict, syntax, test};

/// The work of parsing one byte of JSON.
const PARSING: usize = 4;

pub type Given<'c> = Result<Operand<'c>, ExpressionError>;

/// The scope and work budget of an evaluation.
pub struct Evaluation<'c> {
    pub scope: Scope<'c>,
    pub work: &'c Work<'c>,
    /// Whether the rules of `strict.rs` apply.
    pub is_strict: bool,
    /// Whether a field of text without JSON is an error that `default` does not catch.
    pub refuses_plain_text: bool,
}

/// The arguments of a filter or test.
pub struct Arguments<'c> {
    by_place: Vec<Option<Operand<'c>>>,
    by_name: Vec<(String, Option<Operand<'c>>)>,
}

impl<'c> Arguments<'c> {
    /// Takes the argument at this position, or else the one with this name.
    pub fn take(&mut self, place: usize, name: &str) -> Option<Operand<'c>> {
        let by_place = self.by_place.get_mut(place).and_then(Option::take);
        by_place.or_else(|| {
            let mut named = self.by_name.iter_mut();
            named.find(|(known, _)| known == name)?.1.take()
        })
    }

    /// As [`take`](Self::take).
    ///
    /// # Errors
    /// When the argument is missing.
    pub fn require(&mut self, place: usize, name: &str) -> Given<'c> {
        self.take(place, name)
            .ok_or_else(|| ExpressionError::Fails(format!("the argument {name} is missing")))
    }

    /// Drops the first `places` positional arguments, which were already used.
    pub fn behind(mut self, places: usize) -> Self {
        self.by_place.drain(..places.min(self.by_place.len()));
        self
    }

    pub fn copy(&self, work: &Work) -> Result<Self, ExpressionError> {
        let copy = |value: &Option<Operand<'c>>| value.as_ref().map(|it| it.copy(work)).transpose();
        let by_name = self.by_name.iter();
        Ok(Arguments {
            by_place: self.by_place.iter().map(copy).collect::<Result<_, _>>()?,
            by_name: by_name
                .map(|(name, value)| Ok((name.clone(), copy(value)?)))
                .collect::<Result<_, ExpressionError>>()?,
        })
    }
}

impl<'c> Evaluation<'c> {
    pub fn new(scope: Scope<'c>, work: &'c Work<'c>) -> Self {
        Evaluation {
            scope,
            work,
            is_strict: false,
            refuses_plain_text: false,
        }
    }

    /// Null, or an error if the evaluation is strict.
    pub fn no_value(&self) -> Given<'c> {
        match self.is_strict {
            true => Err(ExpressionError::NoValue),
            false => Ok(Operand::NULL),
        }
    }

    /// Returns `valid`. Without it, a strict evaluation fails, and any other uses `lenient`.
    pub fn or_lenient<T>(
        &self,
        valid: Option<T>,
        lenient: T,
        problem: impl Display,
    ) -> Result<T, ExpressionError> {
        let value = valid.or((!self.is_strict).then_some(lenient));
        value.ok_or_else(|| ExpressionError::Fails(problem.to_string()))
    }

    /// Returns the member with this key or index, or `None` if it is missing.
    pub fn member(
        &self,
        of: &Operand<'c>,
        name: &str,
    ) -> Result<Option<Operand<'c>>, ExpressionError> {
        if self.is_strict && of.is_null() {
            return Ok(None);
        }
        let decoded = self.decode(of)?;
        Ok(decoded.as_ref().unwrap_or(of).member(name, self.work)?)
    }

    /// The object or list that a text holds as JSON, as the output of a command can.
    fn decode(&self, value: &Operand) -> Result<Option<Operand<'c>>, ExpressionError> {
        let Some(text) = value.text().filter(|_| !self.is_strict) else {
            return Ok(None);
        };
        self.work.spend(self.scope.decoded.len())?;
        let mut known = self.scope.decoded.iter();
        let without_value = |held: &Held| match held {
            Held::Several => Err(ExpressionError::SeveralFences),
            _ if self.refuses_plain_text => Err(ExpressionError::PlainText),
            _ => Ok(None),
        };
        match known.find(|(known, _)| std::ptr::eq(*known, text)) {
            Some((_, Held::One(value))) => Ok(Some(value.into())),
            Some((_, other)) => without_value(other),
            None => {
                self.work.spend(PARSING * text.len())?;
                match json_text::decode(text) {
                    Held::One(value) => Ok(Some(value.into())),
                    other => without_value(&other),
                }
            }
        }
    }

    /// Returns the value at a path.
    pub fn read<'p>(&self, mut steps: impl Iterator<Item = &'p str> + Clone) -> Given<'c> {
        if !self.is_strict
            && let Some(found) = self.scope.read(steps.clone())
        {
            return Ok(found.into());
        }
        let root = self.scope.read(steps.next().into_iter());
        let root = Operand::from(root.ok_or(ExpressionError::Missing)?);
        steps.try_fold(root, |value, name| {
            self.member(&value, name)?.ok_or(ExpressionError::Missing)
        })
    }

    pub fn evaluate(&self, expression: &Expr) -> Given<'c> {
        self.work.spend(VISIT)?;
        if let Some(steps) = syntax::path(expression) {
            return self.read(steps.iter().map(|step| &**step));
        }
        match expression {
            Expr::Const(it) => constant(&it.value),
            Expr::GetAttr(it) => {
                let value = self.nullable(&it.expr)?;
                self.member(&value, it.name)?
                    .ok_or(ExpressionError::Missing)
            }
            Expr::GetItem(it) => self.item(&it.expr, &it.subscript_expr),
            Expr::Slice(it) => self.slice(&it.expr, [&it.start, &it.stop, &it.step]),
            Expr::UnaryOp(it) => match it.op {
                UnaryOpKind::Not => Ok(flag(!self.evaluate(&it.expr)?.is_true())),
                UnaryOpKind::Neg => {
                    let zero = Value::from(0).into();
                    self.calculate(Operation::Subtract, &zero, &self.evaluate(&it.expr)?)
                }
            },
            Expr::BinOp(it) => self.binary(it.op, &it.left, &it.right),
            Expr::Compare(it) => {
                let others = it.ops.iter().map(|other| (other.op, &other.expr));
                self.compare(&it.expr, others)
            }
            Expr::IfExpr(it) => match (self.evaluate(&it.test_expr)?.is_true(), &it.false_expr) {
                (true, _) => self.evaluate(&it.true_expr),
                (false, Some(otherwise)) => self.evaluate(otherwise),
                (false, None) => self.no_value(),
            },
            Expr::Filter(it) => self.filter(it.name, it.expr.as_ref(), &it.args),
            Expr::Test(it) => self.test(it.name, &it.expr, &it.args),
            Expr::List(it) => self.list(&it.items),
            Expr::Tuple(it) => self.list(&it.items),
            Expr::Map(it) => self.map(&it.keys, &it.values),
            Expr::Var(_) | Expr::Call(_) => Err(ExpressionError::Missing),
        }
    }

    /// Evaluates an operand for which null is safe: it is tested for null, or null is an error.
    fn nullable(&self, expression: &Expr) -> Given<'c> {
        match self.evaluate(expression) {
            Err(ExpressionError::NoValue) => Ok(Operand::NULL),
            other => other,
        }
    }

    /// Evaluates an argument or a key. A search for a missing value must not pass for one that has
    /// found nothing.
    fn argument(&self, expression: &Expr) -> Given<'c> {
        match self.evaluate(expression) {
            Err(ExpressionError::Missing | ExpressionError::NoValue) if self.is_strict => {
                Err(ExpressionError::MissingArgument)
            }
            other => other,
        }
    }

    fn list(&self, items: &[Expr]) -> Given<'c> {
        let items = items.iter().map(|item| self.evaluate(item));
        Ok(Operand::List(items.collect::<Result<_, _>>()?))
    }

    fn map(&self, names: &[Expr], values: &[Expr]) -> Given<'c> {
        let mut members = Map::new();
        for (name, value) in names.iter().zip(values) {
            let name = self.evaluate(name)?.into_text(self.work)?;
            members.insert(name, self.evaluate(value)?.into_json(self.work)?);
        }
        Ok(Value::Object(members).into())
    }

    fn item(&self, of: &Expr, place: &Expr) -> Given<'c> {
        let (of, place) = (self.nullable(of)?, self.argument(place)?);
        let of = self.decode(&of)?.unwrap_or(of);
        let number = place.number().and_then(Number::as_i64);
        let is_behind = of.is_list() && number.is_some_and(i64::is_negative);
        let name = match (is_behind, of.length(self.work)?) {
            (true, Some(length)) => {
                let length = Value::from(length).into();
                self.calculate(Operation::Add, &length, &place)?
                    .into_text(self.work)?
            }
            _ => place.into_text(self.work)?,
        };
        self.member(&of, &name)?.ok_or(ExpressionError::Missing)
    }

    /// Slices a list or string.
    fn slice(&self, of: &Expr, bounds: [&Option<Expr>; 3]) -> Given<'c> {
        let of = self.evaluate(of)?;
        let [start, stop, step] = bounds;
        if step.is_some() {
            return Err(ExpressionError::Fails(
                "slices with a step are not supported".to_owned(),
            ));
        }
        if self.is_strict {
            strict::check_input("a slice", &of)?;
        }
        let length = of.length(self.work)?.unwrap_or(0);
        let place = |bound: &Option<Expr>, otherwise: usize| -> Result<usize, ExpressionError> {
            let Some(bound) = bound else {
                return Ok(otherwise);
            };
            let bound = self.argument(bound)?;
            if bound.is_null() {
                return Ok(otherwise);
            }
            let place = bound.number().and_then(Number::as_i64);
            let place = self.or_lenient(place, otherwise as i64, "a slice needs whole numbers")?;
            let from_end = if place < 0 { length as i64 } else { 0 };
            Ok(place.saturating_add(from_end).clamp(0, length as i64) as usize)
        };
        let (start, stop) = (place(start, 0)?, place(stop, length)?);
        let count = stop.saturating_sub(start);
        if let Some(whole) = of.text() {
            self.work.spend(whole.len())?;
            return Ok(text(
                whole.chars().skip(start).take(count).collect::<String>(),
            ));
        }
        let items = of.elements(self.work)?.into_iter();
        Ok(Operand::List(items.skip(start).take(count).collect()))
    }

    fn binary(&self, operation: BinOpKind, left: &Expr, right: &Expr) -> Given<'c> {
        if let (BinOpKind::Eq | BinOpKind::Ne, Expr::Const(other)) = (operation, right)
            && other.value.is_none()
        {
            let is_null = self.nullable(left)?.is_null();
            return Ok(flag(is_null == matches!(operation, BinOpKind::Eq)));
        }
        let comparison = match operation {
            BinOpKind::Eq => Some(CompareOpKind::Eq),
            BinOpKind::Ne => Some(CompareOpKind::Ne),
            BinOpKind::Lt => Some(CompareOpKind::Lt),
            BinOpKind::Lte => Some(CompareOpKind::Lte),
            BinOpKind::Gt => Some(CompareOpKind::Gt),
            BinOpKind::Gte => Some(CompareOpKind::Gte),
            BinOpKind::In => Some(CompareOpKind::In),
            _ => None,
        };
        if let Some(comparison) = comparison {
            return self.compare(left, [(comparison, right)].into_iter());
        }
        let left = self.evaluate(left)?;
        match (operation, left.is_true()) {
            (BinOpKind::ScAnd, false) | (BinOpKind::ScOr, true) => return Ok(left),
            (BinOpKind::ScAnd, true) | (BinOpKind::ScOr, false) => return self.evaluate(right),
            _ => (),
        }
        let right = self.evaluate(right)?;
        let operation = match operation {
            BinOpKind::Add => return self.add(left, right),
            BinOpKind::Concat => return self.join(left, right),
            BinOpKind::Sub => Operation::Subtract,
            BinOpKind::Mul => Operation::Multiply,
            BinOpKind::Div => Operation::Divide,
            BinOpKind::FloorDiv => Operation::DivideWhole,
            BinOpKind::Rem => Operation::Remainder,
            _ => Operation::Power,
        };
        self.calculate(operation, &left, &right)
    }

    /// Applies an arithmetic operation. There is no value if either operand is null.
    fn calculate(&self, operation: Operation, left: &Operand, right: &Operand) -> Given<'c> {
        if left.is_null() || right.is_null() {
            return self.no_value();
        }
        let (Some(one), Some(other)) = (left.number(), right.number()) else {
            let (left, right) = (left.kind(), right.kind());
            let problem = format!("{left} and {right} cannot be used in arithmetic");
            return Err(ExpressionError::Fails(problem));
        };
        let result = number::calculate(operation, one, other);
        Ok(Value::Number(result.ok_or(ExpressionError::NoNumber)?).into())
    }

    /// Adds numbers, or concatenates lists or strings.
    pub fn add(&self, left: Operand<'c>, right: Operand<'c>) -> Given<'c> {
        if left.is_list() && right.is_list() {
            let mut all = left.elements(self.work)?;
            all.extend(right.elements(self.work)?);
            return Ok(Operand::List(all));
        }
        match (left.text(), right.text()) {
            (Some(_), Some(_)) => self.join(left, right),
            _ => self.calculate(Operation::Add, &left, &right),
        }
    }

    fn join(&self, left: Operand<'c>, right: Operand<'c>) -> Given<'c> {
        let (left, right) = (left.into_text(self.work)?, right.into_text(self.work)?);
        self.work.spend(left.len() + right.len())?;
        Ok(text(left + &right))
    }

    /// Evaluates a chain of comparisons such as `1 < x <= 5`, all of which must hold.
    fn compare<'e, 's: 'e>(
        &self,
        first: &Expr,
        others: impl Iterator<Item = (CompareOpKind, &'e Expr<'s>)>,
    ) -> Given<'c> {
        let mut left = self.evaluate(first)?;
        for (comparison, right) in others {
            let right = self.evaluate(right)?;
            if !compares(comparison, &left, &right, self)? {
                return Ok(flag(false));
            }
            left = right;
        }
        Ok(flag(true))
    }

    fn filter(&self, name: &str, value: Option<&Expr>, arguments: &[CallArg]) -> Given<'c> {
        let value = value.ok_or(ExpressionError::Missing)?;
        if let "default" | "d" = name {
            let value = self.optional(value)?;
            // An unused default may be missing, as in Jinja.
            if self.is_strict && (value.is_true() || (!value.is_null() && arguments.len() < 2)) {
                return Ok(value);
            }
            let arguments = self.arguments(arguments, |it| self.evaluate(it))?;
            return filter::apply(self, name, value, arguments);
        }
        let arguments = self.arguments(arguments, |it| self.argument(it))?;
        let value = match name {
            "attr" => self.nullable(value)?,
            _ => self.evaluate(value)?,
        };
        filter::apply(self, name, value, arguments)
    }

    /// Evaluates an operand that may be missing, and is then null.
    fn optional(&self, expression: &Expr) -> Given<'c> {
        match self.nullable(expression) {
            Err(ExpressionError::Missing) => Ok(Operand::NULL),
            other => other,
        }
    }

    fn test(&self, name: &str, value: &Expr, arguments: &[CallArg]) -> Given<'c> {
        let value = match name {
            "defined" | "undefined" => self.optional(value)?,
            "none" => self.nullable(value)?,
            _ => self.evaluate(value)?,
        };
        let arguments = self.arguments(arguments, |it| self.argument(it))?;
        let holds = test::holds(name, &value, arguments, self);
        holds.map(flag)
    }

    fn arguments(
        &self,
        given: &[CallArg],
        evaluate: impl Fn(&Expr) -> Given<'c>,
    ) -> Result<Arguments<'c>, ExpressionError> {
        let mut arguments = Arguments {
            by_place: Vec::new(),
            by_name: Vec::new(),
        };
        for argument in given {
            match argument {
                CallArg::Pos(value) => arguments.by_place.push(Some(evaluate(value)?)),
                CallArg::Kwarg(name, value) => {
                    let value = Some(evaluate(value)?);
                    arguments.by_name.push(((*name).to_owned(), value));
                }
                CallArg::PosSplat(_) | CallArg::KwargSplat(_) => {
                    let problem = "argument unpacking is not supported".to_owned();
                    return Err(ExpressionError::Fails(problem));
                }
            }
        }
        Ok(arguments)
    }
}

pub fn flag<'c>(flag: bool) -> Operand<'c> {
    Value::Bool(flag).into()
}

fn constant<'c>(value: &minijinja::Value) -> Given<'c> {
    Ok(match value.kind() {
        ValueKind::Undefined | ValueKind::None => Operand::NULL,
        ValueKind::Bool => flag(value.is_true()),
        ValueKind::Number => {
            let number: Option<Number> = value.to_string().parse().ok();
            let number = number.ok_or(ExpressionError::NoNumber)?;
            Value::Number(number).into()
        }
        _ => text(value.as_str().unwrap_or_default()),
    })
}

pub fn compares(
    comparison: CompareOpKind,
    left: &Operand,
    right: &Operand,
    evaluation: &Evaluation,
) -> Result<bool, ExpressionError> {
    let (work, is_strict) = (evaluation.work, evaluation.is_strict);
    let has_order = |holds: fn(Ordering) -> bool| -> Result<bool, ExpressionError> {
        if is_strict {
            strict::check_order(left, right)?;
        }
        Ok(left.compare(right, work)?.is_some_and(holds))
    };
    match comparison {
        CompareOpKind::Eq => Ok(left.equals(right, is_strict, work)?),
        CompareOpKind::Ne => Ok(!left.equals(right, is_strict, work)?),
        CompareOpKind::Lt => has_order(Ordering::is_lt),
        CompareOpKind::Lte => has_order(Ordering::is_le),
        CompareOpKind::Gt => has_order(Ordering::is_gt),
        CompareOpKind::Gte => has_order(Ordering::is_ge),
        CompareOpKind::In => right.contains(left, is_strict, work),
        CompareOpKind::NotIn => Ok(!right.contains(left, is_strict, work)?),
    }
}
