//! A rule sends a repository's work to its project.

use anyhow::Result;
use serde_json::json;
use sqlx::{Connection, PgConnection};

use super::two_teams::{Session, two_teams};
use crate::support::Database;

/// Delivers a new pull request as the API does, and returns the status.
async fn open(db: &Database, repository: &str, number: i32) -> Result<String> {
    let payload = json!({
        "action": "opened",
        "repository": {"full_name": repository},
        "pull_request": {"number": number, "title": "t", "head": {"sha": format!("{number:040}")}},
    });
    let mut api = PgConnection::connect(&db.authenticator_url()).await?;
    let receive = sqlx::query_scalar(
        "select devart_private.receive_github_delivery($1, 'pull_request', $2) ->> 'status'",
    );
    Ok(receive
        .bind(number.to_string())
        .bind(payload)
        .fetch_one(&mut api)
        .await?)
}

#[tokio::test]
async fn a_pull_request_is_reviewed_in_the_project_of_its_rule() -> Result<()> {
    let db = Database::create().await?;
    let (mut a, mut b) = two_teams(&db).await?;
    let rule = "devart.set_github_rule('o/a', required_capabilities => '{review}')";
    let mut admin = Session::of(&db, a.project.member(&db, "admin").await?).await?;
    assert_eq!(admin.state(rule).await, "42501");
    a.operator.get(rule).await?;
    assert_eq!(b.operator.state(rule).await, "23505");
    let definition = json!({
        "name": "nightly", "templates": [{"key": "k", "title_template": "t"}],
        "variables_schema": {"properties": {"pull_request": {"type": "object"}}},
    });
    b.lead
        .get(&format!("devart.create_workflow('{definition}')"))
        .await?;
    b.operator
        .get("devart.set_github_rule('o/b', workflow => 'nightly')")
        .await?;

    for (number, repository) in [(1, "o/a"), (2, "o/b"), (3, "o/c")] {
        assert_eq!(open(&db, repository, number).await?, "accepted");
    }
    assert_eq!(b.lead.get("count(*) from devart.workflow_runs").await?, "1");
    let mut other = Session::of(&db, db.person("supervisor").await?).await?;
    let comment = r#"devart.github_feedback('o/a', 1, '{"body": "hello"}', null, null)"#;
    for (session, repository, state) in [
        (&mut a.lead, "o/a", "ok"),
        (&mut b.lead, "o/b", "P0002"),
        (&mut other, "o/c", "P0002"),
    ] {
        assert_eq!(
            session.get("repository from devart.tasks").await?,
            repository
        );
        assert_eq!(
            session
                .get("repository from devart.webhook_deliveries()")
                .await?,
            repository
        );
        assert_eq!(session.state(comment).await, state);
    }
    a.archive().await?;
    assert_eq!(open(&db, "o/a", 4).await?, "ignored");
    Ok(())
}
