//! Applies the caller's row-level security to searches that run with the owner's privileges.

use pgrx::datum::Uuid;
use pgrx::prelude::*;

use crate::pg::session_user;
use crate::pg::spi::{self, statement};

statement!(
    VISIBLE,
    "select pg_catalog.array_agg(k.id) from devart.knowledge_base k
     where k.id operator(pg_catalog.=) any ($1)",
    [UUIDARRAYOID]
);

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns those of `ids` that the original caller of the security definer function may see.
    /// All of that caller's policies apply, including user-defined ones.
    #[pg_extern(stable, parallel_unsafe)]
    fn visible_knowledge(ids: Vec<Uuid>) -> Vec<Uuid> {
        session_user::acting_as(session_user::outer(), || {
            spi::connect(|session| {
                VISIBLE.with(|statement| {
                    let rows = statement.rows(session, &[ids.into()]);
                    rows.first().and_then(|row| row.get(1)).unwrap_or_default()
                })
            })
        })
    }
}
