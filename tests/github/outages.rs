//! What the bridge has given up since GitHub was in trouble for hours is tried again without anybody's
//! doing, and nothing old takes the place of something newer.

use anyhow::Result;
use serde_json::json;

use super::{World, event};
use crate::support::queue::complete;

/// Messages that are to be delivered: what and which.
pub type Open = Vec<(String, Option<String>)>;

impl World {
    /// The bridge gives up every message: for failing too often, or since GitHub refuses it.
    async fn give_up(&self, is_refused: bool) -> Result<()> {
        for topic in ["diff", "check", "comment", "review"] {
            while self.give_up_next(topic, is_refused).await? > 0 {}
        }
        Ok(())
    }

    /// Of each pull request the first message. Gives how many.
    async fn give_up_next(&self, topic: &str, is_refused: bool) -> Result<i64> {
        let give_up = "
            with claimed as (
                select * from devart_private.claim_outbox('github.' || $1, 100, '30 s')
            )
            select count(*) from claimed c
            cross join lateral devart_private.fail_outbox(
                'github.' || $1, array[c.id], array[c.lease_token], '{away}',
                array[case when not $2 then 300 end]::float8[], 1)";
        let count = sqlx::query_scalar(give_up).bind(topic).bind(is_refused);
        Ok(count.fetch_one(&self.db.owner).await?)
    }

    /// Lets hours pass.
    async fn later(&self) -> Result<Open> {
        let hours = "update devart_private.outbox
                     set buried_at = buried_at - interval '2 hours',
                         next_attempt_at = next_attempt_at - interval '2 hours'
                     where buried_at is not null";
        sqlx::query(hours).execute(&self.db.owner).await?;
        self.db.maintain().await?;
        self.open().await
    }

    /// The bridge delivers what is to be delivered. Gives how much.
    async fn tell_all(&self) -> Result<u64> {
        let told = sqlx::query("delete from devart_private.outbox where buried_at is null");
        Ok(told.execute(&self.db.owner).await?.rows_affected())
    }

    /// What the bridge has to deliver.
    pub async fn open(&self) -> Result<Open> {
        let open = "select split_part(topic, '.', 2),
                           coalesce(payload ->> 'conclusion', payload ->> 'event', payload ->> 'body')
                    from devart_private.outbox where buried_at is null order by id";
        Ok(sqlx::query_as(open).fetch_all(&self.db.owner).await?)
    }

    async fn say(&self, comment: &str, verdict: &str) -> Result<()> {
        sqlx::query("select devart.github_feedback('Codertocat/Hello-World', 1, $1, null, $2)")
            .bind(json!({"body": comment}))
            .bind(json!({"body": comment, "event": verdict}))
            .execute(&self.db.owner)
            .await?;
        Ok(())
    }
}

fn is(what: &str, which: &str) -> (String, Option<String>) {
    (what.to_owned(), Some(which.to_owned()))
}

#[tokio::test]
async fn latest_messages_are_retried_until_github_refuses_them() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    complete(&world.db.owner, &claim).await?;
    world.say("first", "APPROVE").await?;
    world.say("second", "REQUEST_CHANGES").await?;
    world.give_up(false).await?;
    assert!(world.open().await?.is_empty());
    // That it has begun, and the first comment, nobody needs any more. What was approved then may not
    // be so now.
    let last_words = [
        ("diff".to_owned(), None),
        is("check", "success"),
        is("review", "COMMENT"),
        is("comment", "second"),
        is("review", "REQUEST_CHANGES"),
    ];
    assert_eq!(world.later().await?, last_words);
    world.give_up(false).await?;
    assert_eq!(world.later().await?, last_words, "and again");
    world.give_up(true).await?;
    assert!(world.later().await?.is_empty(), "it never will");
    Ok(())
}

#[tokio::test]
async fn dead_letter_replay_posts_nothing_outdated() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    complete(&world.db.owner, &claim).await?;
    // GitHub did not know the commit yet, and does when the review ends.
    assert_eq!(world.give_up_next("check", true).await?, 1);
    assert_eq!(world.tell_all().await?, 2, "the files, and the end");
    sqlx::query("select devart_private.replay_outbox(null, null)")
        .execute(&world.db.owner)
        .await?;
    let open = world.open().await?;
    assert!(open.is_empty(), "a check run would never end: {open:?}");
    Ok(())
}

#[tokio::test]
async fn a_replay_continues_after_a_whole_batch_of_superseded_messages() -> Result<()> {
    let world = World::create().await?;
    sqlx::query(
        "with buried as (
             insert into devart_private.outbox (topic, key, payload, buried_at)
             select 'github.comment', 'k', jsonb_build_object('body', n), now()
             from generate_series(1, 1001) n
             returning id
         )
         insert into devart_private.github_words (outbox_id, place) select id, 'p' from buried",
    )
    .execute(&world.db.owner)
    .await?;
    let requeued: i32 = sqlx::query_scalar("select devart_private.replay_outbox(null, null)")
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(requeued, 1);
    assert_eq!(world.open().await?, [is("comment", "1001")]);
    Ok(())
}

#[tokio::test]
async fn a_review_without_a_verdict_leaves_the_one_before_it() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    complete(&world.db.owner, &claim).await?;
    world.say("first", "REQUEST_CHANGES").await?;
    world.say("second", "COMMENT").await?;
    world.give_up(false).await?;
    let said = world.later().await?;
    assert!(said.contains(&is("review", "REQUEST_CHANGES")), "{said:?}");
    Ok(())
}

#[tokio::test]
async fn a_review_that_is_asked_for_again_is_not_overwritten_by_the_one_before() -> Result<()> {
    let world = World::create().await?;
    let first = world.under_review(1, "a").await?;
    complete(&world.db.owner, &first).await?;
    world.give_up(false).await?;
    let again = json!({
        "action": "rerequested", "repository": event(1, "opened", "a", 1)?["repository"],
        "check_run": {"name": "devart/code-review", "head_sha": "a"},
    });
    world.deliver("check_run", again).await?;
    complete(&world.db.owner, &world.take().await?).await?;
    assert_eq!(world.tell_all().await?, 3, "the files, it began, and ended");
    let open = world.later().await?;
    assert!(open.is_empty(), "{open:?}");
    Ok(())
}

#[tokio::test]
async fn a_message_that_a_restore_has_paused_is_not_tried_again() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    complete(&world.db.owner, &claim).await?;
    world.say("first", "APPROVE").await?;
    let restore = "update devart_private.outbox set next_attempt_at = now() + interval '1 hour';
                   select devart_private.begin_recovery()";
    sqlx::raw_sql(restore).execute(&world.db.owner).await?;
    assert_eq!(world.later().await?, []);
    Ok(())
}
