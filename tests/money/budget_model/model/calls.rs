//! What a batch of model calls does to money (docs/design/gateway.md).

use super::super::cost::{Cost, Tokens};
use super::{AGENT, Model};

/// A model call that was admitted.
#[derive(Debug, Clone)]
pub struct ModelCall {
    /// The number of its hold.
    pub hold: usize,
    /// Its recorded cost, once the gateway has finished it.
    cost: Option<i64>,
}

impl Model {
    /// Whether a batch admits the call, which then has the next hold. A batch only adds to open
    /// windows: it uses no fallback, and releases no expired hold to make room.
    pub fn begin_call(&mut self, service: usize, most: Tokens) -> bool {
        let cost = most.cost();
        let amount = cost.at(&self.prices[service]);
        let Some(amount) = amount.filter(|it| self.batch_admits(service, &cost, *it)) else {
            return false;
        };
        self.model_calls.push(ModelCall {
            hold: self.holds.len(),
            cost: None,
        });
        self.hold(service, (Some(cost), true, 1), service, cost, amount);
        true
    }

    /// Returns the call's cost. `used` is `None` if the provider failed. A repetition changes
    /// nothing, and neither does a call whose hold an operator has settled.
    pub fn finish_call(&mut self, number: usize, used: Option<Tokens>) -> i64 {
        let ModelCall { hold, cost } = self.model_calls[number];
        let cost = cost.unwrap_or_else(|| self.end_hold(hold, used));
        self.model_calls[number].cost = Some(cost);
        cost
    }

    /// A finished call's cost follows a correction of its charge.
    pub fn correct_call(&mut self, hold: usize) {
        for call in self.model_calls.iter_mut().filter(|it| it.hold == hold) {
            call.cost = call.cost.and(Some(self.holds[hold].spent));
        }
    }

    /// Whether the hold is that of a model call.
    pub fn is_for_call(&self, hold: usize) -> bool {
        self.model_calls.iter().any(|call| call.hold == hold)
    }

    fn end_hold(&mut self, hold: usize, used: Option<Tokens>) -> i64 {
        if let Some(settled) = self.settled(hold) {
            return settled.charged;
        }
        if used.is_none() && self.release(hold) {
            return 0;
        }
        let nothing = Cost::Usage([Some(0), None, None, None]);
        self.settle(hold, used.map_or(nothing, Tokens::cost))
            .charged
    }

    fn batch_admits(&self, service: usize, cost: &Cost, amount: i64) -> bool {
        let has_room = |scope: usize| {
            let window = self.window(scope);
            let room = self.scopes[scope].limit - window.spent - window.held;
            !self.scopes[scope].ended && amount <= room.max(0)
        };
        let serves = match amount {
            0 => cost.is_free(&self.prices[service]),
            _ => !self.is_suspended(service),
        };
        // A batch keeps to max_held_percent even if there is no other agent.
        let is_within_share = self.window(service).held + amount <= self.scopes[service].limit / 2;
        serves
            && is_within_share
            && has_room(service)
            && has_room(AGENT)
            && self.most_held.is_none()
            && !self.deferred[service]
            && !self.is_stopped(service)
    }
}
