//! Approval requests and their buttons.

use super::*;
use crate::tools::{World, call, two_tasks_meet_a_deploy};

/// Clicks, and checks the reply that only this user sees.
async fn is_refused(slack: &mut MockSlack, user: &str, button: &Value, cause: &str) -> Result<()> {
    let before = slack.seen().ephemeral.len();
    slack.click(user, button).await?;
    let reply = eventually(cause, async || slack.seen().ephemeral.get(before).cloned()).await;
    assert_eq!(reply["user"], user);
    assert!(reply["text"].to_string().contains(cause), "{reply}");
    Ok(())
}

#[tokio::test]
async fn a_tool_call_shows_its_arguments_as_text_and_runs_after_a_click() -> Result<()> {
    let world = World::start().await?;
    let (mut slack, _bridge) = connect(&world.db).await?;
    link(
        &world.db,
        &mut slack,
        "U1",
        world.db.person("supervisor").await?,
    )
    .await?;
    let markup = "<!channel> <https://a.test|*click*> ```";
    let arguments = json!({"text": markup});
    call(&world.task().await?.1, "mail/send_email", arguments.clone()).await?;

    let request = message(&slack, markup).await;
    assert!(!request["blocks"].to_string().contains("mrkdwn"));
    assert!(
        request["text"].to_string().contains("&lt;!channel&gt;"),
        "{request}"
    );
    let approve = button(&request, "Approve").expect("a button");
    slack.click("U1", &approve).await?;
    let decided = message(&slack, "approved by").await;
    assert_eq!(decided["ts"], request["ts"]);
    assert_eq!(button(&decided, "Reject"), None);
    is_refused(&mut slack, "U1", &approve, "already decided").await?;
    let result = call(&world.claim().await?.1, "mail/send_email", arguments).await?;
    assert!(!result.starts_with("Error"), "{result}");
    validate_with_sdk(&[request, decided]).await
}

#[tokio::test]
async fn the_role_in_the_requests_project_is_checked_at_each_click() -> Result<()> {
    let db = Database::create().await?;
    let (mut slack, _bridge) = connect(&db).await?;
    let project = Project::create(&db, "support").await?;
    link(&db, &mut slack, "U1", db.person("supervisor").await?).await?;
    link(
        &db,
        &mut slack,
        "U2",
        project.member(&db, "supervisor").await?,
    )
    .await?;
    let in_support =
        "set devart.project = 'support'; select devart.set_slack_channel('C0SUPPORT00')";
    sql(&db, &format!("{in_support}; {ASK}")).await?;
    let approve = button(&message(&slack, "project support").await, "Approve").expect("a button");

    is_refused(&mut slack, "U0", &approve, "not linked").await?;
    is_refused(&mut slack, "U1", &approve, "not a member").await?;
    sql(&db, "update devart.project_members set role = 'viewer'").await?;
    is_refused(&mut slack, "U2", &approve, "supervisors").await?;
    sql(
        &db,
        "select devart_private.put_member(p.id, r.user_id, 'supervisor')
         from devart.projects p, devart.user_roles r where p.name = 'support'",
    )
    .await?;
    slack.click("U1", &approve).await?;
    until(
        &db,
        "select l.slack_user = 'T1/U1' and v.login = 'devart_bridge_notify'
         from devart.approval_votes v join devart_private.slack_links l on l.user_id = v.voter",
    )
    .await;
    Ok(())
}

#[tokio::test]
async fn a_request_that_was_cut_can_only_be_rejected_with_a_reason() -> Result<()> {
    let db = Database::create().await?;
    let (mut slack, _bridge) = connect(&db).await?;
    link(&db, &mut slack, "U1", db.person("supervisor").await?).await?;
    sql(
        &db,
        "select devart.create_task(repeat('&', 200), repeat('&', 5000), needs_approval => true)",
    )
    .await?;
    let request = message(&slack, "not shown in full").await;
    assert_eq!(button(&request, "Approve"), None);
    let console = button(&request, "Open console").expect("a link");
    assert!(
        console["url"]
            .to_string()
            .contains(&format!("{}/inbox?item=", notify::CONSOLE))
    );

    let reject = button(&request, "Reject").expect("a button");
    let approve = json!({"action_id": "approve", "value": reject["value"]});
    is_refused(&mut slack, "U1", &approve, "not shown in full").await?;
    slack.click("U1", &reject).await?;
    let dialog = eventually("a dialog", async || slack.seen().dialogs.pop()).await;
    slack.submit("U1", &dialog, "Too long").await?;
    let decided = message(&slack, ": Too long").await;
    until(&db, "select status = 'CANCELLED' from devart.tasks").await;
    validate_with_sdk(&[request, dialog, decided]).await
}

#[tokio::test]
async fn a_message_follows_votes_from_elsewhere_and_expiry() -> Result<()> {
    let db = Database::create().await?;
    db.set("approval_quorum", json!(2)).await?;
    let (slack, _bridge) = connect(&db).await?;
    let mut voter = db.session_as(db.person("supervisor").await?).await?;
    db.person("supervisor").await?;
    sql(
        &db,
        "select devart.create_task('t', estimated_cost_usd => 2.5, needs_approval => true)",
    )
    .await?;
    message(&slack, "2.50 USD").await;
    let vote = "select devart.decide_approval(id, 'approve') from devart.approvals";
    run_sql(&mut voter, vote.to_owned()).await?;
    assert!(button(&message(&slack, "1 of 2 votes").await, "Approve").is_some());
    sql(&db, "update devart.approvals set expires_at = now()").await?;
    db.maintain().await?;
    assert_eq!(button(&message(&slack, "expired").await, "Approve"), None);
    until(
        &db,
        "select count(*) = 0 from devart_private.slack_messages",
    )
    .await;
    Ok(())
}

#[tokio::test]
async fn a_possible_repeat_shows_its_evidence_and_takes_a_named_answer() -> Result<()> {
    let world = World::start().await?;
    let (mut slack, _bridge) = connect(&world.db).await?;
    let supervisor = world.db.person("supervisor").await?;
    link(&world.db, &mut slack, "U1", supervisor).await?;
    let allow = "select devart.set_tool_rule('mail/send_email', 'allow')";
    sql(&world.db, allow).await?;
    let (_, client) = world.task().await?;
    for arguments in [json!({"fail": 1}), json!({"text": "Once more"})] {
        call(&client, "mail/send_email", arguments).await?;
    }

    let request = message(&slack, "Argument text").await;
    assert_eq!(button(&request, "Reject"), None);
    assert!(button(&request, "Run this one too").is_some());
    let stop = button(&request, "Stop the task").expect("a button");
    slack.click("U1", &stop).await?;
    let decided = message(&slack, "Stop the task, answered by").await;
    until(&world.db, "select status = 'CANCELLED' from devart.tasks").await;
    validate_with_sdk(&[request, decided]).await
}

#[tokio::test]
async fn one_click_answers_a_deploy_in_all_tasks() -> Result<()> {
    let db = Database::create().await?;
    let (mut slack, _bridge) = connect(&db).await?;
    link(&db, &mut slack, "U1", db.person("supervisor").await?).await?;
    two_tasks_meet_a_deploy(&db).await?;
    let request = message(&slack, "Is this the same work").await;
    let for_all = button(&request, "It is the same work in all tasks").expect("a button");
    slack.click("U1", &for_all).await?;
    until(&db, "select bool_and(status = 'TODO') from devart.tasks").await;
    Ok(())
}
