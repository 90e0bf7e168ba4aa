//! A connection pool in which every wait for the server has a timeout.
//!
//! sqlx's own pool pings each returned connection without a timeout, so a connection to an
//! unresponsive server would occupy its slot forever. Here, returning a connection costs no round
//! trip: the borrower returns it only if it is known to be usable. Otherwise it is closed.

use std::fmt;
use std::io::ErrorKind;
use std::ops::{Deref, DerefMut};
use std::time::{Duration, Instant};

use deadpool::managed::{self, Metrics, Object, PoolError, RecycleResult, WeakPool};
use sqlx::postgres::PgConnectOptions;
use sqlx::{ConnectOptions, Connection, PgConnection};
use tokio::time::{sleep, timeout};

use super::timeouts::Timeouts;
use crate::config::PoolArgs;

/// A connection that was idle for longer than this is pinged before use. Recently used connections
/// are not: that would add a round trip to every request, and `retrying` and `OneTrip` handle dead
/// connections.
const TEST_AFTER_IDLE: Duration = Duration::from_secs(1);
/// How long a ping, or closing a connection, may take.
const TEST_TIMEOUT: Duration = Duration::from_secs(2);
const LONGEST_IDLE: Duration = Duration::from_secs(600);
/// The maximum connection age. Reconnecting frees the caches that a Postgres backend accumulates.
const LONGEST_LIFE: Duration = Duration::from_secs(1800);
const FIRST_PAUSE: Duration = Duration::from_millis(10);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// Connections to Postgres. Use them through `begin`, `begin_as` or `OneTrip`.
#[derive(Clone)]
pub struct Pool {
    slots: managed::Pool<Connector>,
    pub(super) timeouts: Timeouts,
    acquire_timeout: Duration,
}

/// A pool that connects on first use, so that a service starts while Postgres is still down.
///
/// # Panics
/// Outside of a Tokio runtime.
pub fn lazy_pool(options: PgConnectOptions, args: &PoolArgs) -> Pool {
    let slots = managed::Pool::builder(Connector(options))
        .max_size(args.max_connections as usize)
        .build()
        .expect("only a pool with timeouts of its own needs a runtime");
    tokio::spawn(close_unused(slots.weak()));
    Pool {
        slots,
        timeouts: Timeouts::new(args),
        acquire_timeout: args.acquire_timeout,
    }
}

impl Pool {
    /// How long a caller waits for a connection.
    pub fn acquire_timeout(&self) -> Duration {
        self.acquire_timeout
    }

    /// The number of open connections.
    pub fn size(&self) -> usize {
        self.slots.status().size
    }

    /// The number of idle connections.
    pub fn num_idle(&self) -> usize {
        self.slots.status().available
    }

    pub(super) fn max_connections(&self) -> usize {
        self.slots.status().max_size
    }

    /// Waits for the borrowed connections as long as a statement may take, and closes the pool.
    pub async fn close(&self) {
        let closing = async {
            while self.size() > 0 {
                let idle = self.slots.retain(|_, _| false).removed;
                futures::future::join_all(idle.into_iter().map(Slot::close)).await;
                sleep(FIRST_PAUSE).await;
            }
        };
        let _closed = timeout(self.timeouts.limit(), closing).await;
        self.slots.close();
    }

    /// Closes the idle connections, after one was found dead: the others may have died with it.
    pub(super) fn close_idle(&self) {
        close_where(&self.slots, |_| true);
    }

    pub(super) async fn acquire(&self) -> Result<Borrowed, sqlx::Error> {
        let acquiring = async {
            loop {
                let slot = self.slots.get().await.map_err(|error| match error {
                    PoolError::Backend(error) => error,
                    _ => sqlx::Error::PoolClosed,
                })?;
                let is_busy = slot.returned_at.elapsed() <= TEST_AFTER_IDLE;
                let mut borrowed = Borrowed(Some(slot));
                if is_busy || matches!(timeout(TEST_TIMEOUT, borrowed.ping()).await, Ok(Ok(()))) {
                    return Ok(borrowed);
                }
                self.close_idle();
            }
        };
        let acquired = timeout(self.acquire_timeout, acquiring).await;
        acquired.unwrap_or(Err(sqlx::Error::PoolTimedOut))
    }
}

impl fmt::Debug for Pool {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.slots.status().fmt(formatter)
    }
}

async fn close_unused(slots: WeakPool<Connector>) {
    loop {
        sleep(LONGEST_IDLE / 10).await;
        let Some(slots) = slots.upgrade() else {
            return;
        };
        close_where(&slots, |it| it.returned_at.elapsed() > LONGEST_IDLE);
    }
}

fn close_where(slots: &managed::Pool<Connector>, condition: impl Fn(&Slot) -> bool) {
    for slot in slots.retain(|slot, _| !condition(slot)).removed {
        tokio::spawn(slot.close());
    }
}

struct Slot {
    connection: PgConnection,
    returned_at: Instant,
}

impl Slot {
    async fn close(self) {
        // The socket is closed in any case.
        let _closed = timeout(TEST_TIMEOUT, self.connection.close()).await;
    }
}

struct Connector(PgConnectOptions);

impl managed::Manager for Connector {
    type Type = Slot;
    type Error = sqlx::Error;

    async fn create(&self) -> Result<Slot, sqlx::Error> {
        let mut pause = FIRST_PAUSE;
        loop {
            match super::with_current_certificates(&self.0).connect().await {
                Err(error) if may_accept_soon(&error) => sleep(pause).await,
                connected => {
                    return connected.map(|connection| Slot {
                        connection,
                        returned_at: Instant::now(),
                    });
                }
            }
            pause = LONGEST_PAUSE.min(pause * 2);
        }
    }

    async fn recycle(&self, _: &mut Slot, _: &Metrics) -> RecycleResult<sqlx::Error> {
        Ok(())
    }
}

/// Whether the server is starting, or has no free connection.
fn may_accept_soon(error: &sqlx::Error) -> bool {
    match error {
        sqlx::Error::Io(error) => error.kind() == ErrorKind::ConnectionRefused,
        sqlx::Error::Database(error) => matches!(error.code().as_deref(), Some("53300" | "57P03")),
        _ => false,
    }
}

/// A connection in an unknown state. Dropping it closes it, so that it is never reused.
pub(super) struct Borrowed(Option<Object<Connector>>);

const HELD: &str = "only give_back and drop take the connection, and both consume it";

impl Borrowed {
    /// Returns the connection to its pool. It must not be in a transaction.
    pub(super) fn give_back(mut self) {
        let is_young = |slot: &mut Object<Connector>| Object::metrics(slot).age() < LONGEST_LIFE;
        if let Some(mut slot) = self.0.take_if(is_young) {
            slot.returned_at = Instant::now();
        }
    }
}

impl Deref for Borrowed {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        &self.0.as_ref().expect(HELD).connection
    }
}

impl DerefMut for Borrowed {
    fn deref_mut(&mut self) -> &mut PgConnection {
        &mut self.0.as_mut().expect(HELD).connection
    }
}

impl Drop for Borrowed {
    fn drop(&mut self) {
        if let Some(slot) = self.0.take() {
            tokio::spawn(Object::take(slot).close());
        }
    }
}

#[cfg(test)]
mod tests {
    use managed::Manager;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn each_connection_reads_the_certificate_files() -> anyhow::Result<()> {
        let server = TcpListener::bind("127.0.0.1:0").await?;
        let address = server.local_addr()?;
        // It agrees to TLS, and then closes the connection.
        tokio::spawn(async move {
            while let Ok((mut client, _)) = server.accept().await {
                let _ = client.read_u64().await;
                let _ = client.write_all(b"S").await;
            }
        });
        let file = std::env::temp_dir().join(format!("devart-ca-{}.pem", address.port()));
        std::fs::write(&file, "")?;
        let options: PgConnectOptions =
            format!("postgres://{address}?sslmode=verify-ca").parse()?;
        let connector = Connector(options.ssl_root_cert(&file));
        let misses_file = async || {
            let error = connector.create().await.err();
            matches!(error, Some(sqlx::Error::Io(it)) if it.kind() == ErrorKind::NotFound)
        };
        assert!(!misses_file().await);
        std::fs::remove_file(&file)?;
        assert!(misses_file().await);
        Ok(())
    }
}
