//! Parses a database URL into the parameters of a replication connection.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::Context;
use devart_core::libpq_url;
use secrecy::SecretString;
use url::Url;

use super::tls::Mode;

/// The parts of a database URL.
#[derive(Debug, Clone)]
pub struct Address {
    /// A host name, an IP address, or the directory of a Unix socket.
    pub host: String,
    pub port: u16,
    pub user: String,
    pub password: SecretString,
    pub database: String,
    pub tls: Tls,
}

/// The TLS parameters of the URL.
#[derive(Debug, Clone)]
pub struct Tls {
    pub mode: Mode,
    /// The CA file for verifying the server. The default is this machine's trust store.
    pub authorities: Option<PathBuf>,
    /// The client certificate and key.
    pub identity: Option<(PathBuf, PathBuf)>,
}

impl Address {
    /// Parses a URL with the same rules as the connection pool.
    ///
    /// # Errors
    /// When it is invalid.
    pub fn parse(url: &str) -> anyhow::Result<Self> {
        let url = Url::parse(&libpq_url::rewrite(url)?).context("it is not a URL")?;
        let mut parts: BTreeMap<String, String> = url.query_pairs().into_owned().collect();
        let mut take = |names: &[&str]| names.iter().find_map(|name| parts.remove(*name));
        let user = take(&["user"]).context("it has no user name")?;
        let identity = take(&["sslcert", "ssl-cert"]).zip(take(&["sslkey", "ssl-key"]));
        let authorities = take(&["sslrootcert", "ssl-root-cert", "ssl-ca"]);
        Ok(Self {
            host: take(&["host"]).unwrap_or_else(|| "localhost".to_owned()),
            port: take(&["port"]).map_or(Ok(5432), |port| port.parse())?,
            password: take(&["password"]).unwrap_or_default().into(),
            database: take(&["dbname"]).unwrap_or_else(|| user.clone()),
            tls: Tls {
                mode: Mode::parse(take(&["sslmode", "ssl-mode"]).as_deref()),
                authorities: authorities.map(PathBuf::from),
                identity: identity.map(|(certificate, key)| (certificate.into(), key.into())),
            },
            user,
        })
    }

    /// The path of the Unix socket, if the host is a directory.
    pub fn socket(&self) -> Option<PathBuf> {
        let socket = format!("{}/.s.PGSQL.{}", self.host, self.port);
        self.host.starts_with('/').then(|| socket.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_named_in_each_of_libpqs_ways() {
        let url = "postgres://rt:p%40ss@db.example.org:5433/devart?sslmode=verify-full";
        let address = Address::parse(url).expect("an address");
        assert_eq!(address.host, "db.example.org");
        assert_eq!(address.port, 5433);
        assert_eq!(address.database, "devart");
        assert_eq!(address.tls.mode, Mode::CheckName);
        assert_eq!(address.socket(), None);
        assert!(!format!("{address:?}").contains("p@ss"));

        let address = Address::parse("postgres:///devart?host=/run/pg&user=rt").expect("one");
        assert_eq!(address.socket(), Some("/run/pg/.s.PGSQL.5432".into()));
        assert!(Address::parse("postgres://host/db").is_err());
    }
}
