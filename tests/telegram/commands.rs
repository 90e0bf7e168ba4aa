//! What linked people may do by writing to the bot: what their role allows, and nothing else.

use anyhow::Result;
use futures::future::try_join_all;
use serde_json::json;
use time::OffsetDateTime;
use uuid::Uuid;

use super::Alerting;
use crate::support::budget::service;
use crate::support::queue::create;
use crate::support::statements::sql;
use crate::support::wait::eventually;

/// The scopes that are stopped.
async fn stops(it: &Alerting) -> Result<Vec<String>> {
    let stops = sqlx::query_scalar("select s.scope::text from devart.stops s order by s.scope");
    Ok(stops.fetch_all(&it.db.owner).await?)
}

#[tokio::test]
async fn a_supervisor_stops_and_resumes_and_history_says_who_and_how() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (person, account) = it.linked("supervisor").await?;
    let agent = it.db.agent(&[]).await?.id;
    let stopped = person.ask("/stop spends *too* much").await;
    assert!(
        stopped.starts_with("⛔ everything is stopped: spends *too* much"),
        "{stopped}"
    );
    let paused = person.ask(&format!("/pause agent {agent} not now")).await;
    assert!(paused.starts_with("⛔ paused: agent "), "{paused}");
    assert_eq!(stops(&it).await?, ["all", "agent"]);
    let status = person.ask("/status").await;
    assert!(
        status.contains("• everything is stopped: spends"),
        "{status}"
    );
    let resumed = person.ask("/resume").await;
    assert!(resumed.starts_with("▶️ everything resumed"), "{resumed}");
    assert!(
        resumed.contains("still stopped:\n• agent agent "),
        "{resumed}"
    );
    let resumed = person.ask(&format!("/resume agent {agent}")).await;
    assert!(resumed.starts_with("▶️ resumed: agent "), "{resumed}");
    assert!(stops(&it).await?.is_empty());
    let by: Vec<(String, String)> = sqlx::query_as(
        "select distinct actor, login from devart.audit_log where table_name = 'stops'",
    )
    .fetch_all(&it.db.owner)
    .await?;
    let person_by_telegram = (
        format!("user:{account}"),
        "devart_bridge_telegram".to_owned(),
    );
    assert_eq!(by, [person_by_telegram]);
    Ok(())
}

#[tokio::test]
async fn a_late_command_runs_unless_it_would_undo_a_later_decision() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (person, _) = it.linked("supervisor").await?;
    let is_refused = async |text: &str, hours_ago: i64| {
        let before = it.chat(person.number).len();
        it.telegram.tell(json!({"message": {
            "date": OffsetDateTime::now_utc().unix_timestamp() - hours_ago * 3600, "text": text,
            "from": {"id": person.number}, "chat": {"id": person.number, "type": "private"},
        }}));
        let reply = eventually(text, async || {
            it.chat(person.number).into_iter().nth(before)
        });
        reply.await.text.contains("the command was not run")
    };
    assert!(is_refused("/stop too old to judge", 100).await);
    // A backlog runs in its order.
    for (text, hours_ago, left) in [("/stop r", 23, 1), ("/resume", 22, 0), ("/stop r", 21, 1)] {
        assert!(!is_refused(text, hours_ago).await, "{text}");
        assert_eq!(stops(&it).await?.len(), left, "{text}");
    }
    // The stop is repeated as it is, which changes no row.
    sql(&it.db, "select devart.emergency_stop('r')").await?;
    assert!(is_refused("/resume", 20).await);
    assert_eq!(stops(&it).await?, ["all"]);
    sql(&it.db, "select devart.resume_work()").await?;
    assert!(is_refused("/stop r", 19).await);
    assert!(stops(&it).await?.is_empty());

    let (paused, other) = (it.db.agent(&[]).await?.id, it.db.agent(&[]).await?.id);
    sql(&it.db, &format!("select devart.pause('agent', '{paused}')")).await?;
    assert!(is_refused(&format!("/resume agent {paused}"), 1).await);
    assert!(!is_refused(&format!("/pause agent {other}"), 1).await);
    assert_eq!(stops(&it).await?, ["agent", "agent"]);
    assert!(!is_refused("/project default", 1).await);
    assert!(is_refused("/project default", 2).await);
    Ok(())
}

#[tokio::test]
async fn viewer_has_read_only_access() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let agent = it.db.agent(&[]).await?.id;
    sqlx::query("select devart.pause('agent', $1)")
        .bind(agent)
        .execute(&it.db.owner)
        .await?;
    let (viewer, _) = it.linked("viewer").await?;
    for text in [
        "/stop now".to_owned(),
        "/resume".to_owned(),
        format!("/pause agent {agent}"),
        format!("/resume agent {agent}"),
    ] {
        viewer.say(&text);
    }
    viewer.say("/inbox");
    let read = viewer.reads("no pending approvals").await;
    let refusals = read.matches("only supervisors may do this").count();
    assert_eq!(refusals, 4, "{read}");
    assert_eq!(stops(&it).await?, ["agent"]);
    let status = viewer.ask("/status").await;
    assert!(
        status.starts_with("⛔ stopped and paused:\n• agent "),
        "{status}"
    );
    Ok(())
}

#[tokio::test]
async fn demotion_takes_effect_immediately() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (person, account) = it.linked("admin").await?;
    assert!(person.ask("/stop now").await.starts_with("⛔"));
    sqlx::query("update devart.user_roles set role = 'viewer' where user_id = $1")
        .bind(account)
        .execute(&it.db.owner)
        .await?;
    let refused = person.ask("/resume").await;
    assert_eq!(refused, "❌ resume: only supervisors may do this");
    sqlx::query("delete from devart.user_roles where user_id = $1")
        .bind(account)
        .execute(&it.db.owner)
        .await?;
    let refused = person.ask("/status").await;
    assert_eq!(refused, "❌ status: your account has no role any more");
    assert_eq!(stops(&it).await?, ["all"]);
    Ok(())
}

#[tokio::test]
async fn status_names_deferred_and_suspended_services() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    it.exhaust("*spent*").await?;
    let late = service(&it.db.owner, "late", "10").await?;
    sqlx::query("select devart.defer_service($1, now() + interval '1 hour')")
        .bind(late)
        .execute(&it.db.owner)
        .await?;
    let (viewer, _) = it.linked("viewer").await?;
    let status = viewer.ask("/status").await;
    assert!(
        status.contains("• *spent*: its budget is spent"),
        "{status}"
    );
    assert!(status.contains("• late: rate-limited until "), "{status}");
    Ok(())
}

#[tokio::test]
async fn a_button_stops_everything_without_a_further_question() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (person, _) = it.linked("supervisor").await?;
    person.ask("/status").await;
    let message = it.chat(person.number).remove(0);
    // In the same message for somebody who may not.
    let (viewer, _) = it.linked("viewer").await?;
    it.telegram.press(viewer.number, message.number, "Stop")?;
    assert_eq!(it.note(1).await, "❌ stop: only supervisors may do this");
    assert!(stops(&it).await?.is_empty());
    it.telegram.press(person.number, message.number, "Stop")?;
    assert!(it.note(2).await.starts_with("⛔ everything is stopped"));
    assert_eq!(stops(&it).await?, ["all"]);
    Ok(())
}

#[tokio::test]
async fn unknown_target_or_command_gets_an_error_reply() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let nobody = Uuid::now_v7();
    let it = &it;
    let asked = ["agent", "service", "run", "task"].map(|kind| async move {
        let (person, _) = it.linked("supervisor").await?;
        let refused = person.ask(&format!("/pause {kind} {nobody}")).await;
        assert_eq!(refused, format!("❌ pause: No {kind} has the id {nobody}."));
        let refused = person.ask(&format!("/resume {kind} {nobody}")).await;
        assert_eq!(refused, "that was not stopped");
        let usage = person.ask(&format!("/pause {kind} everything")).await;
        assert!(usage.starts_with("/pause agent|service"), "{usage}");
        anyhow::Ok(())
    });
    try_join_all(asked).await?;
    assert!(stops(it).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn a_command_in_a_group_is_answered_in_its_topic_and_does_not_run() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (person, _) = it.linked("admin").await?;
    let say = |chat: i64, text: &str, is_topic: bool| {
        it.telegram.tell(json!({"message": {
            "message_id": 1, "text": text, "from": {"id": person.number},
            "chat": {"id": chat, "type": "supergroup"},
            "message_thread_id": 7, "is_topic_message": is_topic,
        }}));
    };
    for text in ["/stop@other_bot now", "/dance", "stop"] {
        say(-300, text, false);
    }
    say(-100, "/stop@Team_Bot too costly", true);
    say(-200, "/status", false);
    for (chat, command, topic) in [(-100, "stop", Some(7)), (-200, "status", None)] {
        let reply = it.message(chat, "the bot replies", |_| true).await;
        let text = format!("❌ /{command} did not run: send commands to me in our private chat");
        assert_eq!((reply.text, reply.topic), (text, topic));
    }
    it.wait_until_all_is_told(0).await;
    assert!(stops(&it).await?.is_empty());
    assert!(it.chat(-300).is_empty());
    Ok(())
}

#[tokio::test]
async fn a_task_with_a_hostile_title_is_named_as_it_is() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let title = r"_*[]()~`>#+-=|{}.!\ <b>🙂</b>";
    let task = create(&it.db.owner, json!({"title": title})).await?;
    let (person, _) = it.linked("supervisor").await?;
    person.ask(&format!("/pause task {task} {title}")).await;
    let status = person.ask("/status").await;
    assert!(
        status.contains(&format!("• task {title}: {title}")),
        "{status}"
    );
    Ok(())
}
