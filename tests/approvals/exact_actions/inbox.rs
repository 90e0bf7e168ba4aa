//! What waits for people, as each of them sees it.

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use super::{ACTION, Work, decide};
use crate::support::Caller;
use crate::support::queue::{create, start};

type Item = (Uuid, Vec<String>, Option<String>);

async fn inbox(work: &Work, caller: Caller) -> Result<Vec<Item>> {
    let query = sqlx::query_as("select id, decisions, objection from devart.inbox()");
    let mut session = work.db.session_as(caller).await?;
    Ok(query.fetch_all(&mut session).await?)
}

#[tokio::test]
async fn inbox_shows_all_pending_requests_and_which_the_user_can_decide() -> Result<()> {
    let work = Work::create().await?;
    let arguments = json!({"title": "risky", "needs_approval": true});
    create(&work.db.owner, arguments).await?;
    let asked = work.ask(ACTION, json!({"quorum": 2})).await?;
    let judge = work.db.person("supervisor").await?;
    let all = inbox(&work, judge).await?;
    assert_eq!(all.len(), 2);
    assert_eq!(all[1].0, asked.id, "the oldest first");
    assert_eq!(all[1].1, ["approve", "reject", "revise", "delegate"]);
    let mut session = work.db.session_as(judge).await?;
    decide(&mut session, asked.id, "approve", None).await?;
    for (caller, decisions, objection) in [
        (judge, &[][..], Some("you have decided already")),
        (
            work.author,
            &["reject"][..],
            Some("nobody may approve their own request"),
        ),
        (
            work.db.person("viewer").await?,
            &[],
            Some("only supervisors and admins can decide"),
        ),
    ] {
        let item = inbox(&work, caller).await?.remove(1);
        assert_eq!(item.1, decisions, "{caller:?}");
        assert_eq!(item.2.as_deref(), objection, "{caller:?}");
    }
    let after: Vec<Uuid> = sqlx::query_scalar("select id from devart.inbox($1, 10)")
        .bind(all[0].0)
        .fetch_all(&mut session)
        .await?;
    assert_eq!(after, [asked.id]);
    Ok(())
}

#[tokio::test]
async fn request_of_an_agent_that_read_untrusted_input_is_marked_on_a_trusted_task() -> Result<()> {
    let work = Work::create().await?;
    let strangers: Uuid = sqlx::query_scalar(
        "insert into devart.tasks (title, trust) values ('from outside', 'external') returning id",
    )
    .fetch_one(&work.db.owner)
    .await?;
    start(&work.db.owner, strangers, work.agent.id).await?;
    work.ask(ACTION, json!({})).await?;
    let marked: (String, String) = sqlx::query_as(
        "select i.trust::text, t.trust::text
         from devart.inbox() i join devart.approvals a using (id)
         join devart.tasks t on t.id = a.subject_id",
    )
    .fetch_one(&work.db.owner)
    .await?;
    assert_eq!(marked, ("external".to_owned(), "internal".to_owned()));
    Ok(())
}

#[tokio::test]
async fn a_lone_admin_is_told_that_no_other_user_can_approve() -> Result<()> {
    let db = crate::support::Database::create().await?;
    let mut session = db.session_as(db.person("admin").await?).await?;
    let arguments = json!({"title": "mine", "needs_approval": true});
    create(&mut session, arguments).await?;
    let lacks = || sqlx::query_scalar::<_, bool>("select lacks_approvers from devart.inbox()");
    db.person("viewer").await?;
    // The account behind `devart token --role supervisor`.
    sqlx::query("select devart_private.put_user('supervisor@devart.local', null, 'supervisor')")
        .execute(&db.owner)
        .await?;
    assert!(lacks().fetch_one(&mut session).await?);
    db.person("supervisor").await?;
    assert!(!lacks().fetch_one(&mut session).await?);
    Ok(())
}
