//! Classifies the parameters of a database URL by whether the driver supports them.

use super::LibpqUrlError;
use super::percent::decode;

/// Parameters that the driver understands, including its own spellings.
const UNDERSTOOD: [&str; 18] = [
    "application_name",
    "dbname",
    "host",
    "hostaddr",
    "options",
    "password",
    "port",
    "ssl-ca",
    "ssl-cert",
    "ssl-key",
    "ssl-mode",
    "ssl-root-cert",
    "sslcert",
    "sslkey",
    "sslmode",
    "sslrootcert",
    "statement-cache-capacity",
    "user",
];

/// The values of `sslmode` that libpq accepts.
const SSL_MODES: [&str; 6] = [
    "disable",
    "allow",
    "prefer",
    "require",
    "verify-ca",
    "verify-full",
];

/// Parameters that are safe to drop. At most, dropping one changes timing.
const IGNORED: [&str; 13] = [
    "client_encoding",
    "connect_timeout",
    "fallback_application_name",
    "keepalives",
    "keepalives_count",
    "keepalives_idle",
    "keepalives_interval",
    "load_balance_hosts",
    "max_protocol_version",
    "min_protocol_version",
    "sslcompression",
    "sslsni",
    "tcp_user_timeout",
];

/// Other libpq parameters, each with the values that need no support from the driver.
const HARMLESS_VALUES: [(&str, &[&str]); 17] = [
    ("channel_binding", &["disable", "prefer"]),
    ("gssdelegation", &["0"]),
    ("gssencmode", &["disable", "prefer"]),
    ("gsslib", &[]),
    ("krbsrvname", &[]),
    ("passfile", &[]),
    ("replication", &["false", "off", "no", "0"]),
    ("require_auth", &[]),
    ("requirepeer", &[]),
    ("service", &[]),
    ("ssl_max_protocol_version", &[]),
    ("ssl_min_protocol_version", &["TLSv1", "TLSv1.1", "TLSv1.2"]),
    ("sslcertmode", &["allow"]),
    ("sslcrl", &[]),
    ("sslnegotiation", &["postgres"]),
    ("sslpassword", &[]),
    ("target_session_attrs", &["any", "primary", "read-write"]),
];

/// Whether the driver understands the parameter.
pub(super) fn is_understood(name: &str) -> bool {
    UNDERSTOOD.contains(&name) || (name.starts_with("options[") && name.ends_with(']'))
}

/// Whether the parameter is safe to drop.
pub(super) fn is_ignored(name: &str) -> bool {
    IGNORED.contains(&name)
}

/// Whether `pair` is a libpq parameter, and not the rest of a password.
pub(super) fn is_libpqs(pair: &str) -> bool {
    let Some(Ok(name)) = pair.split_once('=').map(|(name, _)| decode("", name)) else {
        return false;
    };
    let is_harmless = HARMLESS_VALUES.iter().any(|(known, _)| *known == name);
    name == "ssl" || is_understood(&name) || is_harmless || is_ignored(&name)
}

/// Returns the name for an error message. Hides a name that might be part of a password.
pub(super) fn shown(name: &str) -> String {
    let is_name = name
        .chars()
        .all(|c| c.is_ascii_alphabetic() || c == '_' || c == '-');
    let is_short = name.len() <= 40;
    if is_name && is_short {
        name.to_owned()
    } else {
        "(not shown)".to_owned()
    }
}

/// Rejects a parameter that libpq would honor but the driver would not.
pub(super) fn require_supported(name: &str, value: &str) -> Result<(), LibpqUrlError> {
    // Checked here because the driver's error would include the value.
    if matches!(name, "sslmode" | "ssl-mode") && !SSL_MODES.contains(&value) {
        return Err(LibpqUrlError::Unsupported(name.to_owned()));
    }
    if is_understood(name) {
        return Ok(());
    }
    match HARMLESS_VALUES.iter().find(|(known, _)| *known == name) {
        None => Err(LibpqUrlError::Unknown(shown(name))),
        Some((_, harmless)) if harmless.contains(&value) => Ok(()),
        Some(_) => Err(LibpqUrlError::Unsupported(name.to_owned())),
    }
}
