//! `devart init`, and the commands that follow it outside a clone. Login passwords belong to the
//! whole cluster, so the test has its own.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use anyhow::Result;
use devart_common::database::connect;
use devart_common::env_file;
use devart_stack::cluster::ClusterOptions;
use devart_tests::cluster::Guarded;

use crate::support::cli::{Folder, run};
use crate::support::program;

const LOGINS: [(&str, &str); 11] = [
    ("api", "API_DATABASE_URL"),
    ("postgrest", "PGRST_DB_URI"),
    ("gateway", "GATEWAY_DATABASE_URL"),
    ("realtime", "REALTIME_DATABASE_URL"),
    ("rabbitmq", "BRIDGE_DATABASE_URL"),
    ("telegram", "BRIDGE_DATABASE_URL"),
    ("github", "BRIDGE_DATABASE_URL"),
    ("notify", "BRIDGE_DATABASE_URL"),
    ("openai", "BRIDGE_DATABASE_URL"),
    ("sandbox", "BRIDGE_DATABASE_URL"),
    ("kubernetes", "BRIDGE_DATABASE_URL"),
];

fn devart(folder: &Folder, url: &str, arguments: &[&str]) -> Result<Command> {
    let mut command = Command::new(program::path("devart")?);
    command
        .args(arguments)
        .current_dir(folder.path(""))
        .env_clear()
        .env("DATABASE_URL", url)
        .env("DEVART_ENV_DIR", folder.path("etc"));
    Ok(command)
}

fn stored(folder: &Folder, service: &str, name: &str) -> Result<String> {
    let path = folder.path(&format!("etc/{service}.env"));
    Ok(env_file::read(Path::new(&path))?[name].clone())
}

#[tokio::test]
async fn init_takes_an_empty_database_to_a_working_one_and_can_be_repeated() -> Result<()> {
    let cluster = Guarded::empty(ClusterOptions::for_tests())?;
    let (folder, url) = (Folder::new()?, cluster.url("devart"));
    let api_file = folder.path("etc/api.env");

    cluster.psql("devart", "create role plain login password 'plain'")?;
    let plain = cluster.url_as("plain", "plain", "devart");
    run(&mut devart(&folder, &plain, &["init"])?)?.refused("plain is not a superuser");
    run(devart(&folder, &url, &["init"])?.env("SUPABASE_JWT_SECRET", "short"))?
        .refused("SUPABASE_JWT_SECRET");
    run(&mut devart(&folder, &cluster.url("missing"), &["init"])?)?.refused("createdb");
    let unencoded = "postgres://me:a/b@127.0.0.1/devart";
    run(&mut devart(&folder, unencoded, &["init"])?)?.refused("percent-encode");
    cluster.psql(
        "devart",
        "create database ascii template template0 locale 'C'",
    )?;
    let ascii = cluster.url_as("plain", "plain", "ascii");
    run(&mut devart(&folder, &ascii, &["init"])?)?.refused("locale is C");
    assert!(!Path::new(&api_file).exists());
    let doctor = run(&mut devart(&folder, &url, &["doctor"])?)?.refused("failed");
    assert!(doctor.stdout.contains("devart init"), "{doctor:?}");

    let arguments = ["init", "--admin-email", "ada@example.org"];
    let first = run(devart(&folder, &url, &arguments)?
        .env("API_PUBLIC_URL", "https://devart.example.org")
        .env("DEVART_PASSWORD_GATEWAY", "it's @ $trange/p%ss"))?
    .ok();
    let password = stored(&folder, "admin", "ADMIN_PASSWORD")?;
    assert!(!first.stdout.contains(&password), "{first:?}");
    let mode = std::fs::metadata(&api_file)?.permissions().mode();
    assert_eq!(mode & 0o777, 0o600);

    assert!(!first.stderr.contains("locale"), "{first:?}");
    assert!(stored(&folder, "postgrest", "PGOPTIONS")?.contains("statement_timeout"));

    // A second machine without the files must not replace the passwords.
    let mut elsewhere = devart(&folder, &url, &["init"])?;
    run(elsewhere.env("DEVART_ENV_DIR", folder.path("none")))?.refused("already have passwords");
    assert!(!Path::new(&folder.path("none")).exists());

    let postgrest = std::fs::read_to_string(folder.path("etc/postgrest.env"))?;
    let secret = stored(&folder, "postgrest", "PGRST_JWT_SECRET")?;
    let postgrest = postgrest.replace(secret.as_str(), "'{\"keys\":[]}'");
    folder.write("etc/postgrest.env", postgrest)?;
    let edited = std::fs::read_to_string(&api_file)?
        .replace("127.0.0.1:8080", "127.0.0.1:9")
        .replace("/devart\n", "/devart?application_name=mine\n")
        + "# Mine.\nMAIL_FROM='devart <devart@example.org>'\n";
    std::fs::write(&api_file, &edited)?;
    let accounts = "select email, encrypted_password from auth.users";
    let admin = cluster.psql("devart", accounts)?;
    assert!(admin.starts_with("ada@example.org|$"), "{admin}");
    let second = run(devart(&folder, &url, &["init"])?.env("ADMIN_PASSWORD", "another one"))?.ok();
    assert!(!second.stdout.contains("wrote"), "{second:?}");
    assert_eq!(std::fs::read_to_string(&api_file)?, edited);
    assert_eq!(cluster.psql("devart", accounts)?, admin);

    // A new password goes into the edited URL.
    run(devart(&folder, &url, &["init"])?.env("DEVART_PASSWORD_AUTHENTICATOR", "new/password"))?
        .ok();
    let rotated = stored(&folder, "api", "API_DATABASE_URL")?;
    assert!(rotated.contains(":new%2Fpassword@"), "{rotated}");
    assert!(rotated.ends_with("?application_name=mine"), "{rotated}");

    // Without files, only the logins that the environment names get a new password.
    let mut without_files = devart(&folder, &url, &["init", "--no-env-files"])?;
    run(without_files.env("DEVART_PASSWORD_GRAFANA", "from-a-secret"))?.ok();
    connect(&cluster.url_as("devart_grafana", "from-a-secret", "devart")).await?;
    for (service, name) in LOGINS {
        connect(&stored(&folder, service, name)?).await?;
    }

    let token = run(&mut devart(&folder, &url, &["token", "--role", "viewer"])?)?.ok();
    let secret = stored(&folder, "api", "SUPABASE_JWT_SECRET")?;
    let key = jsonwebtoken::DecodingKey::from_secret(secret.as_bytes()).expect("a secret");
    let mut validation = jsonwebtoken::Validation::default();
    validation.set_audience(&["authenticated"]);
    jsonwebtoken::decode::<serde_json::Value>(token.stdout.trim(), &key, &validation)?;

    for command in ["status", "doctor"] {
        let mut command = devart(&folder, &url, &[command])?;
        let said = run(command.env("DEVART_ENV_DIR", folder.path("none")))?.ok();
        assert!(said.stdout.contains("current"), "{said:?}");
        assert!(said.stderr.contains("not checked"), "{said:?}");
    }
    Ok(())
}
