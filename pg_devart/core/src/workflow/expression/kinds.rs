//! Infers the possible result types of an expression, so that an invalid condition or `for_each` is
//! reported before the workflow runs.

use std::borrow::Cow;

use minijinja::machinery::ast::{BinOpKind, CallArg, Expr, Filter, UnaryOpKind};
use minijinja::value::ValueKind;
use serde_json::Value;

use super::syntax;

/// A set of value types.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Kinds(u8);

impl Kinds {
    const NULL: Kinds = Kinds(1);
    pub const FLAG: Kinds = Kinds(1 << 1);
    const NUMBER: Kinds = Kinds(1 << 2);
    const TEXT: Kinds = Kinds(1 << 3);
    pub const LIST: Kinds = Kinds(1 << 4);
    const OBJECT: Kinds = Kinds(1 << 5);
    const ANY: Kinds = Kinds((1 << 6) - 1);

    /// Null is last, so that a nullable value is described by its other type.
    const NAMES: [(Kinds, &'static str); 6] = [
        (Kinds::FLAG, "true or false"),
        (Kinds::NUMBER, "a number"),
        (Kinds::TEXT, "a text"),
        (Kinds::LIST, "a list"),
        (Kinds::OBJECT, "an object"),
        (Kinds::NULL, "null"),
    ];

    fn or(self, other: Kinds) -> Kinds {
        Kinds(self.0 | other.0)
    }

    /// Whether this set intersects `others`.
    pub fn has(self, others: Kinds) -> bool {
        self.0 & others.0 != 0
    }

    /// Whether this set is a subset of `others`.
    pub fn is_only(self, others: Kinds) -> bool {
        self.0 & !others.0 == 0
    }

    fn without(self, others: Kinds) -> Kinds {
        Kinds(self.0 & !others.0)
    }

    /// Returns the name of the first type in the set, for error messages.
    pub fn name(self) -> &'static str {
        let mut names = Kinds::NAMES.into_iter();
        names
            .find(|(kind, _)| self.has(*kind))
            .map_or("null", |(_, name)| name)
    }

    fn of(value: &Value) -> Kinds {
        match value {
            Value::Null => Kinds::NULL,
            Value::Bool(_) => Kinds::FLAG,
            Value::Number(_) => Kinds::NUMBER,
            Value::String(_) => Kinds::TEXT,
            Value::Array(_) => Kinds::LIST,
            Value::Object(_) => Kinds::OBJECT,
        }
    }
}

/// Returns the possible result types. `sample` describes the types of the variables
/// (`names::sample`).
pub fn given(expression: &Expr, sample: &Value) -> Kinds {
    if let Some(steps) = syntax::path(expression) {
        return read(&steps, sample);
    }
    match expression {
        Expr::Const(it) => match it.value.kind() {
            ValueKind::Undefined | ValueKind::None => Kinds::NULL,
            ValueKind::Bool => Kinds::FLAG,
            ValueKind::Number => Kinds::NUMBER,
            _ => Kinds::TEXT,
        },
        Expr::UnaryOp(it) => match it.op {
            UnaryOpKind::Not => Kinds::FLAG,
            UnaryOpKind::Neg => Kinds::NUMBER.or(Kinds::NULL),
        },
        Expr::BinOp(it) => match it.op {
            BinOpKind::ScAnd | BinOpKind::ScOr => {
                given(&it.left, sample).or(given(&it.right, sample))
            }
            BinOpKind::Eq
            | BinOpKind::Ne
            | BinOpKind::Lt
            | BinOpKind::Lte
            | BinOpKind::Gt
            | BinOpKind::Gte
            | BinOpKind::In => Kinds::FLAG,
            BinOpKind::Concat => Kinds::TEXT,
            BinOpKind::Add => Kinds::NUMBER
                .or(Kinds::TEXT)
                .or(Kinds::LIST)
                .or(Kinds::NULL),
            _ => Kinds::NUMBER.or(Kinds::NULL),
        },
        Expr::Compare(_) | Expr::Test(_) => Kinds::FLAG,
        Expr::IfExpr(it) => {
            let otherwise = it.false_expr.as_ref();
            let otherwise = otherwise.map_or(Kinds::NULL, |it| given(it, sample));
            given(&it.true_expr, sample).or(otherwise)
        }
        Expr::Filter(it) => filtered(it, sample),
        Expr::Slice(_) => Kinds::TEXT.or(Kinds::LIST),
        Expr::List(_) | Expr::Tuple(_) => Kinds::LIST,
        Expr::Map(_) => Kinds::OBJECT,
        _ => Kinds::ANY,
    }
}

fn filtered(filter: &Filter, sample: &Value) -> Kinds {
    match filter.name {
        "default" | "d" => {
            let value = filter.expr.as_ref();
            let value = value.map_or(Kinds::ANY, |it| given(it, sample));
            let otherwise = filter.args.iter().find_map(|argument| match argument {
                CallArg::Pos(value) | CallArg::Kwarg("default_value", value) => Some(value),
                _ => None,
            });
            let value = value.without(Kinds::NULL);
            value.or(otherwise.map_or(Kinds::TEXT, |it| given(it, sample)))
        }
        "length" | "count" => Kinds::NUMBER,
        "int" | "float" | "abs" | "round" | "days_until" => Kinds::NUMBER.or(Kinds::NULL),
        "lower" | "upper" | "trim" | "replace" | "string" | "join" => Kinds::TEXT,
        "bool" => Kinds::FLAG,
        "first" | "last" | "sum" | "min" | "max" | "attr" => Kinds::ANY,
        // All other filters return lists.
        _ => Kinds::LIST,
    }
}

/// Returns the possible types of the value at a path.
fn read(steps: &[Cow<str>], sample: &Value) -> Kinds {
    let steps: Vec<&str> = steps.iter().map(|step| &**step).collect();
    match steps.as_slice() {
        ["tasks", _, "status"] | ["run", "id" | "workflow" | "started_at" | "planned_at"] => {
            Kinds::TEXT
        }
        ["tasks", _, "items"] => Kinds::LIST.or(Kinds::NULL),
        ["run", "version"] => Kinds::NUMBER,
        ["variables", name] => match sample["variables"].get(*name).map(Kinds::of) {
            Some(kind) if sample["given"].get(*name).is_some() => kind,
            Some(kind) => kind.or(Kinds::NULL),
            None => Kinds::ANY,
        },
        _ => Kinds::ANY,
    }
}
