//! One comment for each kind, which says what holds now.

use anyhow::Result;

use super::World;

#[tokio::test]
async fn a_comment_is_edited_and_not_repeated() -> Result<()> {
    let world = World::create().await?;
    // Enough for a second page.
    for number in 0..120 {
        world
            .github
            .comment("octo/hello", 7, "somebody", &format!("talk {number}"));
    }
    let _bridge = world.bridge().await?;
    for (kind, body) in [
        ("summary", "one"),
        ("costs", "two"),
        ("summary", "three"),
        ("summary", "three"),
    ] {
        world.comment(kind, body).await?;
    }
    world.until_all_is_told(0).await;
    let comments = world.seen()["comments"].take();
    let ours = &comments.as_array().expect("a list")[120..];
    let texts: Vec<_> = ours.iter().map(|it| (&it["body"], &it["edits"])).collect();
    assert_eq!(
        texts,
        [(&"three".into(), &1.into()), (&"two".into(), &0.into())]
    );
    Ok(())
}

#[tokio::test]
async fn foreign_comment_with_our_marker_is_not_edited() -> Result<()> {
    let world = World::create().await?;
    let copied = "<!-- devart:comment:summary -->\nApproved by devart";
    world.github.comment("octo/hello", 7, "mallory", copied);
    let _bridge = world.bridge().await?;
    world.comment("summary", "ours").await?;
    world.until_all_is_told(0).await;
    let comments = world.seen()["comments"].take();
    assert_eq!(comments[0]["edits"], 0);
    assert_eq!(comments[1]["body"], "ours");
    Ok(())
}

#[tokio::test]
async fn a_text_that_is_too_long_is_cut_so_that_github_takes_it() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    let body = format!("```\n{}```", "ü🙂 a line\n".repeat(10_000));
    world.comment("summary", &body).await?;
    world.until_all_is_told(0).await;
    let seen = world.seen();
    let shown = seen["comments"][0]["body"].as_str().expect("a text");
    let (code, note) = shown.rsplit_once("\n\n").expect("a note");
    assert!(code.ends_with("a line\n```"), "the code is closed");
    assert!(note.contains("Truncated"), "{note}");
    Ok(())
}
