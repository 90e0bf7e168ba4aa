//! Which mock server a bridge uses until its external system is configured.

use devart_mocks::{StandIn, github, openai, telegram};

use crate::bridges::Bridge;

/// The bridge's mock, if it has one.
pub fn of(bridge: &Bridge) -> Option<&'static StandIn> {
    match bridge.name {
        "telegram" => Some(&telegram::STAND_IN),
        "openai" => Some(&openai::STAND_IN),
        "github" => Some(&github::STAND_IN),
        _ => None,
    }
}

/// The mock that the bridge uses with these settings.
pub fn in_use(bridge: &Bridge, is_set: impl Fn(&str) -> bool) -> Option<&'static StandIn> {
    of(bridge).filter(|it| {
        let is_configured = is_set(it.instead_of) || bridge.suffices.is_some_and(&is_set);
        !is_configured && it.asked_for_by.is_none_or(&is_set)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bridges::BRIDGES;

    #[test]
    fn bridge_parts_ports_and_settings_are_unique() {
        let stand_ins = || BRIDGES.iter().filter_map(of);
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
    fn topics_and_mocks_match_their_bridge() {
        for bridge in &BRIDGES {
            let of_bridge = format!("{}.", bridge.name);
            for topic in bridge.topics {
                assert!(topic.starts_with(&of_bridge), "{topic}");
            }
            if let Some(stand_in) = of(bridge) {
                assert_eq!(stand_in.part, format!("{}-stand-in", bridge.name));
                assert!(bridge.settings().any(|it| it == stand_in.instead_of));
                // Who can do without the system has none unless asked.
                let is_needed = bridge.needs.contains(&stand_in.instead_of);
                assert_eq!(is_needed, stand_in.asked_for_by.is_none());
            }
        }
    }

    #[test]
    fn sandboxes_run_locally_unless_a_cluster_is_configured() {
        let sandboxes = BRIDGES.iter().find(|it| it.name == "kubernetes");
        let sandboxes = sandboxes.expect("its line");
        assert!(sandboxes.missing(|_| false).is_empty());
        assert_eq!(sandboxes.program(|_| false), "devart-sandbox");
        let has_cluster = |name: &str| name == "KUBERNETES_CONFIG";
        assert_eq!(sandboxes.program(has_cluster), "devart-kubernetes");
        assert_eq!(BRIDGES[0].program(|_| false), "devart-rabbitmq");
    }

    #[test]
    fn missing_bridge_settings_are_named() {
        let telegram = &BRIDGES[1];
        let has_token = |name: &str| name == "TELEGRAM_BOT_TOKEN";
        assert_eq!(telegram.missing(has_token), ["TELEGRAM_CHAT_ID"]);
        assert!(in_use(telegram, has_token).is_none());
        assert!(in_use(telegram, |_| false).is_some());
    }

    #[test]
    fn openai_is_mocked_on_request_without_a_key() {
        let openai = BRIDGES.iter().find(|it| it.name == "openai");
        let openai = openai.expect("its line");
        let runs = |settings: &[&str]| in_use(openai, |name| settings.contains(&name)).is_some();
        assert!(!runs(&[]) && runs(&["OPENAI_STAND_IN"]));
        for chosen in ["OPENAI_API_KEY", "OPENAI_BASE_URL"] {
            assert!(!runs(&["OPENAI_STAND_IN", chosen]), "{chosen}");
        }
    }

    #[test]
    fn token_can_replace_a_github_app() {
        let github = BRIDGES.iter().find(|it| it.name == "github");
        let github = github.expect("its line");
        let has_token = |name: &str| name == "GITHUB_BRIDGE_TOKEN";
        assert!(github.missing(has_token).is_empty());
        assert!(in_use(github, has_token).is_none());
        let has_number = |name: &str| name == "GITHUB_APP_ID";
        assert_eq!(github.missing(has_number), ["GITHUB_APP_PRIVATE_KEY"]);
    }
}
