//! What no program of ours starts with. `api_start.rs` has what concerns the API alone.

use std::time::Duration;

use anyhow::{Context, Result};
use tokio::process::Command;

use crate::support::caller::JWT_SECRET;
use crate::support::program;
use crate::support::wait::ends_within;
use crate::support::{Database, run_sql};

type Settings = &'static [(&'static str, &'static str)];

const NOWHERE: &str = "127.0.0.1:0";
const NO_CLUSTER: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/cli/refused_starts/no_cluster.yaml"
);

/// Each of our programs, with the setting of its database, whose login it has there, and what it
/// cannot do without else.
const PROGRAMS: [(&str, &str, &str, Settings); 11] = [
    (
        "devart-gateway",
        "GATEWAY_DATABASE_URL",
        "gateway",
        &[("GATEWAY_BIND", NOWHERE)],
    ),
    (
        "devart-api",
        "API_DATABASE_URL",
        "authenticator",
        &[("API_BIND", NOWHERE), ("SUPABASE_JWT_SECRET", JWT_SECRET)],
    ),
    (
        "devart-realtime",
        "REALTIME_DATABASE_URL",
        "realtime",
        &[
            ("REALTIME_BIND", NOWHERE),
            ("SUPABASE_JWT_SECRET", JWT_SECRET),
        ],
    ),
    (
        "devart-rabbitmq",
        "BRIDGE_DATABASE_URL",
        "rabbitmq",
        &[("RABBITMQ_URL", "amqp://127.0.0.1:1")],
    ),
    ("devart-telegram", "BRIDGE_DATABASE_URL", "telegram", &[]),
    ("devart-github", "BRIDGE_DATABASE_URL", "github", &[]),
    ("devart-git", "BRIDGE_DATABASE_URL", "git", &[]),
    ("devart-notify", "BRIDGE_DATABASE_URL", "notify", &[]),
    ("devart-openai", "BRIDGE_DATABASE_URL", "openai", &[]),
    (
        "devart-sandbox",
        "BRIDGE_DATABASE_URL",
        "kubernetes",
        &[("SANDBOX_SECRET", "a secret between them")],
    ),
    (
        "devart-kubernetes",
        "BRIDGE_DATABASE_URL",
        "kubernetes",
        &[
            ("SANDBOX_SECRET", "a secret between them"),
            ("KUBERNETES_CONFIG", NO_CLUSTER),
        ],
    ),
];

fn url(db: &Database, login: &str) -> String {
    match login {
        "authenticator" => db.authenticator_url(),
        "gateway" => db.gateway_url(),
        "realtime" => db.realtime_url(),
        bridge => db.bridge_url(bridge),
    }
}

/// What a program says before it ends by itself.
async fn last_words(name: &str, settings: &[(&str, &str)]) -> Result<String> {
    let mut program = Command::new(program::path(name)?);
    program
        .env_clear()
        .env("BRIDGE_BIND", NOWHERE)
        .envs(settings.iter().copied())
        .kill_on_drop(true);
    let timeout = Duration::from_secs(60);
    let what = format!("{name} ends with {settings:?}");
    let output = ends_within(timeout, &what, program.output()).await;
    let output = output.with_context(|| format!("starting {name}"))?;
    assert_eq!(output.status.code(), Some(1), "{name} with {settings:?}");
    Ok(String::from_utf8(output.stderr)?)
}

#[tokio::test]
async fn older_schema_is_refused_with_advice() -> Result<()> {
    let db = Database::create().await?;
    let newest = "select max(name) from devart_private.migrations";
    let needed: String = sqlx::query_scalar(newest).fetch_one(&db.owner).await?;
    let forget = format!("delete from devart_private.migrations where name = '{needed}'");
    run_sql(&mut db.session().await?, forget).await?;
    let found: String = sqlx::query_scalar(newest).fetch_one(&db.owner).await?;
    for (name, database, login, others) in PROGRAMS {
        let url = url(&db, login);
        let said = last_words(name, &[others, &[(database, url.as_str())]].concat()).await?;
        for part in [&*needed, &*found, "devart migrate"] {
            assert!(said.contains(part), "{name}: {said}");
        }
    }
    // One that was never migrated says nothing of itself.
    let drop = "drop function devart_private.readiness cascade".to_owned();
    run_sql(&mut db.session().await?, drop).await?;
    let (name, database, login, others) = PROGRAMS[0];
    let url = url(&db, login);
    let said = last_words(name, &[others, &[(database, url.as_str())]].concat()).await?;
    assert!(said.contains("devart migrate"), "{said}");
    Ok(())
}

#[tokio::test]
async fn newer_schema_is_refused_with_advice() -> Result<()> {
    let db = Database::create().await?;
    let newest = "select max(name) from devart_private.migrations";
    let known: String = sqlx::query_scalar(newest).fetch_one(&db.owner).await?;
    let migrate = "insert into devart_private.migrations (name, sha256) values ('9999_x.sql', '')";
    run_sql(&mut db.session().await?, migrate.to_owned()).await?;
    for (name, database, login, others) in PROGRAMS {
        let url = url(&db, login);
        let said = last_words(name, &[others, &[(database, url.as_str())]].concat()).await?;
        for part in [&*known, "9999_x.sql", "Start the version that migrated it"] {
            assert!(said.contains(part), "{name}: {said}");
        }
    }
    Ok(())
}

/// A database that is away: no secret needs one to be judged.
const AWAY: &str = "postgres://nobody@127.0.0.1:1/nowhere";

/// Programs, with settings of which the first has a secret that anybody could guess.
const GUESSED: &[(&str, Settings)] = &[
    ("devart-api", &[("GITHUB_WEBHOOK_SECRET", "x")]),
    (
        "devart-api",
        &[("GITHUB_WEBHOOK_SECRET", "one that nobody guesses,old")],
    ),
    (
        "devart-api",
        &[("GITHUB_WEBHOOK_SECRET", "change-me-change-me-now")],
    ),
    ("devart-api", &[("API_BROKER_SECRET", "x")]),
    ("devart-api", &[("API_SANDBOX_SECRET", "x")]),
    (
        "devart-api",
        &[
            ("API_GITHUB_CLIENT_SECRET", "x"),
            ("API_GITHUB_CLIENT_ID", "an app"),
        ],
    ),
    (
        "devart-api",
        &[("SMTP_URL", "smtps://me:x@mail.example.org")],
    ),
    (
        "devart-api",
        &[(
            "API_DATABASE_URL",
            "postgres://authenticator:x@db.example.org",
        )],
    ),
    // What the URL leaves out is read from where every client of Postgres looks.
    (
        "devart-api",
        &[
            ("PGPASSWORD", "postgres"),
            (
                "API_DATABASE_URL",
                "postgres://authenticator@db.example.org",
            ),
        ],
    ),
    (
        "devart-openai",
        &[
            ("PGPASSWORD", "x"),
            ("PGHOST", "db.example.org"),
            ("BRIDGE_DATABASE_URL", "postgres://bridge@"),
        ],
    ),
    ("devart-realtime", &[("SUPABASE_JWT_SECRET", "x")]),
    (
        "devart-realtime",
        &[(
            "REALTIME_DATABASE_URL",
            "postgres://devart_realtime:x@db.example.org",
        )],
    ),
    (
        "devart-rabbitmq",
        &[("RABBITMQ_URL", "amqp://guest:guest@mq.example.org")],
    ),
    // Its client logs in as guest then, too.
    (
        "devart-rabbitmq",
        &[("RABBITMQ_URL", "amqp://mq.example.org")],
    ),
    (
        "devart-telegram",
        &[("TELEGRAM_BOT_TOKEN", "x"), ("TELEGRAM_CHAT_ID", "1")],
    ),
    (
        "devart-telegram",
        &[(
            "BRIDGE_DATABASE_URL",
            "postgres://bridge:bridge@db.example.org",
        )],
    ),
    (
        "devart-telegram",
        &[
            ("TELEGRAM_PROXY_URL", "http://me:x@proxy.example.org"),
            ("TELEGRAM_BOT_TOKEN", "123456:token-of-the-tests"),
            ("TELEGRAM_CHAT_ID", "1"),
        ],
    ),
    ("devart-github", &[("GITHUB_BRIDGE_TOKEN", "x")]),
    ("devart-openai", &[("OPENAI_API_KEY", "x")]),
    ("devart-sandbox", &[("SANDBOX_SECRET", "x")]),
    ("devart-kubernetes", &[("SANDBOX_SECRET", "x")]),
];

#[tokio::test]
async fn guessable_secret_is_refused_by_setting_name() -> Result<()> {
    for (name, guessed) in GUESSED {
        let usual = [
            ("API_BIND", NOWHERE),
            ("REALTIME_BIND", NOWHERE),
            ("SUPABASE_JWT_SECRET", JWT_SECRET),
            ("API_DATABASE_URL", AWAY),
            ("REALTIME_DATABASE_URL", AWAY),
            ("BRIDGE_DATABASE_URL", AWAY),
        ];
        let said = last_words(name, &[&usual[..], *guessed].concat()).await?;
        assert!(said.contains(guessed[0].0), "{name} {guessed:?}: {said}");
    }
    Ok(())
}
