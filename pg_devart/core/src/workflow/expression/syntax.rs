//! Parses an expression with minijinja, and runs the checks that need no values.

use std::borrow::Cow;
use std::collections::BTreeSet;

use minijinja::machinery::ast::{CallArg, Expr};
use minijinja::machinery::parse_expr;

use super::{ExpressionError, filter, parameters, test};

/// The maximum length of an expression. The parser can use a few hundred bytes of stack per
/// character.
pub const MAX_CHARS: usize = 2_000;
/// The maximum nesting depth, which bounds stack use.
const MAX_DEPTH: usize = 300;

/// Parses an expression, and rejects function calls, and unknown filters, tests or arguments.
pub fn parse(text: &str) -> Result<Expr<'_>, ExpressionError> {
    if text.chars().nth(MAX_CHARS).is_some() {
        return Err(ExpressionError::TooLong);
    }
    let expression = parse_expr(text).map_err(|error| {
        let detail = error.detail().unwrap_or("it cannot be read");
        ExpressionError::Syntax(detail.to_owned())
    })?;
    check(&expression, MAX_DEPTH)?;
    parameters::check(&expression).map_err(ExpressionError::Syntax)?;
    Ok(expression)
}

fn check(expression: &Expr, depth: usize) -> Result<(), ExpressionError> {
    let refuse = |problem: String| Err(ExpressionError::Syntax(problem));
    if depth == 0 {
        return refuse("it is nested too deeply".to_owned());
    }
    match expression {
        Expr::Call(_) => {
            return refuse("function calls are not supported, only filters".to_owned());
        }
        Expr::Filter(it) if !filter::NAMES.contains(&it.name) => {
            return refuse(format!("there is no filter {}", it.name));
        }
        Expr::Test(it) if !test::NAMES.contains(&it.name) => {
            return refuse(format!("there is no test {}", it.name));
        }
        _ => (),
    }
    let mut parts = parts(expression).into_iter();
    parts.try_for_each(|part| check(part, depth - 1))
}

/// Collects the segments of each path that an expression reads, such as `tasks.review.result`.
pub fn paths(expression: &Expr, found: &mut BTreeSet<Vec<String>>) {
    match path(expression) {
        Some(steps) => {
            found.insert(steps.into_iter().map(Cow::into_owned).collect());
        }
        None => parts(expression)
            .into_iter()
            .for_each(|part| paths(part, found)),
    }
}

/// Collects the paths in each operation that names this field, as in `x.name`, `x['name']` and
/// `x | map(attribute='name')`.
pub fn paths_to_field(expression: &Expr, field: &str, found: &mut BTreeSet<Vec<String>>) {
    fn is_named(literal: &Expr, field: &str) -> bool {
        match literal {
            Expr::Const(it) => it.value.as_str().and_then(|it| it.split('.').next()) == Some(field),
            Expr::Map(it) => it.keys.iter().any(|key| is_named(key, field)),
            _ => false,
        }
    }
    let parts = parts(expression);
    if matches!(expression, Expr::GetAttr(it) if it.name == field)
        || parts.iter().any(|it| is_named(it, field))
    {
        return paths(expression, found);
    }
    for part in parts {
        paths_to_field(part, field, found);
    }
}

/// Returns the segments of the path, if the expression is just a constant path.
pub fn path<'e>(expression: &'e Expr) -> Option<Vec<Cow<'e, str>>> {
    let mut steps = Vec::new();
    let mut at = expression;
    loop {
        at = match at {
            Expr::Var(it) => {
                steps.push(Cow::Borrowed(it.id));
                steps.reverse();
                return Some(steps);
            }
            Expr::GetAttr(it) => {
                steps.push(Cow::Borrowed(it.name));
                &it.expr
            }
            Expr::GetItem(it) => {
                let Expr::Const(name) = &it.subscript_expr else {
                    return None;
                };
                steps.push(match name.value.as_str() {
                    Some(name) => Cow::Owned(name.to_owned()),
                    None => Cow::Owned(name.value.as_usize()?.to_string()),
                });
                &it.expr
            }
            _ => return None,
        }
    }
}

pub fn parts<'e, 's>(expression: &'e Expr<'s>) -> Vec<&'e Expr<'s>> {
    let of_arguments = |arguments: &'e [CallArg<'s>]| arguments.iter().map(argument);
    match expression {
        Expr::Var(_) | Expr::Const(_) => vec![],
        Expr::Slice(it) => {
            let bounds = [&it.start, &it.stop, &it.step];
            let bounds = bounds.into_iter().flatten();
            [&it.expr].into_iter().chain(bounds).collect()
        }
        Expr::UnaryOp(it) => vec![&it.expr],
        Expr::BinOp(it) => vec![&it.left, &it.right],
        Expr::Compare(it) => {
            let others = it.ops.iter().map(|operation| &operation.expr);
            [&it.expr].into_iter().chain(others).collect()
        }
        Expr::IfExpr(it) => {
            let otherwise = it.false_expr.iter();
            [&it.test_expr, &it.true_expr]
                .into_iter()
                .chain(otherwise)
                .collect()
        }
        Expr::Filter(it) => it.expr.iter().chain(of_arguments(&it.args)).collect(),
        Expr::Test(it) => [&it.expr]
            .into_iter()
            .chain(of_arguments(&it.args))
            .collect(),
        Expr::GetAttr(it) => vec![&it.expr],
        Expr::GetItem(it) => vec![&it.expr, &it.subscript_expr],
        Expr::Call(it) => [&it.expr]
            .into_iter()
            .chain(of_arguments(&it.args))
            .collect(),
        Expr::List(it) => it.items.iter().collect(),
        Expr::Tuple(it) => it.items.iter().collect(),
        Expr::Map(it) => it.keys.iter().chain(&it.values).collect(),
    }
}

fn argument<'e, 's>(argument: &'e CallArg<'s>) -> &'e Expr<'s> {
    match argument {
        CallArg::Pos(value) | CallArg::Kwarg(_, value) => value,
        CallArg::PosSplat(value) | CallArg::KwargSplat(value) => value,
    }
}
