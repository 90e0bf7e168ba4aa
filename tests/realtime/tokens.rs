//! Who loses a role, a session or a token is told no more, and is told so.

use anyhow::Result;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{World, all_of, token};
use crate::support::Caller;
use crate::support::caller::{JWT_SECRET, seconds_from_now, sign};
use crate::support::queue::create;

/// A token of this person that ends so soon.
fn token_for(person: Caller, seconds: i64) -> String {
    let claims = json!({
        "sub": person.id(), "role": "authenticated", "aud": "authenticated", "iss": "devart",
        "exp": seconds_from_now(seconds),
    });
    sign(&claims, JWT_SECRET)
}

#[tokio::test]
async fn user_receives_no_changes_after_losing_their_role() -> Result<()> {
    let world = World::start().await?;
    let person = world.db.person("supervisor").await?;
    let mut page = world.follows(person, &["tasks"]).await?;
    let id = person.id().expect("a person");
    world
        .sql(&format!(
            "insert into devart.tasks (title) values ('before');
             delete from devart.user_roles where user_id = '{id}'"
        ))
        .await?;
    create(&world.db.owner, json!({"title": "after"})).await?;
    // Of the same transaction a page may still be told.
    let mut next = page.hear().await?;
    if next.event == "postgres_changes" {
        assert_eq!(next.payload["data"]["record"]["title"], "before");
        next = page.hear().await?;
    }
    assert_eq!(next.event, "phx_error", "{next:?}");
    // As its client does.
    page.follow("board", &token(person), &all_of(&["tasks"]))
        .await?;
    create(&world.db.owner, json!({"title": "later"})).await?;
    assert!(world.told(&mut page).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn sign_out_ends_realtime_access() -> Result<()> {
    let world = World::start().await?;
    let person = world.db.person("admin").await?.id().expect("a person");
    let session: Uuid = sqlx::query_scalar(
        "insert into devart_private.sessions (user_id, method) values ($1, 'password') returning id",
    )
    .bind(person)
    .fetch_one(&world.db.owner)
    .await?;
    let caller = Caller::InSession { person, session };
    let mut page = world.follows(caller, &["tasks"]).await?;
    world
        .sql(&format!(
            "select devart_private.end_sessions('{person}', null, 'global')"
        ))
        .await?;
    create(&world.db.owner, json!({"title": "after"})).await?;
    let said = page.hear().await?;
    assert_eq!(said.event, "system");
    assert_eq!(said.payload["extension"], "system");
    assert_eq!(said.payload["status"], "error");
    assert_eq!(page.hear().await?.event, "phx_close");
    let answer = page
        .join("board", &token(caller), &all_of(&["tasks"]))
        .await?;
    assert_eq!(answer["status"], "error", "{answer}");
    Ok(())
}

#[tokio::test]
async fn an_expired_token_ends_its_channels_and_a_new_one_keeps_them() -> Result<()> {
    let world = World::start().await?;
    let person = world.db.person("viewer").await?;
    let mut page = world.realtime.page().await?;
    let entries = all_of(&["tasks"]);
    page.follow("renewed", &token_for(person, 4), &entries)
        .await?;
    page.follow("forgotten", &token_for(person, 4), &entries)
        .await?;
    for kept in [
        json!(null),
        json!("sb_publishable_x"),
        json!(token_for(person, 600)),
    ] {
        let renewal = json!({ "access_token": kept });
        page.say("realtime:renewed", "access_token", renewal)
            .await?;
    }
    let closed = page.hear_of("phx_close").await?;
    assert_eq!(closed.topic, "realtime:forgotten");
    create(&world.db.owner, json!({"title": "after"})).await?;
    let told = page.hear().await?;
    assert_eq!(told.topic, "realtime:renewed");
    assert_eq!(told.event, "postgres_changes");
    assert_eq!(world.told(&mut page).await?, Vec::<Value>::new());
    let refused = page.join("late", &token_for(person, -1), &entries).await?;
    assert_eq!(refused["status"], "error");
    Ok(())
}

#[tokio::test]
async fn bad_token_ends_the_channel_and_another_users_token_forces_a_refetch() -> Result<()> {
    let world = World::start().await?;
    let [viewer, admin] = [
        world.db.person("viewer").await?,
        world.db.person("admin").await?,
    ];
    for (token, event) in [
        ("forged".to_owned(), "phx_close"),
        (token(admin), "phx_error"),
    ] {
        let mut page = world.follows(viewer, &["tasks"]).await?;
        let renewal = json!({ "access_token": token });
        page.say("realtime:board", "access_token", renewal).await?;
        page.hear_of(event).await?;
    }
    Ok(())
}

#[tokio::test]
async fn the_access_token_of_a_task_joins_no_channel() -> Result<()> {
    let world = World::start().await?;
    let make = "select token from devart.create_access_token((devart.create_task('t')).id)";
    let token: String = sqlx::query_scalar(make).fetch_one(&world.db.owner).await?;
    let mut page = world.realtime.page().await?;
    let answer = page.join("board", &token, &all_of(&["tasks"])).await?;
    assert_eq!(answer["status"], "error", "{answer}");
    Ok(())
}
