//! Policies, their totals and tests, and the activity of tools.

use axum::Json;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, Name, UrlQuery};
use devart_api_base::intake::body::{JsonBody, NoBody};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::definition::PolicyDefinition;
use super::model::{
    ApprovalPolicies, GivenDefinition, NewPolicyTest, Policies, Policy, PolicyCountFilter,
    PolicyCounts, PolicyFacts, PolicyFactsQuery, PolicyReset, PolicyResetOutcome, PolicyTest,
    PolicyWarnings, ToolActivities,
};

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list_policies,
        set_policy,
        delete_policy,
        list_policy_warnings,
        list_policy_totals,
        reset_policy_counts,
        test_policies,
        continue_policy_test,
        get_policy_facts,
        list_tool_activity,
        list_approval_policies,
    ]
}

/// List policies
#[utoipa::path(
    get, path = "/api/policies", tag = "policies",
    responses((status = 200, body = Policies), Problems),
)]
async fn list_policies(session: Session) -> ApiResult<Json<Policies>> {
    let items = data::list(&mut *session.begin().await?).await?;
    Ok(Json(Policies { items }))
}

/// Set a policy
///
/// Admins only. Replaces the whole policy with this name. An error's `field` is a path such as
/// `total.max`. A change that would restart a used count gets 409 until the count is reset.
#[utoipa::path(
    put, path = "/api/policies/{name}", tag = "policies", params(("name" = String, Path)),
    request_body = PolicyDefinition, responses((status = 200, body = Policy), Problems),
)]
async fn set_policy(Name(name): Name, change: Change<GivenDefinition>) -> ApiResult<Response> {
    change
        .run(async |db, definition| Reply::ok(&data::set(db, &name, &definition).await?))
        .await
}

/// Delete a policy
///
/// Admins only. Its counts remain.
#[utoipa::path(
    delete, path = "/api/policies/{name}", tag = "policies", params(("name" = String, Path)),
    responses((status = 204, description = "Deleted"), Problems),
)]
async fn delete_policy(Name(name): Name, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::delete(db, &name).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// List warnings about policies
///
/// Patterns and results that match no known tool, and totals over tools whose effect is not `once`.
#[utoipa::path(
    get, path = "/api/policy-warnings", tag = "policies",
    responses((status = 200, body = PolicyWarnings), Problems),
)]
async fn list_policy_warnings(session: Session) -> ApiResult<Json<PolicyWarnings>> {
    let items = data::warnings(&mut *session.begin().await?).await?;
    Ok(Json(PolicyWarnings { items }))
}

/// List the counts of totals
///
/// The used counts of the current periods, by policy and highest first.
#[utoipa::path(
    get, path = "/api/policy-totals", tag = "policies", params(PolicyCountFilter),
    responses((status = 200, body = PolicyCounts), Problems),
)]
async fn list_policy_totals(
    session: Session,
    UrlQuery(filter): UrlQuery<PolicyCountFilter>,
) -> ApiResult<Json<PolicyCounts>> {
    let rows = filter.rows()?;
    let items = data::counts(&mut *session.begin().await?, &filter, rows).await?;
    Ok(Json(PolicyCounts { items }))
}

/// Reset counts of a total
///
/// Admins only. The policy may have been deleted. The reset is recorded in the audit log.
#[utoipa::path(
    post, path = "/api/policies/{name}/reset", tag = "policies", params(("name" = String, Path)),
    request_body = PolicyReset, responses((status = 200, body = PolicyResetOutcome), Problems),
)]
async fn reset_policy_counts(Name(name): Name, change: Change<PolicyReset>) -> ApiResult<Response> {
    change
        .run(async |db, which| {
            let reset = data::reset(db, &name, &which).await?;
            Reply::ok(&PolicyResetOutcome { reset })
        })
        .await
}

/// Test policies on recorded calls
///
/// Requires the right to read prompts, and changes no policy or count. Reads calls for about a
/// second. Until the report is `done`, continue the test. An error's `field` is a path such as
/// `policies.small-refunds.require`.
#[utoipa::path(
    post, path = "/api/policy-tests", tag = "policies", request_body = NewPolicyTest,
    responses((status = 200, body = PolicyTest), Problems),
)]
async fn test_policies(
    session: Session,
    // Not a `Change`: a stored response would keep the examples' arguments after their erasure.
    JsonBody(test): JsonBody<NewPolicyTest>,
) -> ApiResult<Json<PolicyTest>> {
    let mut db = session.begin().await?;
    let report = data::start_test(&mut db, &test).await?;
    db.commit().await?;
    Ok(Json(report))
}

/// Continue a test of policies
///
/// Reads further calls for about a second, and returns the report so far. Only the caller that
/// started a test can continue it. A test that is done no longer exists.
#[utoipa::path(
    post, path = "/api/policy-tests/{id}/continue", tag = "policies", params(("id" = Uuid, Path)),
    responses((status = 200, body = PolicyTest), Problems),
)]
async fn continue_policy_test(
    Id(id): Id,
    session: Session,
    _: JsonBody<NoBody>,
) -> ApiResult<Json<PolicyTest>> {
    let mut db = session.begin().await?;
    let report = data::continue_test(&mut db, id).await?;
    db.commit().await?;
    Ok(Json(report))
}

/// Get the facts of a recent call
///
/// The values that a policy could read for the latest call of a tool. Requires the right to read
/// prompts.
#[utoipa::path(
    get, path = "/api/policy-facts", tag = "policies", params(PolicyFactsQuery),
    responses((status = 200, body = PolicyFacts), Problems),
)]
async fn get_policy_facts(
    session: Session,
    UrlQuery(query): UrlQuery<PolicyFactsQuery>,
) -> ApiResult<Json<PolicyFacts>> {
    let mut db = session.begin().await?;
    Ok(Json(data::facts(&mut db, &query.tool).await?))
}

/// List the activity of tools
///
/// Function tools and the tools of servers, with their figures of the last seven days and the
/// policies that cover them.
#[utoipa::path(
    get, path = "/api/tool-activity", tag = "policies",
    responses((status = 200, body = ToolActivities), Problems),
)]
async fn list_tool_activity(session: Session) -> ApiResult<Json<ToolActivities>> {
    let items = data::tool_activity(&mut *session.begin().await?).await?;
    Ok(Json(ToolActivities { items }))
}

/// List the policies of an approval request
///
/// Each policy that asks, with its reason and its total as it is now. Empty for any other request.
#[utoipa::path(
    get, path = "/api/approvals/{id}/policies", tag = "policies", params(("id" = Uuid, Path)),
    responses((status = 200, body = ApprovalPolicies), Problems),
)]
async fn list_approval_policies(session: Session, Id(id): Id) -> ApiResult<Json<ApprovalPolicies>> {
    let mut db = session.begin().await?;
    let items = data::of_approval(&mut db, id).await?;
    let evidence = data::evidence(&mut db, id).await?;
    Ok(Json(ApprovalPolicies { items, evidence }))
}
