//! Inserts rows without an SQL statement, for cases where starting the executor costs more than the
//! insert.
//!
//! This uses the same path as logical replication. It checks constraints, maintains indexes, fires
//! row triggers and computes stored generated columns. It does not fire statement triggers or check
//! privileges and policies. Omitted columns get their defaults.

use std::ffi::CStr;

use pgrx::direct_function_call;
use pgrx::memcxt::PgMemoryContexts;
use pgrx::prelude::*;

use crate::pg::{columns, partition, relations};

/// Names a table, or a sequence.
pub struct Table {
    pub schema: &'static CStr,
    pub name: &'static CStr,
}

impl Table {
    /// Appends one row per item, with the values that `fill` sets. If the table is partitioned by
    /// time, `moment` (microseconds since 2000) selects the partition, and all rows must have that
    /// timestamp.
    ///
    /// Raises 42809 if the target is not a plain table or has no such partition.
    pub fn append<T>(&self, moment: i64, items: &[T], fill: impl Fn(&T, &mut NewValues)) {
        // SAFETY: the tables stay open while `target` lives, under locks that last until the
        // transaction ends. After an error, the transaction's abort frees everything.
        unsafe {
            let oid = relations::oid(self.schema, self.name);
            let whole = pg_sys::table_open(oid, pg_sys::RowExclusiveLock as i32);
            let table = self.part_at(whole, moment);
            let mut target = Target::open(table);
            for item in items {
                target.append(|row| fill(item, row));
            }
            target.close();
            if table != whole {
                pg_sys::table_close(table, pg_sys::NoLock as i32);
            }
            pg_sys::table_close(whole, pg_sys::NoLock as i32);
        }
    }

    /// Returns the table itself, or opens its partition for `moment`. The lock on the parent keeps
    /// the partition from being removed.
    unsafe fn part_at(&self, whole: pg_sys::Relation, moment: i64) -> pg_sys::Relation {
        // SAFETY: the caller has the table open.
        unsafe {
            if kind(whole) != pg_sys::RELKIND_PARTITIONED_TABLE {
                self.refuse_unless_plain(whole);
                return whole;
            }
            let Some(part) = partition::at(whole, moment) else {
                self.refuse("has no partition for this timestamp");
            };
            let part = pg_sys::table_open(part, pg_sys::RowExclusiveLock as i32);
            self.refuse_unless_plain(part);
            part
        }
    }

    unsafe fn refuse_unless_plain(&self, table: pg_sys::Relation) {
        // SAFETY: the caller has the table open.
        if unsafe { kind(table) } != pg_sys::RELKIND_RELATION {
            self.refuse("is not a plain table");
        }
    }

    fn refuse(&self, why: &str) -> ! {
        ereport!(
            ERROR,
            PgSqlErrorCode::ERRCODE_WRONG_OBJECT_TYPE,
            format!("{:?} in {:?} {why}", self.name, self.schema)
        );
    }
}

/// Returns the relation's kind, such as `RELKIND_RELATION`.
unsafe fn kind(table: pg_sys::Relation) -> u8 {
    // SAFETY: the caller has the table open.
    unsafe { (*(*table).rd_rel).relkind as u8 }
}

/// The executor state for inserting into one table.
struct Target {
    state: *mut pg_sys::EState,
    table: *mut pg_sys::ResultRelInfo,
    slot: *mut pg_sys::TupleTableSlot,
    defaults: Vec<Default>,
}

/// A column's default expression.
struct Default {
    column: i32,
    /// Prepared when the first row needs it.
    value: Option<*mut pg_sys::ExprState>,
}

impl Target {
    unsafe fn open(table: pg_sys::Relation) -> Self {
        // SAFETY: the caller has the table open; all else lives in the executor's own memory.
        unsafe {
            let state = pg_sys::CreateExecutorState();
            (*state).es_output_cid = pg_sys::GetCurrentCommandId(true);
            let size = size_of::<pg_sys::ResultRelInfo>();
            let target: *mut pg_sys::ResultRelInfo =
                pg_sys::MemoryContextAllocZero((*state).es_query_cxt, size).cast();
            // Not part of a range table, as there is no query.
            pg_sys::InitResultRelInfo(target, table, 0, std::ptr::null_mut(), 0);
            pg_sys::ExecOpenIndices(target, false);
            (*state).es_opened_result_relations =
                pg_sys::lappend((*state).es_opened_result_relations, target.cast());
            pg_sys::AfterTriggerBeginQuery();
            Target {
                state,
                table: target,
                slot: pg_sys::MakeSingleTupleTableSlot(
                    (*table).rd_att,
                    &raw const pg_sys::TTSOpsVirtual,
                ),
                defaults: defaults_of((*table).rd_att),
            }
        }
    }

    /// Inserts one row, and then frees its memory.
    unsafe fn append(&mut self, fill: impl FnOnce(&mut NewValues)) {
        // SAFETY: the target is open (see `Table::append`). The memory is reset only after the
        // table and its triggers have copied the row.
        unsafe {
            let context = pg_sys::MakePerTupleExprContext(self.state);
            let memory = (*context).ecxt_per_tuple_memory;
            pg_sys::ExecClearTuple(self.slot);
            PgMemoryContexts::For(memory).switch_to(|_| {
                let mut values = NewValues::empty(self.slot);
                fill(&mut values);
                self.fill_defaults(&mut values, context);
            });
            pg_sys::ExecStoreVirtualTuple(self.slot);
            pg_sys::ExecSimpleRelationInsert(self.table, self.state, self.slot);
            pg_sys::MemoryContextReset(memory);
        }
    }

    unsafe fn fill_defaults(&mut self, values: &mut NewValues, context: *mut pg_sys::ExprContext) {
        for default in &mut self.defaults {
            if values.named.contains(&default.column) {
                continue;
            }
            // SAFETY: the target is open (see `Table::append`), and the column has a default.
            unsafe {
                let (table, state) = (self.table, self.state);
                let value = *default
                    .value
                    .get_or_insert_with(|| prepare_default(table, state, default.column));
                let mut is_null = false;
                let datum = pg_sys::ExecEvalExpr(value, context, &mut is_null);
                values.put(default.column, (!is_null).then_some(datum));
            }
        }
    }

    unsafe fn close(self) {
        // SAFETY: the target is open, and is not used after this.
        unsafe {
            pg_sys::AfterTriggerEndQuery(self.state);
            pg_sys::ExecDropSingleTupleTableSlot(self.slot);
            // Triggers have slots of their own, which pin the table's descriptor.
            pg_sys::ExecResetTupleTable((*self.state).es_tupleTable, false);
            pg_sys::ExecCloseIndices(self.table);
            pg_sys::FreeExecutorState(self.state);
        }
    }
}

/// Prepares a default in per-query memory, because every row reuses the expression's constants.
unsafe fn prepare_default(
    table: *mut pg_sys::ResultRelInfo,
    state: *mut pg_sys::EState,
    column: i32,
) -> *mut pg_sys::ExprState {
    // SAFETY: the caller has both open.
    unsafe {
        PgMemoryContexts::For((*state).es_query_cxt).switch_to(|_| {
            let value = pg_sys::build_column_default((*table).ri_RelationDesc, column);
            pg_sys::ExecPrepareExpr(value.cast(), state)
        })
    }
}

/// Returns the identity columns and the columns that have a default.
unsafe fn defaults_of(descriptor: pg_sys::TupleDesc) -> Vec<Default> {
    // SAFETY: the caller passes the descriptor of an open table.
    let has_default = |column: &i32| unsafe {
        let attribute = &*columns::attribute(descriptor, *column);
        let is_computed = attribute.attgenerated != 0;
        let is_identity = attribute.attidentity != 0;
        !attribute.attisdropped && !is_computed && (attribute.atthasdef || is_identity)
    };
    let columns = 1..=unsafe { (*descriptor).natts };
    let unmade = |column| Default {
        column,
        value: None,
    };
    columns.filter(has_default).map(unmade).collect()
}

/// The values of a new row. A column that is not set gets its default, or null.
pub struct NewValues {
    slot: *mut pg_sys::TupleTableSlot,
    /// The numbers of the columns that were set, including those set to null.
    named: Vec<i32>,
}

impl NewValues {
    unsafe fn empty(slot: *mut pg_sys::TupleTableSlot) -> Self {
        // SAFETY: the slot has as many values as its descriptor has columns.
        unsafe {
            let columns = (*(*slot).tts_tupleDescriptor).natts as usize;
            std::slice::from_raw_parts_mut((*slot).tts_isnull, columns).fill(true);
        }
        NewValues {
            slot,
            named: Vec::with_capacity(16),
        }
    }

    /// Sets a column. Raises 42804 for a column of another type.
    pub fn set<T: IntoDatum>(&mut self, column: &'static CStr, value: T) {
        // SAFETY: the number is that of a column of the slot's row.
        unsafe {
            let number = columns::number::<T>((*self.slot).tts_tupleDescriptor, column);
            self.put(number, value.into_datum());
        }
    }

    /// Sets a column to the next value of a sequence.
    pub fn set_next(&mut self, column: &'static CStr, sequence: &Table) {
        let sequence = relations::oid(sequence.schema, sequence.name);
        // SAFETY: nextval raises an error if the relation is not a sequence.
        let next: Option<i64> =
            unsafe { direct_function_call(pg_sys::nextval_oid, &[sequence.into_datum()]) };
        self.set(column, next);
    }

    unsafe fn put(&mut self, number: i32, value: Option<pg_sys::Datum>) {
        self.named.push(number);
        // SAFETY: the caller passes a valid column number for the slot.
        unsafe {
            let place = number as usize - 1;
            *(*self.slot).tts_isnull.add(place) = value.is_none();
            *(*self.slot).tts_values.add(place) = value.unwrap_or(pg_sys::Datum::null());
        }
    }
}
