//! Symbols that the SQL of earlier versions still references. A new library must serve databases
//! that are not migrated yet, and `create extension ... version` resolves all symbols of that
//! version.

use devart_core::outlier::Method;
use devart_core::policy::History;
use devart_core::replay::{guard, requests};
use devart_core::tool_call::older;
use pgrx::AllocatedByPostgres;
use pgrx::heap_tuple::PgHeapTuple;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::{Value, json};

use crate::error::Error;
use crate::pg::new_row::NewRow;
use crate::pg::raw_json::RawJsonb;
use crate::{json, policies, tool_calls};

/// The trigger that validated task payloads in 0.1.0. Later versions use a domain.
#[pg_trigger(sql = false)]
fn tasks_before_payload_update<'a>(
    trigger: &'a PgTrigger<'a>,
) -> Result<Option<PgHeapTuple<'a, AllocatedByPostgres>>, ErrorReport> {
    Ok(Some(NewRow::of(trigger).finish()))
}

/// The cost baseline of 0.3.0 to 0.8.0. Later versions use `judge_outliers`.
#[pg_extern(immutable, parallel_safe, sql = false)]
fn usual_costs(
    costs: Vec<f64>,
    deviations: f64,
    method: &str,
) -> Result<
    TableIterator<'static, (name!(center, f64), name!(spread, f64), name!(most, f64))>,
    ErrorReport,
> {
    let method =
        Method::named(method).ok_or_else(|| Error::invalid("method", "must be mean or mad"))?;
    let usual = method.usual(&costs, deviations);
    let row = usual.map(|it| (it.center, it.spread, it.most));
    Ok(TableIterator::new(row))
}

/// The decision of 0.9.0, in which a missing flag is false. Later versions use `judge_tool_facts`.
#[pg_extern(immutable, parallel_safe, sql = false)]
fn judge_tool_call(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
    let mut facts = json::read("facts", &facts, tool_calls::MAX_FACTS_BYTES)?;
    older::complete_facts(&mut facts);
    tool_calls::decide(facts)
}

/// The comparison of 0.8.0 to 0.11.0, whose SQL asks a user if there are `values`. Later versions
/// use `change_of_request`.
#[pg_extern(immutable, parallel_safe, sql = false)]
fn difference_of_requests(
    recorded: &str,
    response: &str,
    _turn_of_bare_call: &str,
    request: &str,
    periods: RawJsonb,
) -> Result<RawJsonb, ErrorReport> {
    let periods = serde_json::from_value(json::read("periods", &periods, 1 << 20)?)
        .map_err(|problem| Error::invalid("periods", problem.to_string()))?;
    let record = requests::Record {
        request: recorded,
        response,
    };
    let found = requests::compare(record, request, periods);
    let values = Vec::from_iter(found.edits.first().map(|it| it.part));
    let difference = json!({"removed": found.removed, "added": found.added, "values": values});
    Ok(RawJsonb::of(&difference))
}

/// The guard of 0.8.0. Later versions use `judge_tool_facts`.
#[pg_extern(immutable, parallel_safe, sql = false)]
fn judge_runs(runs: RawJsonb) -> Result<RawJsonb, ErrorReport> {
    let mut runs = json::read("runs", &runs, 64 << 20)?;
    older::complete_runs(&mut runs);
    let runs: Vec<guard::Run> = serde_json::from_value(runs)
        .map_err(|problem| Error::invalid("runs", problem.to_string()))?;
    Ok(RawJsonb::of(&json!(guard::judge(&runs))))
}

/// The policies of 0.8.0. Later versions use `judge_policies`.
#[pg_extern(immutable, parallel_safe, sql = false)]
fn evaluate_policies(
    definitions: RawJsonb,
    facts: RawJsonb,
    arguments: &str,
    result_tools: Vec<Option<String>>,
    results: Vec<Option<String>>,
) -> Result<RawJsonb, ErrorReport> {
    let mut facts = policies::read_facts(&facts, arguments)?;
    for (tool, result) in result_tools.iter().zip(&results) {
        facts.add_result(tool.as_deref().unwrap_or_default(), result.as_deref());
    }
    let mut history = History::new(facts, &[]);
    let definitions = json::read("definitions", &definitions, 64 << 20)?;
    let definitions = definitions.as_array().into_iter().flatten();
    let verdicts = definitions.map(|it| policies::verdict(&mut history, it, false));
    Ok(RawJsonb::of(&verdicts.collect::<Result<Value, _>>()?))
}
