//! What must come of each step, in plain arithmetic. Millionths of a dollar; all limits are hard.

mod calls;

use super::cost::{Cost, PRICES, Prices, Usage, plus};
use super::step::Limits;
use calls::ModelCall;

/// The agent's budget, after the two services.
pub const AGENT: usize = 2;
/// What can be stopped besides: a task and its run, and everything.
pub const TASK: usize = 3;
pub const RUN: usize = 4;
pub const ALL: usize = 5;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Window {
    pub spent: i64,
    pub held: i64,
}

#[derive(Debug, Clone)]
pub struct Scope {
    pub limit: i64,
    /// Its open window, or one that has ended and that nobody has closed yet.
    window: usize,
    ended: bool,
    suspended: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fate {
    Open,
    /// Expired, and nobody has noticed yet.
    Due,
    Settled(Settled),
    /// Expired after its call went out: all of it counts as spent.
    Presumed,
    /// Presumed, and then people said what it was.
    Corrected(i64),
    /// Released, or expired before its call went out.
    Closed,
}

/// What a settlement answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Settled {
    pub charged: i64,
    pub overage: i64,
    pub late: bool,
    pub presumed: bool,
}

#[derive(Debug, Clone)]
pub struct Hold {
    pub service: usize,
    pub asked: usize,
    /// As it was reserved: for what, whether dispatched, and for how many hours.
    pub request: (Option<Cost>, bool, i64),
    /// With what it was settled, if it was.
    pub settled_with: Option<Cost>,
    /// Those of when it was made, whatever becomes of them.
    pub prices: Prices,
    amount: i64,
    /// The most that its call can come to, where that is more.
    most: Option<i64>,
    /// How long it lasts from when it was made.
    pub hours: i64,
    /// What it is for, as far as that was told.
    usage: Usage,
    dispatched: bool,
    /// What was spent out of it.
    spent: i64,
    /// What the ledger's row of its settlement comes to, if it has one.
    settle_row: Option<i64>,
    /// All that the ledger says of its cost is presumed.
    is_guess: bool,
    windows: [usize; 2],
    fate: Fate,
}

/// What the money is for: it is gone, or a call is about to be made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Spend,
    Hold,
}

/// What calls of a service cost when that was last reckoned.
#[derive(Debug, Clone, Copy)]
struct History {
    /// Nineteen of twenty cost no more.
    usual: i64,
    most: i64,
}

/// What the gate answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Verdict {
    /// The service that is billed; none: refused.
    pub billed: Option<usize>,
    /// What is left, when nothing is due that nobody has noticed, and money has a say.
    pub remaining: Option<i64>,
}

impl Verdict {
    /// It is not about money.
    const REFUSED: Self = Verdict {
        billed: None,
        remaining: None,
    };
}

#[derive(Debug, Clone)]
pub struct Model {
    pub scopes: [Scope; 3],
    pub windows: Vec<Window>,
    pub holds: Vec<Hold>,
    pub model_calls: Vec<ModelCall>,
    pub agent_has_budget: bool,
    /// As [`Limits`] has them.
    pub agent_shares: bool,
    pub most_held: Option<i64>,
    pub longest_hours: i64,
    /// Services, agent, task, run, everything.
    stops: [bool; 6],
    deferred: [bool; 2],
    prices: [Prices; 2],
    floors: [Option<i64>; 2],
    histories: [Option<History>; 2],
    /// What was charged without a hold, and to which service.
    charges: Vec<(usize, i64)>,
}

impl Model {
    pub fn new(limits: &Limits) -> Self {
        let scope = |window, limit| Scope {
            limit,
            window,
            ended: false,
            suspended: false,
        };
        Model {
            scopes: [
                scope(0, limits.services[0]),
                scope(1, limits.services[1]),
                scope(2, limits.agent.unwrap_or(i64::MAX / 4)),
            ],
            windows: vec![Window::default(); 3],
            holds: Vec::new(),
            model_calls: Vec::new(),
            agent_has_budget: limits.agent.is_some(),
            agent_shares: limits.agent_shares,
            most_held: limits.held,
            longest_hours: limits.hours,
            stops: [false; 6],
            deferred: [false; 2],
            prices: PRICES,
            floors: [None; 2],
            histories: [None; 2],
            charges: Vec::new(),
        }
    }

    pub fn charge(&mut self, service: usize, amount: i64, spent: bool) -> Verdict {
        let verdict = match spent {
            true => self.admit_anyway(service),
            false if self.is_stopped(service) => Verdict::REFUSED,
            false => self.admit(service, |_, _| Some(amount), Purpose::Spend),
        };
        let Some(billed) = verdict.billed else {
            return verdict;
        };
        for scope in [billed, AGENT] {
            self.current(scope).spent += amount;
        }
        self.charges.push((billed, amount));
        self.suspend_if_spent(billed, amount);
        self.with_remaining(verdict)
    }

    pub fn reserve(&mut self, service: usize, request: (Option<Cost>, bool, i64)) -> Verdict {
        let (cost, ..) = request;
        if self.is_stopped(service) {
            return Verdict::REFUSED;
        }
        let Some(cost) = cost.or_else(|| self.usual_cost(service)) else {
            return Verdict::REFUSED;
        };
        let estimate = |model: &Self, service| model.estimate(service, &cost);
        let verdict = self.admit(service, estimate, Purpose::Hold);
        let Some(billed) = verdict.billed else {
            return verdict;
        };
        let amount = self.estimate(billed, &cost).expect("it has a price");
        self.hold(service, request, billed, cost, amount);
        self.with_remaining(verdict)
    }

    /// Adds the hold of a request for the service `asked`, which `billed` has admitted.
    fn hold(
        &mut self,
        asked: usize,
        request: (Option<Cost>, bool, i64),
        billed: usize,
        cost: Cost,
        amount: i64,
    ) {
        let (_, dispatched, hours) = request;
        for scope in [billed, AGENT] {
            self.current(scope).held += amount;
        }
        let windows = [self.scopes[billed].window, self.scopes[AGENT].window];
        self.holds.push(Hold {
            service: billed,
            asked,
            request,
            settled_with: None,
            prices: self.prices[billed],
            amount,
            most: cost
                .most(&[None; 4], &self.prices[billed])
                .filter(|most| *most > amount),
            hours: hours.min(self.longest_hours),
            usage: cost.usage(),
            dispatched,
            spent: 0,
            settle_row: None,
            is_guess: false,
            windows,
            fate: Fate::Open,
        });
    }

    pub fn settle(&mut self, number: usize, cost: Cost) -> Settled {
        let hold = self.holds[number].clone();
        let amount = cost.at(&hold.prices).expect("it has a price");
        if let Fate::Corrected(charged) = hold.fate {
            return Settled {
                charged,
                overage: 0,
                late: true,
                presumed: false,
            };
        }
        let (held, presumed) = match hold.fate {
            Fate::Presumed => (0, hold.amount),
            _ if hold.holds_money() => (hold.amount, 0),
            _ => (0, 0),
        };
        let settled = Settled {
            charged: amount,
            overage: (amount - held - presumed).max(0),
            late: !hold.holds_money(),
            presumed: hold.fate == Fate::Presumed,
        };
        hold.windows
            .iter()
            .for_each(|window| self.windows[*window].held -= held);
        self.spend_of(number, amount - presumed);
        self.holds[number].settled_with = Some(cost);
        self.holds[number].settle_row = match hold.fate {
            Fate::Presumed => Some(amount),
            _ if hold.holds_money() => Some(amount.min(held)),
            _ => None,
        };
        self.holds[number].fate = Fate::Settled(settled);
        settled
    }

    /// Whether its call may go out; none: that is stopped.
    pub fn dispatch(&mut self, number: usize) -> Option<bool> {
        if self.is_stopped(self.holds[number].service) {
            return None;
        }
        let alive = self.holds[number].fate == Fate::Open;
        self.holds[number].dispatched |= alive;
        Some(alive)
    }

    /// What it holds afterwards; none: refused.
    pub fn extend(&mut self, number: usize, cost: Cost, hours: i64) -> Option<i64> {
        let hold = self.holds[number].clone();
        let waits = self.deferred[hold.service] && !hold.dispatched;
        if hold.fate != Fate::Open || self.is_stopped(hold.service) {
            return None;
        }
        let amount = cost.on_top_of(&hold.usage, &hold.prices);
        let amount = amount.filter(|_| cost.is_priced(&hold.prices))?;
        if waits && amount > 0 {
            return None;
        }
        if amount > 0 {
            let scopes = [hold.service, AGENT];
            scopes.iter().for_each(|scope| self.open_window(*scope));
            let moved = (0..2).any(|n| self.scopes[scopes[n]].window != hold.windows[n]);
            let room = self.room_to_hold(hold.service).min(self.room(AGENT)).max(0);
            if moved || self.scopes[hold.service].suspended || amount > room {
                return None;
            }
        }
        hold.windows
            .iter()
            .for_each(|window| self.windows[*window].held += amount);
        let most = cost
            .most(&hold.usage, &hold.prices)
            .unwrap_or(0)
            .max(amount);
        if hold.most.is_some() || most > amount {
            self.holds[number].most = Some(hold.most.unwrap_or(hold.amount) + most);
        }
        self.holds[number].amount += amount;
        self.holds[number].hours = hold.hours.max(hours.min(self.longest_hours));
        self.holds[number].usage = plus(&hold.usage, &cost.usage());
        Some(hold.amount + amount)
    }

    /// Whether there is anything to correct.
    pub fn correct(&mut self, number: usize, amount: i64) -> bool {
        let hold = self.holds[number].clone();
        let Some(before) = hold.settle_row else {
            return false;
        };
        self.spend_of(number, amount - before);
        self.holds[number].settle_row = Some(amount);
        self.correct_call(number);
        if matches!(hold.fate, Fate::Presumed | Fate::Corrected(_)) {
            self.holds[number].fate = Fate::Corrected(amount);
        }
        true
    }

    /// More or less is spent in the windows that admitted a hold.
    fn spend_of(&mut self, number: usize, amount: i64) {
        self.holds[number].spent += amount;
        self.holds[number].is_guess &= amount == 0;
        let hold = self.holds[number].clone();
        hold.windows
            .iter()
            .for_each(|window| self.windows[*window].spent += amount);
        if self.scopes[hold.service].window != hold.windows[0] {
            return;
        }
        self.suspend_if_spent(hold.service, amount);
        let exhausted = self.current(hold.service).spent >= self.scopes[hold.service].limit;
        self.scopes[hold.service].suspended &= amount >= 0 || exhausted;
    }

    pub fn release(&mut self, number: usize) -> bool {
        let released = self.holds[number].holds_money();
        if released {
            self.close(number);
        }
        released
    }

    pub fn expire(&mut self, number: usize) {
        if self.holds[number].fate == Fate::Open {
            self.holds[number].fate = Fate::Due;
        }
    }

    pub fn increase(&mut self, service: usize, amount: i64) {
        self.open_window(service);
        self.scopes[service].limit += amount;
        let exhausted = self.current(service).spent >= self.scopes[service].limit;
        self.scopes[service].suspended &= exhausted;
    }

    pub fn end_window(&mut self, scope: usize) {
        self.scopes[scope].ended = scope != AGENT || self.agent_has_budget;
    }

    pub fn stop(&mut self, scope: usize) {
        self.stops[scope] = true;
    }

    pub fn resume(&mut self) {
        self.stops = [false; 6];
    }

    pub fn defer(&mut self, service: usize, serves: bool) {
        self.deferred[service] = !serves;
    }

    /// Whether there is a price to correct.
    pub fn correct_price(&mut self, service: usize, unit: usize, each: i64, begun: bool) -> bool {
        let Some(price) = &mut self.prices[service][unit] else {
            return false;
        };
        price.each = each;
        price.begun = begun;
        true
    }

    /// Whether there was a price to end.
    pub fn end_price(&mut self, service: usize, unit: usize) -> bool {
        self.prices[service][unit].take().is_some()
    }

    pub fn set_floor(&mut self, service: usize, amount: i64) {
        self.floors[service] = Some(amount);
    }

    pub fn reckon(&mut self) {
        for service in 0..2 {
            let mut costs = self.calls(service);
            costs.sort_unstable();
            // The least that 95 of 100 do not exceed.
            let place = (costs.len() * 95).div_ceil(100);
            self.histories[service] = costs.last().map(|most| History {
                usual: costs[place - 1],
                most: *most,
            });
        }
    }

    /// What each call of the service has cost.
    fn calls(&self, service: usize) -> Vec<i64> {
        let charges = self.charges.iter().copied();
        let holds = self.holds.iter();
        // One that was given back and then cost nothing was none.
        let settled = holds.filter(|hold| hold.settle_row.is_some() || hold.spent > 0);
        let settled = settled.filter(|hold| !hold.is_guess);
        let settled = settled.map(|hold| (hold.service, hold.spent));
        let of_service = charges.chain(settled).filter(|(of, _)| *of == service);
        of_service.map(|(_, cost)| cost).collect()
    }

    /// What is held when nobody says how much.
    fn usual_cost(&self, service: usize) -> Option<Cost> {
        let usual = self.histories[service].map(|history| history.usual);
        let amount = usual.max(self.floors[service])?;
        Some(Cost::Usd(amount * 1_000))
    }

    /// Whether no call may begin that the agent makes for its task and this service bills.
    pub fn is_stopped(&self, service: usize) -> bool {
        self.stops[service] || self.stops[AGENT..].contains(&true)
    }

    /// What a settled hold answered.
    pub fn settled(&self, number: usize) -> Option<Settled> {
        match self.holds[number].fate {
            Fate::Settled(settled) => Some(settled),
            _ => None,
        }
    }

    /// Everything that is due is noticed.
    pub fn notice_time(&mut self) {
        for number in 0..self.holds.len() {
            match &self.holds[number] {
                hold if hold.fate != Fate::Due => (),
                hold if hold.dispatched => self.presume(number),
                _ => self.close(number),
            }
        }
        (0..3).for_each(|scope| self.open_window(scope));
    }

    pub fn is_suspended(&self, service: usize) -> bool {
        self.scopes[service].suspended
    }

    /// The open window of a scope.
    pub fn window(&self, scope: usize) -> Window {
        self.windows[self.scopes[scope].window]
    }

    /// The sums over all closed windows.
    pub fn closed(&self) -> Window {
        let is_open = |window: &usize| self.scopes.iter().any(|scope| scope.window == *window);
        let closed = (0..self.windows.len()).filter(|window| !is_open(window));
        closed.fold(Window::default(), |sum, window| Window {
            spent: sum.spent + self.windows[window].spent,
            held: sum.held + self.windows[window].held,
        })
    }

    /// What is held for an estimate: where calls cost something, nothing is only a guess, unless
    /// all that is used is free.
    fn estimate(&self, service: usize, cost: &Cost) -> Option<i64> {
        let spent = !self.scopes[service].ended && self.window(service).spent > 0;
        let costs = spent || self.histories[service].is_some_and(|history| history.most > 0);
        let prices = &self.prices[service];
        let is_guess = costs && !cost.is_free(prices);
        let amount = cost.at(prices).filter(|_| cost.is_priced(prices))?;
        Some(if amount == 0 && is_guess { 1 } else { amount })
    }

    /// Chooses the service and opens the windows that it is billed to. A substitute without a price
    /// is passed over.
    fn admit(
        &mut self,
        service: usize,
        amount: impl Fn(&Self, usize) -> Option<i64>,
        purpose: Purpose,
    ) -> Verdict {
        if amount(self, service).is_none() {
            return Verdict::REFUSED;
        }
        self.open_window(AGENT);
        let nothing_due = !self.holds.iter().any(|hold| hold.fate == Fate::Due);
        let usable: Vec<(usize, i64)> = (service..2)
            .filter(|&it| it == service || !self.stops[it] && !self.stops[ALL])
            .filter(|&it| purpose == Purpose::Spend || !self.deferred[it])
            .filter_map(|it| Some((it, amount(self, it)?)))
            .filter(|&(it, amount)| {
                amount == 0 || !self.scopes[it].suspended || self.scopes[it].ended
            })
            .collect();
        let room = |service: usize| {
            let room = match purpose {
                Purpose::Spend => self.room(service),
                Purpose::Hold => self.room_to_hold(service),
            };
            room.min(self.room(AGENT)).max(0)
        };
        let fits = |&&(service, amount): &&(usize, i64)| amount <= room(service);
        let billed = usable.iter().find(fits).map(|(service, _)| *service);
        let best = usable.iter().map(|(service, _)| room(*service)).max();
        if let Some(billed) = billed {
            self.open_window(billed);
        }
        Verdict {
            billed,
            remaining: nothing_due.then_some(best.unwrap_or(0)),
        }
    }

    /// What is spent already the service that was asked for pays, whatever is left.
    fn admit_anyway(&mut self, service: usize) -> Verdict {
        let nothing_due = !self.holds.iter().any(|hold| hold.fate == Fate::Due);
        self.open_window(AGENT);
        self.open_window(service);
        Verdict {
            billed: Some(service),
            remaining: nothing_due.then_some(0),
        }
    }

    fn with_remaining(&self, verdict: Verdict) -> Verdict {
        let billed = verdict.billed.expect("admitted");
        let remaining = self.room(billed).min(self.room(AGENT)).max(0);
        Verdict {
            remaining: verdict.remaining.map(|_| remaining),
            ..verdict
        }
    }

    /// What is left of a scope, money that will be given back counted as free.
    fn room(&self, scope: usize) -> i64 {
        let Scope {
            limit,
            window,
            ended,
            ..
        } = self.scopes[scope];
        if ended {
            return limit;
        }
        let due = self
            .holds
            .iter()
            .filter(|hold| hold.fate == Fate::Due && !hold.dispatched)
            .filter(|hold| hold.windows.contains(&window));
        limit - self.windows[window].spent - self.windows[window].held
            + due.map(|hold| hold.amount).sum::<i64>()
    }

    /// The same for a hold of the agent's, which has made all that there are.
    fn room_to_hold(&self, service: usize) -> i64 {
        let Scope {
            limit,
            window,
            ended,
            ..
        } = self.scopes[service];
        let held = self
            .holds
            .iter()
            .filter(|hold| hold.fate == Fate::Open || hold.fate == Fate::Due && hold.dispatched);
        let all = held.clone().map(|hold| hold.amount).sum::<i64>();
        let here = held.filter(|hold| !ended && hold.windows[0] == window);
        let share = match self.agent_shares {
            true => limit / 2 - here.map(|hold| hold.amount).sum::<i64>(),
            false => i64::MAX,
        };
        let share = share.min(self.most_held.map_or(i64::MAX, |most| most - all));
        self.room(service).min(share)
    }

    fn current(&mut self, scope: usize) -> &mut Window {
        &mut self.windows[self.scopes[scope].window]
    }

    /// What spends nothing suspends nobody.
    fn suspend_if_spent(&mut self, service: usize, amount: i64) {
        if amount > 0 && self.current(service).spent >= self.scopes[service].limit {
            self.scopes[service].suspended = true;
        }
    }

    fn open_window(&mut self, scope: usize) {
        if self.scopes[scope].ended {
            self.windows.push(Window::default());
            self.scopes[scope] = Scope {
                window: self.windows.len() - 1,
                ended: false,
                suspended: false,
                ..self.scopes[scope]
            };
        }
    }

    /// The most that its call can have cost counts as spent.
    fn presume(&mut self, number: usize) {
        let hold = self.holds[number].clone();
        for window in hold.windows {
            self.windows[window].held -= hold.amount;
        }
        let amount = hold.most.unwrap_or(0).max(hold.amount);
        self.spend_of(number, amount);
        self.holds[number].amount = amount;
        self.holds[number].settle_row = Some(amount);
        self.holds[number].is_guess = true;
        self.holds[number].fate = Fate::Presumed;
    }

    fn close(&mut self, number: usize) {
        let hold = self.holds[number].clone();
        for window in hold.windows {
            self.windows[window].held -= hold.amount;
        }
        self.holds[number].fate = Fate::Closed;
    }
}

impl Hold {
    /// Whether its money is still set aside.
    fn holds_money(&self) -> bool {
        matches!(self.fate, Fate::Open | Fate::Due)
    }
}
