//! Keeps a REPEATABLE READ or SERIALIZABLE transaction from using a permission that was revoked
//! after its snapshot. Postgres detects this if the transaction locks or updates the row. This
//! module covers rows that are only read.

use std::cell::Cell;

use pgrx::datum::Uuid;
use pgrx::prelude::*;

use crate::pg::snapshot;
use crate::pg::spi;

thread_local! {
    static IS_COMPARING: Cell<bool> = const { Cell::new(false) };
}

/// A guard that disables nested comparisons, so that a function can compare its own result.
struct Comparing;

impl Comparing {
    fn begin() -> Option<Self> {
        // `then_some` would create and drop a guard, which would end the outer comparison.
        (!IS_COMPARING.replace(true)).then(|| Comparing)
    }
}

impl Drop for Comparing {
    fn drop(&mut self) {
        IS_COMPARING.set(false);
    }
}

/// Raises 40001 if the query `question` returns different results under the transaction's snapshot
/// and the latest one. The query takes the ids `$1` and `$2`, returns text, and must call nothing
/// volatile. Does nothing under READ COMMITTED.
pub fn require_same_by_now(question: &str, ids: [Option<Uuid>; 2]) {
    if !snapshot::may_look_past_its_own() {
        return;
    }
    let Some(_comparing) = Comparing::begin() else {
        return;
    };
    let ask = || spi::connect(|session| spi::read_text(session, question, ids));
    if snapshot::with_own(ask) != snapshot::with_latest(ask) {
        snapshot::refuse("could not serialize access due to a concurrent change of authorization");
    }
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Raises 40001 if the query `question` returns different text under the transaction's snapshot
    /// and the latest one. Its parameters are `$1` and `$2`. Does nothing under READ COMMITTED.
    #[pg_extern(stable, parallel_unsafe)]
    fn require_same_by_now(
        question: Option<&str>,
        first: default!(Option<Uuid>, "NULL"),
        second: default!(Option<Uuid>, "NULL"),
    ) {
        if let Some(question) = question {
            super::require_same_by_now(question, [first, second]);
        }
    }
}
