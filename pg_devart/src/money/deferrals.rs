//! The session's cache of deferred services (devart.defer_service), so that claims and new tasks
//! need no query to check them (src/pg/cached.rs).

use std::rc::Rc;

use devart_core::deferral::{self, Deferred};
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::prelude::*;

use crate::pg::cached;
use crate::pg::clock;
use crate::pg::index::{Found, Index};
use crate::pg::spi::{self, Session};

const DEFERRED: Index = Index {
    schema: c"devart",
    table: c"service_registry",
    name: c"service_registry_deferred_idx",
};

/// All deferred services.
pub type Deferrals = deferral::Deferrals<Uuid>;

/// Returns the latest committed deferrals, even under REPEATABLE READ.
pub fn current() -> Rc<Deferrals> {
    cached::get_by(&DEFERRED, "deferrals", || spi::connect(read))
}

/// Returns the time until which a task of this service must wait, or `None` if it can run.
pub fn waits_until(service_id: Uuid) -> Option<TimestampWithTimeZone> {
    let until = current().waits_until(service_id, clock::now_us())?;
    Some(until.try_into().expect("it was a timestamp"))
}

fn read(session: &Session) -> Deferrals {
    Deferrals::new(DEFERRED.all_by_now(session, deferred))
}

fn deferred(service: &Found) -> (Uuid, Deferred<Uuid>) {
    let until: TimestampWithTimeZone = service.required(c"deferred_until");
    let deferred = Deferred {
        until: until.into(),
        substitute: service.get(c"substitute_service_id"),
    };
    (service.required(c"id"), deferred)
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns the time at which this service or one of its fallbacks is available again, or null
    /// if one is available now.
    #[pg_extern(stable, parallel_unsafe)]
    fn service_waits_until(service_id: Uuid) -> Option<TimestampWithTimeZone> {
        super::waits_until(service_id)
    }
}
