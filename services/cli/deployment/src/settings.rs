//! Which process of an installation is given which setting.
//!
//! A setting belongs to the API, to realtime, to the gateway, to bridges, to none of our services,
//! or else to all of them (`RUST_LOG`, `OUTBOX_CONCURRENCY`). What belongs to somebody reaches
//! nobody else, so that a process that is taken over gives away its own secrets only.

use std::collections::BTreeMap;

use crate::bridges::{BRIDGES, Bridge};
use crate::gateway;
use crate::realtime;

/// Settings by name.
pub type Settings = BTreeMap<String, String>;

/// What the names of the API's settings begin with.
const API: [&str; 7] = [
    "API_",
    "SUPABASE_",
    "GITHUB_WEBHOOK_SECRET",
    "SMTP_",
    "MAIL_",
    realtime::URL,
    gateway::URL,
];

/// The API's settings that say whose tokens count and which pages may call; realtime checks the same.
const CHECKING: [&str; 4] = [
    "SUPABASE_JWT_SECRET",
    JWKS_URL,
    "API_JWT_ISSUERS",
    "API_CORS_ORIGINS",
];

/// Where keys are published that check tokens.
const JWKS_URL: &str = "SUPABASE_JWKS_URL";

/// The logins of the owner, of Grafana and of people, and a token that people have for other ends.
/// Of ways past a pooler each service has its own, as its login.
const OF_NO_SERVICE: [&str; 5] = [
    "DATABASE_URL",
    DIRECT_URL,
    "ADMIN_",
    "GRAFANA_",
    "GITHUB_TOKEN",
];

/// What every service calls its way past a pooler.
const DIRECT_URL: &str = "DATABASE_DIRECT_URL";

/// What the API is given.
pub fn of_api(mut settings: Settings) -> Settings {
    settings.retain(|name, _| is_apis(name) || is_everybodys(name));
    rename(&mut settings, "API_DATABASE_DIRECT_URL", DIRECT_URL);
    settings
}

/// What realtime is given: its own settings, and what it checks tokens with. Those that the API signs
/// with a private key it checks as everybody does, with the published one.
pub fn of_realtime(mut settings: Settings) -> Settings {
    let signs_with_key = settings
        .get("API_JWT_ALGORITHM")
        .is_some_and(|it| it.eq_ignore_ascii_case("ES256"));
    if signs_with_key && let Some(api) = settings.get("API_URL") {
        let keys = format!("{api}/auth/v1/.well-known/jwks.json");
        settings.entry(JWKS_URL.to_owned()).or_insert(keys);
    }
    settings.retain(|name, _| {
        let is_own = name.starts_with(realtime::PREFIX) && !is_apis(name);
        is_own || CHECKING.contains(&name.as_str()) || is_everybodys(name)
    });
    // It is behind the API, which says where each client is.
    let behind_proxy = "REALTIME_TRUST_FORWARDED_FOR";
    settings.insert(behind_proxy.to_owned(), "true".to_owned());
    settings
}

/// What the gateway is given: its own settings, and the providers' keys.
pub fn of_gateway(mut settings: Settings) -> Settings {
    let public_url = public_url(&settings);
    settings.retain(|name, _| {
        gateway::owns(name) || gateway::SHARED.contains(&name.as_str()) || is_everybodys(name)
    });
    settings.extend(public_url);
    settings
}

/// The setting of services that link to the API.
fn public_url(settings: &Settings) -> Option<(String, String)> {
    let chosen = settings.get("API_PUBLIC_URL").filter(|it| !it.is_empty());
    let url = chosen.or(settings.get("API_URL"))?;
    Some(("API_PUBLIC_URL".to_owned(), url.clone()))
}

/// What a bridge is given: its own settings, its login and address under the names that all
/// bridges have.
pub fn of_bridge(bridge: &Bridge, mut settings: Settings) -> Settings {
    let is_own = |name: &str| bridge.owns(name) && !is_apis(name) && !is_of_no_service(name);
    let public_url = public_url(&settings);
    settings.retain(|name, _| is_own(name) || is_everybodys(name));
    if matches!(bridge.name, "notify" | "telegram") {
        settings.extend(public_url);
    }
    if bridge.name == "notify" {
        settings
            .entry("WEBHOOK_ALLOWED_NETWORKS".to_owned())
            .or_insert_with(|| "127.0.0.0/8,::1".to_owned());
    }
    let prefix = bridge.prefix();
    let url = format!("{prefix}URL");
    for (name, theirs) in [
        ("BRIDGE_DATABASE_URL", "BRIDGE_DATABASE_URL"),
        ("BRIDGE_DATABASE_DIRECT_URL", DIRECT_URL),
        ("BRIDGE_BIND", "BRIDGE_BIND"),
        // With a login that nobody else is given.
        ("BRIDGE_URL", url.as_str()),
        ("BRIDGE_SECRET", "SANDBOX_SECRET"),
    ] {
        rename(&mut settings, &format!("{prefix}{name}"), theirs);
    }
    settings
}

fn rename(settings: &mut Settings, from: &str, to: &str) {
    if let Some(value) = settings.remove(from) {
        settings.insert(to.to_owned(), value);
    }
}

fn is_apis(name: &str) -> bool {
    API.iter().any(|it| name.starts_with(it))
}

fn is_of_no_service(name: &str) -> bool {
    OF_NO_SERVICE.iter().any(|it| name.starts_with(it))
}

fn is_everybodys(name: &str) -> bool {
    let is_others =
        is_of_no_service(name) || name.starts_with(realtime::PREFIX) || gateway::owns(name);
    !is_others && !is_apis(name) && !BRIDGES.iter().any(|bridge| bridge.owns(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [&str; 20] = [
        "ADMIN_PASSWORD",
        "ANTHROPIC_API_KEY",
        "API_BROKER_SECRET",
        "API_DATABASE_URL",
        "DATABASE_URL",
        "GATEWAY_PROVIDER_X_KEY",
        "GITHUB_APP_ID",
        "GITHUB_TOKEN",
        "GITHUB_WEBHOOK_SECRET",
        "GRAFANA_POSTGRES_PASSWORD",
        "OUTBOX_CONCURRENCY",
        "RABBITMQ_BRIDGE_DATABASE_URL",
        "RABBITMQ_BRIDGE_URL",
        "RABBITMQ_URL",
        "REALTIME_DATABASE_URL",
        "REALTIME_URL",
        "SMTP_URL",
        "SUPABASE_JWT_SECRET",
        "TELEGRAM_BOT_TOKEN",
        "TELEGRAM_BRIDGE_DATABASE_URL",
    ];

    fn settings() -> Settings {
        let entry = |name: &str| (name.to_owned(), format!("value of {name}"));
        ALL.map(entry).into()
    }

    fn names(settings: &Settings) -> Vec<&str> {
        settings.keys().map(String::as_str).collect()
    }

    #[test]
    fn bridge_gets_only_its_own_settings() {
        let of = |name: &str| {
            let bridge = BRIDGES.iter().find(|it| it.name == name);
            of_bridge(bridge.expect("its line"), settings())
        };
        let [rabbitmq, telegram, github] = ["rabbitmq", "telegram", "github"].map(of);
        assert_eq!(
            names(&telegram),
            [
                "BRIDGE_DATABASE_URL",
                "OUTBOX_CONCURRENCY",
                "TELEGRAM_BOT_TOKEN"
            ]
        );
        assert_eq!(
            telegram["BRIDGE_DATABASE_URL"],
            "value of TELEGRAM_BRIDGE_DATABASE_URL"
        );
        assert_eq!(
            names(&rabbitmq),
            ["BRIDGE_DATABASE_URL", "OUTBOX_CONCURRENCY", "RABBITMQ_URL"]
        );
        assert_eq!(rabbitmq["RABBITMQ_URL"], "value of RABBITMQ_BRIDGE_URL");
        assert_eq!(names(&github), ["GITHUB_APP_ID", "OUTBOX_CONCURRENCY"]);
    }

    #[test]
    fn each_service_has_its_own_pooler_bypass() {
        let mut all = settings();
        for name in [
            "DATABASE_DIRECT_URL",
            "API_DATABASE_DIRECT_URL",
            "RABBITMQ_BRIDGE_DATABASE_DIRECT_URL",
        ] {
            all.insert(name.to_owned(), format!("value of {name}"));
        }
        let direct = |settings: Settings| settings.get(DIRECT_URL).cloned();
        assert_eq!(
            direct(of_api(all.clone())).as_deref(),
            Some("value of API_DATABASE_DIRECT_URL")
        );
        let [rabbitmq, telegram, ..] = BRIDGES.each_ref().map(|it| of_bridge(it, all.clone()));
        assert_eq!(
            direct(rabbitmq).as_deref(),
            Some("value of RABBITMQ_BRIDGE_DATABASE_DIRECT_URL")
        );
        assert_eq!(direct(telegram), None);
    }

    #[test]
    fn the_api_knows_no_settings_of_bridges_and_no_login_of_the_owner() {
        assert_eq!(
            names(&of_api(settings())),
            [
                "API_BROKER_SECRET",
                "API_DATABASE_URL",
                "GITHUB_WEBHOOK_SECRET",
                "OUTBOX_CONCURRENCY",
                "REALTIME_URL",
                "SMTP_URL",
                "SUPABASE_JWT_SECRET",
            ]
        );
    }

    #[test]
    fn the_gateway_has_the_providers_keys_and_no_secret_of_the_api() {
        assert_eq!(
            names(&of_gateway(settings())),
            [
                "ANTHROPIC_API_KEY",
                "GATEWAY_PROVIDER_X_KEY",
                "OUTBOX_CONCURRENCY",
            ]
        );
    }

    #[test]
    fn realtime_checks_tokens_and_cannot_sign_them_with_the_apis_key() {
        let mut all = settings();
        all.extend(
            [
                ("API_JWT_ALGORITHM", "es256"),
                ("API_JWT_SIGNING_KEY", "private"),
                ("API_URL", "http://a"),
            ]
            .map(|(name, value)| (name.to_owned(), value.to_owned())),
        );
        let realtime = of_realtime(all);
        assert_eq!(
            names(&realtime),
            [
                "OUTBOX_CONCURRENCY",
                "REALTIME_DATABASE_URL",
                "REALTIME_TRUST_FORWARDED_FOR",
                "SUPABASE_JWKS_URL",
                "SUPABASE_JWT_SECRET",
            ]
        );
        let keys = "http://a/auth/v1/.well-known/jwks.json";
        assert_eq!(realtime["SUPABASE_JWKS_URL"], keys);
    }
}
