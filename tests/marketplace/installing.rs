//! What is installed, and what becomes of it when its version is yanked.

use anyhow::Result;
use serde_json::{Value, json};

use super::{agent, install, publish, set_status, workflow};
use crate::support::queue::claim;
use crate::support::{Database, refusal, sqlstate};

/// A marketplace with these versions of one workflow; its task is called as the version is.
async fn with_versions(versions: &[&str]) -> Result<Database> {
    let db = Database::create().await?;
    for version in versions {
        let item = ("acme/flow", *version, "WORKFLOW");
        publish(&db.owner, item, workflow(version)).await?;
    }
    Ok(db)
}

/// Starts the newest active version of the workflow here, and gives the title of its task.
async fn run(db: &Database) -> Result<String> {
    sqlx::query(
        "select devart.trigger_workflow(id) from devart.workflows
         where name = 'acme/flow' and is_active order by version desc limit 1",
    )
    .execute(&db.owner)
    .await?;
    let agent = db.agent(&[]).await?;
    let task = claim(&db.owner, agent.id).await?;
    Ok(task.expect("a task").title)
}

#[tokio::test]
async fn workflow_installs_once_under_the_items_name() -> Result<()> {
    let db = with_versions(&["1.0.0"]).await?;
    let mut people = db.session_as(db.person("supervisor").await?).await?;
    let first = install(&mut people, "acme/flow", None).await?;
    assert_eq!(run(&db).await?, "1.0.0");
    let again = install(&mut people, "acme/flow", Some("1.0.0")).await?;
    assert_eq!(again, first);
    Ok(())
}

#[tokio::test]
async fn a_version_that_was_published_without_when_unmet_keeps_its_meaning() -> Result<()> {
    let db = with_versions(&["1.0.0"]).await?;
    let manifest = json!({"name": "flow", "templates": [
        {"key": "publish", "title_template": "Publish", "condition": "false"},
        {"key": "announce", "title_template": "Announce", "depends_on": ["publish"]},
    ]});
    let item = ("acme/flow", "2.0.0", "WORKFLOW");
    let refused = refusal(publish(&db.owner, item, manifest.clone()).await);
    assert!(refused.contains("when_unmet must be given"), "{refused}");
    let stored = sqlx::query("update devart.marketplace_items set manifest = $1").bind(manifest);
    stored.execute(&db.owner).await?;
    install(&db.owner, "acme/flow", None).await?;
    assert_eq!(run(&db).await?, "Announce");
    Ok(())
}

#[tokio::test]
async fn without_a_version_the_newest_release_is_installed() -> Result<()> {
    let db = with_versions(&["1.9.0", "1.10.0", "2.0.0-beta.1", "1.2.0"]).await?;
    let installed = async || -> Result<Value> {
        Ok(install(&db.owner, "acme/flow", None).await?["version"].clone())
    };
    assert_eq!(installed().await?, "1.10.0");
    set_status(&db, "1.10.0", "deprecated").await?;
    assert_eq!(installed().await?, "1.9.0");
    set_status(&db, "1.10.0", "active").await?;
    assert_eq!(installed().await?, "1.10.0");
    for version in ["1.10.0", "1.9.0", "1.2.0"] {
        set_status(&db, version, "deprecated").await?;
    }
    assert_eq!(installed().await?, "1.10.0");
    for version in ["1.10.0", "1.9.0", "1.2.0"] {
        set_status(&db, version, "yanked").await?;
    }
    assert_eq!(installed().await?, "2.0.0-beta.1");
    Ok(())
}

#[tokio::test]
async fn a_yanked_version_installs_nowhere_and_keeps_running() -> Result<()> {
    let db = with_versions(&["1.0.0"]).await?;
    install(&db.owner, "acme/flow", None).await?;
    set_status(&db, "1.0.0", "yanked").await?;
    assert_eq!(run(&db).await?, "1.0.0");
    let named = install(&db.owner, "acme/flow", Some("1.0.0")).await;
    assert_eq!(sqlstate(&named), "55000");
    assert_eq!(refusal(named), "version was yanked: why");
    assert_eq!(
        sqlstate(&install(&db.owner, "acme/flow", None).await),
        "P0002"
    );
    let listed: i64 = sqlx::query_scalar("select count(*) from devart.search_marketplace()")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(listed, 0);
    Ok(())
}

#[tokio::test]
async fn install_racing_with_a_yank_is_refused() -> Result<()> {
    let db = with_versions(&["1.0.0"]).await?;
    let mut yank = db.owner.begin().await?;
    sqlx::query("select devart.set_item_status('acme/flow', '1.0.0', 'yanked')")
        .execute(&mut *yank)
        .await?;
    let pool = db.owner.clone();
    let installing = tokio::spawn(async move { install(&pool, "acme/flow", Some("1.0.0")).await });
    db.until_one_waits("who installs waits for who yanks").await;
    yank.commit().await?;
    assert_eq!(sqlstate(&installing.await?), "55000");
    Ok(())
}

#[tokio::test]
async fn an_older_version_can_be_installed_after_a_newer_one() -> Result<()> {
    let db = with_versions(&["1.0.0", "2.0.0"]).await?;
    install(&db.owner, "acme/flow", None).await?;
    install(&db.owner, "acme/flow", Some("1.0.0")).await?;
    assert_eq!(run(&db).await?, "1.0.0");
    Ok(())
}

#[tokio::test]
async fn agent_is_registered_with_its_capabilities_and_configuration() -> Result<()> {
    let db = Database::create().await?;
    let schema = json!({
        "required": ["model"],
        "properties": {"model": {"type": "string"}, "depth": {"type": "integer", "default": 3}},
    });
    let manifest = agent(json!({"configuration_schema": schema}));
    publish(&db.owner, ("acme/reviewer", "1.0.0", "AGENT"), manifest).await?;
    let mut people = db.session_as(db.person("supervisor").await?).await?;
    let mut install = async |name: &str, configuration: Value| -> sqlx::Result<Value> {
        sqlx::query_scalar("select devart.install_item('acme/reviewer', null, $1, $2)")
            .bind(name)
            .bind(configuration)
            .fetch_one(&mut people)
            .await
    };
    for (configuration, told) in [
        (json!({}), "configuration must have the field"),
        // Without what was given, which may be a secret: Postgres logs this.
        (json!({"model": 7}), "configuration.model must be a string"),
        (
            json!({"model": "m", "deep": 1}),
            "configuration has an unknown field",
        ),
    ] {
        let refused = refusal(install("r", configuration).await);
        assert!(refused.starts_with(told), "{refused}");
    }
    let installed = install("r", json!({"model": "m"})).await?;
    assert_eq!(
        installed["configuration"],
        json!({"model": "m", "depth": 3})
    );
    assert!(
        installed["api_key"]
            .as_str()
            .is_some_and(|it| it.starts_with("dva_"))
    );
    assert_eq!(
        sqlstate(&install("r", json!({"model": "m"})).await),
        "23505"
    );
    let (capabilities, version): (Vec<String>, String) =
        sqlx::query_as("select capabilities, version from devart.agents where name = 'r'")
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(
        (capabilities, version),
        (vec!["review".to_owned()], "1.0.0".to_owned())
    );
    let logged: Vec<Value> = sqlx::query_scalar("select after from devart.audit_log")
        .fetch_all(&db.owner)
        .await?;
    assert!(!json!(logged).to_string().contains(r#""model":"m""#));
    Ok(())
}

#[tokio::test]
async fn installing_an_agent_requires_the_right_to_issue_keys() -> Result<()> {
    let db = with_versions(&["1.0.0"]).await?;
    publish(
        &db.owner,
        ("acme/reviewer", "1.0.0", "AGENT"),
        agent(json!({})),
    )
    .await?;
    let script = db.account("supervisor", &["tasks"]).await?;
    let mut script = db.session_as(script.caller()).await?;
    install(&mut script, "acme/flow", None).await?;
    let refused = install(&mut script, "acme/reviewer", None).await;
    assert_eq!(sqlstate(&refused), "42501");
    Ok(())
}
