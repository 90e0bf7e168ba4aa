//! A transaction that sees the past (REPEATABLE READ, SERIALIZABLE) must not act on what others have
//! forbidden since. Where it locks or changes the row that says so, Postgres refuses it; where it only
//! reads, this does.

use std::cell::Cell;

use pgrx::datum::Uuid;
use pgrx::prelude::*;

use crate::pg::snapshot;
use crate::pg::spi;

thread_local! {
    static IS_COMPARING: Cell<bool> = const { Cell::new(false) };
}

/// While it lives, what a question calls compares nothing: so a function may ask about itself.
struct Comparing;

impl Comparing {
    fn begin() -> Option<Self> {
        // Not `then_some`: dropping one ends the comparison.
        (!IS_COMPARING.replace(true)).then(|| Comparing)
    }
}

impl Drop for Comparing {
    fn drop(&mut self) {
        IS_COMPARING.set(false);
    }
}

/// Raises 40001 if `question` has by now another answer than this transaction sees. It gives a text,
/// of the ids `$1` and `$2`, and calls nothing volatile. Without cost under READ COMMITTED.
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

    /// Raises 40001 if `question`, a query that gives a text of `$1` and `$2`, has by now another
    /// answer than this transaction sees. Does nothing under READ COMMITTED.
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
