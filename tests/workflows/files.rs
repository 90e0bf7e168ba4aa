//! Workflow files and variables as users write them.

use anyhow::Result;
use serde_json::{Value, json};

use super::World;
use crate::support::cli::{Folder, in_clone};

const WORKFLOW: &str = r#"name: fees
defaults: &defaults
  max_retries: 7
variables_schema:
  type: object
  properties:
    ticket: {type: string}
templates:
  - <<: *defaults
    key: a
    title_template: Gebühr
  - <<: *defaults
    key: b
    depends_on: [a]
    title_template: "{{ tasks.a.result.files | join(', ') }} {{ tasks.a.result.x | default('none') }}"
    description_template: "{{ '{%' }} if x %}{{ '{{' }}"
    payload_template:
      first: "{{ tasks.a.result.files[0] }}"
      ticket: "{{ variables.ticket }}"
"#;

#[tokio::test]
async fn a_file_from_windows_with_merges_and_expressions_runs() -> Result<()> {
    let (world, folder) = (World::create().await?, Folder::new()?);
    let workflow = |arguments: &[&str]| in_clone(&world.db, &[&["workflow"], arguments].concat());
    let text = format!("\u{feff}{}", WORKFLOW.replace('\n', "\r\n"));
    let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    workflow(&["apply", &folder.write("fees.yaml", utf16)?])?.ok();
    let statement = folder.write("if.yaml", WORKFLOW.replace("{{ '{%' }}", "{%"))?;
    let refused = workflow(&["apply", &statement])?.refused("{% if x %}");
    assert!(refused.stderr.contains("line 16"), "{}", refused.stderr);

    let started = workflow(&["run", "fees", "--var", "ticket=4711"])?
        .ok()
        .stdout;
    world.finish("Gebühr", json!({"files": ["x", "y"]})).await?;
    let task: (String, String, Value, i32) = sqlx::query_as(
        "select title::text, description::text, payload::jsonb, max_retries from devart.tasks
         where status = 'TODO'",
    )
    .fetch_one(&world.db.owner)
    .await?;
    let payload = json!({"first": "x", "ticket": "4711"});
    assert_eq!(
        task,
        (
            "x, y none".to_owned(),
            "{% if x %}{{".to_owned(),
            payload,
            7
        )
    );

    let run = &started.trim()[started.trim().len() - 8..];
    workflow(&["status", run])?.ok();
    workflow(&["cancel", run])?.ok();
    workflow(&["fork", run, "--from", "b", "--var", "ticket=1.10"])?.ok();
    let schedule = [
        "schedule",
        "add",
        "s",
        "--workflow",
        "fees",
        "--cron",
        "0 9 * * SAT-SUN",
        "--var",
        "ticket=7",
    ];
    in_clone(&world.db, &schedule)?.ok();
    Ok(())
}

#[tokio::test]
async fn apply_refuses_a_wrong_expression_with_its_line() -> Result<()> {
    let (world, folder) = (World::create().await?, Folder::new()?);
    for (right, wrong, cause) in [
        ("join", "jion", "there is no filter jion"),
        (
            "tasks.a.result.x",
            "tasks.c.result.x",
            "tasks.c, which it does not depend on",
        ),
    ] {
        let file = folder.write("fees.yaml", WORKFLOW.replace(right, wrong))?;
        in_clone(&world.db, &["workflow", "apply", &file])?
            .refused("line 15")
            .refused(cause);
    }
    Ok(())
}
