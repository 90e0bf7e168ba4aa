//! Reads and modifies the new row in a BEFORE row trigger.

use std::ffi::CStr;

use pgrx::heap_tuple::PgHeapTuple;
use pgrx::prelude::*;
use pgrx::{AllocatedByPostgres, PgTupleDesc};

use crate::pg::{columns, labels};

/// A trigger's row. Reads see a change only after [`NewRow::apply`].
pub struct NewRow {
    tuple: pg_sys::HeapTuple,
    /// The same row as a slot, which is deformed once. A tuple is deformed again for each read.
    /// Null once the row has been changed.
    slot: *mut pg_sys::TupleTableSlot,
    descriptor: pg_sys::TupleDesc,
    owner: pg_sys::Oid,
    changed: Vec<i32>,
    values: Vec<pg_sys::Datum>,
}

/// A column of a [`NewRow`]'s table.
pub struct Column<'r>(&'r pg_sys::FormData_pg_attribute);

impl Column<'_> {
    pub fn name(&self) -> &str {
        pg_sys::name_data_to_str(&self.0.attname)
    }

    /// Returns the column's type, or an invalid OID for a dropped column.
    pub fn sql_type(&self) -> pg_sys::Oid {
        self.0.atttypid
    }
}

impl NewRow {
    /// Returns the NEW row of a row-level insert or update trigger.
    pub fn of(trigger: &PgTrigger) -> Self {
        let data = trigger.trigger_data();
        match trigger.op() {
            Ok(PgTriggerOperation::Update) => NewRow::on(data.tg_newtuple, data.tg_newslot, data),
            _ => NewRow::on(data.tg_trigtuple, data.tg_trigslot, data),
        }
    }

    /// Returns the OLD row of an update trigger. Use it only for reading.
    pub fn replaced(trigger: &PgTrigger) -> Self {
        let data = trigger.trigger_data();
        NewRow::on(data.tg_trigtuple, data.tg_trigslot, data)
    }

    fn on(
        tuple: pg_sys::HeapTuple,
        slot: *mut pg_sys::TupleTableSlot,
        data: &pg_sys::TriggerData,
    ) -> Self {
        assert!(
            !tuple.is_null() && !slot.is_null(),
            "not a trigger for each row"
        );
        // SAFETY: while the trigger runs, its table is open.
        let (descriptor, owner) = unsafe {
            let table = &*data.tg_relation;
            (table.rd_att, (*table.rd_rel).relowner)
        };
        NewRow {
            tuple,
            slot,
            descriptor,
            owner,
            changed: Vec::new(),
            values: Vec::new(),
        }
    }

    /// Whether the current user is the table's owner, as it is inside devart's own functions.
    pub fn is_written_by_owner(&self) -> bool {
        // SAFETY: reads a variable of the session.
        self.owner == unsafe { pg_sys::GetUserId() }
    }

    pub fn columns(&self) -> impl Iterator<Item = Column<'_>> {
        // SAFETY: the descriptor has `natts` columns, and lives while the trigger runs.
        unsafe {
            (1..=(*self.descriptor).natts)
                .map(|number| Column(&*columns::attribute(self.descriptor, number)))
        }
    }

    /// The value of a column, `None` for SQL null. Raises 42804 for a column of another type.
    pub fn get<T: FromDatum + IntoDatum>(&self, column: &'static CStr) -> Option<T> {
        self.value(self.number::<T>(column))
    }

    /// Returns the value of one of [`NewRow::columns`], whose type must match `T`.
    pub fn at<T: FromDatum + IntoDatum>(&self, column: &Column) -> Option<T> {
        assert_eq!(column.sql_type(), T::type_oid(), "{}", column.name());
        self.value(column.0.attnum.into())
    }

    fn value<T: FromDatum>(&self, number: i32) -> Option<T> {
        // SAFETY: the callers have checked the column's type.
        unsafe { T::from_datum(self.datum(number)?, false) }
    }

    fn datum(&self, number: i32) -> Option<pg_sys::Datum> {
        let mut is_null = false;
        // SAFETY: the slot has the columns of the descriptor; both live while the trigger runs.
        unsafe {
            let datum = match self.slot.is_null() {
                true => pg_sys::SPI_getbinval(self.tuple, self.descriptor, number, &mut is_null),
                false => pg_sys::slot_getattr(self.slot, number, &mut is_null),
            };
            (!is_null).then_some(datum)
        }
    }

    /// Whether the column is stored differently in the other row. That is cheap for a large value,
    /// but can also be true for an equal one.
    pub fn may_differ<T: IntoDatum>(&self, other: &NewRow, column: &'static CStr) -> bool {
        let number = self.number::<T>(column);
        let (one, two) = (self.datum(number), other.datum(number));
        let (Some(one), Some(two)) = (one, two) else {
            return one != two;
        };
        // SAFETY: both are values of this column. One that is passed by reference points to as many
        // bytes as its type or its header says.
        unsafe {
            let column = &*columns::attribute(self.descriptor, number);
            if column.attbyval {
                return one != two;
            }
            let bytes = |it: pg_sys::Datum| {
                let size = usize::try_from(column.attlen).unwrap_or_else(|_| {
                    pg_sys::VARSIZE_ANY!(it.cast_mut_ptr::<pg_sys::varlena>()).get() as usize
                });
                std::slice::from_raw_parts(it.cast_mut_ptr::<u8>(), size)
            };
            bytes(one) != bytes(two)
        }
    }

    /// The value of a NOT NULL column. Raises 23502 for a null: Postgres checks the constraint only
    /// after the "before" triggers.
    pub fn required<T: FromDatum + IntoDatum>(&self, column: &'static CStr) -> T {
        self.get(column).unwrap_or_else(|| {
            let message = format!("null value in column {column:?} violates not-null constraint");
            ereport!(ERROR, PgSqlErrorCode::ERRCODE_NOT_NULL_VIOLATION, message);
        })
    }

    fn label_oid(&self, column: &'static CStr, label: &'static CStr) -> pg_sys::Oid {
        // SAFETY: the descriptor lives while the trigger runs.
        let enumeration = unsafe { columns::enumeration_of(self.descriptor, column) };
        labels::oid(enumeration, label)
    }

    fn number<T: IntoDatum>(&self, column: &'static CStr) -> i32 {
        // SAFETY: the descriptor lives while the trigger runs.
        unsafe { columns::number::<T>(self.descriptor, column) }
    }

    /// Sets a column. Raises 42804 for a column of another type.
    pub fn set<T: IntoDatum>(&mut self, column: &'static CStr, value: T) {
        let datum = value.into_datum().expect("no column is set to null");
        self.changed.push(self.number::<T>(column));
        self.values.push(datum);
    }

    /// Sets a column of an enumerated type.
    pub fn set_label(&mut self, column: &'static CStr, label: &'static CStr) {
        self.set(column, self.label_oid(column, label));
    }

    /// Applies the changes, so that reads return them.
    pub fn apply(&mut self) {
        if self.changed.is_empty() {
            return;
        }
        let mut nulls = vec![false; self.values.len()];
        // SAFETY: the three arrays have the same length, and the numbers and values match this
        // table's columns.
        let changed = unsafe {
            pg_sys::heap_modify_tuple_by_cols(
                self.tuple,
                self.descriptor,
                self.changed.len() as i32,
                self.changed.as_mut_ptr(),
                self.values.as_mut_ptr(),
                nulls.as_mut_ptr(),
            )
        };
        self.changed.clear();
        self.values.clear();
        self.replace_tuple(changed);
    }

    pub(super) fn tuple(&self) -> pg_sys::HeapTuple {
        self.tuple
    }

    /// The tuple must be a row of the same table.
    pub(super) fn replace_tuple(&mut self, tuple: pg_sys::HeapTuple) {
        if tuple != self.tuple {
            (self.tuple, self.slot) = (tuple, std::ptr::null_mut());
        }
    }

    /// The row with its changes, for the trigger to return.
    pub fn finish<'t>(mut self) -> PgHeapTuple<'t, AllocatedByPostgres> {
        self.apply();
        // SAFETY: the tuple matches the descriptor, which lives while the trigger runs.
        unsafe {
            let descriptor = PgTupleDesc::from_pg_unchecked(self.descriptor);
            PgHeapTuple::from_heap_tuple(descriptor, self.tuple)
        }
    }
}
