//! Tool calls that the customer confirms.

use anyhow::Result;
use serde_json::{Value, json};

use super::reader::Reader;
use super::transcripts::{begin, finish};
use super::world::{World, column, refused, text};
use crate::support::wait::eventually;

fn refund(usd: u32, wait: u32) -> Value {
    json!({
        "tool": "refund", "arguments": json!({"usd": usd}).to_string(), "occurrence": 1,
        "approval": true, "approver": "customer", "wait": wait,
    })
}

fn decision(id: &Value) -> String {
    format!("/api/approvals/{}/decision", text(id))
}

#[tokio::test]
async fn a_customer_confirms_or_declines_the_exact_call() -> Result<()> {
    let world = World::start().await?;
    world.db.set("approval_quorum", json!(2)).await?;
    let admin = world.api.client(world.db.person("admin").await?);
    let task = world.running().await?;
    let browser = task.browser(&world.app).await?;
    let mut reader = Reader::open(&browser, &task, "").await?;
    assert_eq!(
        task.ok("/tool-calls", refund(5, 0)).await?["verdict"],
        "waiting"
    );
    let question = reader.event("question").await?;
    assert_eq!(question["arguments"], json!({"usd": 5}));
    let id = &question["id"];
    let inbox = admin.get("/api/inbox").await?.expect(200);
    assert_eq!(column(&inbox, "kind"), json!(["question"]));
    assert_eq!(world.value("select count(*) from devart.alerts").await?, 0);
    refused(
        admin
            .post(&decision(id), json!({"decision": "approve"}))
            .await?,
        409,
        "for the customer",
    );
    refused(
        task.answer(&browser, id, json!("yes")).await?,
        422,
        "true or false",
    );
    task.answer(&browser, id, json!(true)).await?.expect(204);
    refused(
        task.answer(&browser, id, json!(false)).await?,
        409,
        "already",
    );

    let task = world.claim().await?;
    let permit = task.ok("/tool-calls", refund(5, 0)).await?;
    assert_eq!(permit["verdict"], "run");
    let cancel = format!("/api/tasks/{}/cancel", text(&question["task_id"]));
    refused(browser.post(&cancel, json!({})).await?, 409, "interrupted");
    let call = format!("/tool-calls/{}", text(&permit["call_id"]));
    task.post(&format!("{call}/finish"), json!({}))
        .await?
        .expect(204);
    let record = admin.get(&format!("/api{call}")).await?.expect(200);
    assert_eq!(record["decided_by"], "customer");
    world.agent.get(&format!("/api{call}")).await?.expect(200);

    let task = task.again().await?;
    assert_eq!(
        task.ok("/tool-calls", refund(5, 0)).await?["verdict"],
        "replay"
    );
    assert_eq!(
        task.ok("/tool-calls", refund(500, 600)).await?["verdict"],
        "pending"
    );
    let id = &reader.event("question").await?["id"];
    task.answer(&world.app, id, json!(false)).await?.expect(204);
    let permit = task.ok("/tool-calls", refund(500, 600)).await?;
    assert_eq!(permit["verdict"], "rejected");
    assert!(text(&permit["error"]).ends_with("The customer declined."));
    Ok(())
}

#[tokio::test]
async fn customer_confirmation_does_not_replace_user_approval() -> Result<()> {
    let world = World::start().await?;
    let admin = world.api.client(world.db.person("admin").await?);
    let mut for_users = refund(5, 0);
    for_users["approver"] = Value::Null;
    for (trust, later) in [("internal", for_users), ("external", refund(5, 0))] {
        world
            .sql(&format!(
                "insert into devart.tasks (title, trust) values ('t', '{trust}')"
            ))
            .await?;
        let task = world.claim().await?;
        let browser = task.browser(&world.app).await?;
        let id = &task.ok("/tool-calls", refund(5, 0)).await?["approval_id"];
        task.answer(&browser, id, json!(true)).await?.expect(204);

        let permit = world
            .claim()
            .await?
            .ok("/tool-calls", later.clone())
            .await?;
        assert_eq!(permit["verdict"], "waiting", "{trust}");
        let id = &permit["approval_id"];
        assert!(task.question(&browser).await?.is_null());
        refused(
            task.answer(&browser, id, json!(true)).await?,
            409,
            "not waiting",
        );
        admin
            .post(&decision(id), json!({"decision": "approve"}))
            .await?
            .expect(200);
        let permit = world.claim().await?.ok("/tool-calls", later).await?;
        assert_eq!(permit["verdict"], "run", "{trust}");
    }
    Ok(())
}

#[tokio::test]
async fn a_user_decides_when_a_deploy_changes_a_call_that_ran_for_the_customer() -> Result<()> {
    let world = World::start().await?;
    for is_confirmed in [true, false] {
        let call = |usd| {
            let mut call = refund(usd, 600);
            if !is_confirmed {
                (call["approval"], call["approver"]) = (json!(false), Value::Null);
                call["effect"] = json!("once");
            }
            call
        };
        let task = world.running().await?;
        if is_confirmed {
            let id = &task.ok("/tool-calls", call(5)).await?["approval_id"];
            task.answer(&world.app, id, json!(true)).await?.expect(204);
        }
        let id = text(&task.ok("/tool-calls", call(5)).await?["call_id"]);
        task.post(&format!("/tool-calls/{id}/finish"), json!({}))
            .await?
            .expect(204);
        let mut task = task.again().await?;
        if !is_confirmed {
            task.ok(
                "/questions",
                json!({"step": "reworded", "text": "How much?"}),
            )
            .await?;
            let id = &task.question(&world.app).await?["id"];
            task.answer(&world.app, id, json!("6")).await?.expect(204);
            task = world.claim().await?;
        }
        // The call first waits for parallel replays, and the client repeats it meanwhile.
        eventually("a user is asked", async || {
            let permit = task.ok("/tool-calls", call(6)).await.ok()?;
            assert_eq!(permit["verdict"], "pending");
            permit["approval_id"].as_str().map(drop)
        })
        .await;
        assert!(task.question(&world.app).await?.is_null());
    }
    let guarded = "select count(*) from devart.approvals where detail ? 'repeats'";
    assert_eq!(world.value(guarded).await?, 2);
    Ok(())
}

#[tokio::test]
async fn custom_confirmation_text_keeps_the_warning() -> Result<()> {
    let world = World::start().await?;
    let worded = |usd: u32, question: &str| {
        let mut call = refund(usd, 0);
        call["question"] = json!(question);
        call
    };
    let task = begin(&world, "Refund", json!({})).await?;
    let mut for_nobody = worded(5, "Sure?");
    for_nobody["approver"].take();
    refused(task.post("/tool-calls", for_nobody).await?, 422, "approver");
    task.ok("/tool-calls", worded(5, "Refund\n$5?")).await?;
    let question = task.question(&world.app).await?;
    assert_eq!(question["text"], "Refund $5?");
    assert_eq!(question["arguments"], json!({"usd": 5}));
    let answered = task.answer(&world.app, &question["id"], json!(true));
    answered.await?.expect(204);
    let task = world.claim().await?;
    // A deploy may reword the question.
    let permit = task.ok("/tool-calls", worded(5, "Pay $5 back?")).await?;
    finish(&task, &permit).await?;
    task.complete("done").await?;

    let again = begin(&world, "Refund", json!({"replaces": task.id})).await?;
    again.ok("/tool-calls", worded(6, &"é".repeat(600))).await?;
    let warning = "An earlier message already led to such an action. You confirmed: Refund $5?";
    let expected = format!("{}...\n{warning}", "é".repeat(297));
    assert_eq!(again.question(&world.app).await?["text"], expected);
    Ok(())
}
