//! Limits the work that one call does on untrusted input, and checks for cancellation.

use std::cell::Cell;

/// The fixed cost of visiting one value, in addition to its bytes.
pub const VISIT: usize = 64;
/// The budget of one call, about 50 milliseconds of work.
const OF_A_CALL: usize = 64 * 1024 * 1024;
/// The work between cancellation checks, less than a millisecond.
const BETWEEN_LOOKS: usize = 256 * 1024;

/// The budget is exhausted. All later work is refused too.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TooMuchWork;

/// The budget for one call's evaluation and rendering, in bytes read or produced.
pub struct Work<'w> {
    left: Cell<usize>,
    since_look: Cell<usize>,
    look: &'w dyn Fn(),
}

impl<'w> Work<'w> {
    /// Creates the budget of one call. `look` is called periodically, and unwinds to cancel the
    /// call.
    pub fn of_a_call(look: &'w dyn Fn()) -> Self {
        Work {
            left: Cell::new(OF_A_CALL),
            since_look: Cell::new(0),
            look,
        }
    }

    /// Charges the budget. Call this before doing the work.
    ///
    /// # Errors
    /// [`TooMuchWork`].
    pub fn spend(&self, bytes: usize) -> Result<(), TooMuchWork> {
        let left = self.left.get().checked_sub(bytes);
        self.left.set(left.unwrap_or(0));
        left.ok_or(TooMuchWork)?;
        self.since_look.set(self.since_look.get() + bytes);
        if self.since_look.get() >= BETWEEN_LOOKS {
            self.since_look.set(0);
            (self.look)();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_is_bounded_and_checks_for_interrupts() {
        let looks = Cell::new(0);
        let look = || looks.set(looks.get() + 1);
        let work = Work::of_a_call(&look);
        while work.spend(VISIT).is_ok() {}
        assert_eq!(looks.get(), OF_A_CALL / BETWEEN_LOOKS);
        assert_eq!(work.spend(1), Err(TooMuchWork));
    }
}
