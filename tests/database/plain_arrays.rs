//! Arrays are of one dimension and counted from 1: clients read no others, and one such row would be
//! an error for whoever lists those beside it.

use anyhow::{Context, Result};
use serde_json::json;

use crate::support::queue::{claim, create};
use crate::support::{Database, refusal, run_sql, sqlstate};

/// The columns of arrays that no constraint of their own, or of their domain, keeps plain.
const UNGUARDED: &str = "
    select c.relname || '.' || a.attname
    from pg_class c
    join pg_attribute a on a.attrelid = c.oid and a.attnum > 0
    join pg_type t on t.oid = a.atttypid and t.typcategory = 'A'
    where c.relnamespace = 'devart'::regnamespace and c.relkind in ('r', 'p')
      and not c.relispartition and not exists (
          select from pg_constraint k
          where (k.conrelid = c.oid and k.conkey = array[a.attnum] or k.contypid = t.oid)
            and pg_get_constraintdef(k.oid) like '%array_lower%')
    order by 1";

/// Of which no caller gives any element.
const MADE_BY_DEVART: [&str; 9] = [
    "charges.budget_window_ids",
    "gateways.tool_server_ids",
    "holds.budget_ids",
    "holds.budget_window_ids",
    "model_catalog.tier_prices",
    "service_registry.shared_with",
    "task_templates.reads",
    "task_templates.successors",
    "workflow_runs.pauses",
];

#[tokio::test]
async fn array_columns_accept_only_plain_arrays() -> Result<()> {
    let db = Database::create().await?;
    let unguarded: Vec<String> = sqlx::query_scalar(UNGUARDED).fetch_all(&db.owner).await?;
    assert_eq!(unguarded, MADE_BY_DEVART);
    Ok(())
}

#[tokio::test]
async fn approval_request_with_a_malformed_array_is_refused_by_name() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let person = db.person("supervisor").await?.id().context("an id")?;
    create(&db.owner, json!({"title": "t"})).await?;
    let held = claim(&db.owner, agent.id).await?.context("the task")?;
    let mut session = db.session_as(agent.caller()).await?;
    for (field, one) in [
        ("preconditions", "true".to_owned()),
        ("eligible_people", person.to_string()),
    ] {
        for shape in ["[0:0]={X}", "{{X}}", "{X,NULL}"] {
            let ask = format!(
                "select devart.request_approval('{}', '{}', 'ls', {field} => '{}')",
                held.task_id,
                held.lease_token,
                shape.replace('X', &one)
            );
            let refused = run_sql(&mut session, ask).await;
            assert_eq!(sqlstate(&refused), "22023", "{field}: {shape}");
            assert!(refusal(refused).starts_with(field), "{field}: {shape}");
        }
    }
    Ok(())
}
