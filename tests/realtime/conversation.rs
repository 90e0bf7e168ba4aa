//! What pages and the service say to each other.

use anyhow::Result;
use devart_tests::page::{KEY, Page};
use serde_json::{Value, json};

use super::{World, token};
use crate::support::queue::create;

#[tokio::test]
async fn join_returns_its_bindings_and_then_streams_changes() -> Result<()> {
    let world = World::start().await?;
    let viewer = world.db.person("viewer").await?;
    let mut page = world.realtime.page().await?;
    let entries = json!([
        {"event": "*", "schema": "devart", "table": "tasks", "filter": "title=eq.mine"},
        {"event": "INSERT", "schema": "devart"},
    ]);
    let answer = page.join("board", &token(viewer), &entries).await?;
    assert_eq!(answer["status"], "ok");
    let answered = answer["response"]["postgres_changes"].clone();
    let ids: Vec<_> = [0, 1].map(|at| answered[at]["id"].clone()).into();
    assert!(ids.iter().all(|id| id.as_u64() > Some(0)), "{ids:?}");
    for (sent, answered) in entries.as_array().into_iter().flatten().zip([0, 1]) {
        let answered = &answer["response"]["postgres_changes"][answered];
        for name in ["event", "schema", "table", "filter"] {
            assert_eq!(answered[name], sent[name], "{name}");
        }
    }
    let said = page.hear().await?;
    assert_eq!(
        (said.event.as_str(), said.topic.as_str()),
        ("system", "realtime:board")
    );
    let expected = json!({
        "extension": "postgres_changes", "status": "ok", "channel": "board",
        "message": "Subscribed to PostgreSQL",
    });
    assert_eq!(said.payload, expected);

    let before = time::OffsetDateTime::now_utc();
    let id = create(&world.db.owner, json!({"title": "mine"})).await?;
    // What happened just before joining may still be told.
    let told = loop {
        let told = page.hear_of("postgres_changes").await?;
        if told.payload["data"]["table"] == "tasks" {
            break told;
        }
    };
    assert_eq!([&told.join_ref, &told.reference], [&Value::Null; 2]);
    let mut told_ids = told.payload["ids"].as_array().cloned().unwrap_or_default();
    told_ids.sort_by_key(|id| ids.iter().position(|it| it == id));
    assert_eq!(told_ids, ids);
    let data = &told.payload["data"];
    assert_eq!(data["record"]["id"], json!(id));
    assert_eq!(
        [&data["schema"], &data["table"], &data["type"]],
        ["devart", "tasks", "INSERT"]
    );
    assert_eq!(data["errors"], Value::Null);
    assert_eq!(data["columns"][0], json!({"name": "id", "type": "uuid"}));
    let at = data["commit_timestamp"].as_str().unwrap_or_default();
    let at = time::OffsetDateTime::parse(at, &time::format_description::well_known::Rfc3339)?;
    assert!((at - before).abs() < time::Duration::minutes(1), "{at}");
    Ok(())
}

#[tokio::test]
async fn heartbeats_get_replies_in_both_serializers_and_invalid_messages_do_not() -> Result<()> {
    let world = World::start().await?;
    let address = world.realtime.address();
    for (version, heartbeat, answer) in [
        (
            "2.0.0",
            r#"[null,"1","phoenix","heartbeat",{}]"#,
            json!([null, "1", "phoenix", "phx_reply", {"status": "ok", "response": {}}]),
        ),
        (
            "1.0.0",
            r#"{"topic":"phoenix","event":"heartbeat","payload":{},"ref":"1"}"#,
            json!({
                "join_ref": null, "ref": "1", "topic": "phoenix", "event": "phx_reply",
                "payload": {"status": "ok", "response": {}},
            }),
        ),
    ] {
        let parameters = format!("apikey={KEY}&vsn={version}&log_level=info");
        let page = Page::open_with(&address, &parameters, &[]).await?;
        let mut page = page.expect("let in");
        for nonsense in ["", "{", "[]", "[1,2,3,4,5]", "\u{0}"] {
            page.say_text(nonsense).await?;
        }
        page.say_text(heartbeat).await?;
        let heard: Value = serde_json::from_str(&page.hear_text().await?)?;
        assert_eq!(heard, answer);
    }
    Ok(())
}

#[tokio::test]
async fn handshake_refuses_a_missing_key_or_foreign_origin() -> Result<()> {
    let origins = [("API_CORS_ORIGINS", "https://console.example.org")];
    let world = World::start_with(&origins).await?;
    let address = world.realtime.address();
    let mut forged = token(world.db.person("admin").await?);
    forged.pop();
    for (key, origin, status) in [
        ("", None, 401),
        ("any key", None, 401),
        (&*forged, None, 401),
        (KEY, Some("https://evil.example.org"), 403),
    ] {
        let parameters = format!("apikey={}&vsn=2.0.0", key.replace(' ', "%20"));
        let headers: Vec<_> = origin.into_iter().map(|it| ("origin", it)).collect();
        let refused = Page::open_with(&address, &parameters, &headers).await?;
        let (refused, body) = refused.err().expect("refused");
        assert_eq!(refused, status, "{key}");
        let body: Value = serde_json::from_str(&body)?;
        assert!(body["error"].is_string(), "{body}");
    }
    let headers = [("origin", "https://console.example.org")];
    let parameters = format!("apikey={KEY}");
    assert!(
        Page::open_with(&address, &parameters, &headers)
            .await?
            .is_ok()
    );
    Ok(())
}

#[tokio::test]
async fn invalid_subscription_is_reported_and_affects_no_other() -> Result<()> {
    let world = World::start().await?;
    let token = token(world.db.person("viewer").await?);
    let entries = [
        (
            json!({"event": "*", "schema": "devart", "table": "holds"}),
            "not published",
        ),
        (
            json!({"event": "*", "schema": "nowhere", "table": "x"}),
            "not published",
        ),
        (
            json!({"event": "*", "schema": "devart", "table": "tasks", "filter": "nothing=eq.1"}),
            "no column",
        ),
        (
            json!({"event": "*", "schema": "devart", "table": "tasks", "filter": "id=eq.1"}),
            "is not valid for its type",
        ),
    ];
    for (entry, said) in entries {
        let mut page = world.realtime.page().await?;
        let marks = json!({"event": "*", "schema": "public", "table": "marks"});
        let answer = page.join("board", &token, &json!([entry, marks])).await?;
        assert_eq!(answer["status"], "ok", "{answer}");
        let system = page.hear_of("system").await?.payload;
        assert_eq!(system["status"], "error");
        let message = system["message"].as_str().unwrap_or_default();
        assert!(message.contains(said), "{message}");
        assert!(world.told(&mut page).await?.is_empty());
    }
    let mut page = world.realtime.page().await?;
    let answer = page
        .join("board", &token, &json!([{"event": "RENAME"}]))
        .await?;
    assert_eq!(answer["status"], "error");
    assert!(answer["response"]["reason"].is_string(), "{answer}");
    Ok(())
}

#[tokio::test]
async fn leaving_a_channel_stops_its_changes() -> Result<()> {
    let world = World::start().await?;
    let viewer = world.db.person("viewer").await?;
    let mut page = world.follows(viewer, &[]).await?;
    let agents = json!([{"event": "*", "schema": "devart", "table": "agents"}]);
    page.follow("agents", &token(viewer), &agents).await?;
    let reference = page.say("realtime:agents", "phx_leave", json!({})).await?;
    assert_eq!(page.answer(&reference).await?["status"], "ok");
    let closed = page.hear_of("phx_close").await?;
    assert_eq!(closed.topic, "realtime:agents");
    assert_eq!(closed.reference, reference.as_str());
    world.db.agent(&[]).await?;
    assert!(world.told(&mut page).await?.is_empty());
    Ok(())
}
