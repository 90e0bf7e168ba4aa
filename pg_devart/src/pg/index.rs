//! Index lookups that bypass the executor.
//!
//! Starting a statement costs several times as much as finding one row. So the lookups in every
//! claim, start and completion scan their index directly. By default they see the same rows as a
//! new statement would. Rows are updated only through SQL.

use std::ffi::CStr;

use pgrx::datum::Uuid;
use pgrx::prelude::*;

use crate::pg::memo::Memo;
use crate::pg::spi::Session;
use crate::pg::{columns, relations, snapshot, usable};

thread_local! {
    /// The comparison functions, by operator family, type and strategy.
    static COMPARISONS: Memo<(pg_sys::Oid, pg_sys::Oid, u32), pg_sys::Oid> = const { Memo::new() };
}

/// A condition on an index column. Keys apply to the leading columns of the index, in order.
pub struct Key {
    strategy: u32,
    value: pg_sys::Datum,
    kind: pg_sys::Oid,
}

impl Key {
    pub fn equals<T: IntoDatum>(value: T) -> Self {
        Key::of(pg_sys::BTEqualStrategyNumber, value)
    }

    pub fn at_least<T: IntoDatum>(value: T) -> Self {
        Key::of(pg_sys::BTGreaterEqualStrategyNumber, value)
    }

    fn of<T: IntoDatum>(strategy: u32, value: T) -> Self {
        Key {
            strategy,
            value: value.into_datum().expect("keys are not null"),
            kind: T::type_oid(),
        }
    }

    /// Whether this key can be compared with an index column of this type. Enum values are OIDs.
    fn fits(&self, compared: pg_sys::Oid) -> bool {
        let is_label = self.kind == pg_sys::OIDOID && compared == pg_sys::ANYENUMOID;
        self.kind == compared || is_label
    }
}

/// Names a table and one of its B-tree indexes.
pub struct Index {
    pub schema: &'static CStr,
    pub table: &'static CStr,
    pub name: &'static CStr,
}

impl Index {
    /// Applies `read` to the first row that matches the keys. Returns `None` if there is none.
    pub fn first<R>(
        &self,
        session: &Session,
        keys: &[Key],
        read: impl FnOnce(&Found) -> R,
    ) -> Option<R> {
        self.first_seeing(session, Sees::Itself, keys, read)
    }

    /// Like `first`, but sees the latest committed row at any isolation level. Use it for
    /// authorization checks.
    pub fn first_by_now<R>(
        &self,
        session: &Session,
        keys: &[Key],
        read: impl FnOnce(&Found) -> R,
    ) -> Option<R> {
        self.first_seeing(session, Sees::Now, keys, read)
    }

    fn first_seeing<R>(
        &self,
        session: &Session,
        sees: Sees,
        keys: &[Key],
        read: impl FnOnce(&Found) -> R,
    ) -> Option<R> {
        self.scan_seeing(session, sees, Purpose::Read, keys.len(), |scan| {
            scan.seek(keys);
            scan.next().map(|found| read(&found))
        })
    }

    pub fn any(&self, session: &Session, keys: &[Key]) -> bool {
        self.first(session, keys, |_| ()).is_some()
    }

    /// Returns, in order, those of `ids` that occur in `column`, the first column of the index.
    /// Each probe skips all ids up to the row that it finds, so a run of absent ids costs one
    /// probe.
    pub fn having(&self, session: &Session, column: &'static CStr, ids: &[Uuid]) -> Vec<Uuid> {
        let mut ids = ids.to_vec();
        ids.sort_unstable();
        self.scan(session, Purpose::Read, 1, |scan| {
            let (mut rest, mut had) = (ids.as_slice(), Vec::new());
            while let Some(first) = rest.first() {
                scan.seek(&[Key::at_least(*first)]);
                let Some(found) = scan.next() else { break };
                let id: Uuid = found.required(column);
                let (passed, behind) = rest.split_at(rest.partition_point(|it| *it <= id));
                had.extend(passed.last().filter(|last| **last == id));
                rest = behind;
            }
            had
        })
    }

    /// Whether the latest committed rows for these keys differ from those in the transaction's
    /// snapshot. Returns false immediately under READ COMMITTED.
    pub fn differs_by_now<const N: usize>(
        &self,
        session: &Session,
        keys: impl Fn() -> [Key; N],
    ) -> bool {
        snapshot::is_for_the_whole_transaction()
            && self.places(session, Sees::Now, &keys())
                != self.places(session, Sees::Itself, &keys())
    }

    /// Applies `read` to the latest committed version of every row in the index, at any isolation
    /// level.
    pub fn all_by_now<R>(&self, session: &Session, read: impl Fn(&Found) -> R) -> Vec<R> {
        self.scan_seeing(session, Sees::Now, Purpose::Read, 0, |scan| {
            scan.seek(&[]);
            let mut rows = Vec::new();
            while let Some(found) = scan.next() {
                rows.push(read(&found));
            }
            rows
        })
    }

    /// Returns the ctids of the rows that match the keys.
    fn places(&self, session: &Session, sees: Sees, keys: &[Key]) -> Vec<(u32, u16)> {
        self.scan_seeing(session, sees, Purpose::Read, keys.len(), |scan| {
            scan.seek(keys);
            let mut places = Vec::new();
            while let Some(found) = scan.next() {
                places.push(pgrx::itemptr::item_pointer_get_both(found.place()));
            }
            places
        })
    }

    /// Opens the index for the duration of `work`, which must pass `keys` keys to each seek. After
    /// an error, the transaction's abort closes it.
    ///
    /// Raises 55000 if the index is unusable, and 40001 if only this transaction cannot use it.
    pub fn scan<R>(
        &self,
        session: &Session,
        purpose: Purpose,
        keys: usize,
        work: impl FnOnce(&mut Scan) -> R,
    ) -> R {
        self.scan_seeing(session, Sees::Itself, purpose, keys, work)
    }

    /// Like `scan`, but read-only and including uncommitted rows. `work` runs for two scans, and
    /// sees most rows twice. The second scan is needed because the first can miss a row whose
    /// update commits while it runs.
    pub fn scan_uncommitted(
        &self,
        session: &Session,
        keys: usize,
        mut work: impl FnMut(&mut Scan),
    ) {
        for sees in [Sees::Uncommitted, Sees::Now] {
            self.scan_seeing(session, sees, Purpose::Read, keys, &mut work);
        }
    }

    fn scan_seeing<R>(
        &self,
        _session: &Session,
        sees: Sees,
        purpose: Purpose,
        keys: usize,
        work: impl FnOnce(&mut Scan) -> R,
    ) -> R {
        // SAFETY: the table and the index are open and locked, and the snapshot is active, for as
        // long as the scan lives. `_session` proves that a transaction is running.
        unsafe {
            pg_sys::CommandCounterIncrement();
            let snapshot = match sees {
                Sees::Now if snapshot::may_look_past_its_own() => pg_sys::GetLatestSnapshot(),
                _ => pg_sys::GetTransactionSnapshot(),
            };
            pg_sys::PushActiveSnapshot(snapshot);
            let table = pg_sys::table_open(self.oid_of(self.table), purpose.table_lock());
            let index = pg_sys::index_open(self.oid_of(self.name), ACCESS_SHARE);
            usable::check(table, index, keys);
            let mut dirty = pg_sys::SnapshotData {
                snapshot_type: pg_sys::SnapshotType::SNAPSHOT_DIRTY,
                ..Default::default()
            };
            let seen = match sees {
                Sees::Uncommitted => &raw mut dirty,
                Sees::Now | Sees::Itself => pg_sys::GetActiveSnapshot(),
            };
            let mut scan = Scan::begin(table, index, seen, keys);
            let result = work(&mut scan);
            scan.end();
            pg_sys::index_close(index, NO_LOCK);
            pg_sys::table_close(table, NO_LOCK);
            pg_sys::PopActiveSnapshot();
            result
        }
    }

    pub fn table_oid(&self) -> pg_sys::Oid {
        self.oid_of(self.table)
    }

    pub fn table_owner(&self) -> pg_sys::Oid {
        // SAFETY: a transaction runs; the table is open, under a lock that is kept until its end,
        // while its description is read.
        unsafe {
            let table = pg_sys::table_open(self.table_oid(), ACCESS_SHARE);
            let owner = (*(*table).rd_rel).relowner;
            pg_sys::table_close(table, pg_sys::NoLock as i32);
            owner
        }
    }

    fn oid_of(&self, relation: &'static CStr) -> pg_sys::Oid {
        relations::oid(self.schema, relation)
    }
}

const NO_LOCK: i32 = pg_sys::NoLock as i32;
const ACCESS_SHARE: i32 = pg_sys::AccessShareLock as i32;

/// Which rows a scan sees.
#[derive(Clone, Copy)]
enum Sees {
    /// The rows that the transaction's next statement would see.
    Itself,
    /// The latest committed rows, plus this transaction's own changes.
    Now,
    /// Those rows, plus the changes of other open transactions.
    Uncommitted,
}

/// The purpose of a scan, which determines its table lock.
pub enum Purpose {
    Read,
    /// The rows will be locked, and then updated by a statement.
    Lock,
}

impl Purpose {
    /// The lock that SELECT and SELECT FOR UPDATE take on the table.
    fn table_lock(&self) -> i32 {
        match self {
            Purpose::Read => ACCESS_SHARE,
            Purpose::Lock => pg_sys::RowShareLock as i32,
        }
    }
}

/// An open index.
pub struct Scan {
    table: pg_sys::Relation,
    index: pg_sys::Relation,
    descriptor: pg_sys::IndexScanDesc,
    found: *mut pg_sys::TupleTableSlot,
    /// The next call to `next` returns the current row again.
    repeats: bool,
}

/// The result of trying to lock a row.
#[derive(PartialEq, Eq, Clone, Copy)]
pub enum Locked {
    Yes,
    /// Another transaction has locked the row.
    Busy,
    /// The row was updated or deleted after this scan began.
    Overtaken,
}

impl Scan {
    unsafe fn begin(
        table: pg_sys::Relation,
        index: pg_sys::Relation,
        snapshot: pg_sys::Snapshot,
        keys: usize,
    ) -> Self {
        // SAFETY: both are open, and the snapshot outlives the scan.
        unsafe {
            Scan {
                table,
                index,
                descriptor: begin_scan(table, index, snapshot, keys as i32),
                found: pg_sys::table_slot_create(table, std::ptr::null_mut()),
                repeats: false,
            }
        }
    }

    unsafe fn end(&mut self) {
        // SAFETY: made by `begin`, and not used after this.
        unsafe {
            pg_sys::ExecDropSingleTupleTableSlot(self.found);
            pg_sys::index_endscan(self.descriptor);
        }
    }

    /// Positions the scan before the first row that matches the keys. With no keys, all rows match.
    pub fn seek(&mut self, keys: &[Key]) {
        let mut scan_keys: Vec<pg_sys::ScanKeyData> = keys
            .iter()
            .enumerate()
            .map(|(column, key)| self.scan_key(column, key))
            .collect();
        let no_orders = std::ptr::null_mut();
        self.repeats = false;
        // SAFETY: the scan began with room for these keys, and copies them.
        unsafe {
            let count = (*self.descriptor).numberOfKeys;
            assert_eq!(scan_keys.len(), count as usize, "keys of a scan");
            let keys = scan_keys.as_mut_ptr();
            pg_sys::index_rescan(self.descriptor, keys, count, no_orders, 0);
        }
    }

    fn scan_key(&self, column: usize, key: &Key) -> pg_sys::ScanKeyData {
        // SAFETY: the index is a B-tree with at least `column` + 1 columns, and these arrays have
        // one entry per column.
        unsafe {
            let family = *(*self.index).rd_opfamily.add(column);
            let kind = *(*self.index).rd_opcintype.add(column);
            let collation = *(*self.index).rd_indcollation.add(column);
            let refuse = || usable::refuse(self.index, "has a column of an unexpected type");
            if !key.fits(kind) {
                refuse();
            }
            let look_up = || {
                let operator = pg_sys::get_opfamily_member(family, kind, kind, key.strategy as i16);
                if operator == pg_sys::InvalidOid {
                    refuse();
                }
                pg_sys::get_opcode(operator)
            };
            let compare = COMPARISONS.with(|all| all.get_or((family, kind, key.strategy), look_up));
            let mut scan_key = pg_sys::ScanKeyData::default();
            pg_sys::ScanKeyEntryInitialize(
                &mut scan_key,
                0,
                column as i16 + 1,
                key.strategy as u16,
                pg_sys::InvalidOid,
                collation,
                compare,
                key.value,
            );
            scan_key
        }
    }

    /// The enumerated type of a column of the table.
    pub fn enumeration_of(&self, column: &'static CStr) -> pg_sys::Oid {
        // SAFETY: the table is open.
        unsafe { columns::enumeration_of((*self.table).rd_att, column) }
    }

    /// The next row that the snapshot sees.
    pub fn next(&mut self) -> Option<Found<'_>> {
        if std::mem::take(&mut self.repeats) {
            return Some(Found { scan: self });
        }
        // SAFETY: the scan is open, and the slot belongs to its table.
        let found = unsafe {
            pg_sys::index_getnext_slot(
                self.descriptor,
                pg_sys::ScanDirection::ForwardScanDirection,
                self.found,
            )
        };
        found.then_some(Found { scan: self })
    }
}

unsafe fn begin_scan(
    table: pg_sys::Relation,
    index: pg_sys::Relation,
    snapshot: pg_sys::Snapshot,
    keys: i32,
) -> pg_sys::IndexScanDesc {
    // SAFETY: the caller has both open, and the snapshot outlives the scan.
    unsafe {
        #[cfg(any(feature = "pg15", feature = "pg16", feature = "pg17"))]
        return pg_sys::index_beginscan(table, index, snapshot, keys, 0);
        #[cfg(feature = "pg18")]
        {
            let no_counters = std::ptr::null_mut();
            pg_sys::index_beginscan(table, index, snapshot, no_counters, keys, 0)
        }
        #[cfg(not(any(feature = "pg15", feature = "pg16", feature = "pg17", feature = "pg18")))]
        {
            // No read-only hint, because the caller may lock and update the rows.
            let (no_counters, no_hints) = (std::ptr::null_mut(), pg_sys::ScanOptions::SO_NONE);
            pg_sys::index_beginscan(table, index, snapshot, no_counters, keys, 0, no_hints)
        }
    }
}

/// A row that a scan has found.
pub struct Found<'s> {
    scan: &'s mut Scan,
}

impl Found<'_> {
    /// Makes the scan return this row again. Seeking to it would reread its index page.
    pub fn put_back(self) {
        self.scan.repeats = true;
    }

    /// The value of a column, `None` for SQL null. Raises 42804 for a column of another type.
    pub fn get<T: FromDatum + IntoDatum>(&self, column: &'static CStr) -> Option<T> {
        // SAFETY: the slot holds a row of the table.
        unsafe { columns::get(self.scan.found, column) }
    }

    /// Returns the row's `ctid`, which is stable while the row is locked and not updated.
    pub fn place(&self) -> pg_sys::ItemPointerData {
        // SAFETY: the slot holds a row of the table.
        unsafe { (*self.scan.found).tts_tid }
    }

    /// The enumerated type of a column.
    pub fn enumeration_of(&self, column: &'static CStr) -> pg_sys::Oid {
        self.scan.enumeration_of(column)
    }

    /// The value of a column that is never null.
    pub fn required<T: FromDatum + IntoDatum>(&self, column: &'static CStr) -> T {
        self.get(column)
            .unwrap_or_else(|| panic!("{column:?} is null"))
    }

    /// Locks the row like SELECT FOR NO KEY UPDATE SKIP LOCKED, but does not follow it to a newer
    /// version.
    ///
    /// Under REPEATABLE READ or SERIALIZABLE, raises 40001 if the row has changed since the
    /// snapshot.
    pub fn try_lock(&self) -> Locked {
        use pg_sys::{LockTupleMode, LockWaitPolicy, TM_Result};

        let mut failure = pg_sys::TM_FailureData::default();
        // SAFETY: the slots belong to the open table. The ctid is copied, because locking
        // overwrites it.
        unsafe {
            let slot = pg_sys::table_slot_create(self.scan.table, std::ptr::null_mut());
            let mut place = (*self.scan.found).tts_tid;
            let lock = (*(*self.scan.table).rd_tableam)
                .tuple_lock
                .expect("tables can lock");
            let result = lock(
                self.scan.table,
                &mut place,
                pg_sys::GetActiveSnapshot(),
                slot,
                pg_sys::GetCurrentCommandId(true),
                LockTupleMode::LockTupleNoKeyExclusive,
                LockWaitPolicy::LockWaitSkip,
                0,
                &mut failure,
            );
            pg_sys::ExecDropSingleTupleTableSlot(slot);
            match result {
                TM_Result::TM_Ok => Locked::Yes,
                TM_Result::TM_WouldBlock => Locked::Busy,
                TM_Result::TM_Updated if snapshot::is_for_the_whole_transaction() => {
                    snapshot::refuse("could not serialize access due to concurrent update")
                }
                TM_Result::TM_Deleted if snapshot::is_for_the_whole_transaction() => {
                    snapshot::refuse("could not serialize access due to concurrent delete")
                }
                _ => Locked::Overtaken,
            }
        }
    }
}
