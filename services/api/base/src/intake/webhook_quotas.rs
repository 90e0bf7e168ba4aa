//! Memory quotas for incoming webhook deliveries. Any client can start sending one, so small
//! deliveries, and those from addresses that recently sent a valid signature, have their own
//! quotas. A flood of large unsigned deliveries cannot block them.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use axum::body::{Body, HttpBody};

use super::body::Bounds;
use super::body_quota::BodyQuota;
use super::client_address::ClientAddress;

/// How long an address stays known after a signed delivery.
const KNOWN_FOR: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// Most of GitHub's deliveries are within this size.
const SMALL: Bounds = Bounds {
    kept: 128 * 1024,
    read: 128 * 1024,
};

/// The three quotas, which total 64 MiB.
pub struct WebhookQuotas {
    known: BodyQuota,
    small: BodyQuota,
    large: BodyQuota,
    /// The time of the last signed delivery from each address.
    signed_at: Mutex<HashMap<IpAddr, Instant>>,
}

impl Default for WebhookQuotas {
    fn default() -> Self {
        Self {
            known: BodyQuota::new(32, Bounds::USUAL),
            small: BodyQuota::new(64, SMALL),
            large: BodyQuota::new(24, Bounds::USUAL),
            signed_at: Mutex::default(),
        }
    }
}

impl WebhookQuotas {
    /// Chooses the quota for a body, by its address and the size declared in its headers.
    pub fn room_for(&self, ClientAddress(from): ClientAddress, body: &Body) -> &BodyQuota {
        let announced = body.size_hint().upper().map(usize::try_from);
        let is_small = matches!(announced, Some(Ok(bytes)) if bytes <= SMALL.kept);
        match (self.is_known(from), is_small) {
            (true, _) => &self.known,
            (false, true) => &self.small,
            (false, false) => &self.large,
        }
    }

    /// Records that a signed delivery came from this address.
    pub fn remember(&self, ClientAddress(from): ClientAddress) {
        self.signed_at().insert(from, Instant::now());
    }

    /// Removes idle addresses, and those without a recent signed delivery.
    pub fn forget_quiet_keys(&self) {
        for room in [&self.known, &self.small, &self.large] {
            room.forget_quiet_keys();
        }
        self.signed_at().retain(|_, at| at.elapsed() < KNOWN_FOR);
    }

    fn is_known(&self, from: IpAddr) -> bool {
        let signed_at = self.signed_at().get(&from).copied();
        signed_at.is_some_and(|at| at.elapsed() < KNOWN_FOR)
    }

    /// Ignores poisoning, because a panic cannot leave the map inconsistent.
    fn signed_at(&self) -> MutexGuard<'_, HashMap<IpAddr, Instant>> {
        self.signed_at
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::io;
    use std::ptr;

    use super::*;

    fn address(last: u8) -> ClientAddress {
        ClientAddress(IpAddr::from([192, 0, 2, last]))
    }

    #[test]
    fn large_bodies_from_unknown_senders_have_a_separate_quota() {
        let rooms = WebhookQuotas::default();
        let (known, stranger) = (address(1), address(2));
        rooms.remember(known);
        rooms.forget_quiet_keys();
        let small = || Body::from("{}");
        let large = || Body::from(vec![b' '; SMALL.kept + 1]);
        let endless = || Body::from_stream(futures::stream::pending::<io::Result<Vec<u8>>>());
        for (from, body, room) in [
            (known, small(), &rooms.known),
            (known, large(), &rooms.known),
            (stranger, small(), &rooms.small),
            (stranger, large(), &rooms.large),
            (stranger, endless(), &rooms.large),
        ] {
            assert!(ptr::eq(rooms.room_for(from, &body), room), "{from:?}");
        }
    }
}
