//! A proposal's message links to its diff.

use anyhow::{Context, Result};
use devart_mocks::telegram::StandIn;
use serde_json::json;

use super::{button, connect, message};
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
    let (slack, _notify) = connect(db).await?;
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
    Ok(())
}
