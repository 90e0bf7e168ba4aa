//! A per-session cache for tables that rarely change.
//!
//! Every claim reads the same settings and lanes. They are cached until Postgres sends a relcache
//! invalidation for their table. Postgres sends one for DDL, and the trigger
//! `devart_private.forget_cached` sends one when row changes commit. No `RefCell` is borrowed
//! during a call into Postgres.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;

use pgrx::prelude::*;

use crate::pg::index::Index;
use crate::pg::snapshot;
use crate::pg::spi::Session;

/// The cached values, by table and name.
type Kept = HashMap<(pg_sys::Oid, &'static str), Rc<dyn Any>>;

thread_local! {
    static KEPT: RefCell<Kept> = RefCell::default();
    /// The number of invalidations received.
    static FORGOTTEN: Cell<u64> = const { Cell::new(0) };
    /// An invalidation arrived while the cache was borrowed, so all of it must be cleared.
    static FORGET_ALL: Cell<bool> = const { Cell::new(false) };
    static LISTENS: Cell<bool> = const { Cell::new(false) };
}

/// Returns the value cached under `name` for the table of `index`, calling `read` on a miss.
pub fn get<T: 'static>(
    session: &Session,
    index: &Index,
    name: &'static str,
    read: impl FnOnce(&Session) -> T,
) -> Rc<T> {
    get_by(index, name, || read(session))
}

/// Like `get`, for callers that have no SPI session open.
pub fn get_by<T: 'static>(index: &Index, name: &'static str, read: impl FnOnce() -> T) -> Rc<T> {
    listen();
    let key = (index.table_oid(), name);
    if FORGET_ALL.take() {
        KEPT.take();
    }
    if let Some(kept) = KEPT.with_borrow(|kept| kept.get(&key).cloned()) {
        return kept.downcast().expect("each name stands for one type");
    }
    let forgotten_before = FORGOTTEN.get();
    let value = Rc::new(read());
    // Do not cache a value that may be stale: one invalidated during the read, or read with an old
    // snapshot.
    if FORGOTTEN.get() == forgotten_before && !snapshot::is_for_the_whole_transaction() {
        KEPT.with_borrow_mut(|kept| kept.insert(key, value.clone()));
    }
    value
}

/// Returns the number of relcache invalidations that this session has received.
pub fn changes() -> u64 {
    listen();
    FORGOTTEN.get()
}

fn listen() {
    if !LISTENS.replace(true) {
        // SAFETY: the callback is a plain function, and the library is never unloaded.
        unsafe { pg_sys::CacheRegisterRelcacheCallback(Some(forget), pg_sys::Datum::from(0)) };
    }
}

/// The relcache callback. Postgres can call it at almost any point, so it must not fail or read the
/// catalog. An invalid OID means that any table may have changed.
#[pg_guard]
unsafe extern "C-unwind" fn forget(_argument: pg_sys::Datum, table: pg_sys::Oid) {
    FORGOTTEN.set(FORGOTTEN.get().wrapping_add(1));
    KEPT.with(|kept| match kept.try_borrow_mut() {
        Ok(mut kept) => kept.retain(|(of, _), _| table != pg_sys::InvalidOid && *of != table),
        Err(_) => FORGET_ALL.set(true),
    });
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// The trigger on cached tables. It invalidates every session's cache when the change commits.
    #[pg_trigger]
    fn forget_cached<'a>(
        trigger: &'a PgTrigger<'a>,
    ) -> Result<Option<PgHeapTuple<'a, pgrx::AllocatedByRust>>, pgrx::spi::SpiError> {
        // SAFETY: while the trigger runs, its table is open.
        unsafe {
            let table = (*trigger.trigger_data().tg_relation).rd_id;
            pg_sys::CacheInvalidateRelcacheByRelid(table);
        }
        Ok(None)
    }
}
