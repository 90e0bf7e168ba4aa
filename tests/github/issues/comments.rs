//! What the issue's comment and `devart.why` say about a turn that is declined or fails.

use anyhow::Result;
use uuid::Uuid;

use super::Issues;
use crate::support::queue::make_due;

impl Issues {
    /// The texts that comments have got since the last call.
    pub(super) async fn comments(&self) -> Result<Vec<String>> {
        let messages = self.world.messages("comment").await?;
        Ok(messages.iter().map(|it| it["body"].to_string()).collect())
    }

    pub(super) async fn requeue(&self, task: Uuid) -> Result<()> {
        make_due(&self.world.db.owner, task).await?;
        self.world.db.maintain().await?;
        Ok(())
    }
}

#[tokio::test]
async fn a_declined_turn_says_once_that_it_waits_and_why_has_the_reason() -> Result<()> {
    let mut it = Issues::create().await?;
    let task = it.label(1).await?;
    let mut user = it.world.db.session_as(it.approver).await?;
    let why = || sqlx::query_scalar::<_, String>("select devart.why($1) ->> 'why'").bind(task);
    for round in 0..3 {
        let token = it.begin(task).await?.lease_token;
        it.world.db.maintain().await?;
        let reason = format!("no sandbox {round}");
        let decline =
            format!("select devart.decline_task($1, '{token}', '{reason}\noutput', true)");
        it.read(&decline, task).await?;
        let said = why().fetch_one(&mut user).await?;
        assert!(said.ends_with(&format!("declined it: {reason}.")), "{said}");
        it.requeue(task).await?;
    }
    let mut agent = it.world.db.session_as(it.world.agent.caller()).await?;
    let for_agent = why().fetch_one(&mut agent).await;
    assert!(!format!("{for_agent:?}").contains("no sandbox"));
    let comments = it.comments().await?;
    assert_eq!(comments.len(), 3, "{comments:?}");
    assert!(comments[2].contains("waiting for an agent") && !comments[2].contains("sandbox"));

    it.begin(task).await?;
    assert!(!why().fetch_one(&mut user).await?.contains("declined"));
    it.run("update devart.tasks set claimed_at = now() - interval '1 minute'")
        .await?;
    it.world.db.maintain().await?;
    assert_eq!(
        it.comments().await?,
        ["\"An agent is working on this issue.\""]
    );
    Ok(())
}

#[tokio::test]
async fn the_comment_names_the_script_that_failed_without_its_output() -> Result<()> {
    let mut it = Issues::create().await?;
    let cases = [
        ("setup_failed", "`setup` in `.github/devart.yml` failed,"),
        (
            "services_changed_files",
            "`services` in `.github/devart.yml` changed tracked files,",
        ),
        ("runner_setup_failed", "The runner's `--setup` failed,"),
        ("another_cause", "The work failed,"),
    ];
    for (number, (cause, expected)) in (1..).zip(cases) {
        let task = it.label(number).await?;
        let token = it.begin(task).await?.lease_token;
        let fail = format!(
            "select devart.report_task_failure($1, '{token}',
                'setup in .github/devart.yml failed: SECRET', false, cause => '{cause}')"
        );
        it.read(&fail, task).await?;
        let comments = it.comments().await?.concat();
        assert!(
            comments.contains(expected) && !comments.contains("SECRET"),
            "{comments}"
        );
    }
    Ok(())
}
