//! Every project installs an item, and one publishes it.

use anyhow::Result;

use super::two_teams::{nightly, two_teams};
use crate::support::Database;

#[tokio::test]
async fn an_item_is_shared_but_its_name_and_its_uses_are_not() -> Result<()> {
    let db = Database::create().await?;
    let (mut a, mut b) = two_teams(&db).await?;
    let publish = format!(
        "devart.publish_item('x/y', '1.0.0', 'WORKFLOW', {})",
        nightly("t")
    );
    a.lead.get(&publish).await?;
    b.lead.get("devart.install_item('x/y')").await?;
    assert_eq!(a.lead.get("count(*) from devart.workflows").await?, "0");

    b.lead
        .get("devart.trigger_workflow(id) from devart.workflows")
        .await?;
    let agent = b.project.agent(&db, "worker", &[]).await?.id;
    let work = format!(
        "devart.complete_task(task_id, lease_token, '1') from devart.claim_next_task('{agent}')"
    );
    b.operator.get(&work).await?;
    db.maintain().await?;
    let uses = "devart.item_figures('x/y') ->> 'uses'";
    assert_eq!(b.lead.get(uses).await?, "1");
    assert_eq!(a.lead.get(uses).await?, "0");

    let next = publish.replace("1.0.0", "1.0.1");
    for change in [
        next.as_str(),
        "devart.set_item_status('x/y', '1.0.0', 'yanked')",
    ] {
        assert_eq!(b.lead.state(change).await, "42501");
        assert_eq!(a.lead.state(change).await, "ok");
    }
    Ok(())
}
