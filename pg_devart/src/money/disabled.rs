//! Whether people have taken a service out of service, for who uses a hold that is there already:
//! that changes nothing of the service's row, and so learns nothing from it.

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

/// Whether it is so at this moment, also in a transaction that otherwise sees the past.
pub fn by_now(session: &Session, service_id: Uuid) -> bool {
    SERVICES.first_by_now(session, &[Key::equals(service_id)], is_disabled) == Some(true)
}

fn is_disabled(service: &Found) -> bool {
    let status: pg_sys::Oid = service.required(c"status");
    let disabled = ServiceState::Disabled.as_c_str();
    status == labels::oid(service.enumeration_of(c"status"), disabled)
}
