//! Rejects the arguments that a filter or test would ignore.

use minijinja::machinery::ast::{CallArg, Expr};

use super::{filter, syntax, test};

/// Checks every filter and test in an expression.
pub fn check(expression: &Expr) -> Result<(), String> {
    match expression {
        Expr::Filter(it) => check_filter(it.name, &it.args)?,
        Expr::Test(it) => check_test(it.name, &it.args)?,
        _ => (),
    }
    syntax::parts(expression).into_iter().try_for_each(check)
}

fn check_filter(name: &str, arguments: &[CallArg]) -> Result<(), String> {
    let parameters: &[&str] = match (name, arguments) {
        ("map", [CallArg::Pos(filter), rest @ ..]) => return check_filter(name_in(filter)?, rest),
        ("select" | "reject", [CallArg::Pos(test), rest @ ..])
        | ("selectattr" | "rejectattr", [_, CallArg::Pos(test), rest @ ..]) => {
            return check_test(name_in(test)?, rest);
        }
        ("map", _) => &["attribute", "default"],
        ("selectattr" | "rejectattr", _) => &["attribute"],
        ("default" | "d", _) => &["default_value", "boolean"],
        ("sort", _) => &["reverse", "case_sensitive", "attribute"],
        ("unique", _) => &["case_sensitive", "attribute"],
        ("min" | "max", _) => &["attribute", "case_sensitive"],
        ("sum", _) => &["attribute", "start"],
        ("join", _) => &["separator", "attribute"],
        ("split", _) => &["separator"],
        ("replace", _) => &["old", "new"],
        ("round", _) => &["precision", "method"],
        ("batch", _) => &["count"],
        ("attr", _) => &["name"],
        ("chain", _) => &["other"],
        ("days_until", _) => &["date"],
        _ if filter::NAMES.contains(&name) => &[],
        _ => return Err(format!("there is no filter {name:.100}")),
    };
    check_arguments(name, parameters, arguments)
}

fn check_test(name: &str, arguments: &[CallArg]) -> Result<(), String> {
    let parameters: &[&str] = match name {
        "divisibleby" | "startingwith" | "endingwith" => &["other"],
        _ if test::comparison(name).is_some() => &["other"],
        _ if test::NAMES.contains(&name) => &[],
        _ => return Err(format!("there is no test {name:.100}")),
    };
    check_arguments(name, parameters, arguments)
}

fn name_in<'e>(expression: &'e Expr) -> Result<&'e str, String> {
    let name = match expression {
        Expr::Const(it) => it.value.as_str(),
        _ => None,
    };
    name.ok_or_else(|| "the name of a filter or test must be in quotes".to_owned())
}

fn check_arguments(name: &str, parameters: &[&str], arguments: &[CallArg]) -> Result<(), String> {
    let mut given = Vec::new();
    for (place, argument) in arguments.iter().enumerate() {
        let parameter = match argument {
            CallArg::Pos(_) => parameters.get(place),
            CallArg::Kwarg(keyword, _) => parameters.iter().find(|it| *it == keyword),
            CallArg::PosSplat(_) | CallArg::KwargSplat(_) => None,
        };
        match parameter {
            Some(it) if given.contains(&it) => return Err(format!("{name} is given {it} twice")),
            Some(it) => given.push(it),
            None if parameters.is_empty() => return Err(format!("{name} takes no arguments")),
            None => return Err(format!("{name} takes only {}", parameters.join(", "))),
        }
    }
    Ok(())
}
