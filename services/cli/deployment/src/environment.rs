//! The variables in each service's environment file. No service gets another service's secrets.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use anyhow::{Result, ensure};
use devart_common::random;
use devart_kit::config::comma_separated;
use devart_kit::strong_secret::{require_secret, require_signing_secret};

use crate::bridges::BRIDGES;
use crate::files::{Files, Line};
use crate::logins::{API_ROLE, BRIDGE_URL, GRAFANA_PASSWORD, GRAFANA_ROLE, SCALER_ROLE, Server};
use crate::variable;
use crate::{gateway, realtime, sandboxes};

/// The variable with the secret that signs tokens.
pub const JWT_SECRET: &str = "SUPABASE_JWT_SECRET";

/// The addresses at which the services listen and reach each other. Omitted options keep their
/// values in the files.
#[derive(clap::Args)]
pub struct Addresses {
    /// Where browsers reach the API [default: http://127.0.0.1:8080]
    #[arg(long, env = "API_PUBLIC_URL", value_parser = http_url)]
    public_url: Option<String>,
    /// Where agents reach the model gateway [default: http://127.0.0.1:8100]
    #[arg(long, env = "GATEWAY_URL", value_parser = http_url)]
    gateway_url: Option<String>,
    /// Where the API reaches realtime [default: http://127.0.0.1:8095]
    #[arg(long, env = "REALTIME_URL", value_parser = http_url)]
    realtime_url: Option<String>,
    /// Where the API reaches the sandbox runner [default: http://127.0.0.1:8098]
    #[arg(long, env = "API_SANDBOX_URL", value_parser = http_url)]
    sandbox_url: Option<String>,
    /// Where the API reaches the GitHub bridge [default: http://127.0.0.1:8096]
    #[arg(long, env = "API_GITHUB_BRIDGE_URL", value_parser = http_url)]
    github_bridge_url: Option<String>,
    /// Where the API reaches the git bridge [default: http://127.0.0.1:8103]
    #[arg(long, env = "API_GIT_BRIDGE_URL", value_parser = http_url)]
    git_bridge_url: Option<String>,
    /// RabbitMQ's URL, with the bridge's user and password
    #[arg(long, env = "RABBITMQ_BRIDGE_URL", hide_env_values = true)]
    rabbitmq_url: Option<String>,
    /// The IP address that the services listen on [default: 127.0.0.1]
    #[arg(long, env = "DEVART_BIND_HOST")]
    bind_host: Option<IpAddr>,
}

fn http_url(text: &str) -> Result<String> {
    ensure!(
        text.is_empty() || text.starts_with("http://") || text.starts_with("https://"),
        "it must begin with http:// or https://"
    );
    Ok(text.trim_end_matches('/').to_owned())
}

/// The option's value, unless it is empty. Compose passes an unset variable as an empty string.
pub fn given(option: &Option<String>) -> Option<&str> {
    option.as_deref().filter(|it| !it.is_empty())
}

impl Addresses {
    fn bind(&self, name: &str, port: u16) -> Line {
        let address = |host: IpAddr| SocketAddr::new(host, port).to_string();
        let chosen = self.bind_host.map(address);
        Line::or_default(
            name,
            chosen.as_deref(),
            &address(Ipv4Addr::LOCALHOST.into()),
        )
    }

    fn of_api(&self) -> [Line; 6] {
        [
            ("API_PUBLIC_URL", &self.public_url, 8080),
            (gateway::URL, &self.gateway_url, 8100),
            (realtime::URL, &self.realtime_url, 8095),
            (sandboxes::URL, &self.sandbox_url, 8098),
            (crate::bridges::GITHUB_URL, &self.github_bridge_url, 8096),
            (crate::bridges::GIT_URL, &self.git_bridge_url, 8103),
        ]
        .map(|(name, chosen, port)| {
            Line::or_default(name, given(chosen), &crate::probe::local_url(port))
        })
    }
}

/// The secrets that are not database passwords.
pub struct Secrets {
    jwt: String,
    webhook: String,
    broker: String,
    sandbox: String,
}

impl Secrets {
    /// Takes each secret from the environment, else from the API's file, else generates it.
    pub fn settle(files: &Files) -> Result<Self> {
        let stored = files.read("api")?;
        let settle = |name: &str| {
            let known = variable(name).or_else(|| stored.get(name).cloned());
            known.unwrap_or_else(|| random::word(48))
        };
        let secrets = Self {
            jwt: settle(JWT_SECRET),
            webhook: settle("GITHUB_WEBHOOK_SECRET"),
            broker: settle("API_BROKER_SECRET"),
            sandbox: settle(sandboxes::SECRET),
        };
        require_signing_secret(&secrets.jwt)?;
        for secret in comma_separated(&secrets.webhook) {
            require_secret("GITHUB_WEBHOOK_SECRET", &secret)?;
        }
        require_secret("API_BROKER_SECRET", &secrets.broker)?;
        require_secret(sandboxes::SECRET, &secrets.sandbox)?;
        Ok(secrets)
    }
}

/// The inputs for the environment files.
pub struct Environment<'a> {
    pub addresses: &'a Addresses,
    pub server: &'a Server,
    /// The password of every login.
    pub passwords: &'a BTreeMap<String, String>,
    pub secrets: &'a Secrets,
    /// `API_PUBLIC_URL` in the API's existing file, for a service that an upgrade adds.
    pub stored_public_url: Option<String>,
}

impl Environment<'_> {
    /// The lines of each service.
    pub fn by_service(&self) -> Vec<(&'static str, Vec<Line>)> {
        let gateway = vec![
            self.login(gateway::DATABASE_URL, gateway::ROLE),
            self.addresses.bind(gateway::BIND, 8100),
            self.public_url(),
        ];
        let realtime = vec![
            self.login(realtime::DATABASE_URL, realtime::ROLE),
            self.addresses.bind(realtime::BIND, 8095),
            Line::set(JWT_SECRET, &self.secrets.jwt),
            // Clients reach it through the API.
            Line::or_default("REALTIME_TRUST_FORWARDED_FOR", None, "true"),
        ];
        let postgrest = vec![
            self.login("PGRST_DB_URI", API_ROLE),
            Line::unless_keys("PGRST_JWT_SECRET", &self.secrets.jwt),
            Line::or_default("PGRST_DB_SCHEMAS", None, "devart"),
            Line::or_default("PGRST_DB_ANON_ROLE", None, "anon"),
            Line::or_default("PGRST_DB_MAX_ROWS", None, "1000"),
            Line::or_default("PGRST_DB_COUNT_ALLOWED", None, "exact,planned,estimated"),
            Line::or_default("PGOPTIONS", None, "--statement_timeout=15s"),
        ];
        let mut services = vec![
            ("api", self.api()),
            ("gateway", gateway),
            ("realtime", realtime),
            ("postgrest", postgrest),
            ("grafana", self.grafana()),
            (
                "scaler",
                vec![self.login("SCALER_DATABASE_URL", SCALER_ROLE)],
            ),
        ];
        services.extend(self.bridges());
        services
    }

    fn login(&self, name: &str, role: &str) -> Line {
        self.server.login(name, role, &self.passwords[role])
    }

    /// The `API_PUBLIC_URL` line, for services that link to the API.
    fn public_url(&self) -> Line {
        let local = crate::probe::local_url(8080);
        let default = given(&self.stored_public_url).unwrap_or(&local);
        Line::or_default("API_PUBLIC_URL", given(&self.addresses.public_url), default)
    }

    fn api(&self) -> Vec<Line> {
        let mut lines = vec![
            self.login("API_DATABASE_URL", API_ROLE),
            self.addresses.bind("API_BIND", 8080),
            Line::set(JWT_SECRET, &self.secrets.jwt),
            Line::set("GITHUB_WEBHOOK_SECRET", &self.secrets.webhook),
            Line::set("API_BROKER_SECRET", &self.secrets.broker),
            Line::set(sandboxes::SECRET, &self.secrets.sandbox),
        ];
        lines.extend(self.addresses.of_api());
        lines
    }

    fn grafana(&self) -> Vec<Line> {
        let server = self.server;
        let sslmode = server.grafana_sslmode();
        vec![
            server.part("GRAFANA_POSTGRES_ADDRESS", &server.address),
            server.part("GRAFANA_POSTGRES_DATABASE", &server.database),
            Line::set("GRAFANA_POSTGRES_USER", GRAFANA_ROLE),
            Line::set(GRAFANA_PASSWORD, &self.passwords[GRAFANA_ROLE]),
            Line::or_default("GRAFANA_POSTGRES_SSLMODE", None, sslmode),
        ]
    }

    fn bridges(&self) -> Vec<(&'static str, Vec<Line>)> {
        let mut services = Vec::new();
        for bridge in &BRIDGES {
            let lines = |own: Option<Line>| {
                let mut lines = vec![
                    self.login(BRIDGE_URL, &bridge.role()),
                    self.addresses.bind("BRIDGE_BIND", bridge.port),
                ];
                lines.extend(own);
                lines
            };
            match bridge.name {
                "kubernetes" => services.extend(["kubernetes", "sandbox"].map(|runner| {
                    let secret = Line::set("SANDBOX_SECRET", &self.secrets.sandbox);
                    (runner, lines(Some(secret)))
                })),
                "rabbitmq" => {
                    let url = given(&self.addresses.rabbitmq_url);
                    let url = url.map(|url| Line::set("RABBITMQ_URL", url));
                    services.push((bridge.name, lines(url)));
                }
                "notify" | "telegram" => {
                    services.push((bridge.name, lines(Some(self.public_url()))))
                }
                name => services.push((name, lines(None))),
            }
        }
        services
    }
}
