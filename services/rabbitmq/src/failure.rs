//! Classifies a broker error by whether it affects the message, the attempt or the connection.

use lapin::protocol::{AMQPErrorKind, AMQPSoftError};
use lapin::{Error, ErrorKind};

/// The scope of an error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Harm {
    /// Permanent: the broker rejects this message, queue or exchange only.
    Message,
    /// A retry on the same connection may succeed.
    Attempt,
    /// The connection is lost or unusable.
    Connection,
}

/// Classifies an error. `is_connected` is the connection's last known state.
pub fn harm(error: &Error, is_connected: bool) -> Harm {
    match error.kind() {
        ErrorKind::SerialisationError(_) => Harm::Message,
        ErrorKind::ProtocolError(error) => match error.kind() {
            // Missing objects can be declared, permissions can be restored, and locks get released.
            AMQPErrorKind::Soft(
                AMQPSoftError::NOTFOUND
                | AMQPSoftError::ACCESSREFUSED
                | AMQPSoftError::RESOURCELOCKED,
            ) => Harm::Attempt,
            AMQPErrorKind::Soft(_) => Harm::Message,
            AMQPErrorKind::Hard(_) => Harm::Connection,
        },
        // Another message's error closed the channel, or too many channels are open.
        ErrorKind::InvalidChannelState(..)
        | ErrorKind::InvalidChannel(_)
        | ErrorKind::ChannelsLimitReached
            if is_connected =>
        {
            Harm::Attempt
        }
        _ => Harm::Connection,
    }
}

/// Whether the broker reported NOT_FOUND.
pub fn is_not_found(error: &Error) -> bool {
    matches!(error.kind(), ErrorKind::ProtocolError(error)
        if *error.kind() == AMQPErrorKind::Soft(AMQPSoftError::NOTFOUND))
}

#[cfg(test)]
mod tests {
    use lapin::protocol::{AMQPError, AMQPHardError};

    use super::*;

    fn of(kind: AMQPErrorKind) -> Harm {
        harm(
            &ErrorKind::ProtocolError(AMQPError::new(kind, "no".into())).into(),
            true,
        )
    }

    #[test]
    fn channel_error_fails_one_message_and_connection_error_fails_all() {
        for soft in [
            AMQPSoftError::PRECONDITIONFAILED,
            AMQPSoftError::CONTENTTOOLARGE,
        ] {
            assert_eq!(of(AMQPErrorKind::Soft(soft)), Harm::Message);
        }
        let hard = AMQPErrorKind::Hard(AMQPHardError::CONNECTIONFORCED);
        assert_eq!(of(hard), Harm::Connection);
    }

    #[test]
    fn error_that_an_operator_can_fix_costs_an_attempt() {
        for soft in [
            AMQPSoftError::NOTFOUND,
            AMQPSoftError::ACCESSREFUSED,
            AMQPSoftError::RESOURCELOCKED,
        ] {
            assert_eq!(of(AMQPErrorKind::Soft(soft)), Harm::Attempt);
        }
    }

    #[test]
    fn a_closed_channel_is_no_lost_connection() {
        let closed: Error = ErrorKind::ChannelsLimitReached.into();
        assert_eq!(harm(&closed, true), Harm::Attempt);
        assert_eq!(harm(&closed, false), Harm::Connection);
        let reset: Error = std::io::Error::from(std::io::ErrorKind::ConnectionReset).into();
        assert_eq!(harm(&reset, true), Harm::Connection);
    }
}
