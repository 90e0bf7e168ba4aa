//! A request that changes something: one transaction, at most once per Idempotency-Key.

use std::time::Duration;

use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use devart_kit::db::{self, AsCaller, OneTrip, Transaction};
use futures::future::BoxFuture;
use serde::de::DeserializeOwned;
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use super::idempotency_key::{IDEMPOTENCY_KEY, IdempotencyKey, Reservation, Reserved};
use super::reply::Reply;
use super::{nul, service_name};
use crate::auth::session::IsWork;
use crate::auth::{KeyCheckedLater, Session};
use crate::error::{ApiError, ApiResult};
use crate::intake::body::{self, Bounds};
use crate::model::Validate;
use crate::model::service::ServiceRef;
use crate::state::AppState;

/// A mutating request: its session, its body and its optional idempotency key.
pub struct Change<T> {
    head: Box<Head>,
    body: T,
}

/// The part of a change that does not depend on the type of its body. Its methods return boxed
/// futures, so that they are compiled once and not for every handler.
struct Head {
    session: Session,
    key: Option<IdempotencyKey>,
    /// A member of the body that contains U+0000, which Postgres rejects without naming the member.
    member_with_nul: Option<String>,
}

/// Parses a body and keeps the result.
type Parse<'a> = &'a mut (dyn FnMut(&HeaderMap, &[u8]) -> ApiResult<()> + Send);

impl<T: DeserializeOwned + Validate + Send> FromRequest<AppState> for Change<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &AppState) -> ApiResult<Self> {
        let mut body = None;
        let mut parse = |headers: &HeaderMap, bytes: &[u8]| {
            body = Some(body::parse(headers, bytes)?);
            Ok(())
        };
        let head = Head::read(request, state, T::BODY_MEBIBYTES, &mut parse).await?;
        let body = body.expect("reading succeeds only after the body was parsed");
        Ok(Self { head, body })
    }
}

impl<T> Change<T> {
    /// The id of the service that the path refers to.
    ///
    /// # Errors
    /// 404 for an unknown name.
    pub async fn service_id(&self, service: &ServiceRef) -> ApiResult<Uuid> {
        service.id(&self.head.session).await
    }

    /// The request's idempotency key, if any.
    pub fn idempotency_key(&self) -> Option<&str> {
        self.head.key.as_ref().map(IdempotencyKey::as_str)
    }

    /// Ignores the idempotency key, for a request that changes nothing and whose response must not
    /// be stored.
    #[must_use]
    pub fn without_key(mut self) -> Self {
        self.head.key = None;
        self
    }

    /// Returns the session and the body, for a handler that may respond without running the change.
    pub fn parts(&mut self) -> (&mut Session, &T) {
        (&mut self.head.session, &self.body)
    }

    /// The id of the caller.
    pub fn caller_id(&self) -> Uuid {
        self.head.session.identity.id()
    }

    /// Runs the change as the caller, in a transaction of any number of statements, and commits
    /// before responding. An error rolls everything back, including the key's reservation, so that
    /// the request can be retried.
    ///
    /// # Errors
    /// The error of `work`, or 409 when the key was used for another request.
    pub async fn run<F>(self, work: F) -> ApiResult<Response>
    where
        F: AsyncFnOnce(&mut PgConnection, T) -> ApiResult<Reply>,
    {
        let mut open = match self.head.begin().await? {
            Begun::Open(open) => open,
            Begun::Done(answer) => return Ok(answer),
        };
        let reply = work(open.connection(), self.body).await;
        open.finish(reply).await
    }

    /// Runs the change as one call of a database function that switches to the caller's role
    /// itself. Without a key, that call is the whole transaction, in one round trip, and has
    /// committed when it returns. A client that disconnects does not cancel it.
    ///
    /// # Errors
    /// The error of `work`, or 409 when the key was used for another request.
    pub async fn call<F>(self, work: F) -> ApiResult<Response>
    where
        F: AsyncFnOnce(AsCaller<'_>, T) -> ApiResult<Reply>,
    {
        let Self { mut head, body } = self;
        head.call(async |db| work(db, body).await).await
    }
}

/// A [`Change`] that an agent makes for each step or tool call. Its one statement checks the key.
pub struct Work<T> {
    change: Change<T>,
    state: AppState,
}

impl<T: DeserializeOwned + Validate + Send> FromRequest<AppState> for Work<T> {
    type Rejection = ApiError;

    async fn from_request(mut request: Request, state: &AppState) -> ApiResult<Self> {
        request.extensions_mut().insert(IsWork);
        // A stored response is returned without that statement.
        if !request.headers().contains_key(IDEMPOTENCY_KEY) {
            request.extensions_mut().insert(KeyCheckedLater);
        }
        Ok(Self {
            change: Change::from_request(request, state).await?,
            state: state.clone(),
        })
    }
}

impl<T> Work<T> {
    /// Like [`Change::call`].
    ///
    /// # Errors
    /// Those of [`Change::call`], or 401 for a key that is no longer valid.
    pub async fn call<F>(self, work: F) -> ApiResult<Response>
    where
        F: AsyncFnOnce(AsCaller<'_>, T) -> ApiResult<Reply>,
    {
        let Change { mut head, body } = self.change;
        let response = head.call(async |db| work(db, body).await).await;
        match &response {
            Ok(_) => head.session.remember_key(&self.state),
            Err(error) if error.status() == StatusCode::FORBIDDEN => head.session.recheck().await?,
            Err(_) => {}
        }
        response
    }
}

impl Head {
    async fn call<F>(&mut self, work: F) -> ApiResult<Response>
    where
        F: AsyncFnOnce(AsCaller<'_>) -> ApiResult<Reply>,
    {
        let (caller, member_with_nul) = (&self.session.caller, self.member_with_nul.take());
        let Some(key) = self.key.take() else {
            let connection = OneTrip::Alone(&self.session.pool);
            let reply = work(AsCaller { connection, caller }).await;
            let reply = reply.map_err(|error| nul::name_member(error, member_with_nul))?;
            return Ok(reply.into_response());
        };
        let mut reserved = match key.reserve(&self.session).await? {
            Reservation::New(reserved) => reserved,
            Reservation::Done(answer) => return Ok(answer),
        };
        let connection = OneTrip::Within(&mut reserved.transaction);
        let reply = work(AsCaller { connection, caller }).await;
        let reply = reply.map_err(|error| nul::name_member(error, member_with_nul))?;
        reserved.commit(reply).await
    }

    fn read<'a>(
        request: Request,
        state: &'a AppState,
        mebibytes: usize,
        parse: Parse<'a>,
    ) -> BoxFuture<'a, ApiResult<Box<Self>>> {
        Box::pin(async move {
            let (mut parts, raw_body) = request.into_parts();
            let session = Session::from_request_parts(&mut parts, state).await?;
            let target = format!("{} {}\n", parts.method, parts.uri);
            let mut bytes = body::read(raw_body, Bounds::mebibytes(mebibytes)).await?;
            let key = IdempotencyKey::of(&parts.headers, &target, &bytes)?;
            if let Err(refusal) = parse(&parts.headers, &bytes) {
                bytes = service_name::replace_names(&bytes, refusal, &session).await?;
                parse(&parts.headers, &bytes)?;
            }
            Ok(Box::new(Self {
                session,
                key,
                member_with_nul: nul::member_with_nul(&bytes),
            }))
        })
    }

    fn begin(mut self: Box<Self>) -> BoxFuture<'static, ApiResult<Begun>> {
        Box::pin(async move {
            let transaction = match self.key.take() {
                None => Pending::Plain(self.session.begin().await?),
                Some(key) => match key.reserve(&self.session).await? {
                    Reservation::Done(answer) => return Ok(Begun::Done(answer)),
                    Reservation::New(mut reserved) => {
                        db::assume(&mut reserved.transaction, &self.session.caller).await?;
                        Pending::Reserved(reserved)
                    }
                },
            };
            Ok(Begun::Open(Box::new(Open {
                transaction,
                head: self,
            })))
        })
    }
}

/// Postgres reports an error before it releases the transaction's locks. This waits until it has,
/// so that a claim that follows a refusal does not skip the task as locked.
pub async fn await_abort(db: &mut PgConnection, reply: &ApiResult<Reply>) {
    if reply
        .as_ref()
        .is_err_and(|it| it.status().is_client_error())
    {
        // The rollback deals with a broken connection.
        let _ = tokio::time::timeout(Duration::from_secs(2), db.ping()).await;
    }
}

enum Begun {
    Open(Box<Open>),
    /// The change was already made under its key, and this is the stored response.
    Done(Response),
}

/// A change whose transaction is open.
struct Open {
    transaction: Pending,
    /// Holds the session, which counts the request as in flight until the transaction ends.
    head: Box<Head>,
}

enum Pending {
    Plain(Transaction),
    Reserved(Reserved),
}

impl Open {
    fn connection(&mut self) -> &mut PgConnection {
        match &mut self.transaction {
            Pending::Plain(transaction) => transaction,
            Pending::Reserved(reserved) => &mut reserved.transaction,
        }
    }

    /// Commits after a reply, and rolls back after an error.
    fn finish(self: Box<Self>, reply: ApiResult<Reply>) -> BoxFuture<'static, ApiResult<Response>> {
        Box::pin(async move {
            let mut open = *self;
            await_abort(open.connection(), &reply).await;
            let member_with_nul = open.head.member_with_nul.take();
            let reply = reply.map_err(|error| nul::name_member(error, member_with_nul))?;
            match open.transaction {
                Pending::Plain(transaction) => {
                    transaction.commit().await?;
                    Ok(reply.into_response())
                }
                Pending::Reserved(reserved) => reserved.commit(reply).await,
            }
        })
    }
}
