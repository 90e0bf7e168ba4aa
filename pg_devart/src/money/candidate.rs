//! Reads the current state of the services that could be billed.

use devart_core::candidate;
use pgrx::datum::{TimestampWithTimeZone, Uuid};

use super::payer::Payer;
use super::usd;
use crate::error::Error;
use crate::pg::spi::{Session, statement};
use crate::row_reader::RowReader;

statement!(
    CANDIDATES,
    include_str!("candidates.sql"),
    [UUIDOID, UUIDOID, UUIDOID]
);

/// The current state of a service.
pub type Candidate = candidate::Candidate<Uuid>;

/// Returns the service and its fallbacks in the order in which they are tried. Takes no locks.
///
/// # Errors
/// [`Error::NotFound`] for no such service in the payer's project.
pub fn chain(session: &Session, service_id: Uuid, payer: &Payer) -> Result<Vec<Candidate>, Error> {
    let candidates: Vec<Candidate> = CANDIDATES.with(|statement| {
        let arguments = [
            service_id.into(),
            payer.project_id.into(),
            payer.task_id.into(),
        ];
        let rows = statement.rows(session, &arguments);
        rows.iter()
            .map(|row| read(&mut RowReader::of(&row)))
            .collect()
    });
    if candidates
        .first()
        .is_none_or(|first| first.id != service_id)
    {
        let problem = format!("No service has the id {service_id}.");
        return Err(Error::not_found("service_id", problem));
    }
    Ok(candidates)
}

/// Reads the columns of candidates.sql.
pub fn read(columns: &mut RowReader) -> Candidate {
    Candidate {
        id: columns.required(),
        status: columns.label(),
        spent: usd::required(columns),
        held: usd::required(columns),
        limit: usd::optional(columns),
        next_alert: usd::optional(columns),
        window_ended: columns.required(),
        costs: columns.required(),
        deferred_until: columns.optional::<TimestampWithTimeZone>().map(i64::from),
    }
}
