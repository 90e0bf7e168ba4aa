//! A change that a task's access token may also make.

use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::response::{IntoResponse, Response};
use devart_api_base::auth::task_access::{TaskAccess, presented_token};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::change::{Change, await_abort};
use devart_api_base::http::reply::Reply;
use devart_api_base::intake::body::JsonBody;
use devart_api_base::model::Validate;
use devart_api_base::state::AppState;
use serde::de::DeserializeOwned;
use sqlx::PgConnection;

pub enum TaskChange<T> {
    Session(Change<T>),
    Token(TaskAccess, T),
}

impl<T: DeserializeOwned + Validate + Send> FromRequest<AppState> for TaskChange<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &AppState) -> ApiResult<Self> {
        if presented_token(request.headers()).is_none() {
            return Ok(Self::Session(Change::from_request(request, state).await?));
        }
        let (mut parts, body) = request.into_parts();
        let access = TaskAccess::from_request_parts(&mut parts, state).await?;
        let request = Request::from_parts(parts, body);
        let JsonBody(body) = JsonBody::from_request(request, state).await?;
        Ok(Self::Token(access, body))
    }
}

impl<T> TaskChange<T> {
    /// As [`Change::run`]. `work` also gets the access token, if the caller sent one.
    pub async fn run<F>(self, work: F) -> ApiResult<Response>
    where
        F: AsyncFnOnce(&mut PgConnection, T, Option<String>) -> ApiResult<Reply>,
    {
        match self {
            Self::Session(change) => {
                change
                    .run(async move |db, body| work(db, body, None).await)
                    .await
            }
            Self::Token(access, body) => {
                let mut db = access.begin().await?;
                let reply = work(&mut db, body, access.token().map(str::to_owned)).await;
                await_abort(&mut db, &reply).await;
                let reply = reply?;
                db.commit().await?;
                Ok(reply.into_response())
            }
        }
    }
}
