//! Room for deliveries. Anybody may begin to send one, and whoever fills the room with unsigned ones
//! keeps out neither small ones nor those from where a signed one came lately: these have rooms of
//! their own.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use axum::body::{Body, HttpBody};

use super::body::Bounds;
use super::body_quota::BodyQuota;
use super::client_address::ClientAddress;

/// How long an address is known by a signed delivery.
const KNOWN_FOR: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// Most of what GitHub sends.
const SMALL: Bounds = Bounds {
    kept: 128 * 1024,
    read: 128 * 1024,
};

/// The rooms, for 64 MiB together.
pub struct WebhookQuotas {
    known: BodyQuota,
    small: BodyQuota,
    large: BodyQuota,
    /// When the last signed one came, by address.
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
    /// Where a body from this address is received. How large it is at most, its head says.
    pub fn room_for(&self, ClientAddress(from): ClientAddress, body: &Body) -> &BodyQuota {
        let announced = body.size_hint().upper().map(usize::try_from);
        let is_small = matches!(announced, Some(Ok(bytes)) if bytes <= SMALL.kept);
        match (self.is_known(from), is_small) {
            (true, _) => &self.known,
            (false, true) => &self.small,
            (false, false) => &self.large,
        }
    }

    /// Notes that a signed one came from this address.
    pub fn remember(&self, ClientAddress(from): ClientAddress) {
        self.signed_at().insert(from, Instant::now());
    }

    /// Forgets addresses from which nothing comes, or nothing signed.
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

    /// The map is consistent between any two statements, so a panic elsewhere does not spoil it.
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
    fn strangers_with_large_bodies_share_no_room_with_others() {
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
