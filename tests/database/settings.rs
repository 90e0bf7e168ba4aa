//! Settings as people see and change them. (Who reads them: kept_settings.rs, setting_defaults.rs.)

use std::process::Command;

use anyhow::Result;
use serde_json::{Value, json};

use crate::support::api::Api;
use crate::support::{Database, program, refusal};

#[tokio::test]
async fn each_setting_has_a_unit_range_description_and_valid_default() -> Result<()> {
    let db = Database::create().await?;
    let wrong: Vec<String> = sqlx::query_scalar(
        "select key || ': ' || problem from devart.settings() s cross join lateral (values
             (devart_private.misfit(s.schema, s.default_value) ->> 'problem'),
             (case when s.schema ->> 'type' in ('number', 'integer') and s.unit is null
                  then 'its schema says no \"unit\"' end),
             (case when s.schema ->> 'type' in ('number', 'integer')
                       and not s.schema ?& '{minimum,maximum}'
                  then 'its schema says no minimum and maximum' end),
             (case when s.description !~ '[.]$' then 'its description is no sentence' end)
         ) w (problem)
         where problem is not null",
    )
    .fetch_all(&db.owner)
    .await?;
    assert!(wrong.is_empty(), "{wrong:#?}");
    Ok(())
}

#[tokio::test]
async fn invalid_value_is_reported_with_its_path() -> Result<()> {
    let db = Database::create().await?;
    for (key, value, told) in [
        ("max_rescues", json!(0), "value must be at least 1"),
        ("max_rescues", json!(1.5), "value must be a whole number"),
        ("sign_up_open", json!("yes"), "value must be true or false"),
        ("new_user_role", json!("admin"), "value must be one of "),
        (
            "new_user_domains",
            json!(["example.org", "no domain"]),
            "value.1 must match the pattern ",
        ),
        (
            "outbox_topics",
            json!(["a.b", 7]),
            "value.1 must be a string",
        ),
    ] {
        let refused = refusal(db.set(key, value).await);
        assert!(refused.starts_with(told), "{refused}");
    }
    Ok(())
}

#[tokio::test]
async fn a_setting_is_changed_and_given_its_default_back_over_http() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = api.client(db.person("admin").await?);
    let path = "/api/settings/lease_seconds";
    let refused = admin.put(path, json!({"value": 1})).await?.expect(422);
    assert_eq!(refused["field"], "value");
    let changed = admin.put(path, json!({"value": 120})).await?.expect(200);
    let told = |setting: &Value| {
        let member = |name: &str| setting[name].clone();
        (member("value"), member("default_value"), member("unit"))
    };
    assert_eq!(told(&changed), (json!(120), json!(60), json!("seconds")));
    assert!(changed["updated_by"].is_string());
    let reset = admin.delete(path).await?.expect(200);
    assert_eq!(told(&reset), (json!(60), json!(60), json!("seconds")));
    assert!(reset["updated_by"].is_null());
    admin.delete("/api/settings/no_such").await?.problem(404);
    let changes: i64 = sqlx::query_scalar(
        "select count(*) from devart.audit_log
         where table_name = 'system_settings' and row_id = 'lease_seconds' and actor ^@ 'user:'",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(changes, 2);
    Ok(())
}

#[tokio::test]
async fn a_setting_whose_row_was_deleted_is_still_shown() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    sqlx::query("delete from devart.system_settings where key = 'max_rescues'")
        .execute(&db.owner)
        .await?;
    let viewer = api.client(db.person("viewer").await?);
    let shown = viewer.get("/api/settings/max_rescues").await?.expect(200);
    assert_eq!(shown["value"], 10);
    let all = viewer.get("/api/settings?limit=200").await?.expect(200);
    let keys: Vec<&str> = all["items"]
        .as_array()
        .expect("items")
        .iter()
        .filter_map(|it| it["key"].as_str())
        .collect();
    assert!(
        keys.contains(&"max_rescues") && keys.is_sorted(),
        "{keys:?}"
    );
    Ok(())
}

#[tokio::test]
async fn new_default_applies_unless_overridden() -> Result<()> {
    let db = Database::create().await?;
    let mut admin = db.session_as(db.person("admin").await?).await?;
    sqlx::query("select devart.set_setting('max_rescues', '10')")
        .execute(&mut admin)
        .await?;
    // As the next version's file does.
    sqlx::query(
        "update devart_private.setting_defaults set value = '7'
         where key in ('max_rescues', 'approval_quorum')",
    )
    .execute(&db.owner)
    .await?;
    let values: Vec<Value> = sqlx::query_scalar(
        "select value from devart.system_settings
         where key in ('max_rescues', 'approval_quorum') order by key",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(values, [json!(7), json!(10)]);
    Ok(())
}

#[tokio::test]
async fn the_command_lists_changes_and_resets() -> Result<()> {
    let db = Database::create().await?;
    for (arguments, succeeds, expected) in [
        ("", true, "lease_seconds = 60 seconds\n"),
        ("set lease_seconds -1", false, "value must be at least "),
        (
            "set lease_seconds 90",
            true,
            "lease_seconds = 90 seconds, default 60",
        ),
        (
            "set new_user_role supervisor",
            true,
            "new_user_role = \"supervisor\"",
        ),
        ("get lease_seconds", true, "\"maximum\":86400"),
        ("reset lease_seconds", true, "lease_seconds = 60 seconds"),
        ("get no_such", false, "there is no such setting"),
    ] {
        let output = Command::new(program::path("devart")?)
            .arg("settings")
            .args(arguments.split_whitespace())
            .envs(db.clone_variables()?)
            .output()?;
        let said = String::from_utf8([output.stdout, output.stderr].concat())?;
        assert_eq!(output.status.success(), succeeds, "{arguments}: {said}");
        assert!(said.contains(expected), "{arguments}: {said}");
    }
    Ok(())
}
