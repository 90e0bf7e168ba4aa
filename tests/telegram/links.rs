//! Who somebody at Telegram is for devart.

use anyhow::Result;
use serde_json::json;

use super::Alerting;
use crate::support::api::Api;
use crate::support::{Caller, sqlstate};

#[tokio::test]
async fn code_links_its_sender_once() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let account = it.db.person("viewer").await?;
    let (person, other) = (it.stranger(), it.stranger());
    let hint = person.ask("/status").await;
    assert!(
        hint.starts_with("Your Telegram account is not linked"),
        "{hint}"
    );
    let code = it.link_code(account).await?;
    let linked = person.ask(&format!("/link {}", code.to_lowercase())).await;
    assert!(linked.starts_with("✅ linked"), "{linked}");
    let again = other.ask(&format!("/link {code}")).await;
    assert!(again.starts_with("invalid or expired code"), "{again}");
    let status = person.ask("/status").await;
    assert!(status.starts_with("▶️ nothing is stopped"), "{status}");
    assert_eq!(person.ask("/unlink").await, "not linked any more");
    let audited: Vec<(String, String, String)> = sqlx::query_as(
        "select action, login, row_id from devart.audit_log
         where table_name = 'telegram_links' order by id",
    )
    .fetch_all(&it.db.owner)
    .await?;
    let line = |action: &str| {
        let id = account.id().expect("a person").to_string();
        (action.to_owned(), "devart_bridge_telegram".to_owned(), id)
    };
    assert_eq!(audited, [line("insert"), line("delete")]);
    Ok(())
}

#[tokio::test]
async fn a_code_that_was_sent_to_a_group_is_void() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let code = it.link_code(it.db.person("admin").await?).await?;
    it.telegram.tell(json!({"message": {
        "message_id": 1, "text": format!("/link {code}"), "from": {"id": it.stranger().number},
        "chat": {"id": -100, "type": "supergroup"},
    }}));
    it.message(-100, "the bot replies", |_| true).await;
    let reply = it.stranger().ask(&format!("/link {code}")).await;
    assert!(reply.starts_with("invalid or expired code"), "{reply}");
    Ok(())
}

#[tokio::test]
async fn code_from_another_user_cannot_switch_a_linked_account() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (person, account) = it.linked("supervisor").await?;
    let code = it.link_code(it.db.person("viewer").await?).await?;
    let refused = person.ask(&format!("/start {code}")).await;
    assert!(refused.contains("you are already linked"), "{refused}");
    let linked: Vec<uuid::Uuid> =
        sqlx::query_scalar("select user_id from devart_private.telegram_links")
            .fetch_all(&it.db.owner)
            .await?;
    assert_eq!(linked, [account]);
    Ok(())
}

#[tokio::test]
async fn user_whose_account_lost_its_role_can_link_another() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (person, account) = it.linked("viewer").await?;
    sqlx::query("delete from devart.user_roles where user_id = $1")
        .bind(account)
        .execute(&it.db.owner)
        .await?;
    let refused = person.ask("/status").await;
    assert!(refused.contains("no role any more"), "{refused}");
    assert_eq!(person.ask("/unlink").await, "not linked any more");
    let code = it.link_code(it.db.person("viewer").await?).await?;
    let linked = person.ask(&format!("/link {code}")).await;
    assert!(linked.starts_with("✅ linked"), "{linked}");
    Ok(())
}

#[tokio::test]
async fn code_ends_on_expiry_or_replacement() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let account = it.db.person("viewer").await?;
    let person = it.stranger();
    let first = it.link_code(account).await?;
    let second = it.link_code(account).await?;
    let refused = person.ask(&format!("/link {first}")).await;
    assert!(refused.starts_with("invalid or expired code"), "{refused}");
    sqlx::query("update devart_private.telegram_link_codes set expires_at = now()")
        .execute(&it.db.owner)
        .await?;
    let refused = person.ask(&format!("/link {second}")).await;
    assert!(refused.starts_with("invalid or expired code"), "{refused}");
    Ok(())
}

#[tokio::test]
async fn code_guesses_are_limited_to_five() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let code = it.link_code(it.db.person("admin").await?).await?;
    let guesser = it.stranger();
    for guess in 1..=5 {
        guesser.say(&format!("/link {guess}"));
    }
    guesser.say(&format!("/link {code}"));
    let read = guesser.reads("too many invalid codes").await;
    assert_eq!(read.matches("invalid or expired code").count(), 5, "{read}");
    assert!(!read.contains("linked"), "{read}");
    let links: i64 = sqlx::query_scalar("select count(*) from devart_private.telegram_links")
        .fetch_one(&it.db.owner)
        .await?;
    assert_eq!(links, 0);
    Ok(())
}

#[tokio::test]
async fn unlinked_user_gets_rate_limited_linking_instructions() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let stranger = it.stranger();
    for text in ["hello", "/stop now", "/inbox", "/start"] {
        stranger.say(text);
    }
    let last = stranger.ask("/link 1").await;
    let read = stranger.reads("invalid or expired code").await;
    assert_eq!(
        read.matches("Your Telegram account is not linked").count(),
        1,
        "{last}: {read}"
    );
    Ok(())
}

#[tokio::test]
async fn a_link_ends_with_the_account_and_when_an_admin_says_so() -> Result<()> {
    let it = Alerting::start().await?;
    let (_, gone) = it.linked("viewer").await?;
    let (_, removed) = it.linked("viewer").await?;
    let (_, stays) = it.linked("viewer").await?;
    sqlx::query("delete from auth.users where id = $1")
        .bind(gone)
        .execute(&it.db.owner)
        .await?;
    let mut viewer = it.db.session_as(Caller::Person(stays)).await?;
    let mut admin = it.db.session_as(it.db.person("admin").await?).await?;
    let unlink = || sqlx::query("select devart.unlink_telegram($1)").bind(removed);
    assert_eq!(sqlstate(&unlink().execute(&mut viewer).await), "42501");
    unlink().execute(&mut admin).await?;
    let left: Vec<uuid::Uuid> =
        sqlx::query_scalar("select user_id from devart_private.telegram_links")
            .fetch_all(&it.db.owner)
            .await?;
    assert_eq!(left, [stays]);
    Ok(())
}

#[tokio::test]
async fn api_issues_a_code_and_shows_it_once() -> Result<()> {
    let it = Alerting::start().await?;
    let api = Api::start(&it.db).await?;
    let http = api.client(it.db.person("viewer").await?);
    let answer = http.post("/api/me/telegram-link", json!({})).await?;
    let code = answer.expect(201)["code"].clone();
    assert_eq!(code.as_str().map(str::len), Some(14), "{code}");
    http.delete("/api/me/telegram-link").await?.expect(204);
    let codes: i64 = sqlx::query_scalar("select count(*) from devart_private.telegram_link_codes")
        .fetch_one(&it.db.owner)
        .await?;
    assert_eq!(codes, 0);
    Ok(())
}
