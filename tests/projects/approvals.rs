//! A project's members decide its approvals.

use anyhow::Result;
use serde_json::json;

use super::two_teams::{Session, two_teams};
use crate::support::Database;

const ASK: &str = "devart.create_task('deploy', needs_approval => true)";

#[tokio::test]
async fn only_current_members_count_for_a_quorum() -> Result<()> {
    let db = Database::create().await?;
    let (mut a, mut b) = two_teams(&db).await?;
    db.set("approval_quorum", json!(2)).await?;
    let mut outsider = Session::of(&db, db.person("supervisor").await?).await?;
    a.lead.get(ASK).await?;
    let lacks = "lacks_approvers from devart.inbox()";
    assert_eq!(a.lead.get(lacks).await?, "true");
    let id = a.lead.get("id from devart.inbox()").await?;
    let approve = format!("status from devart.decide_approval('{id}', 'approve')");

    let leaver = a.project.member(&db, "supervisor").await?;
    let mut first = Session::of(&db, leaver).await?;
    let delegate = format!(
        "devart.decide_approval('{id}', 'delegate', delegate_to => '{}')",
        b.lead_id
    );
    assert_eq!(first.state(&delegate).await, "22023");
    assert_eq!(first.get(&approve).await?, "PENDING");
    for other in [&mut b.lead, &mut outsider] {
        assert_eq!(other.state(&approve).await, "P0002");
        for list in [
            "inbox()",
            "find_approvals('PENDING')",
            "approval_votes",
            "alerts",
        ] {
            assert_eq!(
                other.get(&format!("count(*) from devart.{list}")).await?,
                "0"
            );
        }
    }

    sqlx::query("delete from devart.project_members where user_id = $1")
        .bind(leaver.id())
        .execute(&db.owner)
        .await?;
    for expected in ["PENDING", "APPROVED"] {
        let mut member = Session::of(&db, a.project.member(&db, "supervisor").await?).await?;
        assert_eq!(member.get(&approve).await?, expected);
    }
    Ok(())
}

#[tokio::test]
async fn each_project_is_reminded_of_its_own_approvals() -> Result<()> {
    let db = Database::create().await?;
    let (mut a, mut b) = two_teams(&db).await?;
    a.lead.get(ASK).await?;
    b.lead.get(ASK).await?;
    b.lead.get(ASK).await?;
    sqlx::query("update devart.approvals set created_at = now() - interval '2 days'")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    let waiting = "payload ->> 'waiting' from devart.alerts where kind = 'approvals_waiting'";
    assert_eq!(a.lead.get(waiting).await?, "1");
    assert_eq!(b.lead.get(waiting).await?, "2");
    Ok(())
}

#[tokio::test]
async fn a_standing_grant_covers_only_its_project() -> Result<()> {
    let db = Database::create().await?;
    let (mut a, mut b) = two_teams(&db).await?;
    let grant = "id from devart.request_grant('command', '**', 9, now() + interval '1 day')";
    let grant = a.operator.get(grant).await?;
    a.lead
        .get("devart.decide_approval(id, 'approve') from devart.approvals")
        .await?;
    assert_eq!(
        b.lead.state(&format!("devart.end_grant('{grant}')")).await,
        "P0002"
    );
    for (team, expected) in [(&mut a, "APPROVED"), (&mut b, "PENDING")] {
        team.lead.get("devart.create_task('work')").await?;
        let agent = team.project.agent(&db, &team.project.name, &[]).await?;
        let ask = format!(
            "r.status from devart.claim_next_task('{}') c,
                devart.request_approval(c.task_id, c.lease_token, 'ls') r",
            agent.id
        );
        let mut session = Session::of(&db, agent.caller()).await?;
        assert_eq!(session.get(&ask).await?, expected);
    }
    Ok(())
}
