//! Validates rows that operators write directly, without devart's functions. Their timestamps and
//! JSON must be readable by every part of devart. Columns with a domain rely on the domain's own
//! check.

use devart_core::argument_error::ArgumentError;
use devart_core::moment;
use pgrx::AllocatedByPostgres;
use pgrx::datum::{Date, Range, RangeBound, TimestampWithTimeZone};
use pgrx::heap_tuple::PgHeapTuple;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::error::Error;
use crate::json;
use crate::pg::new_row::{Column, NewRow};

/// This column may be infinity, which means that the budget never resets.
const MAY_BE_ENDLESS: &str = "window_end";

const DAY_US: i64 = 86_400_000_000;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Before insert or after update, for each row (sql/idempotent/system/rows_by_hand.sql).
    ///
    /// Errors: 22023, naming the column.
    #[pg_trigger]
    fn check_row_by_hand<'a>(
        trigger: &'a PgTrigger<'a>,
    ) -> Result<Option<PgHeapTuple<'a, AllocatedByPostgres>>, ErrorReport> {
        check(trigger);
        Ok(Some(NewRow::of(trigger).finish()))
    }
}

/// Raises 22023 for an invalid value that this insert or update introduces. A column that was
/// already invalid does not block an update.
pub fn check(trigger: &PgTrigger) {
    let row = NewRow::of(trigger);
    if row.is_written_by_owner() {
        return;
    }
    let is_update = matches!(trigger.op(), Ok(PgTriggerOperation::Update));
    let replaced = is_update.then(|| NewRow::replaced(trigger));
    for column in row.columns() {
        if let Some(problem) = problem_of(&row, &column)
            && !replaced.iter().any(|it| problem_of(it, &column).is_some())
        {
            Error::from(ArgumentError::new(column.name().to_owned(), problem)).raise();
        }
    }
}

fn problem_of(row: &NewRow, column: &Column) -> Option<String> {
    let is_sensible = match column.sql_type() {
        pg_sys::JSONBOID => return json::unreadable(&row.at(column)?).map(|it| it.to_string()),
        pg_sys::TIMESTAMPTZOID => {
            let at: TimestampWithTimeZone = row.at(column)?;
            is_sensible(at) || at.is_infinity() && column.name() == MAY_BE_ENDLESS
        }
        pg_sys::DATEOID => {
            let days = row.at::<Date>(column)?.to_pg_epoch_days();
            moment::is_sensible_in_postgres(i64::from(days).saturating_mul(DAY_US))
        }
        pg_sys::TSTZRANGEARRAYOID => {
            let periods: Vec<Option<Range<TimestampWithTimeZone>>> = row.at(column)?;
            periods.iter().flatten().all(has_sensible_bounds)
        }
        _ => true,
    };
    (!is_sensible).then(|| moment::OUT_OF_RANGE.to_owned())
}

fn is_sensible(at: TimestampWithTimeZone) -> bool {
    moment::is_sensible_in_postgres(at.into())
}

fn has_sensible_bounds(period: &Range<TimestampWithTimeZone>) -> bool {
    let is_fit = |bound: &RangeBound<_>| bound.get().copied().is_some_and(is_sensible);
    period.lower().into_iter().chain(period.upper()).all(is_fit)
}
