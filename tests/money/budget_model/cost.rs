//! What callers say that something costs, and what that comes to.

/// Kinds of usage, which are disjoint.
pub static UNITS: [&str; 4] = ["input_token", "output_token", "cached_input_token", "free"];

/// How many units of each kind, where anything is told.
pub type Usage = [Option<i64>; 4];

/// What a caller says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cost {
    /// Billionths of a dollar, of which the ledger has only thousands.
    Usd(i64),
    Usage(Usage),
    /// Dollars, and usage beside them: of a call that is to be made, the most that it can use.
    Both(i64, Usage),
}

/// The usage of a model call.
#[derive(Debug, Clone, Copy)]
pub struct Tokens {
    pub input: i64,
    pub output: i64,
}

impl Tokens {
    pub fn cost(self) -> Cost {
        Cost::Usage([Some(self.input), Some(self.output), None, None])
    }
}

/// What a unit costs, in trillionths of a dollar.
#[derive(Debug, Clone, Copy)]
pub struct Price {
    pub each: i64,
    /// In a call of more than so many, each of them costs that.
    pub above: Option<(i64, i64)>,
    /// Else it is none yet.
    pub begun: bool,
}

/// Of each kind of usage, where it has one.
pub type Prices = [Option<Price>; 4];

/// Of the two services. The second sells nothing out of a cache.
pub static PRICES: [Prices; 2] = [
    [
        price(2_500_000, Some((1_000, 5_000_000))),
        price(10_000_000, None),
        price(250_000, None),
        price(0, None),
    ],
    [
        price(1_000_001, None),
        price(4_000_000, Some((100_000, 12_000_000))),
        None,
        price(0, None),
    ],
];

const fn price(each: i64, above: Option<(i64, i64)>) -> Option<Price> {
    Some(Price {
        each,
        above,
        begun: true,
    })
}

impl Price {
    /// However many are used; above a threshold they are never cheaper.
    fn dearest(&self) -> i64 {
        self.above.map_or(self.each, |(_, each)| each)
    }
}

/// A part of a unit counts as a whole one: what costs something is never free.
fn whole(amount: i64, parts: i64) -> i64 {
    (amount + parts - 1) / parts
}

/// Millionths of a dollar.
pub fn of_billionths(amount: i64) -> i64 {
    whole(amount, 1_000)
}

/// Millionths of a dollar; none: some of it has no price.
fn of_usage(prices: &Prices, usage: &Usage) -> Option<i64> {
    let mut trillionths = 0;
    for (quantity, price) in usage.iter().zip(prices) {
        if let Some(quantity) = *quantity {
            let price = price.filter(|price| price.begun)?;
            trillionths += quantity
                * match price.above {
                    Some((units, each)) if quantity > units => each,
                    _ => price.each,
                };
        }
    }
    Some(whole(trillionths, 1_000_000))
}

/// The same of what comes to `before` in one call.
fn of_more(before: &Usage, more: &Usage, prices: &Prices) -> Option<i64> {
    let before: Usage = std::array::from_fn(|unit| more[unit].and(before[unit]));
    Some(of_usage(prices, &plus(&before, more))? - of_usage(prices, &before)?)
}

pub fn plus(one: &Usage, other: &Usage) -> Usage {
    std::array::from_fn(|unit| match (one[unit], other[unit]) {
        (Some(one), Some(other)) => Some(one + other),
        (one, other) => one.or(other),
    })
}

impl Cost {
    /// Millionths of a dollar at these prices, as one call.
    pub fn at(&self, prices: &Prices) -> Option<i64> {
        match self {
            Cost::Usd(amount) | Cost::Both(amount, _) => Some(of_billionths(*amount)),
            Cost::Usage(usage) => of_usage(prices, usage),
        }
    }

    /// The same on top of what the call has used before: all of it may be dearer then.
    pub fn on_top_of(&self, before: &Usage, prices: &Prices) -> Option<i64> {
        match self {
            Cost::Usage(more) => of_more(before, more, prices),
            _ => self.at(prices),
        }
    }

    /// The most that it can come to on top of that, where it says so and there are prices.
    pub fn most(&self, before: &Usage, prices: &Prices) -> Option<i64> {
        match self {
            Cost::Both(_, more) => of_more(before, more, prices),
            _ => None,
        }
    }

    /// Whether there are prices for all that it says of usage, also beside dollars.
    pub fn is_priced(&self, prices: &Prices) -> bool {
        let usage = self.usage();
        let mut told = usage.iter().zip(prices);
        told.all(|(quantity, price)| quantity.is_none() || price.is_some_and(|price| price.begun))
    }

    /// Whether it costs nothing however much it is. Who says a cost of nothing has only guessed.
    pub fn is_free(&self, prices: &Prices) -> bool {
        let usage = self.usage();
        let is_told = usage.iter().any(Option::is_some);
        let mut told = usage.iter().zip(prices);
        let is_free = |price: Price| price.begun && price.dearest() == 0;
        is_told && told.all(|(quantity, price)| quantity.is_none() || price.is_some_and(is_free))
    }

    /// What it says of usage.
    pub fn usage(&self) -> Usage {
        match self {
            Cost::Usd(_) => [None; 4],
            Cost::Usage(usage) | Cost::Both(_, usage) => *usage,
        }
    }
}
