//! A memory quota for the bodies of unauthenticated requests. No per-user or per-agent limit
//! applies to them, so they are limited in total, per address and in time.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use super::body::{self, Bounds};
use super::client_address::ClientAddress;
use crate::error::{ApiError, ApiResult};
use crate::keyed_semaphore::{KeyedPermit, KeyedSemaphore};

/// One address may use 1/`SHARE` of the quota. Its further requests wait.
const SHARE: usize = 8;

/// How long a request waits for free quota.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The timeout for receiving a body. GitHub waits equally long for a response.
const SENDING_TIME: Duration = Duration::from_secs(10);

/// The quota for one kind of body. Exhausting it does not block requests of other kinds.
pub struct BodyQuota {
    kibibytes: Arc<Semaphore>,
    senders: KeyedSemaphore<IpAddr>,
    wait_timeout: Duration,
    sending_time: Duration,
}

impl BodyQuota {
    /// Creates a quota that fits `bodies` bodies of the maximum size.
    pub fn new(bodies: usize, bounds: Bounds) -> Self {
        Self::with_times(bodies, bounds, TIMEOUT, SENDING_TIME)
    }

    fn with_times(
        bodies: usize,
        bounds: Bounds,
        wait_timeout: Duration,
        sending_time: Duration,
    ) -> Self {
        Self {
            kibibytes: Arc::new(Semaphore::new(bodies * bounds.kept.div_ceil(1024))),
            senders: KeyedSemaphore::new(bodies.div_ceil(SHARE), wait_timeout),
            wait_timeout,
            sending_time,
        }
    }

    /// Reads a body as [`body::read_parts`] does.
    ///
    /// # Errors
    /// The errors of that function, 408 on a timeout, 429 when the address has too many requests in
    /// flight, and 503 when the quota is exhausted.
    pub async fn read(
        &self,
        ClientAddress(address): ClientAddress,
        body: Body,
        bounds: Bounds,
        show: impl FnMut(&[u8]),
    ) -> ApiResult<Option<Vec<u8>>> {
        let mut place = self.place(address).await?;
        let reading = body::read_parts(body, bounds, Some(&mut place), show);
        timeout(self.sending_time, reading)
            .await
            .map_err(|_| ApiError::took_too_long())?
    }

    /// Removes addresses that have no request in flight.
    pub fn forget_quiet_keys(&self) {
        self.senders.forget_quiet_keys();
    }

    async fn place(&self, address: IpAddr) -> ApiResult<Place> {
        let turn = self.senders.take(address).await?;
        let held = Arc::clone(&self.kibibytes)
            .acquire_many_owned(0)
            .await
            .map_err(|_| ApiError::internal())?;
        Ok(Place {
            held,
            wait_timeout: self.wait_timeout,
            _turn: turn,
        })
    }
}

/// One body's share of the quota, which is released on drop.
pub struct Place {
    held: OwnedSemaphorePermit,
    wait_timeout: Duration,
    _turn: KeyedPermit,
}

impl Place {
    /// Grows the share to `bytes`.
    ///
    /// # Errors
    /// 503 when not enough quota becomes free in time.
    pub async fn grow_to(&mut self, bytes: usize) -> ApiResult<()> {
        let missing = bytes.div_ceil(1024).saturating_sub(self.held.num_permits());
        if missing == 0 {
            return Ok(());
        }
        let missing = u32::try_from(missing).map_err(|_| ApiError::internal())?;
        let more = Arc::clone(self.held.semaphore()).acquire_many_owned(missing);
        let more = timeout(self.wait_timeout, more)
            .await
            .map_err(|_| no_room())?;
        self.held.merge(more.map_err(|_| ApiError::internal())?);
        Ok(())
    }
}

fn no_room() -> ApiError {
    ApiError::unavailable_because("too many requests are being received; try again")
}

#[cfg(test)]
mod tests {
    use std::io;

    use axum::http::StatusCode;

    use super::*;

    const KIBIBYTES: usize = 64 * 1024;

    fn impatient() -> BodyQuota {
        BodyQuota::with_times(64, Bounds::USUAL, Duration::ZERO, Duration::ZERO)
    }

    fn address(last: u8) -> IpAddr {
        IpAddr::from([192, 0, 2, last])
    }

    #[tokio::test]
    async fn one_address_gets_an_eighth_of_the_quota() {
        let room = impatient();
        let mut held = Vec::new();
        for _ in 0..8 {
            let mut place = room.place(address(1)).await.expect("a turn");
            place.grow_to(Bounds::USUAL.kept).await.expect("room");
            held.push(place);
        }
        assert_eq!(room.kibibytes.available_permits(), KIBIBYTES / 8 * 7);
        let refused = room.place(address(1)).await.err().expect("no turn");
        assert_eq!(refused.status(), StatusCode::TOO_MANY_REQUESTS);
        assert!(room.place(address(2)).await.is_ok());
    }

    #[tokio::test]
    async fn full_quota_asks_for_a_retry_and_dropped_bodies_free_it() {
        let room = impatient();
        let mut large = room.place(address(1)).await.expect("a turn");
        let mut small = room.place(address(2)).await.expect("a turn");
        large.grow_to((KIBIBYTES - 1) * 1024).await.expect("room");
        small.grow_to(1).await.expect("the last of it");
        small.grow_to(1024).await.expect("it has that already");
        let refused = small.grow_to(1025).await.expect_err("no room");
        assert_eq!(refused.status(), StatusCode::SERVICE_UNAVAILABLE);
        drop(large);
        small.grow_to(1025).await.expect("room again");
    }

    #[tokio::test]
    async fn timed_out_body_releases_its_quota() {
        let room = impatient();
        let nothing = futures::stream::pending::<io::Result<Vec<u8>>>();
        let stalls = Body::from_stream(nothing);
        let read = room.read(ClientAddress(address(1)), stalls, Bounds::SIGN_IN, |_| ());
        let refused = read.await.expect_err("too slow");
        assert_eq!(refused.status(), StatusCode::REQUEST_TIMEOUT);
        room.forget_quiet_keys();
        assert_eq!(room.kibibytes.available_permits(), KIBIBYTES);
    }
}
