//! Decides whether a claim scans for more tasks or stops.

/// After a claim has made this many tasks wait for budget, it skips the remaining costly tasks of
/// their service.
const MAX_PARKED: usize = 20;
/// A claim stops after this many scans in which other transactions took every task first.
const MAX_OVERTAKEN: usize = 10;
/// The most unclaimable tasks that one claim fails. The next claim continues with the rest.
const MAX_SET_ASIDE: usize = 100;

/// The outcome of trying to start a task that costs money.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// Claimed, with its money reserved.
    Started,
    /// Removed from the queue to wait for budget or approval.
    Parked,
    /// Left in the queue unchanged, for another agent or a later claim.
    GivenBack,
}

/// The progress of one claim.
#[derive(Debug)]
pub struct Tally<Service> {
    wanted: usize,
    claimed: usize,
    holds_money: bool,
    parked: usize,
    /// Whether the current scan found a task that it could not claim.
    refused: bool,
    set_aside: usize,
    /// The number of scans in which other transactions had just changed every task found.
    overtaken: usize,
    /// Services whose costly tasks this claim does not try again.
    unwanted: Vec<Service>,
}

impl<Service> Tally<Service> {
    /// Starts the tally of a claim for `wanted` tasks.
    pub fn new(wanted: usize) -> Self {
        Tally {
            wanted,
            claimed: 0,
            holds_money: false,
            parked: 0,
            refused: false,
            set_aside: 0,
            overtaken: 0,
            unwanted: Vec::new(),
        }
    }

    /// Returns how many more tasks the claim wants.
    pub fn missing(&self) -> usize {
        self.wanted - self.claimed
    }

    /// Returns the services whose costly tasks must be skipped.
    pub fn unwanted(&self) -> &[Service] {
        &self.unwanted
    }

    /// Whether the claim may wait for locks on budgets and services. Once it holds some it must
    /// not, because two claims could deadlock.
    pub fn may_wait(&self) -> bool {
        !self.holds_money
    }

    /// Records a claimed task.
    pub fn claimed(&mut self) {
        self.claimed += 1;
    }

    /// Records an attempt to start a costly task of `service`. If it started, also call
    /// [`Tally::claimed`].
    pub fn tried(&mut self, service: Service, start: Start) {
        match start {
            Start::Started => self.holds_money = true,
            Start::Parked => {
                self.refused = true;
                self.parked += 1;
                if self.parked >= MAX_PARKED {
                    self.unwanted.push(service);
                }
            }
            Start::GivenBack => {
                self.refused = true;
                self.unwanted.push(service);
            }
        }
    }

    /// Records that an unclaimable task was failed.
    pub fn set_aside(&mut self) {
        self.refused = true;
        self.set_aside += 1;
    }

    /// Records a scan that found only tasks that others had just changed. Returns whether to scan
    /// again.
    pub fn after_overtaken(&mut self) -> bool {
        self.overtaken += 1;
        self.claimed == 0 && self.overtaken < MAX_OVERTAKEN
    }

    /// Ends a scan and returns whether to scan again. If this scan refused a task, there may be
    /// claimable tasks behind it.
    pub fn after_look(&mut self) -> bool {
        std::mem::take(&mut self.refused) && self.missing() > 0 && self.set_aside < MAX_SET_ASIDE
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn claim_ends_after_a_scan_without_refusals() {
        let mut tally = Tally::<()>::new(3);
        tally.claimed();
        assert!(!tally.after_look(), "the queue is empty");
        assert_eq!(tally.missing(), 2);
    }

    #[test]
    fn refused_task_causes_one_more_scan() {
        for refusal in [Start::Parked, Start::GivenBack] {
            let mut tally = Tally::new(1);
            tally.tried("service", refusal);
            assert!(tally.after_look());
            assert!(!tally.after_look(), "the second look refused nothing");
        }
    }

    #[test]
    fn rescans_for_unclaimable_tasks_are_bounded() {
        let mut tally = Tally::<()>::new(1);
        let looks = (1..).take_while(|_| {
            tally.set_aside();
            tally.after_look()
        });
        assert_eq!(looks.count() + 1, MAX_SET_ASIDE);
    }

    #[test]
    fn full_claim_stops_scanning() {
        let mut tally = Tally::new(1);
        tally.tried("service", Start::Parked);
        tally.claimed();
        assert!(!tally.after_look());
    }

    #[test]
    fn a_claim_that_holds_money_waits_for_no_lock() {
        let mut tally = Tally::new(2);
        tally.tried("service", Start::Parked);
        assert!(tally.may_wait());
        tally.tried("service", Start::Started);
        assert!(!tally.may_wait());
    }

    #[test]
    fn service_of_a_requeued_task_is_skipped_immediately() {
        let mut tally = Tally::new(1);
        tally.tried("poor", Start::GivenBack);
        assert_eq!(tally.unwanted(), ["poor"]);
    }

    #[test]
    fn service_is_skipped_after_twenty_parked_tasks() {
        let mut tally = Tally::new(1);
        (0..19).for_each(|_| tally.tried("poor", Start::Parked));
        assert!(tally.unwanted().is_empty());
        tally.tried("poor", Start::Parked);
        assert_eq!(tally.unwanted(), ["poor"]);
    }

    #[test]
    fn overtaken_claim_stops_after_ten_scans() {
        let mut tally = Tally::<()>::new(1);
        let looks = (1..).take_while(|_| tally.after_overtaken()).count();
        assert_eq!(looks + 1, 10);
    }

    #[test]
    fn overtaken_claim_does_not_rescan_once_it_has_a_task() {
        let mut tally = Tally::<()>::new(2);
        tally.claimed();
        assert!(!tally.after_overtaken());
    }
}
