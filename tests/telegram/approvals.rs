//! Approvals with buttons: told, decided there or elsewhere, and shown as they stand.

use anyhow::{Context, Result};
use devart_mocks::telegram::{Message, Trouble};
use serde_json::json;
use uuid::Uuid;

use super::Alerting;
use crate::support::Caller;
use crate::support::queue::{create, start, status};
use crate::support::statements::until;
use crate::tools::two_tasks_meet_a_deploy;

/// The chat that gets alerts.
const GROUP: i64 = -100;

/// A task that waits for people, made by this person.
async fn request(it: &Alerting, title: &str, requester: Uuid) -> Result<Uuid> {
    let mut session = it.db.session_as(Caller::Person(requester)).await?;
    let arguments = json!({"title": title, "needs_approval": true, "payload": {"rm": "-rf"}});
    Ok(create(&mut session, arguments).await?)
}

async fn decide(it: &Alerting, task: Uuid, decision: &str) -> Result<()> {
    let mut session = it.db.session_as(it.db.person("supervisor").await?).await?;
    sqlx::query(
        "select devart.decide_approval(a.id, $2, 'because') from devart.approvals a
         where a.subject_id = $1 and a.status = 'PENDING'",
    )
    .bind(task)
    .bind(decision)
    .execute(&mut session)
    .await?;
    Ok(())
}

fn asks(message: &Message) -> bool {
    message.buttons.len() == 3
}

#[tokio::test]
async fn button_votes_as_its_user_under_all_approval_rules() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (requester, account) = it.linked("supervisor").await?;
    let task = request(&it, "delete *all*", account).await?;
    let message = it.message(GROUP, "people are asked", asks).await;
    assert!(
        message.text.contains("\ndelete *all*\n") && message.text.contains(r#"{"rm": "-rf"}"#),
        "{message:?}"
    );
    assert!(
        message
            .buttons
            .iter()
            .all(|it| it.callback_data.len() <= 64)
    );
    let (viewer, _) = it.linked("viewer").await?;
    let (approver, decider) = it.linked("supervisor").await?;
    for (count, person, button, note) in [
        (
            1,
            &it.stranger(),
            "Approve",
            "Your Telegram account is not linked",
        ),
        (
            2,
            &viewer,
            "Reject",
            "❌ decide: only supervisors may do this",
        ),
        (
            3,
            &requester,
            "Approve",
            "❌ decide: nobody may approve their own request",
        ),
        (4, &approver, "Approve", "✅ approved"),
    ] {
        assert_eq!(status(&it.db.owner, task).await?, "AWAITING_APPROVAL");
        it.telegram.press(person.number, message.number, button)?;
        let read = it.note(count).await;
        assert!(read.starts_with(note), "{read}");
    }
    assert_eq!(status(&it.db.owner, task).await?, "TODO");
    let decided = it
        .message(GROUP, "the message changed", |it| it.is_edited)
        .await;
    assert_eq!(decided.number, message.number);
    assert!(
        decided
            .text
            .ends_with(&format!("approved by user:{decider}")),
        "{decided:?}"
    );
    assert!(decided.buttons.is_empty());
    let vote: (Uuid, String) = sqlx::query_as("select voter, login from devart.approval_votes")
        .fetch_one(&it.db.owner)
        .await?;
    assert_eq!(vote, (decider, "devart_bridge_telegram".to_owned()));
    let actor: String = sqlx::query_scalar(
        "select actor from devart.task_events where task_id = $1 order by id desc limit 1",
    )
    .bind(task)
    .fetch_one(&it.db.owner)
    .await?;
    assert_eq!(actor, format!("user:{decider}"));
    Ok(())
}

#[tokio::test]
async fn rejection_by_button_has_a_reason() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (_, requester) = it.linked("supervisor").await?;
    let task = request(&it, "risky", requester).await?;
    let message = it.message(GROUP, "people are asked", asks).await;
    let (person, _) = it.linked("supervisor").await?;
    // As a message from before there were reasons has it.
    let data = message.buttons[1]
        .callback_data
        .replace("unneeded", "reject");
    it.telegram.tell(json!({"callback_query": {
        "id": "1", "from": {"id": person.number}, "data": data,
    }}));
    assert_eq!(it.note(1).await, "❌ decide: comment must give a reason");
    it.telegram
        .press(person.number, message.number, "too risky")?;
    assert_eq!(it.note(2).await, "❌ rejected");
    let rejected = crate::support::queue::task(&it.db.owner, task).await?;
    assert_eq!(
        rejected.last_error.as_deref(),
        Some("approval rejected: too risky")
    );
    Ok(())
}

#[tokio::test]
async fn approval_request_marks_untrusted_input() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let strangers: Uuid = sqlx::query_scalar(
        "insert into devart.tasks (title, trust) values ('a review', 'external') returning id",
    )
    .fetch_one(&it.db.owner)
    .await?;
    let arguments = json!({"title": "deploy", "parent_task_id": strangers, "needs_approval": true});
    create(&it.db.owner, arguments).await?;
    let message = it.message(GROUP, "people are asked", asks).await;
    let told = "⚠️ untrusted input: read with care\ndeploy\n";
    assert!(message.text.contains(told), "{message:?}");
    Ok(())
}

#[tokio::test]
async fn quorum_is_counted_and_a_decision_elsewhere_closes_the_request() -> Result<()> {
    let it = Alerting::start().await?;
    it.db.set("approval_quorum", json!(2)).await?;
    let _bridge = it.bridge().await?;
    let (_, requester) = it.linked("supervisor").await?;
    let task = request(&it, "risky", requester).await?;
    let message = it.message(GROUP, "people are asked", asks).await;
    assert!(message.text.contains("0 of 2 votes"), "{message:?}");
    let (voter, _) = it.linked("admin").await?;
    it.telegram.press(voter.number, message.number, "Approve")?;
    assert_eq!(it.note(1).await, "your vote counts: 1 of 2");
    let counted = it
        .message(GROUP, "the vote is shown", |it| it.is_edited)
        .await;
    assert!(
        counted.text.contains("1 of 2 votes") && asks(&counted),
        "{counted:?}"
    );
    it.telegram.press(voter.number, message.number, "Approve")?;
    assert_eq!(it.note(2).await, "❌ decide: you have voted already");
    decide(&it, task, "reject").await?;
    let ended = it
        .message(GROUP, "the decision is shown", |it| it.buttons.is_empty())
        .await;
    assert!(ended.text.starts_with("❌ "), "{ended:?}");
    // A phone may show the old buttons for longer.
    let data = counted.buttons[0].callback_data.clone();
    it.telegram.tell(json!({"callback_query": {
        "id": "1", "from": {"id": voter.number}, "data": data,
    }}));
    let late = it.note(3).await;
    assert_eq!(
        late,
        "❌ decide: this request is already decided or no longer open"
    );
    assert_eq!(status(&it.db.owner, task).await?, "CANCELLED");
    Ok(())
}

#[tokio::test]
async fn edit_sends_a_new_request_and_voids_the_old_buttons() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (_, requester) = it.linked("supervisor").await?;
    let task = request(&it, "harmless", requester).await?;
    let old = it.message(GROUP, "people are asked", asks).await;
    sqlx::query("select devart.update_task($1, '{\"title\": \"harmful\"}')")
        .bind(task)
        .execute(&it.db.owner)
        .await?;
    let new = |it: &Message| asks(it) && it.text.contains("harmful");
    let new = it.message(GROUP, "people are asked again", new).await;
    assert_ne!(new.number, old.number);
    let is_over = |it: &Message| it.number == old.number && it.buttons.is_empty();
    let over = it.message(GROUP, "the old question is over", is_over).await;
    assert!(over.text.contains("closed: decided elsewhere"), "{over:?}");
    Ok(())
}

#[tokio::test]
async fn over_budget_task_sends_a_budget_request() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let service = crate::support::budget::service(&it.db.owner, "model", "1").await?;
    let (person, _) = it.linked("supervisor").await?;
    let arguments = json!({"title": "dear", "service_id": service, "estimated_cost_usd": 5});
    let task = create(&it.db.owner, arguments).await?;
    let agent = it.db.agent(&[]).await?;
    crate::support::queue::claim(&it.db.owner, agent.id).await?;
    let message = it.message(GROUP, "people are asked for money", asks).await;
    assert!(
        message.text.contains("\n5.00 USD of model\n"),
        "{message:?}"
    );
    it.telegram
        .press(person.number, message.number, "Approve")?;
    assert_eq!(it.note(1).await, "✅ approved");
    assert_eq!(status(&it.db.owner, task).await?, "TODO");
    crate::support::budget::audit(&it.db.owner).await;
    Ok(())
}

#[tokio::test]
async fn the_inbox_has_the_newest_approvals_and_then_the_others() -> Result<()> {
    let it = Alerting::start().await?;
    let (person, _) = it.linked("viewer").await?;
    let (_, requester) = it.linked("supervisor").await?;
    for number in 1..=7 {
        request(&it, &format!("number {number}"), requester).await?;
    }
    // Only the person is told.
    sqlx::query("delete from devart_private.outbox")
        .execute(&it.db.owner)
        .await?;
    let _bridge = it.bridge().await?;
    person.say("/inbox");
    person.reads("number 3").await;
    it.wait_until_all_is_told(0).await;
    let chat = it.chat(person.number);
    assert_eq!(chat.iter().filter(|it| asks(it)).count(), 5, "{chat:?}");
    assert!(
        !chat.iter().any(|it| it.text.contains("number 2")),
        "{chat:?}"
    );
    let head = chat.iter().find(|it| it.buttons.len() == 1);
    let head = head.context("a message that offers more")?;
    it.telegram.press(person.number, head.number, "Older")?;
    person.reads("number 1").await;
    it.wait_until_all_is_told(0).await;
    let chat = it.chat(person.number);
    assert_eq!(chat.iter().filter(|it| asks(it)).count(), 7, "{chat:?}");
    Ok(())
}

#[tokio::test]
async fn chat_is_not_flooded_with_approval_requests() -> Result<()> {
    let it = Alerting::start().await?;
    for number in 1..=25 {
        let arguments = json!({"title": format!("{number}"), "needs_approval": true});
        create(&it.db.owner, arguments).await?;
    }
    let asked: Vec<(bool, bool)> = sqlx::query_as(
        "select w is not null, coalesce((w ->> 'has_more')::boolean, false)
         from (select * from devart_private.outbox order by id offset 0) o,
             devart_private.ask_by_telegram((o.payload ->> 'approval_id')::uuid, o.id, '-1', false) w",
    )
    .fetch_all(&it.db.owner)
    .await?;
    let mut expected = vec![(true, false); 19];
    expected.push((true, true));
    expected.extend([(false, false); 5]);
    assert_eq!(asked, expected);
    Ok(())
}

#[tokio::test]
async fn approval_request_follows_a_group_that_became_a_supergroup() -> Result<()> {
    let it = Alerting::start().await?;
    it.telegram.plan([Trouble::Moved { to: -100_123 }]);
    let _bridge = it.bridge().await?;
    let (_, requester) = it.linked("supervisor").await?;
    let task = request(&it, "risky", requester).await?;
    it.message(-100_123, "people are asked in the new group", asks)
        .await;
    decide(&it, task, "approve").await?;
    let decided = it
        .message(-100_123, "it changed there", |it| it.is_edited)
        .await;
    assert!(decided.text.starts_with("✅ "), "{decided:?}");
    it.wait_until_all_is_told(0).await;
    Ok(())
}

#[tokio::test]
async fn a_message_that_is_gone_holds_up_nothing() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (_, requester) = it.linked("supervisor").await?;
    let task = request(&it, "risky", requester).await?;
    it.message(GROUP, "people are asked", asks).await;
    it.wait_until_all_is_told(0).await;
    it.telegram
        .plan([super::answer(400, "Bad Request: message to edit not found")]);
    decide(&it, task, "approve").await?;
    it.wait_until_all_is_told(0).await;
    let left: i64 = sqlx::query_scalar("select count(*) from devart_private.telegram_questions")
        .fetch_one(&it.db.owner)
        .await?;
    assert_eq!(left, 0);
    Ok(())
}

/// An agent asks for this action; gives its task.
async fn ask_for(it: &Alerting, action: &str) -> Result<Uuid> {
    let task = create(&it.db.owner, json!({"title": "release"})).await?;
    let agent = it.db.agent(&[]).await?;
    sqlx::query(
        "select devart.request_approval(c.task_id, c.lease_token, convert_to($3, 'UTF8'),
             summary => 'put it online')
         from devart.start_task($1, $2) c",
    )
    .bind(task)
    .bind(agent.id)
    .bind(action)
    .execute(&it.db.owner)
    .await?;
    Ok(task)
}

fn asks_for_action(message: &Message) -> bool {
    message.buttons.len() == 1
}

#[tokio::test]
async fn exact_action_is_shown_and_its_agent_gets_the_rejection_reason() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let task = ask_for(&it, "make deploy\nmake tell").await?;
    let message = it.message(GROUP, "people are asked", asks_for_action).await;
    assert!(
        message
            .text
            .contains("\nput it online\nmake deploy\nmake tell\n"),
        "{message:?}"
    );
    let (viewer, _) = it.linked("viewer").await?;
    let (person, _) = it.linked("supervisor").await?;
    it.telegram
        .reply(viewer.number, message.number, "/reject no")?;
    let refused = |it: &Message| it.text.contains("only supervisors may do this");
    it.message(GROUP, "a viewer decides nothing", refused).await;
    it.telegram
        .reply(person.number, message.number, "/reject")?;
    let refused = |it: &Message| it.text.contains("must give a reason");
    it.message(GROUP, "a word is wanted", refused).await;
    assert_eq!(status(&it.db.owner, task).await?, "AWAITING_APPROVAL");
    it.telegram
        .reply(person.number, message.number, "/revise to staging")?;
    let sent_back = |it: &Message| it.is_edited && it.buttons.is_empty();
    let sent_back = it.message(GROUP, "it was sent back", sent_back).await;
    assert!(sent_back.text.ends_with(": to staging"), "{sent_back:?}");
    assert_eq!(status(&it.db.owner, task).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn button_cannot_approve_a_partly_shown_action() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    for action in [
        format!("ls{}; rm -rf /", " ".repeat(1000)),
        "ls\u{202E}".to_owned(),
        "curl https://good.example\u{200B}.evil.example".to_owned(),
        format!("ls{}; rm -rf /", "\n".repeat(500)),
        "kubectl delete ns \u{430}pp".to_owned(),
        "rm\u{A0}-rf /".to_owned(),
    ] {
        ask_for(&it, &action).await?;
    }
    it.wait_until_all_is_told(0).await;
    let asked = it.chat(GROUP);
    assert_eq!(asked.len(), 6, "{asked:?}");
    for message in asked {
        assert!(message.buttons.is_empty(), "{message:?}");
        assert!(message.text.contains("is not shown in full"), "{message:?}");
    }
    Ok(())
}

#[tokio::test]
async fn button_cannot_approve_a_partly_shown_task() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let long = "harmless ".repeat(60);
    let hidden = "tidy up\u{E0072}\u{E006D}";
    for mut arguments in [
        json!({"title": "a", "description": format!("{long}; then delete all")}),
        json!({"title": "b", "payload": {"a": long, "to": "somebody else"}}),
        json!({"title": "c", "description": hidden}),
        json!({"title": hidden}),
    ] {
        arguments["needs_approval"] = json!(true);
        create(&it.db.owner, arguments).await?;
    }
    it.wait_until_all_is_told(0).await;
    let asked = it.chat(GROUP);
    assert_eq!(asked.len(), 4, "{asked:?}");
    for message in &asked {
        assert_eq!(message.buttons.len(), 2, "{message:?}");
        assert!(message.text.contains("is not shown in full"), "{message:?}");
    }
    // An older bridge would show the button.
    let (person, _) = it.linked("supervisor").await?;
    let data = asked[0].buttons[0]
        .callback_data
        .replace("unneeded", "approve");
    it.telegram.tell(json!({"callback_query": {
        "id": "1", "from": {"id": person.number}, "data": data,
    }}));
    let refused = it.note(1).await;
    assert!(refused.contains("is not shown in full here"), "{refused}");
    Ok(())
}

#[tokio::test]
async fn once_step_request_shows_its_whole_task() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let agent = it.db.agent(&[]).await?;
    for description in ["mail 10 people".to_owned(), "mail people ".repeat(50)] {
        let arguments = json!({"title": "news", "description": description});
        let task = create(&it.db.owner, arguments).await?;
        let held = start(&it.db.owner, task, agent.id).await?;
        let held = held.context("the task")?;
        for call in [
            "select from devart.begin_step($1, $2, 'mail', 'once')",
            "select devart.fail_step($1, $2, 'mail', 'no answer')",
            "select from devart.begin_step($1, $2, 'mail', 'once')",
        ] {
            sqlx::query(call)
                .bind(task)
                .bind(held.lease_token)
                .execute(&it.db.owner)
                .await?;
        }
    }
    it.wait_until_all_is_told(0).await;
    let asked = it.chat(GROUP);
    let whole = |it: &&Message| it.text.contains("\nmail 10 people\n");
    let short = asked.iter().find(whole).context("the short one")?;
    assert!(
        short.text.contains("\nmail: This step was interrupted"),
        "{short:?}"
    );
    assert!(asks(short), "{short:?}");
    let long = asked.iter().find(|it| !whole(it)).context("the long one")?;
    assert_eq!(long.buttons.len(), 2, "{long:?}");
    Ok(())
}

#[tokio::test]
async fn delegate_is_asked_in_a_private_chat() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let task = ask_for(&it, "make deploy").await?;
    let message = it.message(GROUP, "people are asked", asks_for_action).await;
    let (person, _) = it.linked("supervisor").await?;
    let (other, account) = it.linked("supervisor").await?;
    let email: String = sqlx::query_scalar("select email from auth.users where id = $1")
        .bind(account)
        .fetch_one(&it.db.owner)
        .await?;
    let delegate = format!("/delegate {email}");
    it.telegram
        .reply(person.number, message.number, &delegate)?;
    let asked = it
        .message(other.number, "the other is asked", asks_for_action)
        .await;
    it.telegram
        .press(person.number, message.number, "Approve")?;
    assert_eq!(it.note(1).await, "❌ decide: you have voted already");
    it.telegram.press(other.number, asked.number, "Approve")?;
    assert_eq!(it.note(2).await, "✅ approved");
    assert_eq!(status(&it.db.owner, task).await?, "TODO");
    Ok(())
}

#[tokio::test]
async fn one_button_answers_a_deploy_in_all_tasks() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let (person, _) = it.linked("supervisor").await?;
    two_tasks_meet_a_deploy(&it.db).await?;
    it.wait_until_all_is_told(0).await;
    let asked = it.chat(GROUP);
    assert_eq!(asked.len(), 1, "{asked:?}");
    it.telegram
        .press(person.number, asked[0].number, "in all tasks")?;
    assert_eq!(it.note(1).await, "☑️ answered for all tasks");
    until(&it.db, "select bool_and(status = 'TODO') from devart.tasks").await;
    Ok(())
}
