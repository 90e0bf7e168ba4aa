//! What is done to money at once, in each isolation level: right, or 40001 and right the second time.

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use crate::support::budget::{audit, budget, hold_of, reserve_with, service};
use crate::support::isolation::{LEVELS, begin, replace};
use crate::support::queue::{create, start};
use crate::support::{Agent, Database};
use crate::tasks::isolation::{change, two_sessions};

/// What can be done to a service of 10 dollars, of which 3 are held for a task that may have 8. None
/// tells of more than was admitted, so nothing may ever be over a limit.
const CHANGES: [&str; 11] = [
    "select devart.reserve_charge('{service}', 6, task_id => '{task}')",
    "select devart.reserve_charge('{service}', 6)",
    "select devart.charge_service('{service}', 6, spent => false)",
    "select devart.settle_charge('{hold}', 1)",
    "select devart.settle_charge('{hold}', 3)",
    "select devart.release_charge('{hold}')",
    "select devart.extend_charge('{hold}', 4)",
    "select devart.mark_dispatched('{hold}')",
    "select devart.increase_budget('{service}', 1)",
    "select * from devart.complete_task('{task}', '{token}')",
    "select devart_private.maintain()",
];

const OVER: &str = "
    select s.name from devart.service_registry s where s.spent_usd + s.held_usd > s.budget_usd
    union all
    select b.scope::text from devart.budgets b where b.spent_usd + b.held_usd > b.budget_usd";

async fn world(db: &Database, agent: &Agent) -> Result<Vec<(String, String)>> {
    let service = service(&db.owner, &Uuid::new_v4().to_string(), "10").await?;
    let task = create(&db.owner, json!({"title": "t"})).await?;
    let held = start(&db.owner, task, agent.id).await?.expect("the task");
    budget(&db.owner, "task", task, "8").await?;
    let estimate = json!({"estimate_usd": 3, "task_id": task});
    let hold = hold_of(&reserve_with(&db.owner, service, estimate).await?);
    let names = [
        ("{service}", service),
        ("{task}", task),
        ("{token}", held.lease_token),
        ("{hold}", hold),
    ];
    Ok(names
        .map(|(name, id)| (name.to_owned(), id.to_string()))
        .into())
}

#[tokio::test]
async fn overlapping_changes_are_correct_or_fail_to_serialize() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    for level in LEVELS {
        for first in CHANGES {
            let (mut one, mut two) = two_sessions(&db).await?;
            for second in CHANGES {
                let names = world(&db, &agent).await?;
                begin(&mut one, level).await?;
                begin(&mut two, level).await?;
                change(&mut one, level, &replace(&names, first)).await?;
                change(&mut two, level, &replace(&names, second)).await?;
                let over: Vec<String> = sqlx::query_scalar(OVER).fetch_all(&db.owner).await?;
                assert!(over.is_empty(), "{level}: {first}; {second}: {over:?}");
            }
            audit(&db.owner).await;
        }
    }
    Ok(())
}
