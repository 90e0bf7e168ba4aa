//! schemathesis reads the API's own document, and asks what that allows and what it does not, as
//! everybody (`documented_answers.py`): no answer is an error of ours, has a status or a type that
//! is not documented, or breaks its schema.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;

use super::endpoints::World;
use super::operations::{self, Operation, Place};
use super::seed;
use crate::support::python::python;
use crate::support::wait::ends_within;

/// Longer than the program takes by its own clock.
const TIMEOUT: Duration = Duration::from_secs(600);

/// How often a request to an operation can name something else.
const CHOICES: usize = 40;

/// The header by which each caller says who it is.
fn credentials(world: &World) -> Value {
    let callers = world.callers.iter().map(|(name, http)| {
        let credential = http.credential().into_iter();
        let credential = credential.map(|(header, value)| (header.to_owned(), json!(value)));
        ((*name).to_owned(), Value::Object(credential.collect()))
    });
    Value::Object(callers.collect())
}

/// What there is to name in requests, by operation.
fn things(world: &World, operations: &[Operation]) -> Value {
    let mut numbers = 0..;
    let things = operations.iter().map(|operation| {
        let choices = numbers.by_ref().take(CHOICES).map(|number| {
            let names = operation.places.iter().filter_map(name);
            let values = names.map(|name| {
                let value = world.sensible(&operation.path, name, number);
                (name.to_owned(), value)
            });
            Value::Object(values.filter(|(_, value)| !value.is_null()).collect())
        });
        let label = format!("{} {}", operation.method, operation.path);
        (label, choices.collect())
    });
    Value::Object(things.collect())
}

/// Of what stands in a path or directly in a body.
fn name(place: &Place) -> Option<&str> {
    match place {
        Place::Path(name) => Some(name),
        Place::Member(way) if way.len() == 1 => way.first().map(String::as_str),
        _ => None,
    }
}

#[tokio::test]
async fn schemathesis_finds_no_undocumented_response() -> Result<()> {
    let seed = seed();
    let world = World::create().await?;
    let operations = operations::all(&world.api.anonymous, |_, _| None).await?;
    let asked = json!({
        "document": format!("{}/api/openapi.json", world.api.url),
        "callers": credentials(&world),
        "things": things(&world, &operations),
    });
    // Libraries of Python keep something where they are started.
    let mut schemathesis = python("../.devart")?
        .args([
            "../tests/database/hostile_values/documented_answers.py",
            &seed.to_string(),
        ])
        .env("NO_PROXY", "127.0.0.1")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    let mut input = schemathesis.stdin.take().context("its input")?;
    input.write_all(asked.to_string().as_bytes()).await?;
    drop(input);
    let output = schemathesis.wait_with_output();
    let output = ends_within(TIMEOUT, "schemathesis ends", output).await?;
    let said = [&output.stdout[..], &output.stderr[..]].concat();
    let said = String::from_utf8_lossy(&said);
    ensure!(output.status.success(), "DEVART_TEST_SEED={seed}: {said}");
    Ok(())
}
