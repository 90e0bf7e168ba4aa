//! The projects "a" and "b", each with a supervisor's session.

use anyhow::{Context, Result};
use sqlx::{AssertSqlSafe, PgConnection};
use uuid::Uuid;

use crate::support::projects::Project;
use crate::support::{Caller, Database, sqlstate};

pub struct Session(PgConnection);

impl Session {
    pub async fn of(db: &Database, caller: Caller) -> Result<Self> {
        Ok(Self(db.session_as(caller).await?))
    }

    pub async fn operator(db: &Database, project: &str) -> Result<Self> {
        let mut session = Self(db.session().await?);
        let choose = format!("set_config('devart.project', '{project}', false)");
        session.get(&choose).await?;
        Ok(session)
    }

    /// The single value of `select QUERY`, as text.
    pub async fn get(&mut self, query: &str) -> sqlx::Result<String> {
        let query = format!("select coalesce((select {query})::text, 'null')");
        let query = sqlx::query_scalar(AssertSqlSafe(query));
        query.fetch_one(&mut self.0).await
    }

    /// The SQLSTATE of `select QUERY`, or "ok".
    pub async fn state(&mut self, query: &str) -> String {
        sqlstate(&self.get(query).await)
    }
}

pub struct Team {
    pub project: Project,
    pub lead_id: Uuid,
    pub lead: Session,
    pub operator: Session,
}

impl Team {
    async fn create(db: &Database, name: &str) -> Result<Self> {
        let project = Project::create(db, name).await?;
        let lead = project.member(db, "supervisor").await?;
        Ok(Self {
            project,
            lead_id: lead.id().context("a user")?,
            lead: Session::of(db, lead).await?,
            operator: Session::operator(db, name).await?,
        })
    }

    pub async fn archive(&mut self) -> sqlx::Result<String> {
        let name = &self.project.name;
        let archive = format!(r#"devart.update_project('{name}', '{{"archived": true}}')"#);
        self.operator.get(&archive).await
    }
}

pub async fn two_teams(db: &Database) -> Result<(Team, Team)> {
    Ok((Team::create(db, "a").await?, Team::create(db, "b").await?))
}

/// The workflow "nightly" with one task of this title, as a SQL literal.
pub fn nightly(title: &str) -> String {
    format!(
        r#"'{{"name": "nightly", "templates": [{{"key": "k", "title_template": "{title}"}}]}}'"#
    )
}
