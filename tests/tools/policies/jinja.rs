//! The evaluator of policies against real Jinja, without a database.

use anyhow::{Context, Result, ensure};
use devart_core::workflow::Work;
use devart_core::workflow::expression::{strict_paths, strict_value};
use serde_json::Value;

use crate::support::python::python;

fn are_same(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Number(one), Value::Number(other)) => one.as_f64() == other.as_f64(),
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(a, b)| are_same(a, b))
        }
        _ => one == other,
    }
}

/// So a condition is never true where Jinja fails or gives false.
#[tokio::test]
async fn an_expression_fails_or_has_the_value_that_jinja_gives() -> Result<()> {
    let seed = std::env::var("DEVART_TEST_SEED").unwrap_or_else(|_| "1".to_owned());
    let mut jinja = python("../tests/tools/policies")?;
    let output = jinja.args(["jinja.py", &seed, "1500"]).output().await?;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let generated: Value = serde_json::from_slice(&output.stdout)?;
    let cases = generated["cases"].as_array().context("cases")?;
    let (mut same, mut different) = (0, Vec::new());
    for case in cases {
        let text = case["expression"].as_str().context("an expression")?;
        let work = Work::of_a_call(&|| ());
        let value = strict_paths(text).and_then(|_| strict_value(text, &generated["facts"], &work));
        match (value, case.get("value")) {
            (Ok(value), Some(expected)) if are_same(&value, expected) => same += 1,
            (Ok(value), _) => different.push(format!("{value}, but {case}")),
            (Err(_), _) => (),
        }
    }
    assert!(
        different.is_empty(),
        "DEVART_TEST_SEED={seed}:\n{}",
        different.join("\n")
    );
    // An evaluator that always fails must not pass.
    let valid = cases.iter().filter(|it| it.get("value").is_some()).count();
    assert!(same > valid * 2 / 3, "{same} of {valid}");
    Ok(())
}
