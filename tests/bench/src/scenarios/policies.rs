//! Policies: what they add to a call in a long conversation, and a test on 100,000 recorded calls.

use std::time::Instant;

use anyhow::{Context, Result};
use serde_json::Value;

use crate::cluster::BenchCluster;
use crate::report::Report;

const START_TEST: &str =
    "select devart.test_policies(jsonb_object_agg(name, definition)) from devart.policies";

pub fn run(cluster: &BenchCluster, report: &mut Report) -> Result<()> {
    cluster.sql(include_str!("../../sql/policies.sql"))?;
    let (agent, _) = cluster.register_agent("policies bench")?;
    cluster.sql(&format!("call public.converse('{agent}')"))?;
    let median_ms = |tool: &str| -> Result<f64> {
        let median = "percentile_cont(0.5) within group (order by ms)";
        let query = format!("select {median} from public.call_times where tool = '{tool}'");
        Ok(cluster.sql(&query)?.parse()?)
    };
    let (covered, plain) = (median_ms("refund")?, median_ms("credit")?);
    let ratio = covered / plain;
    report.judge(
        "policies: a call with the three refund policies against one with none, at turn 100",
        format!("p50 {covered:.2} ms against {plain:.2} ms in Postgres, {ratio:.2} times"),
        "at most 1.8",
        ratio <= 1.8,
    );

    cluster.sql("call public.record_history()")?;
    cluster.sql("analyze")?;
    let started = Instant::now();
    let mut test: Value = cluster.sql(START_TEST)?.parse()?;
    while test["done"] == false {
        let id = test["id"].as_str().context("the test has no id")?;
        let next = format!("select devart.continue_policy_test('{id}')");
        test = cluster.sql(&next)?.parse()?;
    }
    let seconds = started.elapsed().as_secs_f64();
    report.judge(
        "policies: a test of those policies on recorded calls, half of which they cover",
        format!("{seconds:.0} s for {} calls", test["read"]),
        "at most 95 s",
        seconds <= 95.0,
    );
    Ok(())
}
