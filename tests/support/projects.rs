//! Projects, with their members and agents.

use serde_json::Value;
use uuid::Uuid;

use super::{Agent, Caller, Database};

#[derive(Debug, Clone)]
pub struct Project {
    pub id: Uuid,
    pub name: String,
}

impl Project {
    pub async fn create(db: &Database, name: &str) -> sqlx::Result<Self> {
        let (id, name) = sqlx::query_as("select id, name from devart.create_project($1)")
            .bind(name)
            .fetch_one(&db.owner)
            .await?;
        Ok(Self { id, name })
    }

    /// A new user with a role in this project only, who therefore need not name it.
    pub async fn member(&self, db: &Database, role: &str) -> sqlx::Result<Caller> {
        let user = db.newcomer().await?;
        sqlx::query("select devart_private.put_member($1, $2, $3::text::devart.app_role)")
            .bind(self.id)
            .bind(user.id())
            .bind(role)
            .execute(&db.owner)
            .await?;
        Ok(user)
    }

    pub async fn agent(
        &self,
        db: &Database,
        name: &str,
        capabilities: &[&str],
    ) -> sqlx::Result<Agent> {
        let row: Value = sqlx::query_scalar(
            "select devart.register_agent($2, $3) from set_config('devart.project', $1, true)",
        )
        .bind(&self.name)
        .bind(name)
        .bind(capabilities)
        .fetch_one(&db.owner)
        .await?;
        let text = |member: &str| row[member].as_str().expect("a string").to_owned();
        Ok(Agent {
            id: text("id").parse().expect("a UUID"),
            key: text("api_key"),
            key_id: text("key_id"),
        })
    }
}

/// The address by which a user is added to a project.
pub async fn email_of(db: &Database, user: Caller) -> sqlx::Result<String> {
    sqlx::query_scalar("select email::text from auth.users where id = $1")
        .bind(user.id())
        .fetch_one(&db.owner)
        .await
}
