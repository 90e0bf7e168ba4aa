//! A proposal's message links to its diff.

use anyhow::{Context, Result};
use devart_mocks::telegram::StandIn;
use serde_json::json;

use super::{button, connect, link, message, sql};
use crate::runner::issues::Team;
use crate::support::github::topics;
use crate::support::notify::CONSOLE;
use crate::support::telegram::Bridge;
use crate::support::wait::eventually;

#[tokio::test]
async fn slack_and_telegram_link_to_the_diff_and_cannot_approve_it() -> Result<()> {
    let (team, telegram) = (Team::start().await?, StandIn::start().await?);
    let db = &team.world.db;
    db.set(
        "outbox_topics",
        json!([topics(), &["telegram.alert"]].concat()),
    )
    .await?;
    let (mut slack, _notify) = connect(db).await?;
    let variables = [
        ("TELEGRAM_API_URL", &*telegram.url()),
        ("API_PUBLIC_URL", CONSOLE),
    ];
    let _bridge = Bridge::start_with(&db.bridge_url("telegram"), &variables).await?;
    let _runner = team.world.run(&["--allow-untrusted"], "touch new")?;
    team.label("It crashes.").await?;
    let url = format!(
        "{CONSOLE}/inbox?item={}",
        team.approval(team.task(1).await).await?
    );

    let posted = message(&slack, "Publish this change on GitHub?").await;
    assert_eq!(
        button(&posted, "Review the diff").context("a link")?["url"],
        url
    );
    assert_eq!(button(&posted, "Approve"), None);
    let sent = eventually("Telegram has the link", async || {
        telegram
            .messages()
            .into_iter()
            .find(|it| it.text.contains(&url))
    })
    .await;
    assert!(!format!("{:?}", sent.buttons).contains("Approve"));
    let verdict = "Verdict: not run";
    assert!(posted.to_string().contains(verdict) && sent.text.contains(verdict));

    // An edit closes both messages, and their buttons no longer decide anything.
    let edit = "select devart.edit_proposal(id, digest, 'New') from devart_private.proposals";
    sql(db, edit).await?;
    let renewed = team.approval(team.task(1).await).await?;
    for text in ["closed: ".to_owned(), renewed.to_string()] {
        message(&slack, &text).await;
        eventually(&text, async || {
            let mut messages = telegram.messages().into_iter();
            messages.find(|it| it.text.contains(&text))
        })
        .await;
    }
    link(db, &mut slack, "U1", db.person("supervisor").await?).await?;
    let stale = button(&posted, "Reject").context("a button")?;
    slack.click("U1", &stale).await?;
    let dialog = eventually("a dialog", async || slack.seen().dialogs.pop()).await;
    slack.submit("U1", &dialog, "No").await?;
    eventually("a refusal", async || slack.seen().ephemeral.pop()).await;
    assert_eq!(team.approval(team.task(1).await).await?, renewed);
    Ok(())
}
