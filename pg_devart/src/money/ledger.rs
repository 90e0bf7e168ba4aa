//! Appends to the ledger and creates holds.

use devart_core::settlement::Settlement;
use devart_core::status::ChargeKind;
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::{AnyNumeric, JsonB};
use rust_decimal::Decimal;

use super::payer::Payer;
use super::usd;
use crate::pg::spi::{Session, statement};

statement!(
    RECORD,
    include_str!("record.sql"),
    [
        UUIDOID,
        UUIDOID,
        UUIDARRAYOID,
        UUIDOID,
        UUIDOID,
        UUIDOID,
        INT4OID,
        NUMERICOID,
        JSONBOID,
        TEXTOID,
        TEXTOID,
        UUIDOID,
        UUIDOID
    ]
);
statement!(
    RECORD_SETTLEMENTS,
    include_str!("record_settlements.sql"),
    [
        UUIDARRAYOID,
        TEXTARRAYOID,
        NUMERICARRAYOID,
        JSONBARRAYOID,
        UUIDOID
    ]
);
statement!(
    HOLD,
    include_str!("hold.sql"),
    [
        UUIDOID,
        UUIDOID,
        UUIDARRAYOID,
        UUIDARRAYOID,
        NUMERICOID,
        UUIDOID,
        UUIDOID,
        INT4OID,
        BOOLOID,
        JSONBOID,
        JSONBOID,
        UUIDOID,
        FLOAT8OID,
        TEXTOID,
        BOOLOID,
        NUMERICOID,
        BOOLOID,
        UUIDOID,
        UUIDOID,
        JSONBOID
    ]
);

/// The service, windows and payer of a ledger row.
pub struct Place<'a> {
    pub service_id: Uuid,
    pub window_id: Uuid,
    pub budget_window_ids: &'a [Uuid],
    pub payer: &'a Payer,
    pub delegated_from: Option<Uuid>,
}

/// A row of the ledger.
pub struct Entry<'a> {
    pub kind: ChargeKind,
    pub amount: Decimal,
    pub usage: Option<JsonB>,
    pub hold_id: Option<Uuid>,
    pub idempotency_key: Option<&'a str>,
}

impl Place<'_> {
    /// Appends to the ledger.
    pub fn record(&self, session: &Session, entry: Entry) {
        let windows = Some(self.budget_window_ids).filter(|windows| !windows.is_empty());
        let arguments = [
            self.service_id.into(),
            self.window_id.into(),
            windows.map(<[Uuid]>::to_vec).into(),
            entry.hold_id.into(),
            self.payer.task_id.into(),
            self.payer.agent_id.into(),
            self.payer.attempt.into(),
            usd::datum(entry.amount).into(),
            entry.usage.into(),
            entry.kind.as_str().into(),
            entry.idempotency_key.map(str::to_owned).into(),
            self.delegated_from.into(),
            self.payer.project_id.into(),
        ];
        RECORD.with(|statement| statement.rows(session, &arguments));
    }
}

/// The entries of settlements, for one statement to append.
#[derive(Default)]
pub struct SettlementEntries {
    hold_ids: Vec<Uuid>,
    kinds: Vec<&'static str>,
    amounts: Vec<AnyNumeric>,
    usages: Vec<Option<JsonB>>,
}

impl SettlementEntries {
    /// Adds a settlement's ledger entries. Only the first entry records the usage.
    pub fn add(&mut self, hold_id: Uuid, settlement: &Settlement, usage: &mut Option<JsonB>) {
        for (kind, amount) in settlement.entries() {
            self.hold_ids.push(hold_id);
            self.kinds.push(kind.as_str());
            self.amounts.push(usd::datum(amount));
            self.usages.push(usage.take());
        }
    }

    /// Appends the entries to the windows of their holds. `corrects` is the entry of a presumed
    /// cost that they replace.
    pub fn record(self, session: &Session, corrects: Option<Uuid>) {
        let arguments = [
            self.hold_ids.into(),
            self.kinds.into(),
            self.amounts.into(),
            self.usages.into(),
            corrects.into(),
        ];
        RECORD_SETTLEMENTS.with(|statement| statement.rows(session, &arguments));
    }
}

/// A hold to create.
pub struct NewHold<'a> {
    pub amount: Decimal,
    /// The upper bound of the call's cost, if it exceeds `amount`.
    pub most: Option<Decimal>,
    pub budget_ids: Vec<Uuid>,
    pub usage: Option<JsonB>,
    pub prices: Option<JsonB>,
    pub ttl_seconds: f64,
    /// Whether the hold is created by or for a claim, and so lasts as long as the lease.
    pub follows_lease: bool,
    /// Whether the call may be sent without `mark_dispatched`.
    pub dispatched: bool,
    /// For a model call, which the gateway settles.
    pub for_gateway: bool,
    pub tags: Option<JsonB>,
    pub idempotency_key: Option<&'a str>,
}

impl Place<'_> {
    /// Creates a hold and its ledger row. Returns the hold's id and expiry time.
    pub fn hold(&self, session: &Session, hold: NewHold) -> (Uuid, TimestampWithTimeZone) {
        let arguments = [
            self.service_id.into(),
            self.window_id.into(),
            hold.budget_ids.into(),
            self.budget_window_ids.to_vec().into(),
            usd::datum(hold.amount).into(),
            self.payer.task_id.into(),
            self.payer.agent_id.into(),
            self.payer.attempt.into(),
            hold.follows_lease.into(),
            hold.usage.into(),
            hold.prices.into(),
            self.delegated_from.into(),
            hold.ttl_seconds.into(),
            hold.idempotency_key.map(str::to_owned).into(),
            hold.dispatched.into(),
            hold.most.map(usd::datum).into(),
            hold.for_gateway.into(),
            self.payer.project_id.into(),
            self.payer.key_id.into(),
            hold.tags.into(),
        ];
        HOLD.with(|statement| {
            let rows = statement.rows(session, &arguments);
            let row = rows.first().expect("an insert returning gives a row");
            (row.required(1), row.required(2))
        })
    }
}
