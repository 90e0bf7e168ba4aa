//! What 0.8.0 added to a database still works: policies, counts, denials and their requests.
//!
//! Each of two tasks was denied a credit of 10, found the order, paid 20, and waits to pay 120.

use anyhow::{Context, Result};
use serde_json::json;

use super::from_0_7::RENEW_REQUESTS;
use super::{keeps_each_value, value};
use crate::support::queue::start;
use crate::support::statements::sql;

#[tokio::test]
async fn a_denial_a_count_and_the_requests_of_a_policy_survive() -> Result<()> {
    let db = keeps_each_value("0.8.0").await?;
    sql(&db, RENEW_REQUESTS).await?;
    let agent = value(&db, "select id from devart.agents where name = 'cashier'").await?;
    let agent = serde_json::from_value(agent)?;
    let used = "select used from devart.policy_totals('credits', 'ada')";
    assert_eq!(value(&db, used).await?, 40);
    // The second request did not show that its call would exceed the total of 200.
    for (title, last) in [("First credit", "run"), ("Second credit", "waiting")] {
        let approve = format!(
            "select (devart.decide_approval(a.id, 'approve')).subject_id
             from devart.approvals a join devart.tasks t on t.id = a.subject_id
             where t.title = '{title}'"
        );
        let id = serde_json::from_value(value(&db, &approve).await?)?;
        let lease = start(&db.owner, id, agent)
            .await?
            .context(title)?
            .lease_token;
        let credit = |dollars: u32| {
            format!(
                "'credit', '{}', 1, 'once'",
                json!({"dollars": dollars, "order": "A"})
            )
        };
        for (call, expected) in [
            (credit(10), "Find the order first."),
            ("'find_order', '{}', 1, 'pure'".to_owned(), "replay"),
            (credit(20), "replay"),
            (credit(120), last),
        ] {
            let begin = format!(
                "select coalesce(error, verdict) from devart.begin_tool_call('{id}', '{lease}', {call})"
            );
            let found = value(&db, &begin).await?.to_string();
            assert!(found.contains(expected), "{title}, {call}: {found}");
        }
        assert_eq!(value(&db, used).await?, 160);
    }
    Ok(())
}
