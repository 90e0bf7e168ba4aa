//! The stop of a project, and that of the installation.

use anyhow::Result;
use serde_json::json;

use super::tasks::{two_teams, value};
use crate::support::{queue, run_sql, sqlstate};

const STOP: &str = "devart.emergency_stop('incident')";
const RESUME: &str = "devart.resume_work()";

#[tokio::test]
async fn a_supervisor_stops_and_resumes_only_their_project() -> Result<()> {
    let (db, mut a, mut b) = two_teams().await?;
    let running = a.running().await?;
    a.task().await?;
    value(&mut a.user, STOP).await?;
    let mut of_default = db.session_as(db.person("supervisor").await?).await?;
    value(&mut of_default, STOP).await?;
    queue::create(&mut of_default, json!({"title": "t"})).await?;
    assert!(
        queue::claim(&db.owner, db.agent(&[]).await?.id)
            .await?
            .is_none()
    );

    b.running().await?;
    assert_eq!(value(&mut b.user, RESUME).await?, false);
    assert_eq!(value(&mut of_default, RESUME).await?, true);
    for (team, stops) in [(&mut a, 1), (&mut b, 0)] {
        let told = "jsonb_array_length(devart.agent_heartbeat() -> 'stops')";
        assert_eq!(value(&mut team.agent, told).await?, stops);
        let listed = "select count(*) from devart.stops";
        assert_eq!(value(&mut team.user, listed).await?, stops);
    }
    assert!(a.claim().await?.is_none());
    let step = format!(
        "select status from devart.begin_step('{}', '{}', 'pay', 'once')",
        running.task_id, running.lease_token
    );
    assert_eq!(sqlstate(&value(&mut a.agent, &step).await), "55000");
    assert_eq!(value(&mut a.user, RESUME).await?, true);
    assert!(a.claim().await?.is_some());
    Ok(())
}

#[tokio::test]
async fn only_an_admin_of_the_installation_ends_the_stop_of_all_projects() -> Result<()> {
    let (db, mut a, mut b) = two_teams().await?;
    a.task().await?;
    b.task().await?;
    value(&mut b.user, STOP).await?;
    let mut admin = db.session_as(db.person("admin").await?).await?;
    assert!(value(&mut admin, STOP).await?["project_id"].is_null());
    for caller in [
        a.project.member(&db, "admin").await?,
        db.person("supervisor").await?,
    ] {
        let resumed = value(&mut db.session_as(caller).await?, RESUME).await;
        assert_eq!(sqlstate(&resumed), "42501");
    }
    assert!(a.claim().await?.is_none());
    assert_eq!(value(&mut admin, RESUME).await?, true);
    assert!(a.claim().await?.is_some());
    assert!(b.claim().await?.is_none());
    Ok(())
}

#[tokio::test]
async fn the_default_projects_stop_outlasts_the_stop_of_all_projects() -> Result<()> {
    let (db, mut a, _b) = two_teams().await?;
    a.task().await?;
    let agent = db.agent(&[]).await?;
    let mut supervisor = db.session_as(db.person("supervisor").await?).await?;
    queue::create(&mut supervisor, json!({"title": "t"})).await?;
    value(&mut supervisor, STOP).await?;
    let mut operator = db.session().await?;
    value(&mut operator, STOP).await?;

    assert_eq!(value(&mut operator, RESUME).await?, true);
    assert!(a.claim().await?.is_some());
    assert!(queue::claim(&db.owner, agent.id).await?.is_none());
    assert_eq!(value(&mut operator, RESUME).await?, true);
    assert!(queue::claim(&db.owner, agent.id).await?.is_some());
    Ok(())
}

#[tokio::test]
async fn a_stop_fails_the_uncommitted_claims_of_its_project_only() -> Result<()> {
    let (_db, mut a, mut b) = two_teams().await?;
    for team in [&mut a, &mut b] {
        run_sql(&mut team.agent, "begin".to_owned()).await?;
        team.running().await?;
    }
    value(&mut a.user, STOP).await?;
    let committed = run_sql(&mut a.agent, "commit".to_owned()).await;
    assert_eq!(sqlstate(&committed), "40001");
    run_sql(&mut b.agent, "commit".to_owned()).await?;
    Ok(())
}

#[tokio::test]
async fn a_shared_service_is_stopped_for_one_project_and_paused_by_none() -> Result<()> {
    let (db, mut a, mut b) = two_teams().await?;
    let shared = "quote_literal(devart_private.shared_service('model'))";
    let service = value(&mut db.session().await?, shared).await?;
    let service = service.as_str().expect("a literal");
    let paused = value(&mut a.user, &format!("devart.pause('service', {service})")).await;
    assert_eq!(sqlstate(&paused), "42501");
    value(&mut a.user, STOP).await?;
    for (team, holds) in [(&mut a, 0), (&mut b, 1)] {
        value(
            &mut team.agent,
            &format!("devart.reserve_charge({service}, 1)"),
        )
        .await?;
        let held = value(&mut team.user, "select count(*) from devart.holds").await?;
        assert_eq!(held, holds);
    }
    Ok(())
}

#[tokio::test]
async fn a_stop_alerts_the_projects_that_it_holds_up() -> Result<()> {
    let (db, mut a, mut b) = two_teams().await?;
    let stops = format!(
        "select {STOP}; select {RESUME};
         select devart.pause('service', s.id)
         from devart.share_service(devart_private.shared_service('model'), true, array['{}']) s",
        a.project.name
    );
    run_sql(&mut db.session().await?, stops).await?;
    value(&mut a.user, STOP).await?;
    for (team, alerts) in [(&mut a, 4), (&mut b, 2)] {
        let count = "select count(*) from devart.alerts where key = 'stop'";
        assert_eq!(value(&mut team.user, count).await?, alerts);
    }
    Ok(())
}
