//! Creating, claiming and completing by pgbench. Each round creates the tasks that it then claims.

use anyhow::Result;

use super::contenders::Contender;
use super::table::{Measure, Table};
use super::{ROUNDS, in_turn};
use crate::pgbench::{Length, Run};

const CLIENTS: u32 = 16;
const BULK_CLIENTS: u32 = 2;

pub fn measure(contenders: &[Contender], seconds: u32, table: &mut Table) -> Result<()> {
    for round in 0..ROUNDS {
        contenders.iter().try_for_each(Contender::empty)?;
        let mut turns = |measure, rate: fn(&Contender, u32) -> Result<f64>| -> Result<()> {
            for contender in in_turn(contenders, round) {
                // No turn pays for the writes of the one before it.
                contender.database.sql("checkpoint")?;
                table.add(measure, contender.name, rate(contender, seconds)?);
            }
            Ok(())
        };
        turns(Measure::CreateBulk, create_bulk)?;
        contenders.iter().try_for_each(Contender::vacuum)?;
        turns(Measure::Drain, drain)?;
        turns(Measure::Batch, batch)?;
        turns(Measure::Create, create)?;
    }
    Ok(())
}

/// Creates 8,000 tasks for each of `seconds`, of which `drain` takes 640 and `batch` 4,800.
fn create_bulk(contender: &Contender, seconds: u32) -> Result<f64> {
    let length = Length::Transactions(4 * seconds);
    Ok(1000.0 * rate(contender, contender.create_bulk, BULK_CLIENTS, length)?)
}

fn drain(contender: &Contender, seconds: u32) -> Result<f64> {
    let length = Length::Transactions(40 * seconds);
    rate(contender, contender.drain, CLIENTS, length)
}

fn batch(contender: &Contender, seconds: u32) -> Result<f64> {
    let length = Length::Transactions(3 * seconds);
    Ok(100.0 * rate(contender, contender.batch, CLIENTS, length)?)
}

fn create(contender: &Contender, seconds: u32) -> Result<f64> {
    let length = Length::Seconds(seconds.div_ceil(10));
    rate(contender, contender.create, CLIENTS, length)
}

fn rate(contender: &Contender, script: &str, clients: u32, length: Length) -> Result<f64> {
    let run = Run {
        script,
        clients,
        length,
        agent: &contender.agent,
    };
    run.measure(&contender.database)?.steady_tps()
}
