//! Checks the password that a process uses for Postgres. Values missing from the URL come from the
//! standard sources: PGHOST, PGUSER, PGPASSWORD and the password file.

use std::env;

use devart_core::libpq_url::{self, Login};
use sqlx::ConnectOptions;
use sqlx::postgres::PgConnectOptions;

use crate::strong_secret::require_login;

/// Rejects a weak password. `is_in_url` is true if the URL contains the password.
///
/// # Errors
/// As for [`require_login`]. The error names the source of the password.
pub(super) fn require_strong(options: &PgConnectOptions, is_in_url: bool) -> anyhow::Result<()> {
    if options.get_socket().is_some() {
        // A Unix socket is reachable only from this machine.
        return Ok(());
    }
    let what = match (is_in_url, env::var_os("PGPASSWORD")) {
        (true, _) => "its password",
        (false, Some(_)) => "PGPASSWORD",
        (false, None) => "its password in the password file",
    };
    let login = Login {
        host: options.get_host().to_owned(),
        user: options.get_username().to_owned(),
        password: password(options),
    };
    require_login(what, &login)
}

/// Extracts the password. sqlx exposes it only within a URL, and cannot build one for some users
/// and hosts, so those are replaced with placeholders.
fn password(options: &PgConnectOptions) -> String {
    let url = options.clone().username("u").host("h").to_url_lossy();
    let encoded = url.password().unwrap_or_default();
    let login = libpq_url::login(&format!("postgres://u:{encoded}@h"));
    login.map(|login| login.password).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_weak_password_is_refused_for_the_server_of_hostaddr() {
        for host in ["", "&host=localhost", "&host=/run/postgresql"] {
            let url = format!("postgres:///?user=u&password=postgres&hostaddr=10.0.0.5{host}");
            let error = crate::db::parse(&url).expect_err(&url).to_string();
            assert!(error.contains("its password"), "{error}");
        }
    }

    #[test]
    fn password_is_extracted_despite_special_characters() {
        for (url, expected) in [
            (
                "postgres:///?host=10.0.0.1&password=p%40%2F%25+s%3F",
                "p@/% s?",
            ),
            (
                "postgres:///?host=%3A%3A1&user=a%2Fb&password=%C3%BC%3A",
                "ü:",
            ),
            ("postgres://u:p%2Bw@db.example.org/d", "p+w"),
        ] {
            let options: PgConnectOptions = url.parse().expect("a URL");
            assert_eq!(password(&options), expected, "{url}");
        }
    }
}
