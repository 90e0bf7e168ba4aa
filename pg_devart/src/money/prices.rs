//! Loads a service's prices and applies them to a cost.
//!
//! A unit without a price is never free. [`devart_core::price`] detects it. It is rejected here for
//! a settlement, and in [`devart_core::choice`] for a hold or a charge.

use devart_core::argument_error::ArgumentError;
use devart_core::cost::Cost;
use devart_core::price::Prices;
use pgrx::JsonB;
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use rust_decimal::Decimal;

use crate::error::Error;
use crate::pg::spi::{Rows, Session, statement};

statement!(PRICES, include_str!("prices.sql"), [UUIDOID]);
statement!(
    PRICES_THEN,
    include_str!("prices_then.sql"),
    [UUIDOID, TIMESTAMPTZOID]
);

/// Returns the service's current prices, or `None` if it has none.
pub fn now(session: &Session, service_id: Uuid) -> Option<Prices> {
    PRICES.with(|statement| read(&statement.rows(session, &[service_id.into()])))
}

/// Returns the prices as they were recorded at time `at`. A later correction does not affect holds
/// created before it.
pub fn then(session: &Session, service_id: Uuid, at: TimestampWithTimeZone) -> Option<Prices> {
    PRICES_THEN.with(|statement| {
        let rows = statement.rows(session, &[service_id.into(), at.into()]);
        read(&rows)
    })
}

fn read(rows: &Rows) -> Option<Prices> {
    let JsonB(json) = rows.first()?.get(1)?;
    Prices::from_json(&json)
}

/// Returns a cost in US dollars.
///
/// # Errors
/// [`Error::InvalidArgument`] for usage whose price is unknown, or that costs too much.
pub fn price(cost: &Cost, prices: Option<&Prices>) -> Result<Decimal, Error> {
    Ok(cost.at(prices).map_err(ArgumentError::from)?)
}
