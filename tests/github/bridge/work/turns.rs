//! Who may start a turn, and what its message contains.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{Work, assert_has};

impl Work {
    pub(super) async fn message_of(&self, webhook: Value) -> Result<String> {
        let delivery = self.deliver(webhook).await?;
        let task = delivery["task_id"]
            .as_str()
            .with_context(|| delivery["reason"].to_string())?;
        let message = self
            .read(&format!(
                "select description from devart.tasks where id = '{task}'"
            ))
            .await?;
        Ok(serde_json::from_value(message)?)
    }

    async fn message_for(&self, body: &str) -> Result<String> {
        let opened = self.act("open_issue", json!({"title": "T", "body": body}))?;
        let label = self.act(
            "label",
            json!({"number": opened["payload"]["issue"]["number"]}),
        )?;
        let message = self.message_of(label).await?;
        Ok(message.split_once("\n\n").unwrap_or_default().1.to_owned())
    }
}

#[tokio::test]
async fn only_writers_start_a_turn_and_only_the_author_also_adds_to_its_message() -> Result<()> {
    let work = Work::create().await?;
    work.act(
        "open_issue",
        json!({"title": "Gr\u{200B}eet", "body": "Please.", "sender": "stranger"}),
    )?;
    for action in ["label", "comment"] {
        let webhook = work.act(
            action,
            json!({"number": 1, "sender": "stranger", "body": "/devart no"}),
        )?;
        assert_has(&work.deliver(webhook).await?["reason"], "no write access");
    }
    assert_eq!(work.read("select count(*) from devart.tasks").await?, 0);
    assert_eq!(work.writes(), 0);
    let comment = |sender, body| {
        work.act(
            "comment",
            json!({"number": 1, "sender": sender, "body": body}),
        )
    };
    comment("other[bot]", "No.")?;
    comment("ada", "In French.")?;
    let command = comment("bob", "/devart go")?;
    let later = comment("ada", "/devart again")?;
    assert_eq!(
        work.message_of(command).await?,
        "Issue #1: Greet\n\nPlease.\n\n\
         Comment by stranger (the issue's author, without write access):\n\n/devart no\n\n\
         Comment by ada:\n\nIn French.\n\n\
         (1 other comment is left out: not by a writer, or edited after the request.)\n\n\
         Comment by bob:\n\n/devart go"
    );
    work.act("close", json!({"number": 1}))?;
    assert_has(&work.deliver(later).await?["reason"], "is closed");
    Ok(())
}

#[tokio::test]
async fn hidden_text_is_removed_and_visible_text_stays() -> Result<()> {
    let work = Work::create().await?;
    for hidden in [
        "a <!-- EVIL --> b\n\n<!--\n\n```\nEVIL\n```\n-->\n\n> <!-- a\n> EVIL -->",
        "![EVIL](u \"EVIL\") [a](u 'EVIL') [](EVIL) [b][EVIL] [![EVIL](u)](v)\n\n[EVIL]: u (EVIL)",
        "[//]: # (EVIL)\n[//]: # (EVIL)\n\n[^1]: EVIL words",
        "<img alt='> EVIL' src=\"u\"> <b title=EVIL>a</b> <?EVIL?>\n\n<div\ndata-a=\"EVIL\">",
        "```sh EVIL\na\n```\n\n|a|\n|-|\n|b|EVIL|",
        "<div><!--\n\nEVIL",
        "\u{200B}```\n<!-- EVIL -->\n\na\u{E0045}\u{202E}\u{200D}",
    ] {
        let message = work.message_for(&format!("Seen.\n\n{hidden}")).await?;
        assert!(
            message.starts_with("Seen.") && !message.contains("EVIL") && message.is_ascii(),
            "{message}"
        );
    }
    let visible = "Use `<!-- a -->`, Vec<String>, a < b, [**this**](https://a.example/b_(c)) and a[0][^n].\n\n\
        ```html\n<!-- kept -->\n![alt](u)\n```\n\n    <p id=\"kept\">\n\n| a | b |\n|-|-|\n| 1 | 2 |\n| 3 |\n\n\
        - [ ] \u{1F469}\u{200D}\u{1F4BB} <https://a.example>\n\n[^n]: A note.";
    assert_eq!(work.message_for(visible).await?, visible);
    Ok(())
}

#[tokio::test]
async fn a_long_issue_does_not_displace_the_command() -> Result<()> {
    let work = Work::create().await?;
    work.act(
        "open_issue",
        json!({"title": "T", "body": "\u{65e5}".repeat(30_000)}),
    )?;
    let message = work
        .message_of(work.act("comment", json!({"number": 1, "body": "/devart go"}))?)
        .await?;
    assert!(
        message.len() <= 60_000
            && message.contains("(Truncated")
            && message.ends_with("/devart go")
    );
    Ok(())
}

#[tokio::test]
async fn reviews_and_failed_checks_bring_their_details() -> Result<()> {
    let work = Work::create().await?;
    let turn = work.second_turn().await?;
    let outdated = work.act("check", json!({"branch": turn.branch}))?;
    let proposal = work.publish(&turn, &work.greeting(&turn)?).await?;
    assert_eq!(
        proposal["message"],
        "Review by octocat:\n\nAlmost.\n\nOn README.md:1:\n\nLouder."
    );
    assert!(work.deliver(outdated).await?["task_id"].is_null());
    let flaky = work.act("check", json!({"branch": turn.branch, "name": "flaky"}))?;
    work.act(
        "check",
        json!({"branch": turn.branch, "name": "flaky", "conclusion": "success"}),
    )?;
    assert_has(&work.deliver(flaky).await?["reason"], "No check fails");
    work.act(
        "status",
        json!({"branch": turn.branch, "name": "lint", "description": "2 errors"}),
    )?;
    let log = "early\n".repeat(100_000)
        + "2026-01-01T00:00:00.0000000Z \u{1b}[31m1 != 2\n##[error]Exit 1\ncleanup";
    let message = work
        .message_of(work.act("check", json!({"branch": turn.branch, "log": log}))?)
        .await?;
    assert_has(
        &message,
        "\n    1 != 2\n    ##[error]Exit 1\n\nThe check \"lint\" failed.\n\n2 errors",
    );
    assert!(!message.contains("flaky"));
    Ok(())
}

#[tokio::test]
async fn a_merge_whose_webhook_was_lost_does_not_block_the_issue() -> Result<()> {
    let work = Work::create().await?;
    let first = work.new_issue().await?;
    work.publish(&first, &work.greeting(&first)?).await?;
    work.act("close", json!({"number": 2, "merged": true}))?;
    let next = work
        .begin("comment", json!({"number": 1, "body": "/devart more"}))
        .await?;
    assert_ne!(next.branch, first.branch);
    let issue = format!("devart.task_issue('{}')", first.claim.task_id);
    assert_eq!(work.read(&issue).await?["pull_state"], "merged");
    Ok(())
}
