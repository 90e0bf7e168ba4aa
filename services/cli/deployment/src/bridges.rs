//! The table of an installation's bridges.
//!
//! All code that lists bridges reads this table: the supervisor, ports, secrets, health checks,
//! `devart up`, `doctor`, `logs` and the mocks. A new bridge needs a crate with a program
//! `devart-<name>`, a login and topics in `sql/`, and an entry here. A bridge reports its health at
//! `/readyz` (`devart_kit::endpoint`).

use std::collections::BTreeSet;

use crate::sandboxes;

/// The API's settings with the addresses of the bridges that serve the git proxy.
pub const GITHUB_URL: &str = "API_GITHUB_BRIDGE_URL";
/// See [`GITHUB_URL`].
pub const GIT_URL: &str = "API_GIT_BRIDGE_URL";

/// All bridges, in the order in which they start.
pub static BRIDGES: [Bridge; 7] = [
    Bridge {
        name: "rabbitmq",
        part: "rabbitmq-bridge",
        outside: "RabbitMQ",
        port: 8090,
        topics: &["rabbitmq.task"],
        needs: &[],
        suffices: None,
        takes: &[],
        at_home: None,
    },
    Bridge {
        name: "telegram",
        part: "telegram",
        outside: "Telegram",
        port: 8091,
        topics: &["telegram.alert"],
        needs: &["TELEGRAM_BOT_TOKEN", "TELEGRAM_CHAT_ID"],
        suffices: None,
        takes: &[
            "TELEGRAM_API_URL",
            "TELEGRAM_PROXY_URL",
            "TELEGRAM_UPDATES",
            "TELEGRAM_WEBHOOK_URL",
        ],
        at_home: None,
    },
    Bridge {
        name: "openai",
        part: "openai",
        outside: "OpenAI",
        port: 8094,
        topics: &["openai.embedding"],
        // Without a key, it computes embeddings locally.
        needs: &[],
        suffices: Some("OPENAI_BASE_URL"),
        takes: &[
            "OPENAI_API_KEY",
            "OPENAI_BASE_URL",
            "OPENAI_EMBEDDING_DIMENSIONS",
            "OPENAI_EMBEDDING_MODEL",
            "OPENAI_PROXY_URL",
            "OPENAI_SERVICE",
            "OPENAI_STAND_IN",
            "OPENAI_USD_PER_MILLION_TOKENS",
        ],
        at_home: None,
    },
    Bridge {
        name: "kubernetes",
        part: sandboxes::PART,
        outside: "sandboxes",
        port: 8098,
        topics: &[],
        needs: &[],
        suffices: None,
        takes: &[
            "KUBERNETES_CONFIG",
            "KUBERNETES_CONTEXT",
            "KUBERNETES_LONGEST_LIFE_SECONDS",
            "KUBERNETES_NAMESPACE",
            "KUBERNETES_PROBE_IMAGE",
            "KUBERNETES_STORAGE_CLASS",
            "KUBERNETES_USER_NAMESPACES",
            "SANDBOX_IMAGES",
        ],
        at_home: Some(AtHome {
            program: "devart-sandbox",
            unless: Some("KUBERNETES_CONFIG"),
        }),
    },
    Bridge {
        name: "github",
        part: "github",
        outside: "GitHub",
        port: 8096,
        topics: &[
            "github.diff",
            "github.check",
            "github.comment",
            "github.review",
            "github.redelivery",
            "github.permission",
            "github.turn",
            "github.checkout",
            "github.inspect",
            "github.publish",
            "github.pull",
            "github.repositories",
        ],
        needs: &["GITHUB_APP_ID", "GITHUB_APP_PRIVATE_KEY"],
        suffices: Some("GITHUB_BRIDGE_TOKEN"),
        takes: &[
            "GITHUB_API_URL",
            "GITHUB_BRIDGE_TOKEN",
            "GITHUB_DELIVERIES_INTERVAL_MS",
            "GITHUB_NEW_PULL_INTERVAL_MS",
            "GITHUB_POLLING_INTERVAL_MS",
            "GITHUB_PROXY_URL",
            "GITHUB_PULLS_INTERVAL_MS",
            "GITHUB_REPOSITORIES_INTERVAL_MS",
            "GITHUB_TIMEOUT_MS",
        ],
        at_home: None,
    },
    Bridge {
        name: "notify",
        part: "notify",
        outside: "webhooks, Slack and traces",
        port: 8102,
        // Its topics are enabled only when they have a receiver.
        topics: &[],
        needs: &[],
        suffices: None,
        takes: &[
            "OTEL_EXPORTER_OTLP_ENDPOINT",
            "OTEL_EXPORTER_OTLP_HEADERS",
            "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT",
            "OTEL_EXPORTER_OTLP_TRACES_HEADERS",
            "OTEL_INSTRUMENTATION_GENAI_CAPTURE_MESSAGE_CONTENT",
            "OTEL_RESOURCE_ATTRIBUTES",
            "OTEL_SERVICE_NAME",
            "SLACK_API_URL",
            "SLACK_APP_TOKEN",
            "SLACK_BOT_TOKEN",
            "WEBHOOK_ALLOWED_NETWORKS",
            "WEBHOOK_TRUST_PROXY",
        ],
        at_home: None,
    },
    Bridge {
        name: "git",
        part: "git",
        outside: "folders and git remotes",
        port: 8103,
        topics: &[
            "git.check",
            "git.checkout",
            "git.inspect",
            "git.publish",
            "git.pull",
        ],
        // It refuses every repository until a folder or a host is listed.
        needs: &[],
        suffices: None,
        takes: &[
            "GIT_BRIDGE_FOLDERS",
            "GIT_BRIDGE_HOSTS",
            "GIT_BRIDGE_INTERVAL_MS",
            "GIT_BRIDGE_TIMEOUT_MS",
        ],
        at_home: None,
    },
];

/// An entry of the table.
pub struct Bridge {
    /// Its name in topics, roles and settings: `telegram.alert`, `devart_bridge_telegram`,
    /// `TELEGRAM_...`. Settings with this prefix are passed to no other process.
    pub name: &'static str,
    /// Its name in the list of an installation's parts, and the name of its log.
    pub part: &'static str,
    /// The display name of the external system.
    pub outside: &'static str,
    /// The port for health checks and metrics. If it is taken, the next free one is used.
    pub port: u16,
    /// The outbox topics that it delivers. `devart up` enables them.
    pub topics: &'static [&'static str],
    /// Required settings. The user provides them, and they are stored like secrets.
    pub needs: &'static [&'static str],
    /// A setting that replaces all of `needs`.
    pub suffices: Option<&'static str>,
    /// Optional settings, which are stored in the same way.
    pub takes: &'static [&'static str],
    /// The local replacement that runs unless the external system is configured.
    pub at_home: Option<AtHome>,
}

/// An alternative program for a bridge, which needs no external system.
pub struct AtHome {
    /// The program.
    pub program: &'static str,
    /// The setting that selects the external system. `None` if there is no program for one.
    pub unless: Option<&'static str>,
}

impl Bridge {
    /// The program to run with these settings.
    pub fn program(&self, is_set: impl Fn(&str) -> bool) -> String {
        let at_home = self.at_home.as_ref();
        match at_home.filter(|it| !it.unless.is_some_and(is_set)) {
            Some(at_home) => at_home.program.to_owned(),
            None => format!("devart-{}", self.name),
        }
    }

    /// All programs that the bridge may run.
    pub fn programs(&self) -> BTreeSet<String> {
        [false, true].map(|is_set| self.program(|_| is_set)).into()
    }

    /// The role that it logs in as.
    pub fn role(&self) -> String {
        format!("devart_bridge_{}", self.name)
    }

    /// The prefix of its settings.
    pub fn prefix(&self) -> String {
        format!("{}_", self.name.to_uppercase())
    }

    /// The setting with the connection string of its role.
    pub fn database_url(&self) -> String {
        format!("{}BRIDGE_DATABASE_URL", self.prefix())
    }

    /// The setting with the address of its health endpoint.
    pub fn bind(&self) -> String {
        format!("{}BRIDGE_BIND", self.prefix())
    }

    /// All of its user settings, required and optional.
    pub fn settings(&self) -> impl Iterator<Item = &'static str> {
        self.needs.iter().chain(self.takes).copied()
    }

    /// Whether a setting belongs to this bridge.
    pub fn owns(&self, setting: &str) -> bool {
        setting.starts_with(&self.prefix()) || self.settings().any(|it| it == setting)
    }

    /// The required settings that are not set.
    pub fn missing(&self, is_set: impl Fn(&str) -> bool) -> Vec<&'static str> {
        if self.suffices.is_some_and(&is_set) {
            return Vec::new();
        }
        let needs = self.needs.iter().copied();
        needs.filter(|setting| !is_set(setting)).collect()
    }
}
