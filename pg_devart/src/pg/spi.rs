//! Statements that are planned once per session.
//!
//! pgrx's prepared statements let Postgres choose between generic and custom plans. On the hot
//! path, the five custom plans and the comparison cost more than the work itself. A plan made while
//! a table was small must also not keep scanning it. So this module forces a generic plan, and
//! [`planner`] forces that plan to use indexes.

use std::cell::Cell;
use std::ffi::{CString, c_char};
use std::marker::PhantomData;

use pgrx::datum::{DatumWithOid, Uuid};
use pgrx::pg_sys;
use pgrx::prelude::*;

use crate::pg::index::Index;
use crate::pg::planner;
use crate::pg::raw_json::RawJsonb;

/// A statement with bound arguments, planned at its first use in the session.
pub struct Statement {
    sql: &'static str,
    argument_types: &'static [pg_sys::Oid],
    plan: Cell<Option<pg_sys::SPIPlanPtr>>,
}

impl Statement {
    pub const fn new(sql: &'static str, argument_types: &'static [pg_sys::Oid]) -> Self {
        Statement {
            sql,
            argument_types,
            plan: Cell::new(None),
        }
    }

    /// Runs the statement with a snapshot of its own and returns all rows.
    ///
    /// Raises the statement's error with its SQLSTATE unchanged.
    pub fn rows<'s>(&self, _spi: &'s Session, arguments: &[DatumWithOid]) -> Rows<'s> {
        let (mut values, nulls) = split(arguments);
        assert_eq!(values.len(), self.argument_types.len(), "{}", self.sql);
        let plan = self.plan.get().unwrap_or_else(|| self.prepare());
        // SAFETY: the plan is kept and belongs to this session, and `values` and `nulls` outlive
        // the call. `_spi` proves that SPI is connected.
        unsafe {
            let status =
                pg_sys::SPI_execute_plan(plan, values.as_mut_ptr(), nulls.as_ptr(), false, 0);
            assert!(status >= 0, "SPI refused a statement with code {status}");
            Rows::of_last_statement()
        }
    }

    fn prepare(&self) -> pg_sys::SPIPlanPtr {
        let sql = CString::new(self.sql).expect("statements contain no zero byte");
        let mut types = self.argument_types.to_vec();
        planner::install();
        // SAFETY: SPI is connected, and `sql` and `types` outlive the call. A kept plan lives as
        // long as the session, like the static that holds the statement.
        unsafe {
            let plan = pg_sys::SPI_prepare_cursor(
                sql.as_ptr(),
                types.len() as i32,
                types.as_mut_ptr(),
                pg_sys::CURSOR_OPT_GENERIC_PLAN as i32 | planner::THROUGH_INDEXES,
            );
            assert!(!plan.is_null(), "SPI refused to prepare a statement");
            pg_sys::SPI_keepplan(plan);
            self.plan.set(Some(plan));
            plan
        }
    }
}

fn split(arguments: &[DatumWithOid]) -> (Vec<pg_sys::Datum>, Vec<c_char>) {
    arguments
        .iter()
        .map(|argument| match argument.datum() {
            Some(datum) => (datum.sans_lifetime(), b' ' as c_char),
            None => (pg_sys::Datum::from(0usize), b'n' as c_char),
        })
        .unzip()
}

/// A connection to SPI: proof that statements can run.
pub struct Session(PhantomData<*const ()>);

/// Connects to SPI for the duration of `work`.
pub fn connect<R>(work: impl FnOnce(&Session) -> R) -> R {
    Spi::connect_mut(|_| work(&Session(PhantomData)))
}

/// Runs a dynamic statement with one jsonb argument and returns all rows.
///
/// Raises the statement's error with its SQLSTATE unchanged.
pub fn run<'s>(spi: &'s Session, sql: &str, argument: RawJsonb) -> Rows<'s> {
    execute(spi, sql, &[argument.into()], false)
}

/// Runs a dynamic, read-only statement with two ids under the active snapshot, and returns its text
/// result.
pub fn read_text(spi: &Session, sql: &str, ids: [Option<Uuid>; 2]) -> Option<String> {
    let rows = execute(spi, sql, &ids.map(Into::into), true);
    let row = rows.first()?;
    // SAFETY: a statement that returned a row has a tuple table.
    let type_of_it = unsafe { pg_sys::SPI_gettypeid((*rows.table).tupdesc, 1) };
    assert_eq!(type_of_it, pg_sys::TEXTOID, "{sql} returned no text");
    row.get(1)
}

fn execute<'s>(
    _spi: &'s Session,
    sql: &str,
    arguments: &[DatumWithOid],
    only_reads: bool,
) -> Rows<'s> {
    let sql = CString::new(sql).expect("texts of Postgres contain no zero byte");
    let (mut values, nulls) = split(arguments);
    let mut types: Vec<pg_sys::Oid> = arguments.iter().map(DatumWithOid::oid).collect();
    // SAFETY: `_spi` proves that SPI is connected, and all pointers outlive the call.
    unsafe {
        let status = pg_sys::SPI_execute_with_args(
            sql.as_ptr(),
            types.len() as i32,
            types.as_mut_ptr(),
            values.as_mut_ptr(),
            nulls.as_ptr(),
            only_reads,
            0,
        );
        assert!(status >= 0, "SPI refused a statement with code {status}");
        Rows::of_last_statement()
    }
}

/// Runs `work` as the owner of the trigger's table, like a security definer function.
///
/// SECURITY DEFINER with a pinned search_path would cost a trigger more than its own work. Because
/// the path is not pinned, statements in `work` must qualify every name, including functions, types
/// and operators.
pub fn as_owner<R>(trigger: &PgTrigger, work: impl FnOnce() -> R) -> R {
    // SAFETY: while the trigger runs, its table is open.
    let owner = unsafe { (*(*trigger.trigger_data().tg_relation).rd_rel).relowner };
    as_role(owner, work)
}

/// Like `as_owner`, outside a trigger, for the owner of the table of `index`.
pub fn as_owner_of<R>(index: &Index, work: impl FnOnce() -> R) -> R {
    as_role(index.table_owner(), work)
}

fn as_role<R>(role: pg_sys::Oid, work: impl FnOnce() -> R) -> R {
    let (mut user, mut context) = (pg_sys::InvalidOid, 0);
    // SAFETY: reads and sets the session's state. After an error in between, Postgres restores user
    // and context when it aborts the (sub)transaction.
    unsafe {
        pg_sys::GetUserIdAndSecContext(&mut user, &mut context);
        let restricted = context | pg_sys::SECURITY_LOCAL_USERID_CHANGE as i32;
        pg_sys::SetUserIdAndSecContext(role, restricted);
        let result = work();
        pg_sys::SetUserIdAndSecContext(user, context);
        result
    }
}

/// Lets statements read the transition tables of a trigger by their names.
pub fn register_transition_tables(_session: &Session, trigger: &PgTrigger) {
    let data: *const pg_sys::TriggerData = trigger.trigger_data();
    // SAFETY: `_session` proves that SPI is connected. SPI only reads the data, and unregisters the
    // tables on disconnect, before the trigger ends.
    let status = unsafe { pg_sys::SPI_register_trigger_data(data.cast_mut()) };
    assert!(
        status >= 0,
        "SPI refused the transition tables with code {status}"
    );
}

/// The rows of a statement. Values are copied out, so they may outlive it.
pub struct Rows<'s> {
    table: *mut pg_sys::SPITupleTable,
    count: usize,
    session: PhantomData<&'s Session>,
}

impl<'s> Rows<'s> {
    /// SAFETY: SPI must be connected, and a statement must have just run.
    unsafe fn of_last_statement() -> Self {
        // SAFETY: SPI's globals are set by the statement; nothing runs at the same time.
        unsafe {
            let table = pg_sys::SPI_tuptable;
            let count = if table.is_null() {
                0
            } else {
                pg_sys::SPI_processed as usize
            };
            Rows {
                table,
                count,
                session: PhantomData,
            }
        }
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    pub fn len(&self) -> usize {
        self.count
    }

    pub fn first(&self) -> Option<Row<'_>> {
        self.iter().next()
    }

    pub fn iter(&self) -> impl Iterator<Item = Row<'_>> {
        (0..self.count).map(|index| Row { rows: self, index })
    }
}

/// One row of a statement.
pub struct Row<'r> {
    rows: &'r Rows<'r>,
    index: usize,
}

impl Row<'_> {
    /// The value of a column, counted from 1; `None` for SQL null.
    pub fn get<T: FromDatum>(&self, column: i32) -> Option<T> {
        let mut is_null = false;
        // SAFETY: the table lives until SPI disconnects, which the `session` lifetime enforces. The
        // index is in bounds. Callers request the type that their statement selects.
        unsafe {
            let table = &*self.rows.table;
            let tuple = *table.vals.add(self.index);
            let datum = pg_sys::SPI_getbinval(tuple, table.tupdesc, column, &mut is_null);
            T::from_datum(datum, is_null)
        }
    }

    /// The value of a column that is never null.
    pub fn required<T: FromDatum>(&self, column: i32) -> T {
        self.get(column)
            .unwrap_or_else(|| panic!("column {column} is null"))
    }
}

/// Declares a statement kept per session: `statement!(NAME, "sql", [types])`.
macro_rules! statement {
    ($(#[$doc:meta])* $name:ident, $sql:expr, [$($argument:ident),* $(,)?]) => {
        thread_local! {
            $(#[$doc])*
            static $name: $crate::pg::spi::Statement = const {
                $crate::pg::spi::Statement::new($sql, &[$(pgrx::pg_sys::$argument),*])
            };
        }
    };
}
pub(crate) use statement;
