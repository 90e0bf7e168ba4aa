//! Parses database URLs as libpq does, and rewrites them for the driver's more limited parser.
//!
//! The driver rejects `postgresql://user@/db?host=/run/postgresql` (no host after the `@`), reads
//! `+` as a space, and ignores unknown parameters. So every part is moved into the query of a URL
//! without a host.
//!
//! Read `rewrite` first. It parses the URL into parameters, classifies them with
//! `libpq_url/parameter.rs`, and encodes them with `libpq_url/percent.rs`. No tables are involved.
//!
//! Invariants:
//!
//! - An unsupported parameter is rejected by name, unless it is known to be safe to drop.
//! - Errors never include a value, because it may be a password.

mod parameter;
mod percent;

use std::collections::BTreeMap;

use parameter::{is_ignored, is_libpqs, is_understood, require_supported, shown};
use percent::{decode, encode};

/// Why a URL cannot be used. Errors never include a value, because it may be a password.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LibpqUrlError {
    /// Another scheme, or parameters as `host=... dbname=...`.
    #[error("it must begin with postgresql:// or postgres://")]
    Scheme,
    /// A `%` without two hexadecimal digits after it, a zero byte, or invalid UTF-8.
    #[error("its {0} is wrongly percent-encoded")]
    Encoding(String),
    /// An IPv6 address without its closing bracket, or with other text after it.
    #[error("its host begins with [ and is not an IPv6 address in brackets")]
    Brackets,
    /// A port that is not a number from 1 to 65535.
    #[error("its port is not a number from 1 to 65535")]
    Port,
    /// A list of several hosts.
    #[error("it names several hosts; give one that follows the primary, such as a proxy")]
    SeveralHosts,
    /// The apparent query is probably the rest of a password with an unescaped `?`.
    #[error("it has an @ after a ?; in a user name or password, write ? as %3F and @ as %40")]
    MisplacedQuestionMark,
    /// A part of the query without `=`, or with two.
    #[error("its parameter {0} is not written as name=value")]
    NotAPair(String),
    /// A parameter that libpq does not know either.
    #[error("its parameter {0} is not known")]
    Unknown(String),
    /// A libpq parameter whose effect the driver does not support.
    #[error("its parameter {0} is not supported with this value")]
    Unsupported(String),
}

type Parameters = BTreeMap<String, String>;

/// Returns an equivalent URL without a host, with every part as a percent-encoded parameter.
/// PGHOSTADDR is the default of `hostaddr`, unless the URL has a host name: the driver then reads
/// the variable itself, and keeps the name for TLS.
///
/// # Errors
/// When libpq would refuse it, or when it asks for something that the driver cannot do.
pub fn rewrite(url: &str) -> Result<String, LibpqUrlError> {
    let address = std::env::var("PGHOSTADDR").ok();
    parse(url, address).map(|parameters| write_url(&parameters))
}

/// The host and credentials in a URL. Missing parts are empty.
#[derive(Clone, PartialEq, Eq)]
pub struct Login {
    /// A name, an address, or the directory of a Unix socket.
    pub host: String,
    pub user: String,
    pub password: String,
}

/// Extracts the host and credentials from a URL.
///
/// # Errors
/// Those of [`rewrite`].
pub fn login(url: &str) -> Result<Login, LibpqUrlError> {
    let mut parameters = parse(url, None)?;
    let mut take = |name: &str| parameters.remove(name).unwrap_or_default();
    Ok(Login {
        host: take("host"),
        user: take("user"),
        password: take("password"),
    })
}

fn parse(url: &str, default_address: Option<String>) -> Result<Parameters, LibpqUrlError> {
    let rest = ["postgresql://", "postgres://"]
        .into_iter()
        .find_map(|scheme| url.strip_prefix(scheme))
        .ok_or(LibpqUrlError::Scheme)?;
    let (address, query) = rest.split_once('?').unwrap_or((rest, ""));
    let mut parameters = Parameters::new();
    read_address(address, &mut parameters)?;
    read_query(query, &mut parameters)?;
    let is_local = |host: &String| host.is_empty() || host.starts_with('/');
    if let Some(address) = default_address.filter(|_| parameters.get("host").is_none_or(is_local)) {
        parameters.entry("hostaddr".to_owned()).or_insert(address);
    }
    check(&mut parameters)?;
    Ok(parameters)
}

/// `user:password@host:port/dbname`, any part of which may be missing.
fn read_address(address: &str, parameters: &mut Parameters) -> Result<(), LibpqUrlError> {
    let (authority, database) = address.split_once('/').unwrap_or((address, ""));
    let (login, server) = authority.rsplit_once('@').unwrap_or(("", authority));
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    let (host, port) = read_server(server)?;
    let parts = [
        ("user", user),
        ("password", password),
        ("host", host),
        ("port", port),
        ("dbname", database),
    ];
    for (name, value) in parts {
        parameters.insert(name.to_owned(), decode(name, value)?);
    }
    Ok(())
}

fn read_server(server: &str) -> Result<(&str, &str), LibpqUrlError> {
    if server.contains(',') {
        return Err(LibpqUrlError::SeveralHosts);
    }
    let Some(bracketed) = server.strip_prefix('[') else {
        return Ok(server.split_once(':').unwrap_or((server, "")));
    };
    let (host, rest) = bracketed.split_once(']').ok_or(LibpqUrlError::Brackets)?;
    match (host, rest, rest.strip_prefix(':')) {
        ("", _, _) => Err(LibpqUrlError::Brackets),
        (_, "", _) => Ok((host, "")),
        (_, _, Some(port)) => Ok((host, port)),
        _ => Err(LibpqUrlError::Brackets),
    }
}

/// Parses `name=value&...`. If a name is repeated, the last value wins.
fn read_query(query: &str, parameters: &mut Parameters) -> Result<(), LibpqUrlError> {
    let pairs = || query.split('&').filter(|pair| !pair.is_empty());
    if query.contains('@') && !pairs().all(is_libpqs) {
        return Err(LibpqUrlError::MisplacedQuestionMark);
    }
    for pair in pairs() {
        let name = pair.split('=').next().unwrap_or_default();
        let not_a_pair = || LibpqUrlError::NotAPair(shown(name));
        let (_, value) = pair.split_once('=').ok_or_else(not_a_pair)?;
        if value.contains('=') {
            return Err(not_a_pair());
        }
        let name = decode("name of a parameter", name)?;
        let value = decode(&shown(&name), value)?;
        // This is JDBC's spelling, which libpq also accepts.
        if (name.as_str(), value.as_str()) == ("ssl", "true") {
            parameters.insert("sslmode".to_owned(), "require".to_owned());
        } else {
            parameters.insert(name, value);
        }
    }
    Ok(())
}

/// Validates the parameters and keeps only those to pass to the driver.
fn check(parameters: &mut Parameters) -> Result<(), LibpqUrlError> {
    parameters.retain(|name, value| !value.is_empty() && !is_ignored(name));
    for (name, value) in parameters.iter() {
        require_supported(name, value)?;
    }
    parameters.retain(|name, _| is_understood(name));
    if parameters
        .get("port")
        .is_some_and(|port| port.parse().unwrap_or(0_u16) == 0)
    {
        return Err(LibpqUrlError::Port);
    }
    // The driver ignores hostaddr if the host is a socket, as its default is. Callers also take the
    // host for the server that they reach.
    if let Some(address) = parameters.get("hostaddr").cloned() {
        parameters.insert("host".to_owned(), address);
    }
    let host = parameters.get("host").map(String::as_str);
    if host.is_some_and(|host| host.contains(',')) {
        return Err(LibpqUrlError::SeveralHosts);
    }
    // libpq ignores sslmode for a Unix socket, which cannot be intercepted.
    if host.is_some_and(|host| host.starts_with('/')) {
        parameters.remove("sslmode");
        parameters.remove("ssl-mode");
    }
    Ok(())
}

fn write_url(parameters: &Parameters) -> String {
    let mut url = String::from("postgres:///");
    let mut separator = '?';
    for (name, value) in parameters {
        url.push(separator);
        encode(name, &mut url);
        url.push('=');
        encode(value, &mut url);
        separator = '&';
    }
    url
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parameters(url: &str) -> Vec<(String, String)> {
        let rewritten = rewrite(url).expect("a URL");
        let query = rewritten.strip_prefix("postgres:///").expect("no host");
        let query = query.strip_prefix('?').unwrap_or_default();
        query
            .split('&')
            .filter(|it| !it.is_empty())
            .map(|pair| {
                let (name, value) = pair.split_once('=').expect("a pair");
                let decoded = |text| decode("", text).expect("decoded");
                (decoded(name), decoded(value))
            })
            .collect()
    }

    fn assert_means(url: &str, expected: &[(&str, &str)]) {
        let owned = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
        let mut expected: Vec<_> = expected.iter().map(owned).collect();
        expected.sort();
        assert_eq!(parameters(url), expected, "{url}");
    }

    #[test]
    fn at_sign_in_a_parameter_is_not_parsed_as_a_password() {
        for url in [
            "postgres://h/db?user=me@corp&connect_timeout=5",
            "postgres://h/db?user=me@corp&",
            "postgres://h/db?%75ser=me@corp",
        ] {
            assert!(rewrite(url).is_ok(), "{url}");
        }
    }

    #[test]
    fn a_unix_socket_can_be_named_in_each_of_libpqs_ways() {
        let expected = [("user", "u"), ("host", "/run/pg"), ("dbname", "db")];
        for url in [
            "postgresql://u@/db?host=/run/pg",
            "postgres://u@/db?host=/run/pg",
            "postgresql://u@?host=/run/pg&dbname=db",
            "postgres:///db?host=/run/pg&user=u",
            "postgresql://u@%2Frun%2Fpg/db",
            "postgresql:///?host=%2Frun%2Fpg&user=u&dbname=db",
        ] {
            assert_means(url, &expected);
        }
        assert_means(
            "postgresql://u@:5433/db?host=/run/pg",
            &[
                ("user", "u"),
                ("host", "/run/pg"),
                ("dbname", "db"),
                ("port", "5433"),
            ],
        );
    }

    #[test]
    fn network_address_is_unchanged() {
        assert_means(
            "postgresql://u:p%40ss+w@host.example:5433/d%20b?sslmode=require&application_name=x+y",
            &[
                ("user", "u"),
                ("password", "p@ss+w"),
                ("host", "host.example"),
                ("port", "5433"),
                ("dbname", "d b"),
                ("sslmode", "require"),
                ("application_name", "x+y"),
            ],
        );
        assert_means(
            "postgres://[2001:db8::1]:5433/db",
            &[("host", "2001:db8::1"), ("port", "5433"), ("dbname", "db")],
        );
        assert_means("postgresql://", &[]);
        assert_means("postgresql://?port=&host=", &[]);
    }

    #[test]
    fn a_login_is_found_wherever_the_url_has_it() {
        let found = |url| {
            let it = login(url).expect("a URL");
            [it.host, it.user, it.password]
        };
        for url in [
            "postgres://u:p%40ss@10.0.0.1/db",
            "postgres://host/db?user=u&password=p%40ss&hostaddr=10.0.0.1",
        ] {
            assert_eq!(found(url), ["10.0.0.1", "u", "p@ss"], "{url}");
        }
        assert_eq!(found("postgres:///db?host=/run/pg"), ["/run/pg", "", ""]);
    }

    #[test]
    fn options_keep_their_spaces() {
        assert_means(
            "postgres:///db?options=-c%20statement_timeout%3D5s&options[lock_timeout]=1s",
            &[
                ("dbname", "db"),
                ("options", "-c statement_timeout=5s"),
                ("options[lock_timeout]", "1s"),
            ],
        );
    }

    #[test]
    fn query_overrides_the_address_and_hostaddr_overrides_host() {
        assert_means(
            "postgres://u@host/db?user=v&host=/run/pg&sslmode=require",
            &[("user", "v"), ("host", "/run/pg"), ("dbname", "db")],
        );
        assert_means(
            "postgres://host/?hostaddr=10.0.0.1&ssl=true",
            &[
                ("host", "10.0.0.1"),
                ("hostaddr", "10.0.0.1"),
                ("sslmode", "require"),
            ],
        );
        for (url, default, expected) in [
            ("postgres:///?hostaddr=10.0.0.5", None, "10.0.0.5"),
            ("postgres:///?host=/run/pg", Some("10.0.0.6"), "10.0.0.6"),
            ("postgres:///?hostaddr=::1", Some("10.0.0.6"), "::1"),
            ("postgres://db", Some("10.0.0.6"), "db"),
            ("postgres:///?host=/run/pg", Some(""), "/run/pg"),
        ] {
            let parsed = parse(url, default.map(str::to_owned)).expect("a URL");
            assert_eq!(parsed["host"], expected, "{url}");
        }
    }

    #[test]
    fn irrelevant_parameters_are_ignored() {
        assert_means(
            "postgres://host/?connect_timeout=5&keepalives=1&channel_binding=prefer\
             &target_session_attrs=any",
            &[("host", "host")],
        );
    }

    #[test]
    fn invalid_url_error_names_the_bad_part() {
        use LibpqUrlError::*;
        let named = str::to_owned;
        for (url, error) in [
            ("mysql://host/db", Scheme),
            ("host=/run/pg dbname=db", Scheme),
            ("postgres:/host", Scheme),
            ("", Scheme),
            ("postgres://u%zz@host", Encoding(named("user"))),
            ("postgres://u:%00@host", Encoding(named("password"))),
            ("postgres://host/%ff", Encoding(named("dbname"))),
            ("postgres://host/%4", Encoding(named("dbname"))),
            ("postgres://[::1/db", Brackets),
            ("postgres://[::1]x/db", Brackets),
            ("postgres://[]/db", Brackets),
            ("postgres://host:port/db", Port),
            ("postgres://host:0/db", Port),
            ("postgres://host:70000/db", Port),
            ("postgres://a,b/db", SeveralHosts),
            ("postgres:///db?host=a,b", SeveralHosts),
            ("postgres://host/db?sslmode", NotAPair(named("sslmode"))),
            ("postgres://host/db?user=a=b", NotAPair(named("user"))),
            ("postgres://host/db?uzer=x", Unknown(named("uzer"))),
            ("postgres://me:ab?hunter2@host/db", MisplacedQuestionMark),
            ("postgres://me:ab?hunter2=1@host/db", MisplacedQuestionMark),
            (
                "postgres://me:ab?hunter2%40host/db",
                NotAPair(named("(not shown)")),
            ),
            (
                "postgres://host/db?hunter2=1",
                Unknown(named("(not shown)")),
            ),
            (
                "postgres://host/db?sslmode=s3cret",
                Unsupported(named("sslmode")),
            ),
            ("postgres://host/db?HOST=x", Unknown(named("HOST"))),
            (
                "postgres://host/db?channel_binding=require",
                Unsupported(named("channel_binding")),
            ),
            ("postgres://host/db?sslcrl=/x", Unsupported(named("sslcrl"))),
        ] {
            assert_eq!(rewrite(url), Err(error), "{url}");
        }
    }
}
