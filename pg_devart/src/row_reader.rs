//! Reads the columns of a result row in order.

use std::fmt::Debug;
use std::str::FromStr;

use pgrx::prelude::*;

use crate::pg::spi::Row;

/// A row and a position in it. This avoids the cost of looking up columns by name.
pub struct RowReader<'r> {
    row: &'r Row<'r>,
    /// The 1-based number of the last column read, or 0 before the first.
    column: i32,
}

impl<'r> RowReader<'r> {
    /// Starts before the first column.
    pub fn of(row: &'r Row<'r>) -> Self {
        RowReader { row, column: 0 }
    }

    /// The next column; `None` for SQL null.
    pub fn optional<T: FromDatum>(&mut self) -> Option<T> {
        self.column += 1;
        self.row.get(self.column)
    }

    /// The next column, which is never null.
    pub fn required<T: FromDatum>(&mut self) -> T {
        let value = self.optional();
        value.unwrap_or_else(|| panic!("column {} is null", self.column))
    }

    /// The next column, which is the text of a label and never null.
    pub fn label<E: FromStr<Err: Debug>>(&mut self) -> E {
        let label: String = self.required();
        let parsed = label.parse();
        parsed.unwrap_or_else(|error| panic!("column {}: {error:?}", self.column))
    }
}
