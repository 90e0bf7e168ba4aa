//! Boards: counts, a thing done to many tasks, a task done once more, its waterfall.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{charge, each, one};
use crate::support::api::Api;
use crate::support::budget::service;
use crate::support::queue::{claim, complete, create, create_many, fail, make_due, status};
use crate::support::{Database, run_sql};

#[tokio::test]
async fn task_counts_follow_status_and_filters() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    create_many(&db.owner, 1_200).await?;
    create(&db.owner, json!({"title": "urgent", "priority": "HIGH"})).await?;
    let viewer = api.client(db.person("viewer").await?);
    for (filter, tasks, is_more) in [
        ("", 1_201, false),
        ("?priority=HIGH", 1, false),
        ("?priority=MEDIUM", 1_000, true),
        ("?flagged=true", 0, false),
    ] {
        let path = format!("/api/tasks/counts{filter}");
        let counts = viewer.get(&path).await?.expect(200);
        assert_eq!(each(&counts["items"], "status").len(), 10, "{filter}");
        let todo = one(&counts["items"], "status", "TODO");
        let expected = json!({"status": "TODO", "tasks": tasks, "is_more": is_more});
        assert_eq!(*todo, expected, "{filter}");
    }
    Ok(())
}

#[tokio::test]
async fn bulk_action_continues_after_one_task_fails() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let supervisor = api.client(db.person("supervisor").await?);
    let open = create(&db.owner, json!({"title": "open"})).await?;
    let ended = create(&db.owner, json!({"title": "ended"})).await?;
    let cancel = "select devart.cancel_task($1)";
    sqlx::query(cancel).bind(ended).execute(&db.owner).await?;
    let missing = Uuid::now_v7();
    let bulk = async |action: &str, ids: &[Uuid]| -> Result<Value> {
        let body = json!({"action": action, "task_ids": ids, "reason": "why"});
        let answer = supervisor.post("/api/tasks/bulk", body).await?;
        Ok(answer.expect(200)["items"].clone())
    };
    let outcomes = bulk("cancel", &[open, ended, missing, open]).await?;
    assert_eq!(each(&outcomes, "task_id").len(), 3);
    let of = |outcomes: &Value, id: Uuid| one(outcomes, "task_id", &id.to_string()).clone();
    assert_eq!(of(&outcomes, open)["status"], "CANCELLED");
    assert_eq!(of(&outcomes, open)["problem"], Value::Null);
    for (id, words) in [
        (ended, "cannot be cancelled"),
        (missing, "No task has the id"),
    ] {
        let outcome = of(&outcomes, id);
        let problem = outcome["problem"].as_str().context("a problem")?;
        assert!(problem.contains(words), "{problem}");
    }
    let outcomes = bulk("retry", &[open, ended]).await?;
    assert_eq!(each(&outcomes, "status"), ["TODO", "TODO"]);
    let outcomes = bulk("delete", &[open]).await?;
    assert_eq!(of(&outcomes, open)["status"], Value::Null);
    let ids: Vec<Uuid> = (0..201).map(|_| Uuid::now_v7()).collect();
    for ids in [&ids[..], &[]] {
        let body = json!({"action": "cancel", "task_ids": ids});
        let refused = supervisor.post("/api/tasks/bulk", body).await?;
        assert_eq!(refused.problem(422), "invalid_argument");
        assert_eq!(refused.body["field"], "task_ids");
    }
    Ok(())
}

#[tokio::test]
async fn replayed_task_stays_untrusted_and_needs_approval() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let supervisor = api.client(db.person("supervisor").await?);
    let old: Uuid = sqlx::query_scalar(
        "insert into devart.tasks (
             title, payload, priority, needs_approval, status, trust, repository)
         values ('review', '{\"a\": 1}', 'HIGH', true, 'AWAITING_APPROVAL', 'external', 'o/r')
         returning id",
    )
    .fetch_one(&db.owner)
    .await?;
    let path = format!("/api/tasks/{old}/replay");
    for (body, payload) in [
        (json!({}), json!({"a": 1})),
        (json!({"payload": {"a": 2}}), json!({"a": 2})),
    ] {
        let new = supervisor.post(&path, body).await?.expect(201);
        assert_ne!(new["id"], json!(old));
        let expected = json!({
            "title": "review", "payload": payload, "priority": "HIGH", "replay_of": old,
            "status": "AWAITING_APPROVAL", "waits_for": "people", "trust": "external",
            "repository": "o/r", "attempt": 0,
        });
        for (member, value) in expected.as_object().context("members")? {
            assert_eq!(new[member], *value, "{member}");
        }
    }
    let missing = format!("/api/tasks/{}/replay", Uuid::now_v7());
    let refused = supervisor.post(&missing, json!({})).await?;
    assert_eq!(refused.problem(404), "not_found");
    Ok(())
}

#[tokio::test]
async fn a_timeline_has_each_attempt_with_its_money() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let paid = service(&db.owner, "paid", "10").await?;
    let id = create(&db.owner, json!({"title": "twice"})).await?;
    for dollars in ["0.5", "0.25"] {
        let attempt = claim(&db.owner, agent.id).await?.context("the task")?;
        charge(&db, &agent, paid, dollars, &attempt).await?;
        match dollars {
            "0.5" => {
                let child = json!({"title": "child", "parent_task_id": id});
                let child = create(&db.owner, child).await?;
                let below = json!({"title": "below", "parent_task_id": child});
                let below = create(&db.owner, below).await?;
                sqlx::query("select devart.charge_service($1, 1, $2)")
                    .bind(paid)
                    .bind(below)
                    .execute(&db.owner)
                    .await?;
                run_sql(
                    &mut db.session().await?,
                    "update devart.tasks set required_capabilities = '{other}' where title <> 'twice'"
                        .to_owned(),
                )
                .await?;
                fail(&db.owner, &attempt, true).await?;
                make_due(&db.owner, id).await?;
                db.maintain().await?;
            }
            _ => {
                complete(&db.owner, &attempt).await?;
            }
        }
    }
    assert_eq!(status(&db.owner, id).await?, "DONE");
    for client in [api.client(db.person("viewer").await?), api.agent(&agent)] {
        let path = format!("/api/tasks/{id}/timeline");
        let timeline = client.get(&path).await?.expect(200);
        let phases = &timeline["phases"];
        let expected = [
            "TODO",
            "IN_PROGRESS",
            "SCHEDULED",
            "TODO",
            "IN_PROGRESS",
            "DONE",
        ];
        assert_eq!(each(phases, "status"), expected);
        let spent = each(phases, "spent_usd");
        assert_eq!(
            (spent[1].as_f64(), spent[4].as_f64()),
            (Some(0.5), Some(0.25))
        );
        for (phase, next) in (0_usize..5).zip(1_usize..) {
            assert_eq!(phases[phase]["until"], phases[next]["since"], "{phase}");
        }
        assert_eq!(phases[5]["until"], Value::Null);
        assert_eq!(timeline["has_earlier"], false);
    }
    let viewer = api.client(db.person("viewer").await?);
    let timeline = viewer.get(&format!("/api/tasks/{id}/timeline")).await?;
    let children = &timeline.expect(200)["children"];
    assert_eq!(each(children, "title"), ["child"]);
    assert_eq!(children[0]["spent_usd"].as_f64(), Some(1.0));
    let listed = viewer.get(&format!("/api/tasks/{id}/children")).await?;
    assert_eq!(each(&listed.expect(200)["items"], "title"), ["child"]);
    let missing = format!("/api/tasks/{}/timeline", Uuid::now_v7());
    assert_eq!(viewer.get(&missing).await?.problem(404), "not_found");
    Ok(())
}

#[tokio::test]
async fn task_shows_the_state_of_its_notifications() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let before = create(&db.owner, json!({"title": "before anybody was to be told"})).await?;
    let topics = json!(["rabbitmq.task", "telegram.alert"]);
    db.set("outbox_topics", topics).await?;
    let invited = create(&db.owner, json!({"title": "invited"})).await?;
    let asked = create(&db.owner, json!({"title": "asked", "needs_approval": true})).await?;
    let viewer = api.client(db.person("viewer").await?);
    let told = async |id: Uuid| {
        let path = format!("/api/tasks/{id}/messages");
        let list = viewer.get(&path).await?.expect(200);
        let items = list["items"].as_array().into_iter().flatten();
        let words = items.map(|it| format!("{} {} {}", it["bridge"], it["kind"], it["state"]));
        anyhow::Ok(words.collect::<Vec<_>>().join("; ").replace('"', ""))
    };
    assert_eq!(told(before).await?, "");
    assert_eq!(told(invited).await?, "rabbitmq invite waiting");
    let question = "telegram approval_requested";
    assert_eq!(told(asked).await?, format!("{question} waiting"));

    let owner = &db.owner;
    sqlx::query("update devart_private.outbox set buried_at = now()")
        .execute(owner)
        .await?;
    assert_eq!(told(invited).await?, "rabbitmq invite given_up");
    assert_eq!(told(asked).await?, format!("{question} given_up"));
    // As bridges do with what they have delivered.
    sqlx::query("delete from devart_private.outbox")
        .execute(owner)
        .await?;
    assert_eq!(told(invited).await?, "rabbitmq invite sent");
    assert_eq!(told(asked).await?, format!("{question} sent"));
    Ok(())
}
