//! The notifier: the background worker that sends NOTIFY for all sessions.

use std::cell::Cell;
use std::time::Duration;

use pgrx::bgworkers::{BackgroundWorker, BackgroundWorkerBuilder};
use pgrx::prelude::*;

use super::channel::Channel;
use super::database;
use super::shared::notifier as shared;
use crate::pg::worker;

const NAME: &str = "devart notifier";
/// The delay before a restart, after an error or the loss of the database.
const RESTART_INTERVAL: Duration = Duration::from_secs(2);
/// The minimum pause between notifications. Without one, sessions lose a fifth of their commit
/// throughput.
const SHORTEST_PAUSE: Duration = Duration::from_millis(1);
/// Under continuous load, the pause doubles up to this. Each NOTIFY wakes the notifier, the
/// listener and its client, and busy listeners need it less.
const LONGEST_PAUSE: Duration = Duration::from_millis(5);
/// How often an idle notifier checks whether it must disconnect. A session that needs exclusive
/// access to the database waits five seconds.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);

thread_local! {
    /// The channel bits that were taken from shared memory and not yet sent.
    static IN_HAND: Cell<u64> = const { Cell::new(0) };
}

/// Registers the notifier at server start.
pub fn register() {
    BackgroundWorkerBuilder::new(NAME)
        .set_type(NAME)
        .set_library("pg_devart")
        .set_function("devart_notifier_main")
        .enable_spi_access()
        .set_restart_time(Some(RESTART_INTERVAL))
        .load();
}

/// The notifier's entry point. If the previous notifier could not connect, this one only waits for
/// the database to exist and then restarts.
#[pg_guard]
#[unsafe(no_mangle)]
pub extern "C-unwind" fn devart_notifier_main(_argument: pg_sys::Datum) {
    worker::obey_sigterm();
    // Set the flag before connecting, because a failed connection ends the process immediately.
    if shared::set_database_in_doubt(true) {
        wait_for_database();
    } else {
        database::connect();
        serve();
    }
    shared::set_database_in_doubt(false);
    worker::end();
}

/// Polls until the database exists. Trying to connect instead would log an error each time.
fn wait_for_database() {
    BackgroundWorker::connect_worker_to_spi(None, None);
    while !database::exists() && BackgroundWorker::wait_latch(Some(IDLE_INTERVAL)) {}
}

/// Sends pending notifications until another session needs exclusive access to the database.
fn serve() {
    shared::set_database_in_doubt(false);
    worker::before_exit(on_exit);
    shared::begin();
    let mut pause = SHORTEST_PAUSE;
    loop {
        IN_HAND.set(shared::take());
        if IN_HAND.get() != 0 {
            send();
            std::thread::sleep(pause);
            pause = LONGEST_PAUSE.min(2 * pause);
            continue;
        }
        pause = SHORTEST_PAUSE;
        if database::is_wanted_alone() {
            return;
        }
        if shared::may_sleep() && !BackgroundWorker::wait_latch(Some(IDLE_INTERVAL)) {
            return;
        }
    }
}

fn send() {
    shared::begin_sending();
    let channels = shared::channels(IN_HAND.get());
    BackgroundWorker::transaction(|| channels.iter().for_each(Channel::notify));
    IN_HAND.set(0);
}

/// Runs on every exit. Sessions then send their own notifications, and unsent ones are left for the
/// next notifier.
fn on_exit() {
    shared::end();
    shared::put_back(IN_HAND.take());
}
