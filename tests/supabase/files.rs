//! The files that a Supabase project takes: they name what exists, and run.

use std::fs::{File, read_to_string};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use devart_kit::mail::Template;
use serde_json::Value;

use crate::support::{Database, snapshot};

fn path(name: &str) -> PathBuf {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    root.join("supabase").join(name)
}

fn config() -> Result<Value> {
    toml::from_str(&read_to_string(path("config.toml"))?).context("config.toml")
}

/// Runs a file as people do.
fn psql(db: &Database, file: &str) -> Result<()> {
    let output = db
        .cluster()
        .program("psql")
        .args(["-X", "-q", "-v", "ON_ERROR_STOP=1", "-d", &db.url()])
        .stdin(File::open(path(file))?)
        .stdout(Stdio::null())
        .output()?;
    let error = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{file}: {error}");
    Ok(())
}

#[tokio::test]
async fn configured_schemas_and_hook_exist() -> Result<()> {
    let db = Database::create().await?;
    let config = config()?;
    let schemas = config["api"]["schemas"].as_array().context("schemas")?;
    // Supabase brings the others.
    let ours = schemas.iter().filter_map(Value::as_str);
    let ours: Vec<&str> = ours.filter(|it| it.contains("devart")).collect();
    assert_eq!(ours, ["devart"], "and nothing private");
    let hook = &config["auth"]["hook"]["custom_access_token"];
    assert_eq!(hook["enabled"], true);
    let uri = hook["uri"].as_str().context("the hook")?;
    let name = uri.strip_prefix("pg-functions://postgres/");
    let name = name.context("a function")?.replace('/', ".");
    let exists: bool = sqlx::query_scalar(
        "select to_regnamespace('devart') is not null
            and to_regprocedure(format('%s(jsonb)', $1::text)) is not null",
    )
    .bind(&name)
    .fetch_one(&db.owner)
    .await?;
    assert!(exists, "{name}");
    Ok(())
}

#[test]
fn access_requires_an_invitation_and_a_confirmed_address() -> Result<()> {
    let config = config()?;
    let auth = &config["auth"];
    assert_eq!(auth["enable_signup"], false);
    assert_eq!(auth["enable_anonymous_sign_ins"], false);
    assert_eq!(auth["email"]["enable_confirmations"], true);
    Ok(())
}

#[test]
fn supabase_emails_match_devarts_emails() -> Result<()> {
    /// Nobody has asked for it in a browser, so it names the console's page for it.
    const INVITED: &str = "{{ .SiteURL }}/login/link?token_hash={{ .TokenHash }}&type=invite";
    /// It must also work in another browser than the one that asked for it.
    const RESET: &str = "{{ .SiteURL }}/login/link?token_hash={{ .TokenHash }}&type=recovery";
    const ASKED: &str = "{{ .ConfirmationURL }}";
    let config = config()?;
    for (name, own, address, link) in [
        ("invite", Template::Invite, "{{ .Email }}", INVITED),
        ("confirmation", Template::SignUp, "{{ .Email }}", ASKED),
        ("recovery", Template::Recovery, "{{ .Email }}", RESET),
        (
            "email_change",
            Template::EmailChange,
            "{{ .NewEmail }}",
            ASKED,
        ),
    ] {
        let template = &config["auth"]["email"]["template"][name];
        let mail = own.write(address, link);
        assert_eq!(template["subject"], mail.subject);
        // Supabase has one duration for all links (otp_expiry).
        let html = mail.html.replace("within seven days", "within an hour");
        let html = html.replace("within a day", "within an hour");
        assert_eq!(template_text(template)?, html, "{name}");
    }
    let magic_link = template_text(&config["auth"]["email"]["template"]["magic_link"])?;
    assert!(magic_link.contains("href=\"{{ .ConfirmationURL }}\""));
    Ok(())
}

/// The file that a template names, from the root of the repository.
fn template_text(template: &Value) -> Result<String> {
    let file = template["content_path"].as_str().context("a path")?;
    let file = file.strip_prefix("./supabase/").context("below supabase")?;
    read_to_string(path(file)).with_context(|| file.to_owned())
}

#[tokio::test]
async fn the_schema_in_one_file_is_that_of_migrate_and_can_be_seeded_twice() -> Result<()> {
    let db = Database::empty().await?;
    psql(&db, "schema.sql")?;
    let migrated = Database::create().await?;
    assert_eq!(
        snapshot::catalog(&db.owner).await?,
        snapshot::catalog(&migrated.owner).await?
    );
    psql(&db, "seed.sql")?;
    let rows = snapshot::rows(&db.owner).await?;
    assert_eq!(rows["devart.tasks"].len(), 3);
    assert_eq!(rows["devart.service_prices"].len(), 2);
    psql(&db, "seed.sql")?;
    assert_eq!(snapshot::rows(&db.owner).await?, rows);
    Ok(())
}
