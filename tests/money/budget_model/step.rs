//! The steps of a sequence.

use std::ops::Range;

use proptest::prelude::*;

use super::cost::{Cost, Tokens, Usage};

/// Something that happens to money. Amounts are in billionths of a dollar; holds are named by their
/// number in the sequence.
#[derive(Debug, Clone)]
pub enum Step {
    /// The services: 0, and 1, which stands in for it.
    Charge {
        service: usize,
        amount: i64,
        /// Already, whatever is left.
        spent: bool,
    },
    Reserve {
        service: usize,
        /// None: it is held what such calls cost lately.
        cost: Option<Cost>,
        dispatched: bool,
        /// How long it is to last.
        hours: i64,
    },
    /// Its call goes out.
    Dispatch {
        hold: usize,
    },
    Extend {
        hold: usize,
        cost: Cost,
        /// How long it is to last from then on.
        hours: i64,
    },
    /// What was spent out of a hold, says an admin.
    Correct {
        hold: usize,
        amount: i64,
    },
    /// The same reservation again, under its key.
    ReserveAgain {
        hold: usize,
    },
    Settle {
        hold: usize,
        cost: Cost,
    },
    /// The same settlement again.
    SettleAgain {
        hold: usize,
    },
    Release {
        hold: usize,
    },
    /// Its time is up; nobody has noticed yet.
    Expire {
        hold: usize,
    },
    Increase {
        service: usize,
        amount: i64,
    },
    /// Of a service, or of the agent's budget (2). Nobody has noticed yet.
    EndWindow {
        scope: usize,
    },
    /// Pauses a service, the agent (2), its task, or the task's run; or stops everything (5).
    Stop {
        scope: usize,
    },
    /// Ends all stops and pauses.
    Resume,
    /// The provider of a service serves nobody for a while, or it does again.
    Defer {
        service: usize,
        serves: bool,
    },
    /// What a unit costs, in trillionths of a dollar; and it began an hour ago, or does in an hour.
    CorrectPrice {
        service: usize,
        unit: usize,
        each: i64,
        begun: bool,
    },
    /// For good; one that has not begun is taken back.
    EndPrice {
        service: usize,
        unit: usize,
    },
    /// The least that is held for a call of the service that nobody estimated.
    SetFloor {
        service: usize,
        amount: i64,
    },
    /// Reckons what calls cost lately.
    Reckon,
    /// The gateway asks to admit a batch of the task's model calls.
    BeginCalls {
        calls: Vec<Call>,
    },
    /// The gateway ends a batch of the latest calls, newest first, even if they have ended before.
    FinishCalls {
        endings: Vec<Ending>,
    },
}

/// A request to the gateway.
#[derive(Debug, Clone, Copy)]
pub struct Call {
    pub service: usize,
    /// Its estimated input and its output cap.
    pub most: Tokens,
}

/// How a model call ends.
#[derive(Debug, Clone, Copy)]
pub enum Ending {
    /// Not in this batch.
    Later,
    /// The provider failed, and reported no usage.
    Failed,
    Used(Tokens),
}

impl Step {
    /// Whether it only lets time pass, which the next step is to notice.
    pub fn is_time(&self) -> bool {
        matches!(self, Step::Expire { .. } | Step::EndWindow { .. })
    }
}

/// What people have set before anything happens. Amounts are in millionths of a dollar.
#[derive(Debug, Clone)]
pub struct Limits {
    pub services: [i64; 2],
    /// The agent's, if it has one.
    pub agent: Option<i64>,
    /// Another agent is in service, so this one may set half of a limit aside.
    pub agent_shares: bool,
    /// How much the agent may have set aside over both services, if that is limited.
    pub held: Option<i64>,
    /// How long money may be set aside at once.
    pub hours: i64,
}

/// What people have set, and what happens.
pub fn sequences() -> impl Strategy<Value = (Limits, Vec<Step>)> {
    let services = [cents(0..1_000), cents(0..1_000)];
    let agent = prop::option::of(cents(0..2_000));
    let held = prop::option::of(cents(0..800));
    let limits = (services, agent, any::<bool>(), held, hours()).prop_map(
        |(services, agent, agent_shares, held, hours)| Limits {
            services,
            agent,
            agent_shares,
            held,
            hours,
        },
    );
    (limits, prop::collection::vec(step(), 1..25))
}

/// So far apart that the time which a sequence takes is nothing beside them.
fn hours() -> impl Strategy<Value = i64> {
    prop_oneof![Just(1_i64), Just(5), Just(30)]
}

fn cents(range: Range<i64>) -> impl Strategy<Value = i64> + Clone {
    range.prop_map(|cents| cents * 10_000)
}

/// What people say: whole cents, and now and then less than the ledger can have.
fn amount() -> impl Strategy<Value = i64> {
    prop_oneof![
        9 => cents(0..400).prop_map(|amount| amount * 1_000),
        1 => 0..5_000_i64,
    ]
}

/// Of at least one kind, also none of it.
fn usage() -> impl Strategy<Value = Usage> {
    let quantity = prop_oneof![1 => Just(0_i64), 2 => 1..20_i64, 4 => 1..300_000_i64];
    prop::array::uniform4(prop::option::weighted(0.4, quantity))
        .prop_filter("nothing is told", |usage| usage.iter().any(Option::is_some))
}

fn cost() -> impl Strategy<Value = Cost> {
    prop_oneof![
        3 => amount().prop_map(Cost::Usd),
        1 => usage().prop_map(Cost::Usage),
        1 => (amount(), usage()).prop_map(|(amount, usage)| Cost::Both(amount, usage)),
    ]
}

/// What a unit costs: at most what any costs above a threshold.
fn each() -> impl Strategy<Value = i64> {
    prop_oneof![1 => Just(0_i64), 4 => 1..5_000_000_i64]
}

fn tokens() -> impl Strategy<Value = Tokens> {
    let input = prop_oneof![1 => 0..20_i64, 3 => 1..200_000_i64];
    let output = prop_oneof![1 => 1..20_i64, 3 => 1..120_000_i64];
    (input, output).prop_map(|(input, output)| Tokens { input, output })
}

fn call() -> impl Strategy<Value = Call> {
    (0..2_usize, tokens()).prop_map(|(service, most)| Call { service, most })
}

fn ending() -> impl Strategy<Value = Ending> {
    prop_oneof![
        1 => Just(Ending::Later),
        1 => Just(Ending::Failed),
        4 => tokens().prop_map(Ending::Used),
    ]
}

fn step() -> impl Strategy<Value = Step> {
    let service = || 0..2_usize;
    let hold = || 0..6_usize;
    // Not of what is free: a service always has some price.
    let unit = || 0..3_usize;
    prop_oneof![
        8 => (service(), amount(), prop::bool::weighted(0.2)).prop_map(
            |(service, amount, spent)| Step::Charge { service, amount, spent }
        ),
        12 => (service(), prop::option::weighted(0.85, cost()), any::<bool>(), hours()).prop_map(
            |(service, cost, dispatched, hours)| Step::Reserve { service, cost, dispatched, hours }
        ),
        4 => hold().prop_map(|hold| Step::Dispatch { hold }),
        4 => (hold(), cost(), hours()).prop_map(
            |(hold, cost, hours)| Step::Extend { hold, cost, hours }
        ),
        4 => (hold(), amount()).prop_map(|(hold, amount)| Step::Correct { hold, amount }),
        2 => hold().prop_map(|hold| Step::ReserveAgain { hold }),
        8 => (hold(), cost()).prop_map(|(hold, cost)| Step::Settle { hold, cost }),
        2 => hold().prop_map(|hold| Step::SettleAgain { hold }),
        4 => hold().prop_map(|hold| Step::Release { hold }),
        6 => hold().prop_map(|hold| Step::Expire { hold }),
        2 => (service(), cents(1..300)).prop_map(|(service, amount)| {
            Step::Increase { service, amount: amount * 1_000 }
        }),
        4 => (0..3_usize).prop_map(|scope| Step::EndWindow { scope }),
        1 => (0..6_usize).prop_map(|scope| Step::Stop { scope }),
        3 => Just(Step::Resume),
        3 => (service(), any::<bool>()).prop_map(|(service, serves)| Step::Defer { service, serves }),
        4 => (service(), unit(), each(), any::<bool>()).prop_map(|(service, unit, each, begun)| {
            Step::CorrectPrice { service, unit, each, begun }
        }),
        2 => (service(), unit()).prop_map(|(service, unit)| Step::EndPrice { service, unit }),
        2 => (service(), amount()).prop_map(|(service, amount)| Step::SetFloor { service, amount }),
        6 => Just(Step::Reckon),
        6 => prop::collection::vec(call(), 1..5).prop_map(|calls| Step::BeginCalls { calls }),
        6 => prop::collection::vec(ending(), 1..7).prop_map(|endings| {
            Step::FinishCalls { endings }
        }),
    ]
}
