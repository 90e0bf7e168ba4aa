//! The ledger as a list and as a file.

use std::collections::HashSet;

use anyhow::{Context, Result};
use serde_json::json;

use super::each;
use crate::support::api::Api;
use crate::support::budget::{charge, service};
use crate::support::{Database, run_sql};

#[tokio::test]
async fn charges_are_listed_by_service_and_day() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let one = service(&db.owner, "one", "10").await?;
    let other = service(&db.owner, "other", "10").await?;
    charge(&db.owner, one, "1", None).await?;
    charge(&db.owner, other, "2", None).await?;
    let viewer = api.client(db.person("viewer").await?);
    for (filter, services) in [
        (String::new(), vec!["other", "one"]),
        (format!("service_id={one}"), vec!["one"]),
        ("until=2020-01-01".to_owned(), vec![]),
        (
            "since=2020-01-01&until=2999-12-31".to_owned(),
            vec!["other", "one"],
        ),
    ] {
        let listed = viewer.get(&format!("/api/charges?{filter}")).await?;
        assert_eq!(
            each(&listed.expect(200)["items"], "service"),
            services,
            "{filter}"
        );
    }
    let page = viewer.get("/api/charges?limit=1").await?.expect(200);
    let cursor = page["next_cursor"].as_str().context("a cursor")?;
    let next = viewer.get(&format!("/api/charges?cursor={cursor}")).await?;
    assert_eq!(each(&next.expect(200)["items"], "service"), ["one"]);
    Ok(())
}

#[tokio::test]
async fn export_has_every_row_and_no_formula() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let id = service(&db.owner, "=1+1, \"x\"", "100000").await?;
    run_sql(
        &mut db.session().await?,
        format!("select devart.charge_service('{id}', 0.01) from generate_series(1, 450)"),
    )
    .await?;
    let viewer = api.client(db.person("viewer").await?);
    for (path, lines) in [("charges", 450), ("analytics/service-usage", 1)] {
        let file = viewer.get(&format!("/api/{path}/csv")).await?;
        assert_eq!(file.status, 200, "{}", file.said());
        assert_eq!(file.header("content-type"), "text/csv; charset=utf-8");
        let text = &file.text;
        assert_eq!(text.lines().count(), lines + 1, "{path}");
        let names = text.lines().next().context("names")?;
        assert!(names.split(',').any(|name| name == "service"), "{names}");
        let named = text.matches("\"'=1+1, \"\"x\"\"\"").count();
        assert_eq!(named, lines, "{path}");
    }
    let refused = viewer.get("/api/charges/csv?since=never").await?;
    assert_eq!(refused.problem(400), "malformed_request");
    let nothing = viewer.get("/api/charges/csv?until=2020-01-01").await?;
    assert_eq!((nothing.status, nothing.body), (200, json!(null)));
    Ok(())
}

#[tokio::test]
async fn export_has_a_byte_order_mark_only_on_request() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let id = service(&db.owner, "Bäckerei", "10").await?;
    run_sql(
        &mut db.session().await?,
        format!("select devart.charge_service('{id}', 1)"),
    )
    .await?;
    let viewer = api.client(db.person("viewer").await?);
    for path in [
        "charges/csv?",
        "analytics/service-usage/csv?",
        "analytics/report/csv?by=model&",
    ] {
        let file = async |query: &str| {
            let request = viewer.request(reqwest::Method::GET, &format!("/api/{path}{query}"));
            anyhow::Ok(String::from_utf8(
                request.send().await?.bytes().await?.into(),
            )?)
        };
        let plain = file("").await?;
        assert!(
            plain.contains("Bäckerei") && !plain.contains('\u{feff}'),
            "{plain}"
        );
        assert_eq!(file("bom=false").await?, plain);
        assert_eq!(file("bom=true").await?, format!("\u{feff}{plain}"));
        assert!(file("bom=yes").await?.contains("malformed_request"));
    }
    Ok(())
}

#[tokio::test]
async fn long_export_has_each_row_once() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let id = service(&db.owner, "one", "10").await?;
    run_sql(
        &mut db.session().await?,
        format!(
            "insert into devart.usage_days
                 (day, service_id, agent_id, workflow_id, kind, spent_usd, calls)
             select current_date, '{id}', n.id, n.id, 'kind ' || k, k % 7, 1
             from (values ('00000000-0000-0000-0000-000000000000'::uuid)) n (id),
                  generate_series(1, 10050) k"
        ),
    )
    .await?;
    let viewer = api.client(db.person("viewer").await?);
    let file = viewer
        .get("/api/analytics/service-usage/csv?by=kind")
        .await?;
    let lines: HashSet<&str> = file.text.lines().collect();
    assert_eq!((lines.len(), file.text.lines().count()), (10_051, 10_051));
    Ok(())
}
