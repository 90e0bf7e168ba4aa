//! Every table and view, as far as each role may read it: what PostgREST would show.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use sqlx::{Connection, PgConnection};

use super::world::World;
use crate::support::{Caller, sqlstate};

/// What the session may select from, and which columns.
const READABLE: &str = "
    select format('%I.%I', n.nspname, c.relname),
        string_agg(format('%I', a.attname), ', ' order by a.attnum)
    from pg_class c
    join pg_namespace n on n.oid = c.relnamespace
    join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
    where (c.relkind = 'v' or c.relkind in ('r', 'p', 'm', 'f') and n.nspname <> 'pg_catalog')
      and n.nspname <> 'information_schema' and has_schema_privilege(n.oid, 'usage')
      and has_column_privilege(c.oid, a.attnum, 'select')
    group by 1";

async fn sessions(world: &World) -> Result<Vec<(&'static str, PgConnection)>> {
    let db = &world.db;
    let mut sessions = Vec::new();
    for (name, caller) in [
        ("nobody", Caller::Anon),
        ("a viewer", db.person("viewer").await?),
        ("a supervisor", db.person("supervisor").await?),
        ("an admin", db.person("admin").await?),
        ("an agent", world.agent.caller()),
        ("another agent", world.other.caller()),
        ("a script", world.account.caller()),
    ] {
        sessions.push((name, db.session_as(caller).await?));
    }
    for (name, url) in [
        ("the API's login", db.authenticator_url()),
        ("the bridge to RabbitMQ", db.bridge_url("rabbitmq")),
        ("the bridge to Telegram", db.bridge_url("telegram")),
        ("the bridge that embeds", db.bridge_url("openai")),
        ("devart-notify", db.bridge_url("notify")),
        ("the bridge to GitHub", db.bridge_url("github")),
        ("whoever makes sandboxes", db.bridge_url("kubernetes")),
        ("whoever tells pages of changes", db.realtime_url()),
        ("the gateway", db.gateway_url()),
        ("Grafana", db.grafana_url()),
        ("the autoscaler", db.scaler_url()),
    ] {
        sessions.push((name, PgConnection::connect(&url).await?));
    }
    Ok(sessions)
}

#[tokio::test]
async fn no_readable_row_reveals_a_secret() -> Result<()> {
    let world = World::create().await?;
    let mut told = BTreeSet::new();
    for (reader, mut session) in sessions(&world).await? {
        let readable: Vec<(String, String)> =
            sqlx::query_as(READABLE).fetch_all(&mut session).await?;
        ensure!(!readable.is_empty(), "{reader} reads the catalog at least");
        for (relation, columns) in readable {
            let rows = format!("select r::text from (select {columns} from {relation}) r");
            let rows = sqlx::query_scalar::<_, String>(sqlx::AssertSqlSafe(rows));
            let rows = rows.fetch_all(&mut session).await;
            // Some views of the catalog are made of functions that are for superusers.
            if sqlstate(&rows) == "42501" {
                continue;
            }
            let secrets = world.secrets.told_by(&rows?.join("\n")).into_iter();
            told.extend(secrets.map(|secret| format!("{relation} tells {reader} {secret}")));
        }
    }
    assert!(told.is_empty(), "{told:#?}");
    Ok(())
}
