//! Services that are deferred until their provider is available, and how long callers must wait.

use std::collections::HashMap;
use std::hash::Hash;

/// A deferred service and its fallback.
#[derive(Debug, Clone, Copy)]
pub struct Deferred<Id> {
    /// The end of the deferral, in microseconds since the same epoch as all times here.
    pub until: i64,
    pub substitute: Option<Id>,
}

/// All deferred services, including those whose deferral has ended.
#[derive(Debug)]
pub struct Deferrals<Id>(HashMap<Id, Deferred<Id>>);

impl<Id: Copy + Eq + Hash> Deferrals<Id> {
    pub fn new(services: impl IntoIterator<Item = (Id, Deferred<Id>)>) -> Self {
        Deferrals(services.into_iter().collect())
    }

    /// Whether there are no deferrals.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether a deferral ended after `from` and no later than `to`.
    pub fn any_ended(&self, from: i64, to: i64) -> bool {
        let mut ends = self.0.values().map(|deferred| deferred.until);
        ends.any(|until| from < until && until <= to)
    }

    /// Returns the earliest time at which a service in this fallback chain is available again, or
    /// `None` if one is available at `now`.
    pub fn waits_until(&self, service: Id, now: i64) -> Option<i64> {
        let mut first = None;
        let mut next = Some(service);
        // The bound ends the loop if the chain has a cycle.
        for _ in 0..=self.0.len() {
            let Some(id) = next else {
                break;
            };
            let deferred = self.0.get(&id).filter(|deferred| deferred.until > now)?;
            first = Some(first.unwrap_or(deferred.until).min(deferred.until));
            next = deferred.substitute;
        }
        first
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn deferrals(
        services: &[(&'static str, i64, Option<&'static str>)],
    ) -> Deferrals<&'static str> {
        let of = |&(id, until, substitute)| (id, Deferred { until, substitute });
        Deferrals::new(services.iter().map(of))
    }

    #[test]
    fn wait_ends_when_the_deferral_ends() {
        let one = deferrals(&[("one", 10, None)]);
        assert_eq!(one.waits_until("one", 9), Some(10));
        assert_eq!(one.waits_until("one", 10), None, "it ends by itself");
        assert_eq!(one.waits_until("other", 9), None);
    }

    #[test]
    fn end_of_a_deferral_is_detected_once() {
        let both = deferrals(&[("one", 10, None), ("two", 20, None)]);
        let ended =
            [(0, 9), (9, 10), (10, 19), (19, 25)].map(|(from, to)| both.any_ended(from, to));
        assert_eq!(ended, [false, true, false, true]);
    }

    #[test]
    fn available_fallback_prevents_waiting() {
        let one = deferrals(&[("one", 10, Some("two"))]);
        assert_eq!(one.waits_until("one", 9), None);
    }

    #[test]
    fn earliest_deferral_end_in_the_chain_ends_the_wait() {
        let chain = deferrals(&[
            ("one", 30, Some("two")),
            ("two", 10, Some("three")),
            ("three", 20, None),
        ]);
        assert_eq!(chain.waits_until("one", 5), Some(10));
        assert_eq!(chain.waits_until("one", 10), None, "two serves");
        assert_eq!(chain.waits_until("three", 10), Some(20));
    }

    #[test]
    fn fallback_cycle_terminates() {
        let circle = deferrals(&[("one", 10, Some("two")), ("two", 20, Some("one"))]);
        assert_eq!(circle.waits_until("one", 0), Some(10));
    }
}
