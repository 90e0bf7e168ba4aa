//! The panels of operations and the metrics that running parts show.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::Result;
use devart_mocks::telegram::StandIn;
use devart_stack::bridges::BRIDGES;
use serde_json::json;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::budget::{charge, service};
use crate::support::grafana::{Dashboard, directory, text};
use crate::support::promql::{Series, emitted, labels_of, metrics_of, shown};
use crate::support::queue::create;
use crate::support::telegram::Bridge;
use crate::support::wait::eventually;

/// What did not happen to the processes that the test looks at, so that they show no series of it.
const NOT_PROVOKED: &[&str] = &[
    "devart_rabbitmq_connected",
    "devart_rabbitmq_connection_failures_total",
];

#[test]
fn operations_dashboard_uses_only_emitted_metrics() -> Result<()> {
    let emitted = emitted()?;
    for query in Dashboard::named("operations.json")?.queries() {
        let metrics = metrics_of(text(&query.target["expr"]));
        assert!(!metrics.is_empty(), "{} names no metric", query.panel);
        for metric in metrics {
            assert!(emitted.contains(&metric), "{}: {metric}", query.panel);
        }
    }
    Ok(())
}

/// What an API and a bridge show after an answer and an alert.
async fn scrape() -> Result<[String; 2]> {
    let db = Database::create().await?;
    db.set("outbox_topics", json!(["telegram.alert"])).await?;
    let api = Api::start(&db).await?;
    api.anonymous.get("/api/tasks").await?;
    let telegram = StandIn::start().await?;
    let bridge = Bridge::start(&db.bridge_url("telegram"), &telegram.url()).await?;
    let service = service(&db.owner, "model", "1").await?;
    charge(&db.owner, service, "1", None).await?;
    let of_bridge = eventually("the bridge shows its delivery and the outbox", async || {
        let page = bridge.metrics().await.ok()?;
        let series = shown(&page);
        [
            "devart_outbox_delivery_duration_seconds_bucket",
            "devart_outbox_depth",
        ]
        .iter()
        .all(|name| series.contains_key(*name))
        .then_some(page)
    })
    .await;
    Ok([of_bridge, api.anonymous.get("/metrics").await?.text])
}

#[test]
fn every_metric_has_help_text() -> Result<()> {
    let mut described = BTreeSet::new();
    for line in include_str!("../../services/kit/src/metrics.tsv").lines() {
        let fields: Vec<&str> = line.split('\t').collect();
        match fields[..] {
            [_, _, ""] => panic!("no help text: {line}"),
            [name, "counter" | "gauge", _] => described.extend([name.to_owned()]),
            [name, "histogram", _] => {
                described.extend(["bucket", "count", "sum"].map(|it| format!("{name}_{it}")));
            }
            _ => panic!("malformed line: {line}"),
        }
    }
    let mut emitted = emitted()?;
    emitted.retain(|name| name.starts_with("devart_"));
    let unmatched: Vec<_> = emitted.symmetric_difference(&described).collect();
    assert!(
        unmatched.is_empty(),
        "metrics.tsv and the code differ: {unmatched:?}"
    );
    Ok(())
}

#[tokio::test]
async fn running_parts_export_help_text_with_each_metric() -> Result<()> {
    for page in scrape().await? {
        let names = |marker: &str| -> Vec<String> {
            let lines = page.lines().filter_map(|line| line.strip_prefix(marker));
            let names = lines.filter_map(|line| line.split(' ').next());
            names.map(str::to_owned).collect()
        };
        assert!(!names("# TYPE ").is_empty(), "{page}");
        assert_eq!(names("# HELP "), names("# TYPE "));
    }
    Ok(())
}

#[test]
fn prometheus_scrapes_every_bridge() -> Result<()> {
    let configuration = std::fs::read_to_string(directory().join("prometheus.yml"))?;
    for bridge in &BRIDGES {
        let target = format!("\"127.0.0.1:{}\"", bridge.port);
        assert!(configuration.contains(&target), "{}", bridge.part);
    }
    Ok(())
}

#[tokio::test]
async fn services_export_the_series_and_labels_of_the_operations_dashboard() -> Result<()> {
    let series: Series = scrape().await?.iter().flat_map(|it| shown(it)).collect();
    let mut missing = BTreeSet::new();
    for query in Dashboard::named("operations.json")?.queries() {
        let expression = text(&query.target["expr"]);
        for metric in metrics_of(expression) {
            let Some(labels) = series.get(&metric) else {
                missing.insert(metric);
                continue;
            };
            for label in labels_of(expression) {
                // Prometheus itself says which process it asked.
                let is_known = label == "instance" || labels.contains(&label);
                assert!(is_known, "{}: {metric} has no {label}", query.panel);
            }
        }
    }
    let expected = NOT_PROVOKED.iter().map(|name| (*name).to_owned());
    assert_eq!(missing, expected.collect());
    Ok(())
}

#[tokio::test]
async fn waiting_on_purpose_is_no_latency() -> Result<()> {
    const SECONDS: u32 = 2;
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let (admin, agent) = (api.client(db.person("admin").await?), db.agent(&[]).await?);
    let unclaimed = json!({"title": "waits", "required_capabilities": ["none"]});
    let task = create(&db.owner, unclaimed).await?;
    let started = Instant::now();
    let result = format!("/api/tasks/{task}?wait_seconds={SECONDS}");
    admin.get(&result).await?.expect(200);
    let elapsed = started.elapsed().as_secs_f64();
    let sum = |labels: &str| format!("devart_http_request_duration_seconds_sum{{{labels}}}");
    let result = api
        .metric(&sum(r#"method="GET",route="/api/tasks/{id}""#))
        .await?;
    assert!(
        result > 0.0 && result <= elapsed - f64::from(SECONDS),
        "{result} of {elapsed}"
    );

    // A claim's own work is part of its wait_seconds, so this one waits from when it is seen.
    let agent = api.agent(&agent);
    let claim = agent.post("/api/tasks/claim", json!({"wait_seconds": 30}));
    let offer = async {
        let is_waiting =
            async || (api.metric("devart_waiting_claims").await.ok()? > 0.0).then_some(());
        eventually("the claim waits", is_waiting).await;
        tokio::time::sleep(Duration::from_secs(SECONDS.into())).await;
        anyhow::Ok(create(&db.owner, json!({"title": "offered"})).await?)
    };
    let started = Instant::now();
    tokio::try_join!(claim, offer)?.0.expect(200);
    let elapsed = started.elapsed().as_secs_f64();
    let claim = api
        .metric(&sum(r#"method="POST",route="/api/tasks/claim""#))
        .await?;
    assert!(claim > 0.0 && claim < elapsed - 0.5, "{claim} of {elapsed}");
    Ok(())
}
