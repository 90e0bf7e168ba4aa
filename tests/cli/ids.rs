//! Short ids and names in the API and on the command line.

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::budget::service;
use crate::support::cli::in_clone;
use crate::support::queue::{create, status};

fn short(id: Uuid) -> String {
    id.to_string()[28..].to_owned()
}

#[tokio::test]
async fn the_api_finds_a_task_by_its_short_id_before_and_after_its_title_is_indexed() -> Result<()>
{
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let viewer = api.client(db.person("viewer").await?);
    let agent = api.agent(&db.agent(&[]).await?);
    let id = create(&db.owner, json!({"title": "one"})).await?;
    create(&db.owner, json!({"title": "another"})).await?;
    let lookup = format!("/api/ids/{}", short(id));
    for _ in 0..2 {
        for q in [short(id), short(id).to_uppercase(), id.to_string()] {
            let page = viewer.get(&format!("/api/tasks?q={q}")).await?.expect(200);
            assert_eq!(
                (&page["items"][0]["id"], page["items"].get(1)),
                (&json!(id), None)
            );
            let done = viewer.get(&format!("/api/tasks?q={q}&status=DONE")).await?;
            assert_eq!(done.expect(200)["items"], json!([]));
        }
        let found = viewer.get(&lookup).await?.expect(200);
        assert_eq!(found["items"], json!([{"kind": "task", "id": id}]));
        let index = "
            insert into devart_private.task_titles (task_id, title)
            select id, title from devart.tasks on conflict do nothing;
            update devart_private.task_title_progress
            set indexed_to = (select id from devart.tasks order by id desc limit 1) where true";
        sqlx::raw_sql(index).execute(&db.owner).await?;
    }
    agent.get(&lookup).await?.problem(403);
    viewer.get("/api/ids/xyz").await?.problem(422);
    Ok(())
}

#[tokio::test]
async fn commands_take_short_ids_and_names() -> Result<()> {
    let db = Database::create().await?;
    let task = create(&db.owner, json!({"title": "t", "needs_approval": true})).await?;
    let approval = sqlx::query_scalar("select id from devart.approvals").fetch_one(&db.owner);
    let approval = short(approval.await?);
    in_clone(&db, &["approve", &short(task)])?.refused("no approval matches");
    assert!(
        in_clone(&db, &["inbox", &approval])?
            .ok()
            .stdout
            .contains(&approval)
    );
    in_clone(&db, &["approve", &approval])?.ok();
    assert_eq!(status(&db.owner, task).await?, "TODO");
    assert!(
        in_clone(&db, &["why", &short(task)])?
            .ok()
            .stdout
            .starts_with("TODO")
    );
    in_clone(&db, &["costs", &short(task)])?.ok();

    let model = service(&db.owner, "gpt-4o", "10").await?;
    let paused = in_clone(&db, &["pause", "service", "gpt-4o"])?.ok();
    assert!(paused.stdout.contains(&model.to_string()), "{paused:?}");
    let resumed = in_clone(&db, &["resume", "service", &short(model)])?.ok();
    assert_eq!(resumed.stdout, "Resumed.\n");
    in_clone(&db, &["pause", "service", "gpt-5"])?.refused("no service matches gpt-5");

    let twin = format!("00000000-0000-7000-8000-0000{}", short(model));
    sqlx::query("insert into devart.service_registry (id, name) values ($1::text::uuid, 'twin')")
        .bind(&twin)
        .execute(&db.owner)
        .await?;
    in_clone(&db, &["pause", "service", &short(model)])?.refused(&twin);
    Ok(())
}

#[tokio::test]
async fn a_disabled_services_name_leads_to_its_fallback() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = api.agent(&db.agent(&[]).await?);
    let large = json!(service(&db.owner, "large", "10").await?);
    let small = json!(service(&db.owner, "small", "10").await?);
    let disable = "update devart.service_registry s
        set status = 'DISABLED', substitute_service_id = f.id
        from devart.service_registry f where s.name = 'large' and f.name = 'small'";
    // With a second project, agents read shared services through a function.
    let share = "update devart.service_registry set shared = true;
        select devart.create_project('other')";
    for change in [disable, share] {
        sqlx::raw_sql(change).execute(&db.owner).await?;
        let seen = agent.get("/api/services/large").await?.expect(200);
        assert_eq!(seen["id"], large);
        for named in [&large, &json!("large")] {
            let hold = json!({"service_id": named, "estimate_usd": 1});
            let held = agent.post("/api/tasks/dispatch", hold).await?.expect(200);
            assert_eq!(held["service_id"], small, "{named}");
        }
    }
    agent.get("/api/services/unknown").await?.expect(404);
    Ok(())
}

#[tokio::test]
async fn the_api_takes_a_services_name_in_place_of_its_id() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = api.client(db.person("admin").await?);
    let agent = api.agent(&db.agent(&[]).await?);
    let (name, path) = ("openai/gpt 4o", "/api/services/openai%2Fgpt%204o");
    let model = json!(service(&db.owner, name, "10").await?);
    let small = json!(service(&db.owner, "small", "10").await?);
    assert_eq!(admin.get(path).await?.expect(200)["id"], model);
    let changed = admin
        .put(path, json!({"substitute_service_id": "small"}))
        .await?;
    assert_eq!(changed.expect(200)["substitute_service_id"], small);
    admin.get(&format!("{path}/prices")).await?.expect(200);
    for action in ["pause", "resume"] {
        admin
            .post(&format!("{path}/{action}"), json!({}))
            .await?
            .expect(200);
    }
    let charge = agent
        .post(&format!("{path}/charges"), json!({"amount_usd": 1}))
        .await?;
    assert_eq!(charge.expect(200)["charged_service_id"], model);
    let hold = json!({"service_id": name, "estimate_usd": 1});
    assert_eq!(
        agent.post("/api/tasks/dispatch", hold).await?.expect(200)["service_id"],
        model
    );
    let task = admin
        .post("/api/tasks", json!({"title": "t", "service_id": name}))
        .await?;
    assert_eq!(task.expect(201)["service_id"], model);
    let charges = admin
        .get("/api/charges?service_id=openai%2Fgpt%204o")
        .await?
        .expect(200);
    assert_eq!(charges["items"][0]["service_id"], model);
    let charges = admin
        .get("/api/charges?service_id=small")
        .await?
        .expect(200);
    assert_eq!(charges["items"], json!([]));

    let add = "select devart.add_model('claude-sonnet-4-5')";
    sqlx::query(add).execute(&db.owner).await?;
    admin
        .get("/api/model-calls?service_id=claude-sonnet-4-5")
        .await?
        .expect(200);
    admin
        .delete("/api/models/claude-sonnet-4-5")
        .await?
        .expect(204);

    admin.get("/api/services/nothing").await?.problem(404);
    let refused = admin
        .post("/api/tasks", json!({"title": "t", "service_id": "nothing"}))
        .await?;
    assert_eq!(refused.expect(422)["field"], "service_id");
    Ok(())
}

#[tokio::test]
async fn registering_a_name_again_says_how_to_get_a_new_key() -> Result<()> {
    let db = Database::create().await?;
    in_clone(&db, &["agent", "register", "twice"])?.ok();
    in_clone(&db, &["agent", "register", "twice"])?.refused("create a new key");
    Ok(())
}
