//! A sandbox belongs to its agent's project.

use anyhow::Result;

use super::two_teams::{Session, two_teams};
use crate::support::Database;

#[tokio::test]
async fn only_its_agents_project_sees_ends_and_stops_a_sandbox() -> Result<()> {
    let db = Database::create().await?;
    let (mut a, mut b) = two_teams(&db).await?;
    let agent = a.project.agent(&db, "worker", &[]).await?.id;
    let mut operator = Session::operator(&db, "default").await?;
    operator
        .get("devart_private.lead_sandboxes('local', gen_random_uuid(), null, 'mock')")
        .await?;
    let request = format!("id from devart.request_sandbox('{agent}', 'python:3.14')");
    let id = operator.get(&request).await?;
    assert_eq!(b.lead.state(&request).await, "P0002");
    assert_eq!(a.lead.get("devart.find_sandboxes()").await?, id);
    assert_eq!(b.lead.get("devart.find_sandboxes()").await?, "null");
    assert_eq!(
        b.lead
            .state(&format!("devart.terminate_sandbox('{id}')"))
            .await,
        "P0002"
    );

    let status = "status from devart.agent_sandboxes";
    b.lead.get("devart.emergency_stop('drill')").await?;
    assert_eq!(a.lead.get(status).await?, "REQUESTED");
    a.lead.get("devart.emergency_stop('drill')").await?;
    assert_eq!(a.lead.get(status).await?, "SUSPENDED");
    Ok(())
}
