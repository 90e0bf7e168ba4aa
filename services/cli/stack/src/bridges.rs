//! The bridges of an installation, one line for each.
//!
//! Whatever lists bridges reads this table: supervisor, ports, secrets, health, `devart up`,
//! `doctor`, `logs`, `stand-in`. So a new bridge is its crate, with a program `devart-<name>`, its
//! login and topics in `sql/`, and a line here. A bridge answers `/readyz`
//! (`devart_kit::endpoint`), which is its health.

use std::collections::BTreeSet;

use crate::sandboxes;
use devart_mocks::StandIn;

/// All of them, in the order in which they start.
pub static BRIDGES: [Bridge; 5] = [
    Bridge {
        name: "rabbitmq",
        part: "rabbitmq-bridge",
        outside: "RabbitMQ",
        port: 8090,
        topics: &["rabbitmq.task"],
        needs: &[],
        suffices: None,
        takes: &[],
        stand_in: None,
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
        stand_in: Some(devart_mocks::telegram::STAND_IN),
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
        stand_in: Some(devart_mocks::openai::STAND_IN),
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
        stand_in: None,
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
        stand_in: Some(devart_mocks::github::STAND_IN),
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
    /// What takes its messages as long as nobody has chosen the outside system.
    pub stand_in: Option<StandIn>,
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

    /// The stand-in that it speaks to with these settings, if it does.
    pub fn stand_in(&self, is_set: impl Fn(&str) -> bool) -> Option<&StandIn> {
        let stand_in = self.stand_in.as_ref();
        stand_in.filter(|it| {
            let is_chosen = is_set(it.instead_of) || self.suffices.is_some_and(&is_set);
            !is_chosen && it.asked_for_by.is_none_or(&is_set)
        })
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_ports_and_settings_belong_to_one_line_each() {
        let stand_ins = || BRIDGES.iter().filter_map(|it| it.stand_in.as_ref());
        let parts = BRIDGES.iter().map(|it| it.part);
        let mut parts: Vec<_> = parts.chain(stand_ins().map(|it| it.part)).collect();
        let ports = BRIDGES.iter().map(|it| it.port);
        let mut ports: Vec<_> = ports.chain(stand_ins().map(|it| it.port)).collect();
        let mut settings: Vec<_> = BRIDGES.iter().flat_map(Bridge::settings).collect();
        let counts = (parts.len(), ports.len(), settings.len());
        parts.sort_unstable();
        parts.dedup();
        ports.sort_unstable();
        ports.dedup();
        settings.sort_unstable();
        settings.dedup();
        assert_eq!((parts.len(), ports.len(), settings.len()), counts);
    }

    #[test]
    fn topics_and_stand_ins_fit_their_bridge() {
        for bridge in &BRIDGES {
            let of_bridge = format!("{}.", bridge.name);
            for topic in bridge.topics {
                assert!(topic.starts_with(&of_bridge), "{topic}");
            }
            if let Some(stand_in) = &bridge.stand_in {
                assert_eq!(stand_in.part, format!("{}-stand-in", bridge.name));
                assert!(bridge.settings().any(|it| it == stand_in.instead_of));
                // Who can do without the system has none unless asked.
                let is_needed = bridge.needs.contains(&stand_in.instead_of);
                assert_eq!(is_needed, stand_in.asked_for_by.is_none());
            }
        }
    }

    #[test]
    fn what_is_done_on_this_machine_needs_no_system_outside() {
        let sandboxes = BRIDGES.iter().find(|it| it.name == "kubernetes");
        let sandboxes = sandboxes.expect("its line");
        assert!(sandboxes.missing(|_| false).is_empty());
        assert_eq!(sandboxes.program(|_| false), "devart-sandbox");
        let has_cluster = |name: &str| name == "KUBERNETES_CONFIG";
        assert_eq!(sandboxes.program(has_cluster), "devart-kubernetes");
        assert_eq!(BRIDGES[0].program(|_| false), "devart-rabbitmq");
    }

    #[test]
    fn what_a_bridge_needs_and_does_not_have_is_named() {
        let telegram = &BRIDGES[1];
        let has_token = |name: &str| name == "TELEGRAM_BOT_TOKEN";
        assert_eq!(telegram.missing(has_token), ["TELEGRAM_CHAT_ID"]);
        assert!(telegram.stand_in(has_token).is_none());
        assert!(telegram.stand_in(|_| false).is_some());
    }

    #[test]
    fn without_a_key_something_stands_in_for_openai_when_it_is_asked_for() {
        let openai = BRIDGES.iter().find(|it| it.name == "openai");
        let openai = openai.expect("its line");
        let runs = |settings: &[&str]| openai.stand_in(|name| settings.contains(&name)).is_some();
        assert!(!runs(&[]) && runs(&["OPENAI_STAND_IN"]));
        for chosen in ["OPENAI_API_KEY", "OPENAI_BASE_URL"] {
            assert!(!runs(&["OPENAI_STAND_IN", chosen]), "{chosen}");
        }
    }

    #[test]
    fn a_token_does_instead_of_an_app() {
        let github = BRIDGES.iter().find(|it| it.name == "github");
        let github = github.expect("its line");
        let has_token = |name: &str| name == "GITHUB_BRIDGE_TOKEN";
        assert!(github.missing(has_token).is_empty());
        assert!(github.stand_in(has_token).is_none());
        let has_number = |name: &str| name == "GITHUB_APP_ID";
        assert_eq!(github.missing(has_number), ["GITHUB_APP_PRIVATE_KEY"]);
    }
}
