//! The bridges of an installation, one line for each.
//!
//! Whatever lists bridges reads this table: supervisor, ports, secrets, health, `devart up`,
//! `doctor`, `logs`, `stand-in`. So a new bridge is its crate, with a program `devart-<name>`, its
//! login and topics in `sql/`, and a line here. A bridge answers `/readyz`
//! (`devart_kit::endpoint`), which is its health.

use std::collections::BTreeSet;

use crate::sandboxes;

/// All of them, in the order in which they start.
pub static BRIDGES: [Bridge; 6] = [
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
        // Without a key it embeds by itself.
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
        ],
        needs: &["GITHUB_APP_ID", "GITHUB_APP_PRIVATE_KEY"],
        suffices: Some("GITHUB_BRIDGE_TOKEN"),
        takes: &[
            "GITHUB_API_URL",
            "GITHUB_BRIDGE_TOKEN",
            "GITHUB_DELIVERIES_INTERVAL_MS",
            "GITHUB_PROXY_URL",
            "GITHUB_TIMEOUT_MS",
        ],
        at_home: None,
    },
    Bridge {
        name: "notify",
        part: "notify",
        outside: "webhooks, Slack and traces",
        port: 8102,
        // Each is enabled only when it has a receiver.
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
];

/// A line of the table.
pub struct Bridge {
    /// Its name in topics, roles and settings: `telegram.alert`, `devart_bridge_telegram`,
    /// `TELEGRAM_...`. Settings with its name are its own: no other process is given them.
    pub name: &'static str,
    /// Its name among the parts of an installation, and its log's.
    pub part: &'static str,
    /// What people call the system outside.
    pub outside: &'static str,
    /// Where its health and metrics are, or the next free port above.
    pub port: u16,
    /// What it delivers; written from the first `devart up` on.
    pub topics: &'static [&'static str],
    /// Settings without which it cannot do its work. Chosen by people, then kept as secrets are.
    pub needs: &'static [&'static str],
    /// A setting that does instead of all those.
    pub suffices: Option<&'static str>,
    /// Settings that it can do without; kept in the same way.
    pub takes: &'static [&'static str],
    /// What does its work on this machine as long as nobody has chosen the outside system.
    pub at_home: Option<AtHome>,
}

/// Another program of a bridge, which needs no system outside.
pub struct AtHome {
    /// The program.
    pub program: &'static str,
    /// The setting that chooses the outside system; none where there is no program for one.
    pub unless: Option<&'static str>,
}

impl Bridge {
    /// Its program with these settings.
    pub fn program(&self, is_set: impl Fn(&str) -> bool) -> String {
        let at_home = self.at_home.as_ref();
        match at_home.filter(|it| !it.unless.is_some_and(is_set)) {
            Some(at_home) => at_home.program.to_owned(),
            None => format!("devart-{}", self.name),
        }
    }

    /// All programs that it can have.
    pub fn programs(&self) -> BTreeSet<String> {
        [false, true].map(|is_set| self.program(|_| is_set)).into()
    }

    /// The role that it logs in as.
    pub fn role(&self) -> String {
        format!("devart_bridge_{}", self.name)
    }

    /// What the names of its own settings begin with.
    pub fn prefix(&self) -> String {
        format!("{}_", self.name.to_uppercase())
    }

    /// The setting with the connection string of its role.
    pub fn database_url(&self) -> String {
        format!("{}BRIDGE_DATABASE_URL", self.prefix())
    }

    /// The setting with the address of its health.
    pub fn bind(&self) -> String {
        format!("{}BRIDGE_BIND", self.prefix())
    }

    /// What people may choose about it.
    pub fn settings(&self) -> impl Iterator<Item = &'static str> {
        self.needs.iter().chain(self.takes).copied()
    }

    /// Whether a setting is its own.
    pub fn owns(&self, setting: &str) -> bool {
        setting.starts_with(&self.prefix()) || self.settings().any(|it| it == setting)
    }

    /// What it needs and does not have.
    pub fn missing(&self, is_set: impl Fn(&str) -> bool) -> Vec<&'static str> {
        if self.suffices.is_some_and(&is_set) {
            return Vec::new();
        }
        let needs = self.needs.iter().copied();
        needs.filter(|setting| !is_set(setting)).collect()
    }
}
