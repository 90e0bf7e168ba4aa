//! Reads the settings that native functions need. This is the Rust counterpart of
//! `devart_private.setting`. Both read a row of devart.system_settings, or its default in
//! devart_private.setting_defaults if that row was deleted.

use std::ffi::CStr;
use std::rc::Rc;

use devart_core::backoff::Backoff;
use pgrx::JsonB;
use pgrx::prelude::*;
use rust_decimal::Decimal;

use crate::pg::cached;
use crate::pg::index::{Index, Key};
use crate::pg::raw_json::RawJsonb;
use crate::pg::relations;
use crate::pg::spi::Session;

const SETTINGS: Index = Index {
    schema: c"devart",
    table: c"system_settings",
    name: c"system_settings_pkey",
};
const DEFAULTS: Index = Index {
    schema: c"devart_private",
    table: c"setting_defaults",
    name: c"setting_defaults_pkey",
};

/// The settings.
pub struct Settings {
    /// The duration of a lease, in seconds.
    pub lease_seconds: f64,
    /// The waiting time that raises a task by one priority level, in microseconds.
    pub aging_us: i64,
    /// How many times a task's lease may expire before the task fails.
    pub max_rescues: i32,
    /// The maximum number of tasks that an agent may run at once.
    pub max_tasks_in_hand: usize,
    /// How long a failed task waits before it is tried again.
    pub retry: Backoff,
    /// The maximum lifetime of a hold, in seconds.
    pub max_hold_seconds: f64,
    /// Whether an agent's total holds across all services are limited.
    pub limits_held_usd: bool,
    /// The fraction of a service's limit that one agent may hold while other agents are active.
    /// `None` means all of it.
    pub max_held_share: Option<Decimal>,
    /// Whether task messages are written for agents that receive tasks by push.
    pub task_messages: bool,
    /// Whether progress is reported to pull requests as check runs.
    pub check_runs: bool,
    /// Whether webhooks or traces are written for finished tasks.
    pub announces_finished_tasks: bool,
}

/// The upper bound of every numeric setting. A larger number of seconds could overflow in
/// microsecond arithmetic.
const LONGEST_SECONDS: f64 = 1e9;

/// Returns the current settings. A session caches them until a row of either table changes. A
/// change to the defaults invalidates the settings table.
///
/// An invalid value falls back to its default, with a warning. Raises 55000 if there is no default
/// either.
pub fn current(session: &Session) -> Rc<Settings> {
    cached::get(session, &SETTINGS, "settings", |session| Settings {
        lease_seconds: number(session, "lease_seconds"),
        aging_us: (number(session, "priority_aging_seconds") * 1e6) as i64,
        max_rescues: number(session, "max_rescues") as i32,
        max_tasks_in_hand: number(session, "max_tasks_in_hand") as usize,
        retry: Backoff {
            base_seconds: number(session, "retry_base_seconds"),
            max_seconds: number(session, "retry_max_seconds"),
        },
        max_hold_seconds: number(session, "max_hold_seconds"),
        // The maximum value means that there is no limit.
        limits_held_usd: number(session, "max_held_usd_per_agent") < LONGEST_SECONDS,
        max_held_share: max_held_share(session),
        task_messages: topics(session).contains("rabbitmq.task"),
        check_runs: topics(session).contains("github.check"),
        announces_finished_tasks: topics(session).contains("notify.webhook")
            || topics(session).contains("notify.trace"),
    })
}

fn number(session: &Session, key: &str) -> f64 {
    let schema = default_of::<JsonB>(session, key, c"schema");
    let limit = |name| schema.as_ref().and_then(|schema| schema.0[name].as_f64());
    let least = limit("minimum").unwrap_or(0.0);
    let most = limit("maximum").unwrap_or(LONGEST_SECONDS);
    sensible(session, key, |value| {
        let number = value.number();
        number.filter(|number| (least..=most.min(LONGEST_SECONDS)).contains(number))
    })
}

fn max_held_share(session: &Session) -> Option<Decimal> {
    let percent = number(session, "max_held_percent");
    (percent < 100.0).then(|| Decimal::try_from(percent / 100.0).ok())?
}

fn topics(session: &Session) -> RawJsonb {
    sensible(session, "outbox_topics", |value| {
        value.is_list().then(|| value.clone())
    })
}

/// Parses a setting with `read`, falling back to its default if it is missing or invalid.
fn sensible<T>(session: &Session, key: &str, read: impl Fn(&RawJsonb) -> Option<T>) -> T {
    let set = SETTINGS.first(session, &[Key::equals(key)], |found| {
        found.required::<RawJsonb>(c"value")
    });
    if let Some(value) = set {
        match read(&value) {
            Some(value) => return value,
            None => warning!("the setting {key} is invalid: its default is used"),
        }
    }
    let default = default_of::<RawJsonb>(session, key, c"value");
    let default = default.and_then(|value| read(&value));
    default.unwrap_or_else(|| {
        relations::refuse_older_schema(&format!("the setting {key} has no default"))
    })
}

/// Reads a column of a setting's default. Returns `None` before `devart migrate` has created it.
fn default_of<T>(session: &Session, key: &str, column: &'static CStr) -> Option<T>
where
    T: FromDatum + IntoDatum,
{
    DEFAULTS.first(session, &[Key::equals(key)], |found| found.required(column))
}
