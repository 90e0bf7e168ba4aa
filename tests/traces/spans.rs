//! What a trace contains.

use super::*;

fn column(spans: &[&Value], member: &str) -> Value {
    spans.iter().map(|it| it[member].clone()).collect()
}

#[tokio::test]
async fn a_crashed_and_approved_task_is_one_trace_with_the_ledgers_figures() -> Result<()> {
    let (world, collector) = (World::start().await?, Collector::start().await?);
    let _exporter = exporter(&world.db, &collector.url, "").await?;
    let ledger = crashed_and_approved_task(&world).await?;
    all_exported(&world.db).await;
    let spans = collector.spans().await?;

    assert!(
        spans
            .iter()
            .all(|it| it["trace"] == TRACE && it["service.name"] == "devart")
    );
    assert!(!json!(spans).to_string().contains(PROMPT));
    let task = named(&spans, "task refund");
    assert_eq!(column(&task, "parent"), json!([PARENT]));
    let attempts = named(&spans, "invoke_agent ");
    assert_eq!(column(&attempts, "failed"), json!([true, false, false]));
    assert!(attempts.iter().all(|it| it["parent"] == task[0]["id"]));
    assert_eq!(named(&spans, "queued").len(), 3);
    let approvals = named(&spans, "approval mail/send_email");
    assert_eq!(
        column(&approvals, "devart.approval.status"),
        json!(["APPROVED"])
    );

    let chats = named(&spans, "chat smart");
    assert_eq!(column(&chats, "parent"), column(&attempts[..2], "id"));
    assert_eq!(column(&chats, "devart.replayed"), json!([false, true]));
    assert_eq!(
        column(&chats, "gen_ai.usage.input_tokens"),
        json!([ledger[0], null])
    );
    assert_eq!(
        column(&chats, "gen_ai.usage.output_tokens"),
        json!([ledger[1], null])
    );
    assert_eq!(chats[0]["gen_ai.usage.cost"].as_f64(), ledger[2].as_f64());
    assert!(chats[1]["gen_ai.usage.cost"].is_null());
    let tools = named(&spans, "execute_tool mail/send_email");
    assert_eq!(column(&tools, "parent"), column(&attempts[1..], "id"));
    assert_eq!(
        column(&tools, "devart.outcome"),
        json!(["waiting", "succeeded"])
    );
    Ok(())
}

#[tokio::test]
async fn calls_without_a_task_are_exported_with_content_if_that_is_turned_on() -> Result<()> {
    let (world, collector) = (World::start().await?, Collector::start().await?);
    let _exporter = exporter(&world.db, &collector.url, "true").await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    let client = world
        .gateway
        .http
        .with_token(&world.db.agent(&[]).await?.key);
    let prompt = "mock:say=Hello";
    let messages = json!([{"role": "user", "content": prompt}]);
    for (route, body) in [
        (
            "/v1/chat/completions",
            json!({"model": "smart", "messages": messages}),
        ),
        ("/v1/responses", json!({"model": "smart", "input": prompt})),
        (
            "/v1/messages",
            json!({"model": "smart", "messages": messages, "max_tokens": 100}),
        ),
    ] {
        client.post(route, body).await?.expect(200);
    }
    call(&client, "mail/look_up", json!({"n": 1})).await?;
    until(
        &world.db,
        "select bool_and(outcome = 'succeeded') from devart.model_calls",
    )
    .await;
    all_exported(&world.db).await;
    let spans = collector.spans().await?;

    assert_eq!(
        column(&named(&spans, ""), "parent"),
        json!(["", "", "", ""])
    );
    let parsed = |text: &Value| serde_json::from_str::<Value>(text.as_str().unwrap_or("null"));
    for chat in &spans[..3] {
        let input = json!([{"role": "user", "parts": [{"type": "text", "content": prompt}]}]);
        assert_eq!(parsed(&chat["gen_ai.input.messages"])?, input);
        let output = parsed(&chat["gen_ai.output.messages"])?;
        assert_eq!(
            output[0]["parts"],
            json!([{"type": "text", "content": "Hello"}])
        );
    }
    assert_eq!(
        parsed(&spans[3]["gen_ai.tool.call.arguments"])?,
        json!({"n": 1})
    );
    Ok(())
}

#[tokio::test]
async fn geminis_calls_are_exported_with_their_usage_and_function_calls() -> Result<()> {
    let (world, collector) = (World::start().await?, Collector::start().await?);
    let _exporter = exporter(&world.db, &collector.url, "true").await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    let client = world
        .gateway
        .http
        .with_token(&world.db.agent(&[]).await?.key);
    let prompt = r#"call weather {"city": "Oslo"}"#;
    let request = json!({
        "contents": [{"role": "user", "parts": [{"text": prompt}]}],
        "tools": [{"functionDeclarations": [{"name": "weather"}]}],
    });
    let path = "/v1beta/models/smart:generateContent";
    let usage = client.post(path, request).await?.expect(200)["usageMetadata"].take();
    all_exported(&world.db).await;
    let spans = collector.spans().await?;

    let span = spans.first().expect("a span");
    assert_eq!(span["gen_ai.usage.input_tokens"], usage["promptTokenCount"]);
    let parsed = |name: &str| span[name].as_str().unwrap_or("null").parse::<Value>();
    let input = json!([{"role": "user", "parts": [{"type": "text", "content": prompt}]}]);
    assert_eq!(parsed("gen_ai.input.messages")?, input);
    let output = &parsed("gen_ai.output.messages")?[0];
    assert_eq!(output["role"], "assistant");
    assert_eq!(output["parts"][0]["type"], "tool_call");
    assert_eq!(output["parts"][0]["name"], "weather");
    Ok(())
}

#[tokio::test]
async fn a_manual_retry_continues_the_trace_and_repeats_no_span() -> Result<()> {
    let (db, collector) = (Database::create().await?, Collector::start().await?);
    db.set("outbox_topics", json!(["notify.trace"])).await?;
    let agent = db.agent(&[]).await?;
    let id = queue::create(&db.owner, json!({"title": "t"})).await?;
    queue::fail(
        &db.owner,
        &queue::claim(&db.owner, agent.id).await?.expect("a task"),
        false,
    )
    .await?;
    sql(&db, &format!("select devart.retry_task('{id}')")).await?;
    queue::complete(
        &db.owner,
        &queue::claim(&db.owner, agent.id).await?.expect("a task"),
    )
    .await?;
    let _exporter = exporter(&db, &collector.url, "").await?;
    all_exported(&db).await;
    let spans = collector.spans().await?;

    let ids: std::collections::BTreeSet<_> = spans.iter().map(|it| it["id"].as_str()).collect();
    assert_eq!((spans.len(), ids.len()), (6, 6), "{spans:?}");
    assert!(
        spans
            .iter()
            .all(|it| it["trace"] == id.simple().to_string())
    );
    assert_eq!(
        column(&named(&spans, "task "), "failed"),
        json!([true, false])
    );
    Ok(())
}

#[tokio::test]
async fn backends_get_their_settings_the_names_that_they_price_and_no_images() -> Result<()> {
    let (world, collector) = (World::start().await?, Collector::start().await?);
    world
        .db
        .set("outbox_topics", json!(["notify.trace"]))
        .await?;
    let variables = [
        ("OTEL_EXPORTER_OTLP_ENDPOINT", &*collector.url),
        ("OTEL_EXPORTER_OTLP_HEADERS", "authorization=other"),
        (
            "OTEL_EXPORTER_OTLP_TRACES_HEADERS",
            "authorization=Basic dGVzdA==",
        ),
        ("OTEL_RESOURCE_ATTRIBUTES", "service.name=shop, team=a%2Cb,"),
        ("OTEL_INSTRUMENTATION_GENAI_CAPTURE_MESSAGE_CONTENT", "true"),
    ];
    let _exporter = notify::start(&world.db.bridge_url("notify"), &variables).await?;
    add_model(
        &world.db.owner,
        "smart",
        json!({"upstream": "real-1", "cache_write_price": 2}),
    )
    .await?;
    let client = world
        .gateway
        .http
        .with_token(&world.db.agent(&[]).await?.key);
    let image = json!({"type": "image", "source": {"type": "base64", "data": "iVBORw0KGgoAAAA="}});
    let content = json!([
        {"type": "tool_result", "tool_use_id": "a", "content": [image]},
        {"type": "text", "text": "mock:cache-write=2"},
    ]);
    let messages = json!([{"role": "user", "content": content}]);
    let body = json!({"model": "smart", "messages": messages, "max_tokens": 100});
    client.post("/v1/messages", body).await?.expect(200);
    let echo = format!(" data:audio/wav;base64,{} après", "Ab+/".repeat(30_000));
    call(&client, "mail/look_up", json!({"echo": echo})).await?;
    until(
        &world.db,
        "select outcome = 'succeeded' from devart.model_calls",
    )
    .await;
    all_exported(&world.db).await;
    let spans = collector.spans().await?;

    for (name, value) in [
        ("service.name", json!("shop")),
        ("team", json!("a,b")),
        ("devart.model", json!("smart")),
        ("gen_ai.request.model", json!("real-1")),
        ("gen_ai.usage.cache_creation.input_tokens", json!(2)),
        ("gen_ai.usage.cache_write.input_tokens", Value::Null),
    ] {
        assert_eq!(spans[0][name], value, "{name}");
    }
    let input = spans[0]["gen_ai.input.messages"].to_string();
    assert!(
        input.contains("[binary]") && !input.contains("iVBOR"),
        "{input}"
    );
    for name in ["gen_ai.tool.call.arguments", "gen_ai.tool.call.result"] {
        assert!(spans[1][name].to_string().contains("base64,[binary] après"));
    }
    Ok(())
}

#[tokio::test]
async fn a_turn_and_its_child_have_their_conversation_as_the_session() -> Result<()> {
    let db = Database::create().await?;
    let tasks = "
        select devart.create_task('alone');
        select devart.create_task('child',
            parent_task_id => (devart.create_task('turn', conversation => 'chat')).id);
        update devart.tasks set status = 'CANCELLED', finished_at = now()";
    sql(&db, tasks).await?;
    let sessions = "select jsonb_object_agg(t.title, s.attributes -> 'session.id')
        from devart.tasks t, devart_private.trace_spans('task', t.id, null, false) s";
    let sessions: Value = sqlx::query_scalar(sessions).fetch_one(&db.owner).await?;
    assert_eq!(
        sessions,
        json!({"alone": null, "turn": "chat", "child": "chat"})
    );
    Ok(())
}
