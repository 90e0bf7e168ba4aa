//! Users and invitations.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use devart_api_base::auth::Session;
use devart_api_base::data::page::{Limit, Page};
use devart_api_base::error::ApiResult;
use devart_api_base::http::change::Change;
use devart_api_base::http::reply::Reply;
use devart_api_base::http::url::{Id, UrlQuery};
use devart_api_base::intake::body::NoBody;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::{db, mail};
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{
    GivenKeys, Invitation, InvitedPerson, KeysToRotate, Person, PersonFilter, PersonRole,
};
use crate::sign_in::data::links;

pub fn router() -> OpenApiRouter<AppState> {
    routes![
        list,
        invite,
        list_keys_to_rotate,
        role,
        set_role,
        get,
        remove,
        suspend_user,
        unsuspend_user
    ]
}

/// List users
///
/// Ordered by email address. Admins see all users and invitations. Supervisors see only users who
/// can supervise.
#[utoipa::path(
    get, path = "/api/users", tag = "people", params(PersonFilter),
    responses((status = 200, body = Page<Person>), Problems),
)]
async fn list(
    session: Session,
    UrlQuery(filter): UrlQuery<PersonFilter>,
) -> ApiResult<Json<Page<Person>>> {
    let limit = Limit::new(filter.limit)?;
    let page = data::list(&mut *session.begin().await?, filter, limit).await?;
    Ok(Json(page))
}

/// List keys to rotate
///
/// Admins only. Lists the active keys whose issuer has lost the role needed to issue them. Admins
/// of the installation get all projects, and a project's admins the current one.
#[utoipa::path(
    get, path = "/api/users/keys-to-rotate", tag = "people",
    responses((status = 200, body = KeysToRotate), Problems),
)]
async fn list_keys_to_rotate(session: Session) -> ApiResult<Json<KeysToRotate>> {
    let items = data::keys_to_rotate(&mut *session.begin().await?).await?;
    Ok(Json(KeysToRotate { items }))
}

/// Get a user
///
/// The same visibility rules apply as for the list.
#[utoipa::path(
    get, path = "/api/users/{id}", tag = "people", params(("id" = Uuid, Path)),
    responses((status = 200, body = Person), Problems),
)]
async fn get(session: Session, Id(id): Id) -> ApiResult<Json<Person>> {
    let mut db = session.begin().await?;
    Ok(Json(data::get(&mut db, id).await?))
}

/// Invite a user
///
/// Admins only. The link is sent by email and is valid for seven days. A second invitation replaces
/// the first, and keeps its roles in other projects unless it has expired.
#[utoipa::path(
    post, path = "/api/users", tag = "people", request_body = Invitation,
    responses((status = 201, body = InvitedPerson), Problems),
)]
async fn invite(State(state): State<AppState>, change: Change<Invitation>) -> ApiResult<Response> {
    let issuer = state.issuer().ok();
    let place = issuer.and_then(|issuer| issuer.email_redirect(None));
    change
        .run(async |connection, body| {
            let email = mail::address(&body.email).unwrap_or(body.email);
            let (id, invited_until) = data::invite(&mut *connection, &email, body.role).await?;
            if let Some(place) = &place {
                // The link is only sent by email, because anyone who has it can sign in as the
                // invited user.
                db::resign(&mut *connection).await?;
                links::queue_email(&mut *connection, "invite", &email, place, None).await?;
            }
            Reply::created(&InvitedPerson {
                id,
                email,
                role: body.role,
                invited_until,
                is_mailed: place.is_some(),
            })
        })
        .await
}

/// Get a user's role
///
/// The same visibility rules apply as for the list.
#[utoipa::path(
    get, path = "/api/users/{id}/role", tag = "people", params(("id" = Uuid, Path)),
    responses((status = 200, body = PersonRole), Problems),
)]
async fn role(session: Session, Id(id): Id) -> ApiResult<Json<PersonRole>> {
    let mut db = session.begin().await?;
    let role = data::get(&mut db, id).await?.role;
    Ok(Json(PersonRole { role }))
}

/// Change a user's role
///
/// Admins only, and not for their own role. Takes effect immediately. Returns the keys that the
/// user issued; rotate them if the role was reduced.
#[utoipa::path(
    put, path = "/api/users/{id}/role", tag = "people", params(("id" = Uuid, Path)),
    request_body = PersonRole, responses((status = 200, body = GivenKeys), Problems),
)]
async fn set_role(Id(id): Id, change: Change<PersonRole>) -> ApiResult<Response> {
    change
        .run(async |db, body| {
            let keys = data::set_role(db, id, body.role).await?;
            Reply::ok(&GivenKeys { keys })
        })
        .await
}

/// Suspend a user
///
/// Admins of the installation only, and not for themselves. Ends the user's sessions, and blocks
/// their sign-ins and personal keys. Returns the other keys that the user issued.
#[utoipa::path(
    put, path = "/api/users/{id}/suspension", tag = "people", params(("id" = Uuid, Path)),
    responses((status = 200, body = GivenKeys), Problems),
)]
async fn suspend_user(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            let keys = data::set_suspended(db, id, true).await?;
            Reply::ok(&GivenKeys { keys })
        })
        .await
}

/// End a user's suspension
///
/// Admins of the installation only. The user's roles and personal keys work again.
#[utoipa::path(
    delete, path = "/api/users/{id}/suspension", tag = "people", params(("id" = Uuid, Path)),
    responses((status = 204, description = "Not suspended"), Problems),
)]
async fn unsuspend_user(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            data::set_suspended(db, id, false).await?;
            Ok(Reply::no_content())
        })
        .await
}

/// Remove a user
///
/// Admins only, and not for themselves. Deletes the account and ends its sessions, or withdraws the
/// invitation with its roles in projects. Returns the keys that the user issued.
#[utoipa::path(
    delete, path = "/api/users/{id}", tag = "people", params(("id" = Uuid, Path)),
    responses((status = 200, body = GivenKeys), Problems),
)]
async fn remove(Id(id): Id, change: Change<NoBody>) -> ApiResult<Response> {
    change
        .run(async |db, _| {
            let keys = data::remove(db, id).await?;
            Reply::ok(&GivenKeys { keys })
        })
        .await
}
