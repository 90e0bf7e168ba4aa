//! Reviews, with remarks on the lines that the pull request shows.

use std::time::Duration;

use anyhow::Result;
use devart_mocks::github::Trouble;
use serde_json::{Value, json};

use super::{HEAD, World, answer};

/// A line that the example adds, and one that it does not show.
const SHOWN: u32 = 7;
const HIDDEN: u32 = 1;

#[tokio::test]
async fn comments_go_on_diff_lines_or_else_in_the_body() -> Result<()> {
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
async fn approval_does_not_cover_later_commits() -> Result<()> {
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
async fn refused_review_is_posted_in_a_simpler_form() -> Result<()> {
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
async fn all_comments_go_in_the_body_without_files() -> Result<()> {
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

/// Pushes a commit whose only file has these lines.
fn push(world: &World, head: &str, lines: &[&str]) {
    let patch = format!("@@ -0,0 +1,{} @@\n+{}", lines.len(), lines.join("\n+"));
    let file = json!({
        "filename": "a.py", "status": "added", "additions": lines.len(), "deletions": 0, "patch": patch,
    });
    world
        .github
        .open_pull("octo/hello", 7, head, Some(json!([file])));
}

/// The number of line comments of each review.
fn threads(world: &World) -> Vec<usize> {
    let seen = world.seen();
    let reviews = seen["reviews"].as_array().into_iter().flatten();
    reviews
        .filter_map(|it| it["comments"].as_array().map(Vec::len))
        .collect()
}

#[tokio::test]
async fn an_unchanged_line_keeps_its_one_thread() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    for (head, lines, text) in [
        ("a", &["bug"][..], "A bug"),
        ("b", &["new", "bug"], "A bug"),
        ("c", &["new", "bug"], "This is wrong"),
        ("d", &["new", "changed bug"], "A bug"),
        ("d", &["new", "changed bug"], "A second reviewer's finding"),
    ] {
        push(&world, head, lines);
        let message = json!({
            "installation_id": 1, "repository": "octo/hello", "pull_number": 7, "head_sha": head,
            "event": "COMMENT", "body": "See below.",
            "comments": [{"path": "a.py", "line": lines.len(), "body": text}],
        });
        world.write("review", "octo/hello#7", message).await?;
        world.until_all_is_told(0).await;
    }
    assert_eq!(threads(&world), [1, 0, 0, 1, 1]);
    let reviews = world.seen()["reviews"].take();
    assert_eq!(
        reviews[1]["body"],
        "See below.\n\nEarlier comments still apply: `a.py:2`"
    );
    assert_eq!(
        reviews[2]["body"],
        "See below.\n\n`a.py:2`\n\nThis is wrong"
    );
    Ok(())
}

#[tokio::test]
async fn on_the_authors_own_pull_request_only_the_verdict_is_dropped() -> Result<()> {
    let world = World::create().await?;
    world.github.author_pulls();
    let _bridge = world.bridge().await?;
    for (index, event) in ["REQUEST_CHANGES", "APPROVE"].into_iter().enumerate() {
        let comments = json!([{"path": "app/settings.py", "line": SHOWN, "body": event}]);
        world.review(event, "See below.", comments).await?;
        world.until_all_is_told(0).await;
        assert_eq!(world.seen()["reviews"][index]["event"], "COMMENT");
    }
    assert_eq!(threads(&world), [1, 1]);
    Ok(())
}

#[tokio::test]
async fn seventy_comments_are_posted_once_despite_throttling_and_a_lost_response() -> Result<()> {
    const POST: &str = "POST /repos/octo/hello/pulls/7/reviews";
    let world = World::create().await?;
    push(&world, HEAD, &["bug"; 70]);
    let limited = |status| Trouble::Limited {
        status,
        retry_after: 1,
    };
    let troubles = [
        limited(403),
        limited(422),
        Trouble::Slow(Duration::ZERO),
        Trouble::HungUp,
    ];
    world.github.plan(POST, troubles);
    let _bridge = world.bridge().await?;
    let comments = (1..=70).map(|line| json!({"path": "a.py", "line": line, "body": "A bug"}));
    world
        .review("REQUEST_CHANGES", "Not yet.", comments.collect())
        .await?;
    world.until_all_is_told(0).await;
    assert_eq!(threads(&world), [20, 20, 20, 10]);
    assert_eq!(world.seen()["reviews"][0]["event"], "REQUEST_CHANGES");
    let mut posts = world.github.received();
    posts.retain(|it| it.what.contains(POST));
    assert!(
        posts[2].at - posts[1].at >= Duration::from_secs(2),
        "the wait did not grow"
    );
    Ok(())
}

#[tokio::test]
async fn a_change_request_is_dismissed_once_and_only_for_the_current_head() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    for event in ["REQUEST_CHANGES", "COMMENT"] {
        world.review(event, "Not yet.", json!([])).await?;
    }
    world.until_all_is_told(0).await;
    world.github.plan("PUT", [Trouble::HungUp]);
    for (head, dismissal) in [("newer", Value::Null), (HEAD, json!("Passed."))] {
        world.github.open_pull("octo/hello", 7, head, None);
        world.review("DISMISS", "Passed.", json!([])).await?;
        world.until_all_is_told(0).await;
        assert_eq!(world.seen()["reviews"][0]["dismissal"], dismissal);
    }
    assert_eq!((world.done("PUT"), threads(&world).len()), (1, 2));
    Ok(())
}
