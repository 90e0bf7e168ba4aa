//! A CSV export is complete, or it fails.

use std::time::Duration;

use anyhow::Result;
use reqwest::Method;

use super::Company;
use crate::support::api::Api;
use crate::support::http::send;
use crate::support::run_sql;

#[tokio::test]
async fn a_long_export_is_whole_or_says_that_it_is_not() -> Result<()> {
    let it = Company::create().await?;
    it.db.writes_money();
    let variables = [
        ("API_MAINTAIN_INTERVAL_MS", "0"),
        ("API_REQUEST_TIMEOUT_MS", "300000"),
        ("DATABASE_STATEMENT_TIMEOUT_MS", "120000"),
    ];
    let api = Api::start_with(&it.db.authenticator_url(), &variables).await?;
    let mut session = it.db.session().await?;
    let fill = "
        insert into devart.charges (service_id, window_id, kind, amount_usd)
        select id, window_id, 'settle', 1 from devart.service_registry, generate_series(0, 100000)
        where name = 'smart';
        insert into devart.usage_days (day, service_id, agent_id, workflow_id, kind, spent_usd, calls)
        select '2020-01-01', id, id, id, k, 1, 1
        from devart.service_registry, generate_series(0, 100000) k where name = 'smart';
        analyze devart.charges, devart.usage_days";
    run_sql(&mut session, fill.to_owned()).await?;
    let viewer = api.client(it.db.person("viewer").await?);
    let get = |path: &str| {
        viewer
            .reconnected()
            .request(Method::GET, path)
            .timeout(Duration::from_secs(300))
    };
    let ledger = send(get("/api/charges/csv")).await?;
    assert_eq!(ledger.text.lines().count(), 100_002);
    let report = send(get(
        "/api/analytics/service-usage/csv?by=kind&until=2020-01-01",
    ))
    .await?;
    assert_eq!(report.status, 422);
    assert!(report.text.contains("100,000 rows"), "{}", report.text);

    // The file is larger than the socket's buffers, so the API waits for this reader.
    let mut response = get("/api/charges/csv").send().await?;
    run_sql(
        &mut session,
        "delete from devart.user_roles where role = 'viewer'".to_owned(),
    )
    .await?;
    let mut received = Vec::new();
    while let Ok(chunk) = response.chunk().await {
        received.extend_from_slice(&chunk.expect("an aborted response"));
    }
    let received = String::from_utf8(received)?;
    let last = received.lines().last().unwrap_or_default();
    assert!(
        last.starts_with("ERROR: This export is incomplete."),
        "{last}"
    );
    Ok(())
}
