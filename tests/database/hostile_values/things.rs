//! What there is to name in requests and calls, so that odd values meet what exists.

use std::collections::BTreeMap;

use anyhow::Result;
use devart_kit::password;
use serde_json::Value;
use uuid::Uuid;

use crate::support::budget::{claim_funded, service};
use crate::support::{Agent, Caller, Database, run_sql};

/// Of each of the people who sign in.
pub const PASSWORD: &str = "correct horse battery";

/// The things of `named.sql`, by their kind.
pub struct Things(BTreeMap<String, Vec<Value>>);

impl Things {
    /// Makes many of each kind. `leases`: how many tasks the agent has in hand.
    pub async fn create(db: &Database, agent: &Agent, leases: usize) -> Result<Self> {
        begin_work(db, agent, leases).await?;
        let make = include_str!("things.sql");
        let make = make.replace("{password_hash}", &password::hash(PASSWORD)?);
        run_sql(&mut db.session().await?, make).await?;
        sqlx::query(crate::support::github::ISSUE_TURNS)
            .execute(&db.owner)
            .await?;
        sqlx::query(crate::support::github::GOAL_TURNS)
            .execute(&db.owner)
            .await?;
        sqlx::query(crate::support::github::ASSIGNMENT)
            .execute(&db.owner)
            .await?;
        sqlx::query(crate::support::github::CAMPAIGN)
            .execute(&db.owner)
            .await?;
        crate::support::github::on_branch(&db.owner).await?;
        let named: Vec<(String, Value)> = sqlx::query_as(include_str!("named.sql"))
            .fetch_all(&db.owner)
            .await?;
        let mut things: BTreeMap<String, Vec<Value>> = BTreeMap::new();
        for (kind, thing) in named {
            things.entry(kind).or_default().push(thing);
        }
        Ok(Self(things))
    }

    /// One of a kind. `number`: which of many.
    pub fn one(&self, kind: &str, number: usize) -> &Value {
        let things = self.0.get(kind).expect("a kind of named.sql");
        &things[number % things.len()]
    }

    /// The agent with a token for a task that it has in hand.
    pub fn on_task(&self, number: usize) -> Caller {
        let task = self.one("leased task", number);
        Caller::OnTask {
            agent: id(&task["agent_id"]),
            task: id(&task["task_id"]),
            lease: id(&task["lease_token"]),
        }
    }

    /// Somebody who signed in.
    pub fn in_session(&self, number: usize) -> Caller {
        let person = self.one("person", number);
        Caller::InSession {
            person: id(&person["id"]),
            session: id(&person["session_id"]),
        }
    }
}

fn id(value: &Value) -> Uuid {
    let id = value.as_str().and_then(|text| text.parse().ok());
    id.expect("an id")
}

/// Gives the agent tasks, and money that it holds for some of them and for none.
async fn begin_work(db: &Database, agent: &Agent, leases: usize) -> Result<()> {
    let service = service(&db.owner, "hostile", "1000").await?;
    let tasks = format!(
        "select devart.create_task('leased ' || n, max_retries => 100)
         from generate_series(1, {leases}) n"
    );
    run_sql(&mut db.session().await?, tasks).await?;
    let mut session = db.session_as(agent.caller()).await?;
    let mut in_hand = Vec::new();
    while let claimed = claim_funded(&mut session, agent.id, 100).await?
        && !claimed.is_empty()
    {
        in_hand.extend(claimed.iter().map(|it| (it.task_id, it.lease_token)));
    }
    in_hand.sort();
    sqlx::query("select devart.reserve_charge($1, 0.5) from generate_series(1, 30)")
        .bind(service)
        .execute(&mut session)
        .await?;
    for (task_id, lease_token) in in_hand.into_iter().take(60) {
        sqlx::query("select devart.reserve_charge($1, 0.5, task_id => $2, lease_token => $3)")
            .bind(service)
            .bind(task_id)
            .bind(lease_token)
            .execute(&mut session)
            .await?;
    }
    Ok(())
}
