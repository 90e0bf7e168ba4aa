//! What people did is done once, whatever happens to the bridge or to Telegram's messages about it.

use anyhow::Result;
use futures::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};

use super::Alerting;
use crate::support::http::{self, Http};
use crate::support::outbox_rows::expire_leases;
use crate::support::telegram::Bridge;
use crate::support::wait::eventually;
use crate::support::{run_sql, sqlstate};

async fn is_stopped(it: &Alerting) -> Result<bool> {
    let stopped = sqlx::query_scalar("select exists (select from devart.stops)");
    Ok(stopped.fetch_one(&it.db.owner).await?)
}

/// Lets the turn of whoever asks Telegram be over, as if its time had passed.
async fn end_turn(it: &Alerting) -> Result<()> {
    sqlx::query("update devart_private.telegram_pollers set expires_at = now()")
        .execute(&it.db.owner)
        .await?;
    Ok(())
}

#[tokio::test]
async fn repeated_update_has_no_further_effect() -> Result<()> {
    let it = Alerting::start().await?;
    let (person, _) = it.linked("admin").await?;
    let mut bridge = PgConnection::connect(&it.db.bridge_url("telegram")).await?;
    for is_new in [true, false] {
        let answer: Option<Value> = sqlx::query_scalar(
            "select devart_private.take_telegram_update(1, 7, $1, $1, 'stop', '{\"reason\": \"r\"}')",
        )
        .bind(person.number)
        .fetch_one(&mut bridge)
        .await?;
        assert_eq!(answer.is_some(), is_new);
        assert_eq!(is_stopped(&it).await?, is_new);
        sqlx::query("select devart.resume_work()")
            .execute(&it.db.owner)
            .await?;
    }
    let answers: i64 = sqlx::query_scalar(
        "select count(*) from devart_private.outbox where payload ->> 'kind' = 'answer'",
    )
    .fetch_one(&it.db.owner)
    .await?;
    assert_eq!(answers, 1);
    Ok(())
}

#[tokio::test]
async fn a_bridge_killed_before_it_confirms_repeats_nothing_and_loses_nothing() -> Result<()> {
    let it = Alerting::start().await?;
    let (person, _) = it.linked("supervisor").await?;
    let stranger = it.stranger();
    person.say("/stop now");
    stranger.say("hello");
    // The second update of the same batch waits here, so the first is done and not confirmed.
    let mut session = it.db.session().await?;
    let lock = "begin; lock table devart_private.telegram_strangers in exclusive mode";
    run_sql(&mut session, lock.to_owned()).await?;
    let bridge = it.bridge().await?;
    eventually("everything is stopped", async || {
        is_stopped(&it).await.ok()?.then_some(())
    })
    .await;
    bridge.kill();
    run_sql(&mut session, "rollback".to_owned()).await?;
    expire_leases(&it.db.owner).await?;
    sqlx::query("select devart.resume_work()")
        .execute(&it.db.owner)
        .await?;
    end_turn(&it).await?;
    let _successor = it.bridge().await?;
    stranger.reads("Your Telegram account is not linked").await;
    assert!(!is_stopped(&it).await?, "it stopped again");
    person.reads("everything is stopped: now").await;
    Ok(())
}

#[tokio::test]
async fn one_of_two_bridges_polls_and_the_other_takes_over() -> Result<()> {
    let it = Alerting::start().await?;
    let bridges = [it.bridge().await?, it.bridge().await?];
    let mut people = Vec::new();
    for _ in 0..5 {
        people.push(it.linked("viewer").await?.0);
    }
    for answer in join_all(people.iter().map(|it| it.ask("/status"))).await {
        assert!(answer.starts_with("▶️ nothing"), "{answer}");
    }
    let holders: i64 = sqlx::query_scalar("select count(*) from devart_private.telegram_pollers")
        .fetch_one(&it.db.owner)
        .await?;
    assert_eq!(holders, 1);
    let [first, second] = bridges;
    // Whichever asks: the other one is left, and then none.
    first.kill();
    end_turn(&it).await?;
    people[0].ask("/status").await;
    let (status, _) = second.stop().await;
    assert!(status.success());
    let _third = it.bridge().await?;
    people[1].ask("/status").await;
    for person in &people {
        let answers = it.chat(person.number).len();
        assert!(answers <= 2, "{answers} answers to one person");
    }
    Ok(())
}

#[tokio::test]
async fn unparsable_update_blocks_no_other() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (person, _) = it.linked("viewer").await?;
    let chat = json!({"id": person.number, "type": "private"});
    let from = json!({"id": person.number});
    for update in [
        json!({"poll_answer": {}}),
        json!({"message": null}),
        json!({"message": {"chat": chat, "from": from, "photo": []}}),
        json!({"message": {"chat": chat, "from": {"id": "x"}, "text": "/status"}}),
        json!({"message": {"chat": chat, "from": from, "text": "/stop a\u{0}b"}}),
        json!({"message": {"migrate_to_chat_id": -1, "chat": chat, "from": from}}),
        json!({"callback_query": {"id": "1", "from": from, "data": "approve:x"}}),
    ] {
        it.telegram.tell(update);
    }
    person.say("/help");
    let read = person.reads("/inbox").await;
    assert!(read.contains("❌"), "{read}");
    Ok(())
}

#[tokio::test]
async fn command_that_keeps_failing_is_dropped_and_reported() -> Result<()> {
    let it = Alerting::start().await?;
    // An error of the moment, each time.
    run_sql(
        &mut it.db.session().await?,
        "create function public.fail() returns trigger language plpgsql as $$
         begin raise exception 'a deadlock' using errcode = '40P01'; end $$;
         create trigger fail before insert on devart.stops
             for each row execute function public.fail()"
            .to_owned(),
    )
    .await?;
    let _bridge = it.bridge().await?;
    let (person, _) = it.linked("admin").await?;
    person.say("/stop now");
    person.say("/status");
    let read = person.reads("nothing is stopped").await;
    assert!(read.contains("❌ that did not work; try again"), "{read}");
    Ok(())
}

#[tokio::test]
async fn webhook_requires_its_secret() -> Result<()> {
    let it = Alerting::start().await?;
    let url = it.telegram.url();
    let variables = [
        ("TELEGRAM_API_URL", url.as_str()),
        ("TELEGRAM_UPDATES", "webhook"),
    ];
    let bridge = Bridge::start_with(&it.db.bridge_url("telegram"), &variables).await?;
    let (person, _) = it.linked("admin").await?;
    assert!(person.ask("/status").await.starts_with("▶️ nothing"));
    let forged = json!({"update_id": 1, "message": {
        "text": "/stop now", "from": {"id": person.number},
        "chat": {"id": person.number, "type": "private"},
    }});
    for secret in [None, Some(""), Some("wrong")] {
        assert_eq!(call(bridge.http(), secret, &forged).await?, 401);
    }
    assert!(!is_stopped(&it).await?);
    assert!(bridge.is_ready().await);
    Ok(())
}

async fn call(bridge: &Http, secret: Option<&str>, update: &Value) -> Result<u16> {
    let request = bridge.request(Method::POST, "/telegram").json(update);
    let request = match secret {
        Some(secret) => request.header("x-telegram-bot-api-secret-token", secret),
        None => request,
    };
    Ok(http::send(request).await?.status)
}

#[tokio::test]
async fn messages_have_no_buttons_with_updates_off() -> Result<()> {
    let it = Alerting::start().await?;
    let url = it.telegram.url();
    let variables = [
        ("TELEGRAM_API_URL", url.as_str()),
        ("TELEGRAM_UPDATES", "off"),
    ];
    let _bridge = Bridge::start_with(&it.db.bridge_url("telegram"), &variables).await?;
    let arguments = json!({"title": "risky", "needs_approval": true});
    crate::support::queue::create(&it.db.owner, arguments).await?;
    let message = it.message(-100, "people are told", |_| true).await;
    assert!(
        message.text.contains("risky") && message.buttons.is_empty(),
        "{message:?}"
    );
    Ok(())
}

#[tokio::test]
async fn bridge_acts_for_users_only_through_its_functions() -> Result<()> {
    let it = Alerting::start().await?;
    let (_, admin) = it.linked("admin").await?;
    let claims = json!({"sub": admin, "role": "authenticated"});
    let mut bridge = PgConnection::connect(&it.db.bridge_url("telegram")).await?;
    for sql in [
        "set role authenticated".to_owned(),
        format!("select devart_private.as_person('{admin}', 'select to_jsonb(1)', '{{}}')"),
        "select devart_private.do_by_telegram(null, 1, 1, 'stop', '{}')".to_owned(),
        "select * from devart_private.telegram_links".to_owned(),
        format!(
            "select set_config('request.jwt.claims', '{claims}', false);
             select devart.emergency_stop('now')"
        ),
    ] {
        let outcome = run_sql(&mut bridge, sql.clone()).await;
        assert_eq!(sqlstate(&outcome), "42501", "{sql}");
    }
    // Not even operators may, who have the right to call it.
    let mut operator = it.db.session().await?;
    let sql = format!(
        "set role service_role;
         select devart_private.as_person('{admin}', 'select to_jsonb(1)', '{{}}')"
    );
    assert_eq!(sqlstate(&run_sql(&mut operator, sql).await), "42501");
    Ok(())
}

#[tokio::test]
async fn session_identity_is_restored_after_acting_for_a_user() -> Result<()> {
    let it = Alerting::start().await?;
    let (person, _) = it.linked("viewer").await?;
    let mut bridge = PgConnection::connect(&it.db.bridge_url("telegram")).await?;
    for (update, command) in [(1, "status"), (2, "stop"), (3, "status")] {
        let answer: Value = sqlx::query_scalar(
            "select devart_private.take_telegram_update(1, $1, $2, null, $3, '{\"reason\": \"r\"}')",
        )
        .bind(update)
        .bind(person.number)
        .bind(command)
        .fetch_one(&mut bridge)
        .await?;
        let expected = if command == "stop" {
            "refused"
        } else {
            command
        };
        assert_eq!(answer["command"], expected);
        let who: (String, String, String) = sqlx::query_as(
            "select current_user::text, session_user::text, current_setting('is_superuser')",
        )
        .fetch_one(&mut bridge)
        .await?;
        let itself = "devart_bridge_telegram".to_owned();
        assert_eq!(who, (itself.clone(), itself, "off".to_owned()));
    }
    Ok(())
}

#[tokio::test]
async fn updates_are_handled_and_confirmed_after_their_ids_restart_lower() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    for first_id in [900_000_000, 5_000] {
        it.telegram.restart_update_ids(first_id);
        let (person, _) = it.linked("viewer").await?;
        assert!(person.ask("/status").await.starts_with("▶️ nothing"));
        eventually("the update is confirmed", async || {
            (it.telegram.unconfirmed_updates() == 0).then_some(())
        })
        .await;
    }
    Ok(())
}
