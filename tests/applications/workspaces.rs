//! Stored workspaces, and the files that tool calls find.

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};

use super::world::{Attempt, World, refused, text};
use crate::support::http::{Answer, Http, send};

async fn upload(caller: &Http, task: &Attempt, name: &str, content: &str) -> Result<Answer> {
    let path = task.path(&format!("/workspaces/{name}/archives"));
    let request = caller.request(Method::POST, &path);
    send(
        request
            .header("x-lease-token", &task.lease)
            .body(content.to_owned()),
    )
    .await
}

/// Returns the archive's id.
async fn save(world: &World, task: &Attempt, name: &str, mut body: Value) -> Result<Value> {
    let id = upload(&world.agent, task, name, "x").await?.expect(201)["id"].take();
    body["id"] = id.clone();
    // The second request is a retry.
    for _ in 0..2 {
        task.ok(&format!("/workspaces/{name}/changes"), body.clone())
            .await?;
    }
    Ok(id)
}

async fn state(world: &World, task: &Attempt) -> Result<Value> {
    Ok(world.app.get(&task.path("/workspaces")).await?.expect(200)["items"][0].take())
}

/// Calls a tool while `a.py` has this hash, and returns the verdict.
async fn call(task: &Attempt, hash: &str, mut body: Value) -> Result<String> {
    body["tool"] = json!("push");
    body["arguments"] = json!("{}");
    body["occurrence"] = json!(body["occurrence"].as_i64().unwrap_or(1));
    body["files"]["digest"] = json!(hash);
    body["files"]["changed"] = json!({"a.py": hash, "b.py": "same"});
    let permit = task.ok("/tool-calls", body).await?;
    if permit["verdict"] == "run" {
        let finish = format!("/tool-calls/{}/finish", text(&permit["call_id"]));
        assert!(task.post(&finish, json!({"result": "1"})).await?.status < 300);
    }
    Ok(text(&permit["verdict"]))
}

/// Returns the request's summary.
async fn decide(world: &World, decision: &str) -> Result<String> {
    let mut user = world
        .db
        .session_as(world.db.person("supervisor").await?)
        .await?;
    let vote =
        "select summary, devart.decide_approval(id, $1, 'Decided.')::text from devart.approvals
                where status = 'PENDING'";
    Ok(sqlx::query_scalar(vote)
        .bind(decision)
        .fetch_one(&mut user)
        .await?)
}

#[tokio::test]
async fn the_state_is_what_the_latest_saving_attempt_applied() -> Result<()> {
    let world = World::start().await?;
    let task = world.running().await?;
    refused(
        upload(&world.agent, &task, "local", "x").await?,
        409,
        "not opened",
    );
    task.ok("/workspaces/local/open", json!({"path": "/one"}))
        .await?;
    let file = |path, status| json!({"path": path, "status": status, "size": 1});
    let step = |function| {
        format!(
            "select devart.{function}('{}', '{}', 's')",
            task.id, task.lease
        )
    };
    world.sql(&step("begin_step")).await?;
    let files = [file("a", "added"), file("b", "added")];
    let first = save(&world, &task, "local", json!({"step": "s", "files": files})).await?;
    world.sql(&step("complete_step")).await?;
    let files = [
        file("a", "modified"),
        file("b", "deleted"),
        file("c", "deleted"),
    ];
    let second = save(&world, &task, "local", json!({"files": files})).await?;

    let next = task.again().await?;
    assert_eq!(upload(&world.agent, &task, "local", "x").await?.status, 409);
    let opened = next
        .ok("/workspaces/local/open", json!({"path": "/two"}))
        .await?;
    assert_eq!(opened["path"], "/one");
    assert_eq!(opened["steps"], json!({"s": [first]}));
    let saved = state(&world, &next).await?;
    assert_eq!(saved["changes"], json!([first, second]));
    assert_eq!(
        saved["files"],
        json!([file("a", "added"), file("c", "deleted")])
    );
    let third = save(&world, &next, "local", json!({"replayed": [first]})).await?;
    assert_eq!(
        state(&world, &next).await?["changes"],
        json!([first, third])
    );
    Ok(())
}

#[tokio::test]
async fn archives_are_as_private_as_prompts_and_have_their_own_limit() -> Result<()> {
    let world = World::start().await?;
    let task = world.running().await?;
    task.ok("/workspaces/runner/open", json!({})).await?;
    let content = "0123456789".repeat(120_000);
    let id = upload(&world.agent, &task, "runner", &content)
        .await?
        .expect(201)["id"]
        .take();
    let archive = task.path(&format!("/workspace-archives/{}", text(&id)));
    assert_eq!(world.app.get(&archive).await?.status, 404);
    task.ok("/workspaces/runner/changes", json!({"id": id}))
        .await?;
    assert!(world.app.get(&archive).await?.text == content);
    assert_eq!(
        world.app.get(&task.path("/files")).await?.expect(200)["items"],
        json!([])
    );

    let other = world.api.agent(&world.db.agent(&[]).await?);
    assert_eq!(upload(&other, &task, "runner", "x").await?.status, 409);
    world
        .sql("update devart.projects set prompt_role = 'admin'")
        .await?;
    let viewer = world.api.client(world.db.person("viewer").await?);
    for path in [&archive, &task.path("/workspaces")] {
        refused(viewer.get(path).await?, 403, "may not read prompts");
    }

    world
        .sql("update devart_private.files set size = 1 << 30")
        .await?;
    task.save(&world.agent, "output", "x").await?.expect(201);
    let id = upload(&world.agent, &task, "runner", "x")
        .await?
        .expect(201)["id"]
        .take();
    refused(
        task.post("/workspaces/runner/changes", json!({"id": id}))
            .await?,
        422,
        "1 GiB",
    );
    let full = save(&world, &task, "runner", json!({"full": true})).await?;
    assert_eq!(state(&world, &task).await?["changes"], json!([full]));
    Ok(())
}

#[tokio::test]
async fn the_runner_keeps_an_approval_only_with_its_last_save() -> Result<()> {
    let world = World::start().await?;
    let (open, push) = ("/workspaces/runner/open", json!({"approval": true}));
    for (saves, verdict) in [(true, "run"), (false, "waiting")] {
        let task = world.running().await?;
        task.ok(open, json!({})).await?;
        save(&world, &task, "runner", json!({})).await?;
        assert_eq!(call(&task, "1", push.clone()).await?, "waiting");
        decide(&world, "approve").await?;
        let next = world.claim().await?;
        assert_eq!(next.ok(open, json!({"wait": true})).await?["pending"], true);
        if saves {
            save(&world, &task, "runner", json!({"last": true})).await?;
        }
        assert_eq!(
            next.ok(open, json!({"wait": saves})).await?["pending"],
            false
        );
        refused(
            upload(&world.agent, &task, "runner", "x").await?,
            409,
            "restored",
        );
        assert_eq!(call(&next, "1", push.clone()).await?, verdict);
    }
    assert!(decide(&world, "approve").await?.contains("lacks the files"));
    Ok(())
}

#[tokio::test]
async fn a_result_is_replayed_only_for_the_files_that_it_describes() -> Result<()> {
    let world = World::start().await?;
    let mut task = world.running().await?;
    assert_eq!(call(&task, "1", json!({})).await?, "run");
    for (hash, patient, verdict) in [
        ("1", true, "replay"),
        ("2", true, "other_files"),
        ("2", false, "run"),
        ("2", true, "replay"),
        ("1", true, "replay"),
    ] {
        task = task.again().await?;
        assert_eq!(
            call(&task, hash, json!({"files": {"patient": patient}})).await?,
            verdict
        );
    }
    let why = world.app.get(&task.path("/why")).await?.expect(200);
    let expected =
        "Attempt 4: The files differ from those that an earlier call of push found (a.py).";
    assert_eq!(why["file_warnings"][0]["explanation"], expected);

    // A deploy gives the code a workspace.
    let task = world.running().await?;
    let plain = format!(
        "select devart.finish_tool_call({0}, (devart.begin_tool_call({0}, 'push')).call_id, '1')",
        format_args!("'{}', '{}'", task.id, task.lease)
    );
    world.sql(&plain).await?;
    assert_eq!(call(&task.again().await?, "1", json!({})).await?, "run");

    let once = json!({"effect": "once"});
    for (decision, verdict) in [("approve", "run"), ("reject", "replay")] {
        let task = world.running().await?;
        assert_eq!(call(&task, "1", once.clone()).await?, "run");
        assert_eq!(
            call(&task.again().await?, "2", once.clone()).await?,
            "waiting"
        );
        assert!(decide(&world, decision).await?.contains("(a.py)"));
        let task = world.claim().await?;
        assert_eq!(call(&task, "2", once.clone()).await?, verdict);
        assert_eq!(
            call(&task.again().await?, "3", once.clone()).await?,
            "waiting"
        );
        world
            .sql(&format!("select devart.cancel_task('{}')", task.id))
            .await?;
    }
    Ok(())
}

#[tokio::test]
async fn an_approval_covers_only_the_files_that_it_was_requested_with() -> Result<()> {
    let world = World::start().await?;
    for (push, asks) in [
        (json!({"approval": true}), "waiting"),
        (json!({"approval": true, "wait": 600}), "pending"),
    ] {
        let mut task = world.running().await?;
        for hash in ["1", "2"] {
            assert_eq!(call(&task, hash, push.clone()).await?, asks);
            assert_eq!(
                decide(&world, "approve").await?.contains("(a.py)"),
                hash == "2"
            );
            if asks == "waiting" {
                task = world.claim().await?;
            }
        }
        assert_eq!(call(&task, "2", push.clone()).await?, "run");
        // Replaying the first push does not void the approval of a second.
        let second = json!({"approval": true, "occurrence": 2});
        assert_eq!(call(&task, "3", second.clone()).await?, "waiting");
        decide(&world, "approve").await?;
        task = world.claim().await?;
        assert_eq!(call(&task, "2", push).await?, "replay");
        assert_eq!(call(&task, "3", second).await?, "run");
        task.complete("pushed").await?;
        assert_eq!(
            world.app.get(&task.path("")).await?.expect(200)["status"],
            "DONE"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_request_does_not_pass_to_an_attempt_that_lacks_the_runners_files() -> Result<()> {
    let world = World::start().await?;
    let open = "/workspaces/runner/open";
    let task = world.running().await?;
    task.ok(open, json!({})).await?;
    assert_eq!(
        call(&task, "1", json!({"approval": true, "wait": 600})).await?,
        "pending"
    );
    let mut task = task.again().await?;
    task.ok(open, json!({})).await?;
    assert_eq!(
        world.value("select status from devart.approvals").await?,
        "EXPIRED"
    );

    // The next attempts are on a runner without a workspace.
    for _ in 0..2 {
        assert_eq!(
            call(&task, "1", json!({"approval": true})).await?,
            "waiting"
        );
        decide(&world, "approve").await?;
        task = world.claim().await?;
    }
    assert_eq!(call(&task, "1", json!({"approval": true})).await?, "run");
    Ok(())
}

#[tokio::test]
async fn an_attempt_that_continues_a_checkpoint_without_its_edits_fails() -> Result<()> {
    let world = World::start().await?;
    let edit = async |task: &Attempt, arguments: &str| {
        let call = json!({"tool": "edit", "arguments": arguments, "occurrence": 1});
        let id = task.ok("/tool-calls", call).await?["call_id"].take();
        save(&world, task, "local", json!({"call_id": id})).await?;
        task.post(
            &format!("/tool-calls/{}/finish", text(&id)),
            json!({"result": "1"}),
        )
        .await
    };
    for starts_over in [false, true] {
        let task = world.running().await?;
        task.ok("/workspaces/local/open", json!({})).await?;
        edit(&task, "{}").await?;
        call(&task, "1", json!({"approval": true})).await?;
        decide(&world, "approve").await?;
        let task = world.claim().await?;
        task.ok("/workspaces/local/open", json!({})).await?;
        if starts_over {
            edit(&task, r#"{"at":2}"#).await?;
        }
        call(&task, "2", json!({"approval": true})).await?;
        let task = world.app.get(&task.path("")).await?.expect(200);
        assert_eq!(
            task["status"],
            if starts_over {
                "AWAITING_APPROVAL"
            } else {
                "FAILED"
            }
        );
        assert_eq!(
            task["last_error"].to_string().contains("changes of edit"),
            !starts_over
        );
    }
    Ok(())
}

#[tokio::test]
async fn the_question_about_an_interrupted_call_says_that_its_edits_are_lost() -> Result<()> {
    let world = World::start().await?;
    for has_workspace in [true, false] {
        let task = world.running().await?;
        if has_workspace {
            task.ok("/workspaces/local/open", json!({})).await?;
        }
        let call = json!({"tool": "release", "arguments": "{}", "effect": "once", "occurrence": 1});
        task.ok("/tool-calls", call.clone()).await?;
        let permit = task.again().await?.ok("/tool-calls", call).await?;
        assert_eq!(permit["verdict"], "waiting");
        let summary: String = sqlx::query_scalar(
            "select devart_private.full_summary(a) from devart.approvals a order by id desc limit 1",
        )
        .fetch_one(&world.db.owner)
        .await?;
        assert_eq!(summary.contains("workspace may be lost"), has_workspace);
    }
    Ok(())
}
