//! Saves steps that ran without `begin_step`, for any number of tasks in one transaction.

use std::collections::HashSet;

use devart_core::json::{self, MAX_READABLE_BYTES};
use devart_core::status::StepEffect;
use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::begin::{check_key, read_effect};
use super::complete::mark;
use crate::caller;
use crate::error::{Error, given, without_nulls};
use crate::pg::spi::{self, statement};
use crate::settings;

const MAX_STEPS: usize = 1000;
const MAX_SECONDS: f64 = 365.0 * 86_400.0;
/// The limit of `task_steps.result_json`.
const MAX_TEXT_BYTES: usize = 4 << 20;

statement!(
    SAVE,
    include_str!("save.sql"),
    [
        UUIDARRAYOID,
        UUIDARRAYOID,
        TEXTARRAYOID,
        TEXTARRAYOID,
        TEXTARRAYOID,
        FLOAT8ARRAYOID,
        UUIDOID,
        FLOAT8OID
    ]
);

/// Saves the results of up to 1,000 `pure` or `idempotent` steps that were not begun, and extends
/// their tasks' leases. Use it only for a key that `read_steps` does not list.
///
/// The arrays have one element for each step. A result is JSON text, and `seconds` is how long the
/// step took. Returns for each step whether it was saved. It is not saved if its task has a step
/// with that key, is locked, or is not held under that lease: call `begin_step` and
/// `complete_step`, which wait for the lock or name the cause.
///
/// Errors: 42501 a task token for another task, 22023 an invalid argument, 22P02 a result is not
/// JSON.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn save_steps(
    task_ids: Option<Vec<Option<Uuid>>>,
    lease_tokens: Option<Vec<Option<Uuid>>>,
    keys: Option<Vec<Option<String>>>,
    effects: Option<Vec<Option<String>>>,
    results: Option<Vec<Option<String>>>,
    seconds: Option<Vec<Option<f64>>>,
) -> Result<Vec<bool>, ErrorReport> {
    let task_ids = without_nulls("task_ids", task_ids)?;
    let lease_tokens = without_nulls("lease_tokens", lease_tokens)?;
    let keys = without_nulls("keys", keys)?;
    let effects = without_nulls("effects", effects)?;
    let results = given("results", results)?;
    let seconds = without_nulls("seconds", seconds)?;
    let lengths = [
        lease_tokens.len(),
        keys.len(),
        effects.len(),
        results.len(),
        seconds.len(),
    ];
    if task_ids.len() > MAX_STEPS || lengths != [task_ids.len(); 5] {
        let problem = "must have at most 1,000 elements, and as many as each other array";
        return Err(Error::invalid("task_ids", problem).into());
    }
    let steps = Vec::from_iter(task_ids.iter().copied().zip(keys.iter().cloned()));
    if HashSet::<_>::from_iter(&steps).len() < steps.len() {
        return Err(Error::invalid("keys", "must not name a step of a task twice").into());
    }
    for (at, key) in keys.iter().enumerate() {
        check(key, &effects[at], results[at].as_deref(), seconds[at])?;
    }
    let acting = caller::acting()?;
    let agent = acting.on_each(&task_ids)?;
    let saved: HashSet<(Uuid, String)> = spi::connect(|session| {
        let arguments = [
            task_ids.into(),
            lease_tokens.into(),
            keys.into(),
            effects.into(),
            results.into(),
            seconds.into(),
            agent.into(),
            settings::current(session).lease_seconds.into(),
        ];
        let saved: Vec<(Uuid, String)> = SAVE.with(|statement| {
            let rows = statement.rows(session, &arguments);
            Vec::from_iter(rows.iter().map(|row| (row.required(1), row.required(2))))
        });
        // An operator's result is always trusted.
        if agent.is_some() {
            mark(session, acting, &saved);
        }
        HashSet::from_iter(saved)
    });
    Ok(Vec::from_iter(steps.iter().map(|it| saved.contains(it))))
}

fn check(key: &str, effect: &str, result: Option<&str>, seconds: f64) -> Result<(), Error> {
    check_key("keys", key)?;
    if !matches!(
        read_effect(effect),
        Ok(StepEffect::Pure | StepEffect::Idempotent)
    ) {
        return Err(Error::invalid("effects", "must be pure or idempotent"));
    }
    if !(0.0..=MAX_SECONDS).contains(&seconds) {
        return Err(Error::invalid("seconds", "must be from 0 to a year"));
    }
    match result {
        Some(text) if text.len() > MAX_TEXT_BYTES => Err(Error::invalid(
            "results",
            "must not be longer than 4 MiB as text",
        )),
        Some(text) => json::check_text(text, MAX_READABLE_BYTES)
            .map_err(|problem| Error::invalid("results", problem.to_string())),
        None => Ok(()),
    }
}
