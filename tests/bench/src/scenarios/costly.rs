//! Tasks that cost money: whether a claim that sets it aside is as fast as an agent that does so by
//! itself. And whether all that tasks and money need is as fast as in an earlier devart.

use anyhow::{Result, ensure};
use sqlx::{Connection, PgConnection};

use crate::cluster::BenchCluster;
use crate::compare::in_turns;
use crate::pgbench::{Length, Run};
use crate::report::Report;

const CLIENTS: u32 = 16;
const WITH_MONEY: &str = "`claim_next_task` with money + `settle_charge` + `complete_task`";
const CLAIM: &str = include_str!("../../sql/claim_costly.sql");
const DRAIN: &str = include_str!("../../sql/drain.sql");
/// More urgent than those that cost money, so that they are claimed first.
const FREE_TASKS: &str = include_str!("../../sql/free_tasks.sql");

/// What is compared with an earlier devart.
const BEFORE: [(&str, &str); 5] = [
    (
        "`reserve_charge` + `settle_charge`",
        include_str!("../../sql/hold.sql"),
    ),
    (WITH_MONEY, CLAIM),
    (
        "`charge_service`, 16 services",
        include_str!("../../sql/charge_spread.sql"),
    ),
    ("`claim_next_task` + `complete_task`", DRAIN),
    ("`create_task`", include_str!("../../sql/create.sql")),
];

/// A database where tasks wait, with services to pay and an agent that works there.
struct Place {
    url: String,
    agent: String,
}

impl Place {
    async fn prepare(url: String, tasks: &'static str) -> Result<Self> {
        let mut session = PgConnection::connect(&url).await?;
        sqlx::raw_sql(include_str!("../../sql/services.sql"))
            .execute(&mut session)
            .await?;
        let agent = sqlx::query_scalar("select devart.register_agent('spender') ->> 'id'")
            .fetch_one(&mut session)
            .await?;
        let place = Self { url, agent };
        place.fill(tasks).await?;
        Ok(place)
    }

    async fn fill(&self, tasks: &'static str) -> Result<()> {
        let mut session = PgConnection::connect(&self.url).await?;
        for sql in [tasks, "vacuum (analyze) devart.tasks", "checkpoint"] {
            sqlx::raw_sql(sql).execute(&mut session).await?;
        }
        Ok(())
    }

    fn measure(&self, script: &str, seconds: u32) -> Result<f64> {
        let run = Run {
            script,
            clients: CLIENTS,
            length: Length::Seconds(seconds.min(5)),
            agent: &self.agent,
        };
        Ok(run.measure_at(&self.url)?.tps)
    }

    async fn audit(&self) -> Result<()> {
        let mut session = PgConnection::connect(&self.url).await?;
        let broken: i64 = sqlx::query_scalar("select count(*) from devart_private.audit_budgets()")
            .fetch_one(&mut session)
            .await?;
        ensure!(broken == 0, "the audit found {broken} rows");
        Ok(())
    }
}

/// `before`: the URL of a database of an earlier devart, in which nothing else happens.
pub async fn run(
    cluster: &BenchCluster,
    before: Option<&str>,
    seconds: u32,
    report: &mut Report,
) -> Result<()> {
    let by_hand = cluster.with_plain_notify("money_by_hand").await?;
    let by_hand = Place::prepare(by_hand.url(), FREE_TASKS).await?;
    let by_claim = cluster.with_plain_notify("money_by_claim").await?;
    let costly_tasks = include_str!("../../sql/costly_tasks.sql");
    let by_claim = Place::prepare(by_claim.url(), costly_tasks).await?;
    let compared = in_turns(|turn| match turn {
        0 => by_hand.measure(include_str!("../../sql/claim_and_reserve.sql"), seconds),
        _ => by_claim.measure(CLAIM, seconds),
    })?;
    report.judge(
        &format!("{WITH_MONEY}, 16 clients"),
        format!(
            "{:.0} tasks/s, {}",
            compared.devart,
            compared.text_against("claims without, and `reserve_charge`")
        ),
        "0.95 of claims without, and `reserve_charge`",
        compared.ratio() >= 0.95,
    );
    if let Some(before) = before {
        let before = Place::prepare(before.to_owned(), costly_tasks).await?;
        // As unused as the other: dead rows of the runs above would tell on one side only.
        let now = cluster.with_plain_notify("money_now").await?;
        let now = Place::prepare(now.url(), costly_tasks).await?;
        compare_with_before([&before, &now], seconds, report).await?;
        now.audit().await?;
    }
    by_claim.audit().await
}

async fn compare_with_before(places: [&Place; 2], seconds: u32, report: &mut Report) -> Result<()> {
    for (what, script) in BEFORE {
        if script == DRAIN {
            for place in places {
                place.fill(FREE_TASKS).await?;
            }
        }
        let compared = in_turns(|turn| places[turn].measure(script, seconds))?;
        report.judge(
            &format!("{what}, beside an earlier devart"),
            format!(
                "{:.0}/s, {}",
                compared.devart,
                compared.text_against("before")
            ),
            "0.95 of before",
            compared.ratio() >= 0.95,
        );
    }
    Ok(())
}
