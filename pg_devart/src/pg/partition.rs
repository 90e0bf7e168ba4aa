//! Finds the partition for a timestamp in a table that is partitioned by time. An SQL insert would
//! set up tuple routing again for each appended row.

use pgrx::prelude::*;

/// Returns the range partition for `moment` (microseconds since 2000), or else the default
/// partition. Returns `None` if there is neither, or if the table is not partitioned by range.
///
/// If the partition key is not a timestamp, the result is arbitrary, and that partition rejects the
/// row.
///
/// # Safety
/// The table must be open and partitioned.
pub unsafe fn at(table: pg_sys::Relation, moment: i64) -> Option<pg_sys::Oid> {
    // SAFETY: the caller keeps the partitioned table open, and it owns all the data read here.
    // `indexes` has one more entry than there are bounds.
    unsafe {
        let parts = pg_sys::RelationGetPartitionDesc(table, true);
        let bounds = (*parts).boundinfo;
        if bounds.is_null() || (*bounds).strategy as u8 != b'r' {
            return None;
        }
        // Search from the end, where the current partition usually is.
        let count = (*bounds).ndatums as usize;
        let below = (0..count)
            .rev()
            .find(|bound| is_reached(bounds, *bound, moment));
        let place = below.map_or(0, |bound| bound + 1);
        let part = match *(*bounds).indexes.add(place) {
            -1 => (*bounds).default_index,
            part => part,
        };
        (part >= 0).then(|| *(*parts).oids.add(part as usize))
    }
}

/// Whether a bound is at this moment or before.
unsafe fn is_reached(bounds: pg_sys::PartitionBoundInfo, bound: usize, moment: i64) -> bool {
    use pg_sys::PartitionRangeDatumKind::{
        PARTITION_RANGE_DATUM_MINVALUE, PARTITION_RANGE_DATUM_VALUE,
    };
    // SAFETY: the caller passes a valid bound index, and a range key has at least one column.
    unsafe {
        match **(*bounds).kind.add(bound) {
            PARTITION_RANGE_DATUM_MINVALUE => true,
            PARTITION_RANGE_DATUM_VALUE => (**(*bounds).datums.add(bound)).value() as i64 <= moment,
            _ => false,
        }
    }
}
