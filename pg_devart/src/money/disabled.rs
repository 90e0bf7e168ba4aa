//! Checks whether a service is disabled when an existing hold is used. Using a hold does not update
//! the service's row, so it needs this separate check.

use devart_core::status::ServiceState;
use pgrx::datum::Uuid;
use pgrx::pg_sys;

use crate::pg::index::{Found, Index, Key};
use crate::pg::labels;
use crate::pg::spi::Session;

const SERVICES: Index = Index {
    schema: c"devart",
    table: c"service_registry",
    name: c"service_registry_pkey",
};

/// Whether the service is disabled in the latest committed state, even under REPEATABLE READ.
pub fn by_now(session: &Session, service_id: Uuid) -> bool {
    SERVICES.first_by_now(session, &[Key::equals(service_id)], is_disabled) == Some(true)
}

fn is_disabled(service: &Found) -> bool {
    let status: pg_sys::Oid = service.required(c"status");
    let disabled = ServiceState::Disabled.as_c_str();
    status == labels::oid(service.enumeration_of(c"status"), disabled)
}
