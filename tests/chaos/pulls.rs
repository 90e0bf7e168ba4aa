//! Pull requests among the tasks: whatever dies, people see on each one check run that came to
//! something, one review and one comment.

use anyhow::{Result, ensure};
use devart_mocks::github::StandIn;
use serde_json::{Value, json};
use sqlx::PgPool;

use super::say;
use super::world::World;
use crate::support::github::PAYLOAD;
use crate::support::wait::eventually;

const REPOSITORY: &str = "chaos/hello";
/// Those that come before each disturbance.
const AT_ONCE: usize = 5;

/// What GitHub has told of.
pub struct Pulls {
    pool: PgPool,
    told: usize,
}

fn delivery(number: usize) -> Result<Value> {
    let mut delivery: Value = serde_json::from_str(PAYLOAD)?;
    delivery["repository"]["full_name"] = json!(REPOSITORY);
    delivery["pull_request"]["number"] = json!(number);
    delivery["pull_request"]["head"]["sha"] = json!(head(number));
    Ok(delivery)
}

fn head(number: usize) -> String {
    format!("{number:040x}")
}

impl Pulls {
    /// They are reviewed by the same agents as the tasks.
    pub async fn prepare(world: &World) -> Result<Self> {
        sqlx::query("select devart.set_github_rule('*', required_capabilities => '{}')")
            .execute(&world.pool)
            .await?;
        Ok(Self {
            pool: world.pool.clone(),
            told: 0,
        })
    }

    /// GitHub delivers some, however often the database goes away meanwhile.
    pub async fn open(&mut self, github: &StandIn) -> Result<()> {
        for _ in 0..AT_ONCE {
            self.told += 1;
            let delivery = delivery(self.told)?;
            github.open_pull(REPOSITORY, self.told as u64, &head(self.told), None);
            eventually("the delivery is taken", async || {
                sqlx::query("select devart_private.receive_github_delivery($1, 'pull_request', $2)")
                    .bind(format!("chaos {}", self.told))
                    .bind(&delivery)
                    .execute(&self.pool)
                    .await
                    .ok()
            })
            .await;
        }
        Ok(())
    }

    /// How many tasks they become.
    pub fn tasks(&self) -> usize {
        self.told
    }

    /// On each there is one of everything, the check run with a conclusion; and devart knows what it
    /// changes.
    pub async fn check(&self, github: &StandIn) -> Result<()> {
        let seen = github.seen();
        for number in 1..=self.told {
            let seen = &seen[format!("{REPOSITORY}#{number}")];
            for what in ["checks", "comments", "reviews"] {
                let is_one = seen[what].as_array().is_some_and(|it| it.len() == 1);
                ensure!(is_one, "{what} of {REPOSITORY}#{number}: {seen}");
            }
            let conclusion = &seen["checks"][0]["conclusion"];
            ensure!(conclusion == "success", "#{number}: {seen}");
        }
        let known = "select count(*) from devart_private.github_files where files is not null";
        let known: i64 = sqlx::query_scalar(known).fetch_one(&self.pool).await?;
        ensure!(known == self.told as i64, "the files of {known} are known");
        say(&format!(
            "{} pull requests have their check run, review and comment",
            self.told
        ));
        Ok(())
    }
}
