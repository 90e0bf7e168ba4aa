//! Accounts at tool servers that use OAuth. The API never sees a token.

use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, Name, UrlQuery};
use devart_api_base::http::waiting;
use devart_api_base::intake::body::{JsonBody, NoBody};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::db;
use url::Url;
use utoipa_axum::router::OpenApiRouter;
use uuid::Uuid;

use super::data;
use super::model::{
    Authorization, AuthorizationResponse, ConnectedTool, NewToolAuthorization, ToolConnection,
    ToolConnectionFilter, ToolConsent, ToolConsentPage,
};

const GATEWAY_TIMEOUT: Duration = Duration::from_secs(25);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub fn router() -> OpenApiRouter<AppState> {
    routes![list, disconnect, authorize, callback, confirm]
}

/// List connections
///
/// Newest first. Members see their own and the shared ones, service accounts with the scope `tasks`
/// also those of customers, and admins all.
#[utoipa::path(
    get, path = "/api/tool-connections", tag = "tools", params(ToolConnectionFilter),
    responses((status = 200, body = Page<ToolConnection>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<ToolConnectionFilter>,
) -> ApiResult<Json<Page<ToolConnection>>> {
    let limit = Limit::new(filter.limit)?;
    Ok(Json(
        data::list(&mut *session.begin().await?, &filter, limit).await?,
    ))
}

/// Disconnect an account
///
/// Deletes its tokens, but does not revoke them at the server.
#[utoipa::path(
    delete, path = "/api/tool-connections/{id}", tag = "tools", params(("id" = Uuid, Path)),
    responses((status = 204, description = "Disconnected"), Problems),
)]
async fn disconnect(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::disconnect(db, id).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Start connecting an account
///
/// Send the browser to the URL. It replaces an earlier one for the same account.
#[utoipa::path(
    post, path = "/api/tool-connections/authorize", tag = "tools",
    request_body = NewToolAuthorization, responses((status = 200, body = ToolConsentPage), Problems),
)]
async fn authorize(
    State(state): State<AppState>,
    mut session: Session,
    JsonBody(new): JsonBody<NewToolAuthorization>,
) -> ApiResult<Json<ToolConsentPage>> {
    if new
        .return_url
        .as_deref()
        .is_some_and(|it| Url::parse(it).is_err())
    {
        return Err(ApiError::invalid(
            "return_url",
            "return_url must be an HTTP URL",
        ));
    }
    let mut transaction = session.begin().await?;
    let id = data::authorize(&mut transaction, &new).await?;
    transaction.commit().await?;
    let open = await_stage(&state, &mut session, id, "open").await?;
    Ok(Json(ToolConsentPage {
        url: open.url.unwrap_or_default(),
        expires_at: open.expires_at,
    }))
}

/// Return from an authorization server
///
/// The redirect URI of a tool server. It connects no account, and redirects the browser to the
/// console or the application, which can identify the browser's user.
#[utoipa::path(
    get, path = "/api/tool-callbacks/{name}", tag = "tools", security(()),
    params(("name" = String, Path, description = "The server's name"), AuthorizationResponse),
    responses((status = 303, description = "To the page that confirms"), Problems),
)]
async fn callback(
    State(state): State<AppState>,
    Name(server): Name,
    UrlQuery(response): UrlQuery<AuthorizationResponse>,
    headers: HeaderMap,
) -> ApiResult<Response> {
    let mut db = db::begin(&state.pools.people).await?;
    let target = data::callback_target(&mut db, &server, &response.state).await?;
    let Some(target) = target else {
        let error = ApiError::not_found("This link has expired or was replaced. Start again.");
        let accept = headers.get(header::ACCEPT).and_then(|it| it.to_str().ok());
        return match accept.is_some_and(|it| it.contains("text/html")) {
            true => Ok((error.status(), error.detail().to_owned()).into_response()),
            false => Err(error),
        };
    };
    // One parameter, because other OAuth clients on that page would react to `code` or `error`.
    let consent = serde_urlencoded::to_string(&response).map_err(|_| ApiError::internal())?;
    let pair = [("tool_consent", consent)];
    let page = if target.starts_with('/') {
        let query = serde_urlencoded::to_string(pair).map_err(|_| ApiError::internal())?;
        format!("{}{target}?{query}", state.console.base_path)
    } else {
        let url = Url::parse_with_params(&target, &pair);
        url.map_err(|_| ApiError::invalid("return_url", "return_url must be an HTTP URL"))?
            .into()
    };
    Ok(Redirect::to(&page).into_response())
}

/// Finish connecting an account
///
/// Connects the account only if the same user or customer started the connection. Tasks that wait
/// for the account continue.
#[utoipa::path(
    post, path = "/api/tool-connections/confirm", tag = "tools", request_body = ToolConsent,
    responses((status = 200, body = ConnectedTool), Problems),
)]
async fn confirm(
    State(state): State<AppState>,
    mut session: Session,
    JsonBody(consent): JsonBody<ToolConsent>,
) -> ApiResult<Json<ConnectedTool>> {
    let response = serde_urlencoded::from_str(&consent.tool_consent).map_err(|_| {
        ApiError::invalid(
            "tool_consent",
            "tool_consent must be the URL's parameter of that name",
        )
    })?;
    let mut transaction = session.begin().await?;
    let id = data::confirm(&mut transaction, &response, consent.customer.as_deref()).await?;
    transaction.commit().await?;
    let Authorization { server, .. } = await_stage(&state, &mut session, id, "ended").await?;
    Ok(Json(ConnectedTool { server }))
}

/// Waits for a gateway to complete its stage of the authorization.
async fn await_stage(
    state: &AppState,
    session: &mut Session,
    id: Uuid,
    stage: &str,
) -> ApiResult<Authorization> {
    let failed = |detail: &str| ApiError::new(StatusCode::CONFLICT, "not_connected", detail);
    let (_permit, started) = (session.last(state).await?, Instant::now());
    while started.elapsed() < GATEWAY_TIMEOUT {
        let found = data::authorization(&mut *db::begin(&state.pools.people).await?, id).await?;
        let found =
            found.ok_or_else(|| failed("A newer attempt to connect has replaced this one."))?;
        if let Some(error) = &found.error {
            return Err(failed(error));
        } else if found.stage == stage {
            return Ok(found);
        }
        waiting::on_purpose(tokio::time::sleep(POLL_INTERVAL)).await;
    }
    Err(failed(
        "The gateway did not finish in time. Start again, or see its log.",
    ))
}
