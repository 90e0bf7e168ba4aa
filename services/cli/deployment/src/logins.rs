//! The database logins of a deployment, their passwords and their URLs.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use devart_common::{database, random};
use devart_core::libpq_url;
use devart_kit::strong_secret::require_password;

use crate::bridges::BRIDGES;
use crate::files::{Files, Line};
use crate::variable;
use crate::{gateway, realtime};

/// Role the API logs in as.
pub const API_ROLE: &str = "authenticator";

/// Role that Grafana logs in as.
pub const GRAFANA_ROLE: &str = "devart_grafana";

/// The login that KEDA reads the backlog with.
pub const SCALER_ROLE: &str = "devart_scaler";

/// The variable with a bridge's database URL.
pub const BRIDGE_URL: &str = "BRIDGE_DATABASE_URL";

/// The variable with Grafana's database password, which Grafana takes separately from the address.
pub const GRAFANA_PASSWORD: &str = "GRAFANA_POSTGRES_PASSWORD";

/// The database server, as the services connect to it.
pub struct Server {
    /// `HOST:PORT`.
    pub address: String,
    /// The name of the database.
    pub database: String,
    /// The TLS parameters of the owner's URL, as they were written.
    tls: Vec<String>,
    /// Whether the operator gave the address. Only then does it replace the addresses in the files.
    is_chosen: bool,
}

impl Server {
    /// The owner's server, unless `address` is given. For a Unix socket it is loopback, since
    /// sockets usually authenticate by the system's user and not by password.
    pub fn of(owner_url: &str, address: Option<&str>, database: String) -> Result<Self> {
        let options = database::options(owner_url)?;
        let host = match options.get_host() {
            host if options.get_socket().is_some() || host.starts_with('/') => "127.0.0.1".into(),
            host if host.contains(':') && !host.starts_with('[') => format!("[{host}]"),
            host => host.to_owned(),
        };
        let own = format!("{host}:{}", options.get_port());
        let query = owner_url.split_once('?').map_or("", |(_, query)| query);
        let is_tls = |pair: &&str| pair.starts_with("sslmode=") || pair.starts_with("sslrootcert=");
        let server = Self {
            address: address.map_or(own, str::to_owned),
            database,
            is_chosen: address.is_some(),
            tls: query.split('&').filter(is_tls).map(str::to_owned).collect(),
        };
        libpq_url::login(&server.url(API_ROLE, ""))
            .context("--service-database-host must be HOST:PORT")?;
        Ok(server)
    }

    /// The URL of a login.
    pub fn url(&self, role: &str, password: &str) -> String {
        let (password, database) = (encode(password), encode(&self.database));
        let url = format!("postgres://{role}:{password}@{}/{database}", self.address);
        match self.tls.is_empty() {
            true => url,
            false => format!("{url}?{}", self.tls.join("&")),
        }
    }

    /// The line with the URL of a login.
    pub fn login(&self, name: &str, role: &str, password: &str) -> Line {
        let url = self.url(role, password);
        match self.is_chosen {
            true => Line::set(name, &url),
            false => Line::login(name, &url, encode(password)),
        }
    }

    /// The line with one part of the address, for a service that takes no URL.
    pub fn part(&self, name: &str, value: &str) -> Line {
        Line::or_default(name, self.is_chosen.then_some(value), value)
    }

    /// The `sslmode` for Grafana, which has no mode that falls back.
    pub fn grafana_sslmode(&self) -> &str {
        let mode = self.tls.iter().find_map(|it| it.strip_prefix("sslmode="));
        mode.filter(|it| !["allow", "prefer"].contains(it))
            .unwrap_or("disable")
    }
}

fn encode(text: &str) -> String {
    text.bytes()
        .map(
            |byte| match byte.is_ascii_alphanumeric() || b"-._".contains(&byte) {
                true => char::from(byte).to_string(),
                false => format!("%{byte:02X}"),
            },
        )
        .collect()
}

/// The variable that chooses a login's password.
pub fn password_variable(role: &str) -> String {
    let name = role.strip_prefix("devart_").unwrap_or(role);
    format!("DEVART_PASSWORD_{}", name.to_uppercase())
}

/// The password of each login: from the environment, else from the files, else generated. Without
/// files a generated password would be lost, so such a login is left out. None is generated for a
/// role in `with_password`, because that would lock out the services that use it.
pub fn passwords(
    server: &Server,
    files: Option<&Files>,
    with_password: &[String],
) -> Result<BTreeMap<String, String>> {
    let mut logins = vec![
        (API_ROLE.to_owned(), "api", "API_DATABASE_URL"),
        (gateway::ROLE.to_owned(), "gateway", gateway::DATABASE_URL),
        (
            realtime::ROLE.to_owned(),
            "realtime",
            realtime::DATABASE_URL,
        ),
        (GRAFANA_ROLE.to_owned(), "grafana", GRAFANA_PASSWORD),
        (SCALER_ROLE.to_owned(), "scaler", "SCALER_DATABASE_URL"),
    ];
    logins.extend(BRIDGES.iter().map(|it| (it.role(), it.name, BRIDGE_URL)));
    let mut passwords = BTreeMap::new();
    let mut unknown: Vec<String> = Vec::new();
    for (role, service, name) in logins {
        let chosen = password_variable(&role);
        let password = match (variable(&chosen), files) {
            (Some(password), _) => password,
            (None, Some(files)) => match stored(files, service, name)? {
                Some(password) => password,
                None if with_password.contains(&role) => {
                    unknown.push(chosen);
                    continue;
                }
                None => random::word(32),
            },
            (None, None) => continue,
        };
        require_password(&chosen, &server.url(&role, &password))?;
        passwords.insert(role, password);
    }
    ensure!(
        unknown.is_empty(),
        "some logins already have passwords that are not in the environment files, and new ones \
         would lock out running services. Copy the files from the machine where `devart init` \
         first ran, use --no-env-files, or set {}",
        unknown.join(", ")
    );
    Ok(passwords)
}

fn stored(files: &Files, service: &str, name: &str) -> Result<Option<String>> {
    let value = files.read(service)?.remove(name);
    match value {
        Some(url) if name != GRAFANA_PASSWORD => {
            let what = || format!("{name} in {}", files.path(service).display());
            let password = libpq_url::login(&url).with_context(what)?.password;
            Ok(Some(password).filter(|it| !it.is_empty()))
        }
        password => Ok(password),
    }
}
