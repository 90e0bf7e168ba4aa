//! Runs one statement as a whole transaction in one round trip, and handles dead connections.

use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt, TryFutureExt, TryStreamExt};
use sqlx::postgres::{
    PgArguments, PgDatabaseError, PgQueryResult, PgRow, PgSeverity, PgStatement, PgTypeInfo,
};
use sqlx::{Either, Execute, Executor, PgConnection, Postgres, SqlStr};

use super::timeouts::{Timeouts, silence};
use super::transaction::begin;
use super::{Pool, is_connection_error};

/// An executor for a single statement, such as a function that assumes the caller's role itself.
#[derive(Debug)]
pub enum OneTrip<'a> {
    /// Within the transaction that is open on this connection.
    Within(&'a mut PgConnection),
    /// On a pooled connection, in its own transaction. Retries on another connection if
    /// [`never_ran`] proves that the statement did not commit.
    Alone(&'a Pool),
}

/// A statement that can be sent again.
#[derive(Clone)]
struct Statement {
    sql: SqlStr,
    arguments: Option<PgArguments>,
    persistent: bool,
}

type Answer = Either<PgQueryResult, PgRow>;

impl OneTrip<'_> {
    async fn answers(self, statement: Statement) -> Result<Vec<Answer>, sqlx::Error> {
        let mut answers = Vec::new();
        match self {
            Self::Within(connection) => send(connection, statement, &mut answers).await?,
            Self::Alone(pool) if pool.timeouts.is_pooled() => {
                send_in_transaction(pool, statement, &mut answers).await?;
            }
            Self::Alone(pool) => {
                let mut attempts_left = pool.max_connections();
                while !sent_alone(pool, &statement, attempts_left > 0, &mut answers).await? {
                    attempts_left -= 1;
                }
            }
        }
        Ok(answers)
    }
}

/// Runs the statement in an explicit transaction. Preparing and executing are two messages, and a
/// pooler sends them to the same connection only within a transaction.
async fn send_in_transaction(
    pool: &Pool,
    statement: Statement,
    answers: &mut Vec<Answer>,
) -> Result<(), sqlx::Error> {
    let mut transaction = begin(pool).await?;
    let sent = send(&mut transaction, statement, answers);
    in_time(pool.timeouts, sent).await?;
    transaction.commit().await
}

/// Awaits `work`, and fails once Postgres would have cancelled the statement.
async fn in_time<T>(
    timeouts: Timeouts,
    work: impl Future<Output = Result<T, sqlx::Error>>,
) -> Result<T, sqlx::Error> {
    let done = tokio::time::timeout(timeouts.limit(), work).await;
    done.unwrap_or_else(|_| Err(silence()))
}

/// Runs the statement on a pooled connection. Returns false if it never ran and may be retried.
async fn sent_alone(
    pool: &Pool,
    statement: &Statement,
    may_repeat: bool,
    answers: &mut Vec<Answer>,
) -> Result<bool, sqlx::Error> {
    // If this future is dropped mid-query, the connection is closed: the response may never arrive.
    let mut connection = pool.acquire().await?;
    let sending = send(&mut connection, statement.clone(), answers);
    let sent = in_time(pool.timeouts, sending).await;
    let Err(error) = sent else {
        connection.give_back();
        return Ok(true);
    };
    if is_connection_error(&error) {
        pool.close_idle();
    } else if leaves_connection_usable(&error) {
        connection.give_back();
    }
    if may_repeat && statement.arguments.is_some() && never_ran(&error, answers) {
        return Ok(false);
    }
    Err(error)
}

/// Whether the connection can be reused after this error. A FATAL error ends the session. A
/// read-only error may come from a demoted primary, and reconnecting reaches the new primary.
fn leaves_connection_usable(error: &sqlx::Error) -> bool {
    let error = error.as_database_error();
    let error = error.and_then(|it| it.try_downcast_ref::<PgDatabaseError>());
    error.is_some_and(|it| it.severity() == PgSeverity::Error && it.code() != "25006")
}

/// Whether the error and the responses so far prove that a statement sent with arguments (the
/// extended protocol) did not commit.
///
/// A terminated backend sends FATAL 57P01 either while idle (it never reads the statement) or
/// during the statement (which is rolled back). In both cases it has sent no row or command
/// completion, which precede the commit at Sync on the same stream. If it is terminated between the
/// commit and the response, it sends nothing. The routine name distinguishes Postgres from a
/// pooler, which may report 57P01 for a server whose response it has not read.
fn never_ran(error: &sqlx::Error, answers: &[Answer]) -> bool {
    let sqlx::Error::Database(error) = error else {
        return false;
    };
    answers.is_empty()
        && error
            .try_downcast_ref::<PgDatabaseError>()
            .is_some_and(|error| {
                error.code() == "57P01"
                    && error.severity() == PgSeverity::Fatal
                    && error.routine() == Some("ProcessInterrupts")
            })
}

/// Reads all responses up to the end of the transaction, because a deferred constraint can still
/// fail after the rows are returned.
async fn send(
    connection: &mut PgConnection,
    statement: Statement,
    answers: &mut Vec<Answer>,
) -> Result<(), sqlx::Error> {
    let Statement {
        sql,
        arguments,
        persistent,
    } = statement;
    let mut stream = match arguments {
        Some(arguments) => {
            connection.fetch_many(sqlx::query_with(sql, arguments).persistent(persistent))
        }
        None => connection.fetch_many(sqlx::raw_sql(sql)),
    };
    while let Some(answer) = stream.try_next().await? {
        answers.push(answer);
    }
    Ok(())
}

fn statement<'q>(mut query: impl Execute<'q, Postgres>) -> Result<Statement, sqlx::Error> {
    Ok(Statement {
        arguments: query.take_arguments().map_err(sqlx::Error::Encode)?,
        persistent: query.persistent(),
        sql: query.sql(),
    })
}

impl<'c> Executor<'c> for OneTrip<'c> {
    type Database = Postgres;

    fn fetch_many<'e, 'q: 'e, E>(self, query: E) -> BoxStream<'e, Result<Answer, sqlx::Error>>
    where
        'c: 'e,
        E: 'q + Execute<'q, Postgres>,
    {
        let statement = statement(query);
        let answers = async move { self.answers(statement?).await };
        stream::once(answers.map_ok(|answers| stream::iter(answers.into_iter().map(Ok))))
            .try_flatten()
            .boxed()
    }

    fn fetch_optional<'e, 'q: 'e, E>(
        self,
        query: E,
    ) -> BoxFuture<'e, Result<Option<PgRow>, sqlx::Error>>
    where
        'c: 'e,
        E: 'q + Execute<'q, Postgres>,
    {
        let statement = statement(query);
        async move {
            let answers = self.answers(statement?).await?;
            Ok(answers.into_iter().find_map(Either::right))
        }
        .boxed()
    }

    fn prepare_with<'e>(
        self,
        sql: SqlStr,
        parameters: &'e [PgTypeInfo],
    ) -> BoxFuture<'e, Result<PgStatement, sqlx::Error>>
    where
        'c: 'e,
    {
        async move {
            match self {
                Self::Within(connection) => connection.prepare_with(sql, parameters).await,
                Self::Alone(pool) => begin(pool).await?.prepare_with(sql, parameters).await,
            }
        }
        .boxed()
    }

    fn describe<'e>(
        self,
        sql: SqlStr,
    ) -> BoxFuture<'e, Result<sqlx::Describe<Postgres>, sqlx::Error>>
    where
        'c: 'e,
    {
        async move {
            match self {
                Self::Within(connection) => connection.describe(sql).await,
                Self::Alone(pool) => begin(pool).await?.describe(sql).await,
            }
        }
        .boxed()
    }
}
