//! An App without a public URL, whose events the bridge reads from GitHub's delivery log.

use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

use super::super::answer;
use super::{Work, assert_has};
use crate::support::proposals::Turn;
use crate::support::wait::eventually;

const OFTEN: [(&str, &str); 2] = [
    ("GITHUB_POLLING_INTERVAL_MS", "100"),
    ("GITHUB_DELIVERIES_INTERVAL_MS", "500"),
];
const MINUTE: Duration = Duration::from_mins(1);

impl Work {
    async fn without_url() -> Result<Self> {
        let work = Self::without_bridge(&OFTEN).await?;
        work.github.remove_url();
        // Otherwise the database would queue no redelivery anyway.
        work.db.maintain().await?;
        Ok(work)
    }

    async fn start_polling(&mut self) -> Result<()> {
        self.restart().await?;
        self.until("select polled_until is not null from devart_private.github_bridge")
            .await;
        Ok(())
    }

    /// Begins the turn that an action starts, without a webhook.
    async fn begin_by_log(&self, action: &str, fields: Value) -> Result<Turn> {
        self.act(action, fields)?;
        let waiting = "select id from devart.tasks
                       where status = 'TODO' and required_capabilities = '{coding}'";
        self.until(&format!("exists ({waiting})")).await;
        self.claim(serde_json::from_value(self.read(waiting).await?)?)
            .await
    }

    /// Logs a ping, which the database accepts once.
    fn ping(&self, age: Duration) -> String {
        self.github
            .log_delivery(&json!({"event": "ping", "payload": {}}), age)
    }

    /// Waits until a delivery is recorded.
    async fn delivery(&self, guid: &str) -> Value {
        let row = format!(
            "select d from devart_private.webhook_deliveries d where delivery_id = '{guid}'"
        );
        eventually(guid, async || {
            self.read(&row).await.ok().filter(|it| !it.is_null())
        })
        .await
    }

    fn fetched_payloads(&self) -> usize {
        self.requests("GET /app/hook/deliveries/")
    }
}

#[tokio::test]
async fn an_app_without_a_url_takes_a_label_through_a_review_to_a_merge() -> Result<()> {
    let mut work = Work::without_url().await?;
    work.start_polling().await?;
    // The installation's own event is older than polling.
    work.act("open_issue", json!({"title": "Greet", "body": "Please."}))?;
    work.act("comment", json!({"number": 1, "body": "Soon?"}))?;
    work.until("select permissions is not null from devart_private.github_installations")
        .await;
    assert!(!work.devart("doctor").await?.contains("GitHub App"));

    let first = work.begin_by_log("label", json!({"number": 1})).await?;
    work.publish(&first, &work.greeting(&first)?).await?;
    let second = work
        .begin_by_log("review", json!({"number": 2, "body": "Louder."}))
        .await?;
    assert_has(&work.checkout_of(&second).await?["prompt"], "Louder.");
    let change = work.greeting(&second)?;
    work.publish(&second, &change).await?;
    work.act("merge", json!({"number": 2}))?;
    work.until("select pull_state = 'merged' from devart_private.coding_conversations")
        .await;
    assert_eq!(work.tree_of("main")?, change.tree);
    assert_eq!(work.pulls(&first).len(), 1);
    assert_eq!(work.requests("POST /app/hook"), 0);
    Ok(())
}

#[tokio::test]
async fn events_are_taken_oldest_first_and_once_by_restarted_and_concurrent_bridges() -> Result<()>
{
    let mut work = Work::without_url().await?;
    work.ping(MINUTE);
    work.start_polling().await?;
    work.delivery(&work.ping(Duration::ZERO)).await;
    assert_eq!(
        work.fetched_payloads(),
        1,
        "the first is older than polling"
    );

    // The bridges have been down for two hours, and the log has several pages.
    work.bridge = None;
    let earlier = "update devart_private.github_bridge
        set polling_since = now() - interval '3 hours', polled_until = now() - interval '2 hours'";
    sqlx::query(earlier).execute(&work.pool).await?;
    work.ping(200 * MINUTE);
    let star = json!({"event": "star", "payload": {"action": "created"}});
    for _ in 0..220 {
        work.github.log_delivery(&star, 60 * MINUTE);
    }
    work.act("open_issue", json!({"title": "Greet", "is_logged": false}))?;
    let label = work.act("label", json!({"number": 1, "is_logged": false}))?;
    let newest = work.ping(90 * MINUTE);
    let labelled = work.github.log_delivery(&label, 100 * MINUTE);
    let late = work.ping(130 * MINUTE);
    // The intake would take an ignored delivery again, and so queue a second message.
    let count = "create table public.turn_messages ();
        create function public.count_turn() returns trigger language plpgsql security definer
            as 'begin insert into public.turn_messages default values; return null; end';
        create trigger count_turn after insert on devart_private.outbox
            for each row when (new.topic = 'github.turn') execute function public.count_turn()";
    sqlx::raw_sql(count).execute(&work.pool).await?;
    let bridges = tokio::try_join!(work.another_bridge(), work.another_bridge())?;
    let mut times = Vec::new();
    for guid in [&late, &labelled, &newest] {
        times.push(work.delivery(guid).await["id"].to_string());
    }
    assert!(times.is_sorted(), "{times:?}");
    work.settle().await;
    drop(bridges);

    work.restart().await?;
    work.delivery(&work.ping(5 * MINUTE)).await;
    work.delivery(&work.ping(Duration::ZERO)).await;
    assert_eq!(
        work.read("select count(*) from public.turn_messages")
            .await?,
        1
    );
    assert_eq!(
        work.read("select count(*) from devart_private.coding_turns")
            .await?,
        1
    );
    let pings = "select count(*) from devart_private.webhook_deliveries where event = 'ping'";
    assert_eq!(work.read(pings).await?, 6);
    assert!(work.fetched_payloads() <= 11, "no star is fetched");
    Ok(())
}

#[tokio::test]
async fn a_bad_delivery_harms_only_itself_and_a_user_can_repeat_an_ignored_one() -> Result<()> {
    let mut work = Work::without_url().await?;
    work.start_polling().await?;
    work.bridge = None;
    let log = |event: &str, payload: Value| {
        work.github
            .log_delivery(&json!({"event": event, "payload": payload}), Duration::ZERO)
    };
    let unreadable = log("ping", json!({}));
    let without_payload = log("pull_request", Value::Null);
    let too_large = log("pull_request", json!({"body": "x".repeat(5 << 20)}));
    let malformed = log("pull_request", json!({"action": "opened"}));
    let with_nul = log("ping", json!({"zen": "a\0b"}));
    let mut opened = work.act("open_issue", json!({"title": "Greet", "is_logged": false}))?;
    let unused = log("issues", opened["payload"].take());
    let id = work.github.attempt_of(&unreadable).expect("it is logged");
    work.github.plan(
        &format!("/deliveries/{id}"),
        vec![answer(500, "Server Error"); 10_000],
    );
    work.restart().await?;
    assert_eq!(work.delivery(&with_nul).await["status"], "accepted");
    for guid in [&without_payload, &too_large, &malformed] {
        assert_has(
            &work.delivery(guid).await["reason"],
            "the payload is invalid",
        );
    }
    work.github.recover();
    assert_eq!(work.delivery(&unreadable).await["status"], "accepted");

    work.read("devart.set_github_rule('acme/*', 'issues.opened', null, '{triage}')")
        .await?;
    work.delivery(&work.ping(Duration::ZERO)).await;
    assert_has(
        &work.delivery(&unused).await["reason"],
        "no rule uses this event",
    );
    assert_has(
        work.devart(&format!("github redeliver {unused}")).await?,
        &unused,
    );
    work.settle().await;
    assert_eq!(work.delivery(&unused).await["status"], "accepted");
    assert_eq!(work.requests("POST /app/hook"), 0);
    Ok(())
}
