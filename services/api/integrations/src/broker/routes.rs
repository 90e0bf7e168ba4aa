//! RabbitMQ's HTTP auth backend. The plugin rabbitmq_auth_backend_http posts a form, and gets
//! `allow` or `deny`.
//!
//! These routes are not in the OpenAPI document, and return 404 without the secret in their path.

use axum::extract::{FromRequest, FromRequestParts, Request, State};
use axum::http::header;
use axum::routing::{MethodRouter, post};
use devart_api_base::broker_auth::PresentedLogin;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::Key;
use devart_api_base::intake::body::{self, Bounds};
use devart_api_base::state::AppState;
use devart_kit::auth::{AuthError, PresentedKey};
use devart_kit::db::Pool;
use secrecy::{ExposeSecret, SecretString};
use serde::de::DeserializeOwned;
use utoipa_axum::router::OpenApiRouter;
use uuid::Uuid;

use super::data;
use super::model::{Login, ResourceAccess, VirtualHostAccess, agent_named};

type Answer = ([(header::HeaderName, &'static str); 1], &'static str);

pub fn router() -> OpenApiRouter<AppState> {
    let questions = [
        ("/rabbitmq/{secret}/user", post(user)),
        ("/rabbitmq/{secret}/vhost", post(virtual_host)),
        ("/rabbitmq/{secret}/resource", post(resource)),
        ("/rabbitmq/{secret}/topic", post(topic)),
    ];
    let add = |router: OpenApiRouter<AppState>, (path, question): (&str, MethodRouter<_>)| {
        router.route(path, question.fallback(nothing_here))
    };
    questions.into_iter().fold(OpenApiRouter::new(), add)
}

async fn nothing_here() -> ApiError {
    ApiError::no_such_path()
}

/// Checks an agent's login.
async fn user(
    State(state): State<AppState>,
    FromBroker(login): FromBroker<Login>,
) -> ApiResult<Answer> {
    let (Some(agent_id), Some(key)) = (agent_named(&login.username), login.password) else {
        return Ok(answer(false));
    };
    let presented = PresentedLogin::of(agent_id, &key);
    state.limits.count_broker_login(&presented)?;
    let _turn = state.broker.turn_for(&presented).await?;
    let is_right = may_log_in(&state.pools.agents, agent_id, &key).await?;
    if is_right {
        state.broker.remember(presented);
        state.limits.count_broker_connection(agent_id)?;
    }
    Ok(answer(is_right))
}

async fn may_log_in(pool: &Pool, agent_id: Uuid, key: &SecretString) -> ApiResult<bool> {
    let key = match PresentedKey::parse(key.expose_secret()) {
        Ok(key) => key.authenticate(pool).await,
        Err(error) => Err(error),
    };
    match key {
        Ok(owner) if owner == agent_id => Ok(data::may_listen(pool, agent_id).await?),
        Ok(_) | Err(AuthError::Refused(_)) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

async fn virtual_host(
    State(state): State<AppState>,
    FromBroker(access): FromBroker<VirtualHostAccess>,
) -> ApiResult<Answer> {
    let agent_id = agent_named(&access.username);
    let Some(agent_id) = agent_id.filter(|_| state.broker.is_ours(&access.vhost)) else {
        return Ok(answer(false));
    };
    state.limits.count_principal(agent_id)?;
    let _turn = state.broker.turn().await?;
    let may_listen = data::may_listen(&state.pools.agents, agent_id);
    Ok(answer(may_listen.await?))
}

async fn resource(
    State(state): State<AppState>,
    FromBroker(access): FromBroker<ResourceAccess>,
) -> ApiResult<Answer> {
    let is_possible = access.is_taking() && state.broker.is_ours(&access.vhost);
    let Some(agent_id) = agent_named(&access.username).filter(|_| is_possible) else {
        return Ok(answer(false));
    };
    state.limits.count_principal(agent_id)?;
    let _turn = state.broker.turn().await?;
    let may_take = data::may_take_from(&state.pools.agents, agent_id, &access.name);
    Ok(answer(may_take.await?))
}

/// Always denies, because agents use no topic exchanges.
async fn topic(FromBroker(_): FromBroker<ResourceAccess>) -> Answer {
    answer(false)
}

/// The response in the plugin's format. Any text after the word would be read as the user's tags.
fn answer(is_allowed: bool) -> Answer {
    let word = if is_allowed { "allow" } else { "deny" };
    ([(header::CONTENT_TYPE, "text/plain")], word)
}

/// A request that has the broker's secret in its path. All others get a 404.
struct FromBroker<T>(T);

impl<T: DeserializeOwned> FromRequest<AppState> for FromBroker<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &AppState) -> ApiResult<Self> {
        let (mut parts, body) = request.into_parts();
        let secret = Key::from_request_parts(&mut parts, state).await.ok();
        if !secret.is_some_and(|Key(secret)| state.broker.opens_with(&secret)) {
            return Err(ApiError::no_such_path());
        }
        let form = body::read(body, Bounds::SIGN_IN).await?;
        // The parser's error is omitted, because the form contains a password.
        serde_urlencoded::from_bytes(&form)
            .map(Self)
            .map_err(|_| ApiError::malformed("the form is missing a required field"))
    }
}
