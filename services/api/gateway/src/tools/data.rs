//! Tool servers, their tools, and the rules for them.

use sqlx::PgConnection;
use uuid::Uuid;

use super::model::{NewToolRule, ToolCatalog, ToolRule};

const SERVERS: &str = "
    select id, name, untrusted, replay, account, last_error, reported_at, exists (
        select from devart.gateways g
        where g.online_until > now()
          and (g.tool_server_ids is null or s.id = any (g.tool_server_ids))) as is_online
    from devart.tool_servers s
    where id in (select id from devart.service_status where status <> 'DISABLED')
    order by name";
const TOOLS: &str = "
    select server, name, description, effect::text, action, rule from devart.tools
    where server in (
        select s.name from devart.tool_servers s join devart.service_status r on r.id = s.id
        where r.status <> 'DISABLED')
    order by server, name";
const RULES: &str =
    "select id, pattern, action, created_at from devart.tool_rules order by pattern";

pub async fn catalog(db: &mut PgConnection) -> sqlx::Result<ToolCatalog> {
    Ok(ToolCatalog {
        servers: sqlx::query_as(SERVERS).fetch_all(&mut *db).await?,
        tools: sqlx::query_as(TOOLS).fetch_all(&mut *db).await?,
        rules: sqlx::query_as(RULES).fetch_all(db).await?,
    })
}

pub async fn set_rule(db: &mut PgConnection, rule: &NewToolRule) -> sqlx::Result<ToolRule> {
    sqlx::query_as("select id, pattern, action, created_at from devart.set_tool_rule($1, $2)")
        .bind(&rule.pattern)
        .bind(rule.action)
        .fetch_one(db)
        .await
}

pub async fn delete_rule(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    let delete = sqlx::query("select devart.delete_tool_rule($1)").bind(id);
    delete.execute(db).await.map(drop)
}
