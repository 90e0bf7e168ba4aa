//! Policies, their totals and tests, and the activity of tools.

use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::model::{
    ApprovalPolicy, GivenDefinition, NewPolicyTest, Policy, PolicyCount, PolicyCountFilter,
    PolicyEvidence, PolicyFacts, PolicyReset, PolicyTest, PolicyWarning, ToolActivity,
};

const LIST: &str =
    "select name, definition, created_at, updated_at from devart.policies order by name";
const SET: &str = "select name, definition, created_at, updated_at from devart.set_policy($1, $2)";
const COUNTS: &str = "
    select id, policy_name as policy, value, has_value, to_jsonb(trim_scale(used)) as used,
           to_jsonb(trim_scale(max)) as max, resets_at, counts
    from devart.policy_totals($1, $2, $3)";
const ACTIVITY: &str = "
    select server, tool, effect::text, calls, approvals, rejections, denials, last_called_at,
           policies
    from devart.tool_activity()";
const OF_APPROVAL: &str = "
    select name, reason, message, is_uncounted, value, to_jsonb(trim_scale(amount)) as amount,
           to_jsonb(trim_scale(used)) as used, to_jsonb(trim_scale(max)) as max, resets_at
    from devart.approval_policies($1)";

pub async fn list(db: &mut PgConnection) -> sqlx::Result<Vec<Policy>> {
    sqlx::query_as(LIST).fetch_all(db).await
}

pub async fn set(
    db: &mut PgConnection,
    name: &str,
    definition: &GivenDefinition,
) -> sqlx::Result<Policy> {
    let set = sqlx::query_as(SET).bind(name).bind(definition.0.argument());
    set.fetch_one(db).await
}

pub async fn delete(db: &mut PgConnection, name: &str) -> sqlx::Result<()> {
    let delete = sqlx::query("select devart.delete_policy($1)").bind(name);
    delete.execute(db).await.map(drop)
}

pub async fn warnings(db: &mut PgConnection) -> sqlx::Result<Vec<PolicyWarning>> {
    sqlx::query_as("select policy, message from devart.policy_warnings()")
        .fetch_all(db)
        .await
}

pub async fn counts(
    db: &mut PgConnection,
    filter: &PolicyCountFilter,
    rows: i32,
) -> sqlx::Result<Vec<PolicyCount>> {
    sqlx::query_as(COUNTS)
        .bind(&filter.policy)
        .bind(&filter.per)
        .bind(rows)
        .fetch_all(db)
        .await
}

pub async fn reset(db: &mut PgConnection, name: &str, which: &PolicyReset) -> sqlx::Result<i32> {
    sqlx::query_scalar("select devart.reset_policy_counts($1, $2, $3, $4)")
        .bind(name)
        .bind(&which.per)
        .bind(which.count_id)
        .bind(which.all)
        .fetch_one(db)
        .await
}

pub async fn start_test(db: &mut PgConnection, test: &NewPolicyTest) -> sqlx::Result<PolicyTest> {
    let Json(report) = sqlx::query_scalar("select devart.test_policies($1, $2)")
        .bind(test.policies.argument())
        .bind(test.since)
        .fetch_one(db)
        .await?;
    Ok(report)
}

pub async fn continue_test(db: &mut PgConnection, id: Uuid) -> sqlx::Result<PolicyTest> {
    let Json(report) = sqlx::query_scalar("select devart.continue_policy_test($1)")
        .bind(id)
        .fetch_one(db)
        .await?;
    Ok(report)
}

pub async fn facts(db: &mut PgConnection, tool: &str) -> sqlx::Result<PolicyFacts> {
    let facts = sqlx::query_as("select devart.policy_facts($1) as facts").bind(tool);
    facts.fetch_one(db).await
}

pub async fn tool_activity(db: &mut PgConnection) -> sqlx::Result<Vec<ToolActivity>> {
    sqlx::query_as(ACTIVITY).fetch_all(db).await
}

pub async fn of_approval(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Vec<ApprovalPolicy>> {
    sqlx::query_as(OF_APPROVAL).bind(id).fetch_all(db).await
}

pub async fn evidence(db: &mut PgConnection, id: Uuid) -> sqlx::Result<PolicyEvidence> {
    let query = sqlx::query_scalar("select devart.policy_evidence($1)");
    let evidence: Json<PolicyEvidence> = query.bind(id).fetch_one(db).await?;
    Ok(evidence.0)
}
