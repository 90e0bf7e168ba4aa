//! What `devart down` prints.

use crate::Stopped;

/// Says whether anything ran, and names what did not end by itself.
pub fn report(stopped: &Stopped) {
    if !stopped.forced.is_empty() {
        say!(
            "  did not respond and was killed: {}",
            stopped.forced.join(", ")
        );
    }
    say!(
        "{}",
        if stopped.was_running {
            "devart is down"
        } else {
            "devart was not running"
        }
    );
}
