//! Links, channels, and the connection.

use super::*;
use crate::support::api::Api;
use crate::support::cli;

#[tokio::test]
async fn a_code_works_once_and_expires_and_the_bridge_reconnects() -> Result<()> {
    let db = Database::create().await?;
    let (mut slack, bridge) = connect(&db).await?;
    let user = db.person("viewer").await?;
    let code = link_command(&db, user).await?;
    assert!(slack.command("U1", &code).await?.starts_with("Linked"));
    slack.refresh_connection().await?;
    assert!(slack.command("U2", &code).await?.contains("invalid"));
    slack.drop_connection().await?;

    let other = link_command(&db, db.person("admin").await?).await?;
    assert!(
        slack
            .command("U1", &other)
            .await?
            .contains("already linked")
    );
    assert_eq!(slack.command("U1", "unlink").await?, "Unlinked.");
    sql(
        &db,
        "update devart_private.slack_link_codes set expires_at = now()",
    )
    .await?;
    assert!(slack.command("U1", &other).await?.contains("expired"));
    assert!(slack.command("U1", "").await?.contains("/devart link CODE"));
    let (status, log) = bridge.stop().await;
    assert!(status.success());
    assert!(!log.contains("of-the-mock"), "the log has a secret");
    Ok(())
}

#[tokio::test]
async fn a_projects_admin_sets_slack_up_with_the_cli() -> Result<()> {
    let db = Database::create().await?;
    let (mut slack, _bridge) = connect(&db).await?;
    let (api, folder) = (Api::start(&db).await?, Folder::new()?);
    let admin = Project::create(&db, "support")
        .await?
        .member(&db, "admin")
        .await?;
    let devart = |arguments: &[&str]| -> Result<cli::Ran> {
        let mut command = cli::without_database(&folder, &["slack"])?;
        command
            .env("DEVART_API_URL", &api.url)
            .env("DEVART_TOKEN", admin.token().expect("a token"));
        cli::run(command.args(arguments))
    };
    devart(&["connect", "#support"])?.refused("must be a channel ID");
    devart(&["connect", CHANNELS[1]])?.ok();
    let printed = devart(&["link"])?.ok().stdout;
    slack
        .command("U1", printed.split_once("/devart ").expect("a command").1)
        .await?;
    assert_eq!(
        devart(&["status"])?.ok().stdout,
        "Channel: C0SUPPORT00\nYour account: linked\n"
    );
    devart(&["unlink"])?.ok();
    devart(&["disconnect"])?.ok();
    assert_eq!(
        devart(&["status"])?.ok().stdout,
        "Channel: none\nYour account: not linked\n"
    );
    until(
        &db,
        "select channel = 'C0123456789' from devart.slack_status()",
    )
    .await;
    Ok(())
}

#[tokio::test]
async fn an_invalid_setting_of_slack_or_traces_is_named() -> Result<()> {
    let db = Database::create().await?;
    let slack = MockSlack::start().await?;
    for name in [
        "SLACK_BOT_TOKEN",
        "SLACK_APP_TOKEN",
        "OTEL_EXPORTER_OTLP_ENDPOINT",
        "OTEL_EXPORTER_OTLP_HEADERS",
        "OTEL_INSTRUMENTATION_GENAI_CAPTURE_MESSAGE_CONTENT",
    ] {
        let output = tokio::process::Command::new(crate::support::program::path("devart-notify")?)
            .env_clear()
            .env("BRIDGE_DATABASE_URL", db.bridge_url("notify"))
            .env("BRIDGE_BIND", "127.0.0.1:0")
            .env("SLACK_API_URL", &slack.url)
            .env("SLACK_BOT_TOKEN", BOT_TOKEN)
            .env("SLACK_APP_TOKEN", APP_TOKEN)
            .env("OTEL_EXPORTER_OTLP_ENDPOINT", &slack.url)
            .env(name, "nonsense")
            .output()
            .await?;
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && error.contains(name), "{error}");
    }
    Ok(())
}

#[tokio::test]
async fn a_bot_token_alone_leaves_slack_off_and_the_service_running() -> Result<()> {
    let (db, slack) = (Database::create().await?, MockSlack::start().await?);
    db.set("outbox_topics", json!(["notify.slack"])).await?;
    let variables = [
        ("SLACK_API_URL", slack.url.as_str()),
        ("SLACK_BOT_TOKEN", BOT_TOKEN),
    ];
    let bridge = notify::start(&db.bridge_url("notify"), &variables).await?;
    until(&db, "select not is_enabled from devart.slack_status()").await;
    let (status, log) = bridge.stop().await;
    assert!(status.success() && log.contains("SLACK_APP_TOKEN"), "{log}");
    Ok(())
}

#[tokio::test]
async fn only_an_admin_of_both_projects_lets_them_share_a_channel() -> Result<()> {
    let db = Database::create().await?;
    let set = "select devart.set_slack_channel('C0123456789')";
    sql(&db, set).await?;
    let project = Project::create(&db, "support").await?;
    let set = format!("set devart.project = 'support'; {set}");
    let mut of_one = db.session_as(project.member(&db, "admin").await?).await?;
    let refused = run_sql(&mut of_one, set.clone()).await;
    assert!(refused.is_err_and(|it| it.to_string().contains("Another project")));
    let mut of_both = db.session_as(db.person("admin").await?).await?;
    run_sql(&mut of_both, set).await?;
    Ok(())
}
