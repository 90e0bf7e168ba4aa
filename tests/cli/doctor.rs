//! `devart doctor` names what was set up under earlier defaults.

use anyhow::Result;

use crate::support::Database;
use crate::support::cli::{Folder, command, run};
use crate::support::gateway::add_model;

const WORKFLOW: &str = r#"select devart.create_workflow('{"name": "lint", "templates": [{"key": "k",
    "assign": {"repository": "a/b", "prompt": "p", "goal": "! grep -q a b"}}]}')"#;
/// What a database can hold after an upgrade.
const EARLIER: &str = r#"set session_replication_role = replica;
    update devart.task_templates set assign = assign || '{"goal": "! npm ls left-pad"}';
    insert into devart_private.unpriced_units select id, 'holograms' from devart.models;
    insert into devart.gateway_keys (name, user_id, prefix, store_prompts)
    select 'laptop', user_id, 'dv_abcdefgh', false from devart.user_roles;
    reset session_replication_role"#;

#[tokio::test]
async fn a_key_a_price_and_a_goal_that_are_now_refused_are_named() -> Result<()> {
    let (db, home) = (Database::create().await?, Folder::new()?);
    let doctor = || {
        let mut doctor = command(&db.url(), &["doctor"])?;
        doctor.current_dir(home.path("")).env_remove("DEVART_ROOT");
        run(doctor.env("DEVART_ENV_DIR", home.path("etc"))).map(|it| it.stdout)
    };
    db.person("viewer").await?;
    add_model(&db.owner, "smart", serde_json::json!({})).await?;
    sqlx::raw_sql(WORKFLOW).execute(&db.owner).await?;
    let calm = doctor()?;
    assert!(
        calm.contains("migrations") && !calm.contains("defaults"),
        "{calm}"
    );

    sqlx::raw_sql(EARLIER).execute(&db.owner).await?;
    let printed = doctor()?;
    for part in [
        "devart budget set members 50/month --project default",
        "the unit holograms of smart has no price",
        "the workflow lint: ",
    ] {
        assert!(printed.contains(part), "no {part:?} in {printed}");
    }
    Ok(())
}
