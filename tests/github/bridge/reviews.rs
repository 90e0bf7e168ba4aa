//! Reviews, with remarks on the lines that the pull request shows.

use anyhow::Result;
use serde_json::json;

use super::{HEAD, World, answer};

/// A line that the example adds, and one that it does not show.
const SHOWN: u32 = 7;
const HIDDEN: u32 = 1;

#[tokio::test]
async fn remarks_are_on_lines_of_the_diff_and_the_rest_is_in_the_body() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    let remarks = json!([
        {"path": "app/settings.py", "line": SHOWN, "side": "RIGHT", "body": "a password"},
        {"path": "app/settings.py", "line": HIDDEN, "side": "RIGHT", "body": "the title"},
        {"path": "app/nowhere.py", "line": 3, "body": "no such file"},
    ]);
    world.review("REQUEST_CHANGES", "Not yet.", remarks).await?;
    world.until_all_is_told(0).await;
    let review = world.seen()["reviews"][0].take();
    let on_lines = json!([
        {"path": "app/settings.py", "line": SHOWN, "side": "RIGHT", "body": "a password"},
    ]);
    assert_eq!(review["comments"], on_lines);
    assert_eq!(review["event"], "REQUEST_CHANGES");
    assert_eq!(
        review["body"],
        "Not yet.\n\n`app/settings.py:1`\n\nthe title\n\n`app/nowhere.py:3`\n\nno such file"
    );
    Ok(())
}

#[tokio::test]
async fn nobody_approves_commits_that_came_later() -> Result<()> {
    let world = World::create().await?;
    world.github.open_pull("octo/hello", 7, "another", None);
    let _bridge = world.bridge().await?;
    let remarks = json!([{"path": "app/settings.py", "line": SHOWN, "body": "a password"}]);
    world.review("APPROVE", "Fine.", remarks).await?;
    world.until_all_is_told(0).await;
    let review = world.seen()["reviews"][0].take();
    assert_eq!(
        (&review["event"], &review["comments"]),
        (&json!("COMMENT"), &json!([]))
    );
    let body = review["body"].as_str().expect("a text");
    assert!(
        body.contains(&HEAD[..7]) && body.contains("a password"),
        "{body}"
    );
    Ok(())
}

#[tokio::test]
async fn what_github_does_not_take_is_said_in_a_simpler_form() -> Result<()> {
    let world = World::create().await?;
    let refused = || answer(422, "Can not approve your own pull request");
    world.github.plan(
        "POST /repos/octo/hello/pulls/7/reviews",
        [refused(), refused()],
    );
    let _bridge = world.bridge().await?;
    let remarks = json!([{"path": "app/settings.py", "line": SHOWN, "body": "a password"}]);
    world.review("APPROVE", "Fine.", remarks).await?;
    world.until_all_is_told(0).await;
    let reviews = world.seen()["reviews"].take();
    assert_eq!(reviews.as_array().map(Vec::len), Some(1));
    assert_eq!(reviews[0]["event"], "COMMENT");
    let body = reviews[0]["body"].as_str().expect("a text");
    assert!(
        body.ends_with("`app/settings.py:7`\n\na password"),
        "{body}"
    );
    Ok(())
}

#[tokio::test]
async fn where_github_gives_no_files_all_is_in_the_body() -> Result<()> {
    let world = World::create().await?;
    let too_large = || answer(422, "Sorry, this diff is taking too long to generate.");
    let files = "GET /repos/octo/hello/pulls/7/files";
    world.github.plan(files, [too_large(), too_large()]);
    let _bridge = world.bridge().await?;
    let remarks = json!([{"path": "app/settings.py", "line": SHOWN, "body": "a password"}]);
    world.review("REQUEST_CHANGES", "Not yet.", remarks).await?;
    world.until_all_is_told(0).await;
    let review = world.seen()["reviews"][0].take();
    assert_eq!(
        (&review["event"], &review["comments"]),
        (&json!("REQUEST_CHANGES"), &json!([]))
    );
    assert_eq!(
        review["body"],
        "Not yet.\n\n`app/settings.py:7`\n\na password"
    );
    Ok(())
}

#[tokio::test]
async fn a_review_is_posted_although_a_restore_has_rewound_the_outbox() -> Result<()> {
    const QUEUE: &str = "
        select devart_private.message_github('github.review', 'octo/hello#7',
            jsonb_populate_record(null::devart_private.pull_requests,
                '{\"name\": \"octo/hello\", \"installation_id\": 1}'),
            jsonb_build_object('pull_number', 7, 'event', 'COMMENT', 'body', $1::text))";
    const REWIND: &str = "
        with forgotten as (delete from devart_private.github_words)
        select setval(pg_get_serial_sequence('devart_private.outbox', 'id'), 1000)";
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    for body in ["Before.", "After."] {
        sqlx::query(REWIND).execute(&world.db.owner).await?;
        let queued = sqlx::query_scalar::<_, i64>(QUEUE).bind(body);
        assert_eq!(queued.fetch_one(&world.db.owner).await?, 1001);
        world.until_all_is_told(0).await;
    }
    assert_eq!(world.seen()["reviews"][1]["body"], "After.");
    Ok(())
}
