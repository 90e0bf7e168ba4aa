//! Metrics of model calls.

use metrics::{counter, histogram};
use rust_decimal::Decimal;

use crate::ending::Ending;
use crate::endpoint::Endpoint;

/// Counts a call that ended in this way.
pub fn count(model: &str, route: Endpoint, outcome: &'static str) {
    let (model, route) = (model.to_owned(), route.name());
    counter!("devart_gateway_calls_total", "model" => model, "route" => route, "outcome" => outcome)
        .increment(1);
}

/// Counts a call that was sent to its provider.
pub fn sent(model: &str, route: Endpoint, ending: &Ending, cost_usd: Option<Decimal>) {
    count(model, route, ending.outcome);
    let model = || model.to_owned();
    for (unit, quantity) in ending.usage.iter().flat_map(|usage| &usage.units) {
        counter!("devart_gateway_usage_total", "model" => model(), "unit" => *unit)
            .increment(*quantity);
    }
    let microdollars = cost_usd.unwrap_or_default() * Decimal::from(1_000_000);
    counter!("devart_gateway_cost_microdollars_total", "model" => model())
        .increment(microdollars.try_into().unwrap_or(0));
    if let Some(milliseconds) = ending.first_byte_ms {
        histogram!("devart_gateway_first_byte_seconds", "model" => model())
            .record(f64::from(milliseconds) / 1000.0);
    }
    histogram!("devart_gateway_call_duration_seconds", "model" => model())
        .record(f64::from(ending.duration_ms) / 1000.0);
}
