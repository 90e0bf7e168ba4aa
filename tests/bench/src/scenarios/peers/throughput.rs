//! Creating, claiming and completing by pgbench. Each round creates the tasks that it then claims.

use std::collections::HashMap;

use anyhow::Result;

use super::contenders::Contender;
use super::table::{Measure, Table};
use super::{ROUNDS, in_turn};
use crate::pgbench::{Length, Run};

/// Each contender runs each measure with the number of clients that is best for it.
const CLIENTS: [u32; 4] = [1, 4, 16, 48];
const BULK_CLIENTS: u32 = 2;

/// Takes the number of clients and `--seconds`.
type Rate = fn(&Contender, u32, u32) -> Result<f64>;

const MEASURES: [(Measure, Rate); 3] = [
    (Measure::Drain, drain),
    (Measure::Batch, batch),
    (Measure::Create, create),
];

pub fn measure(contenders: &[Contender], seconds: u32, table: &mut Table) -> Result<()> {
    let mut clients = HashMap::new();
    for contender in contenders {
        let best = best_clients(contender)?;
        eprintln!(
            "{}: clients to claim, claim batches and create: {best:?}",
            contender.name
        );
        clients.insert(contender.name, best);
    }
    for round in 0..ROUNDS {
        contenders.iter().try_for_each(Contender::empty)?;
        let mut turns = |measure, rate: &dyn Fn(&Contender) -> Result<f64>| -> Result<()> {
            for contender in in_turn(contenders, round) {
                // No turn pays for the writes of the one before it.
                contender.database.sql("checkpoint")?;
                table.add(measure, contender.name, rate(contender)?);
            }
            Ok(())
        };
        turns(Measure::CreateBulk, &|it| create_bulk(it, seconds))?;
        contenders.iter().try_for_each(Contender::vacuum)?;
        for (at, (measure, rate)) in MEASURES.into_iter().enumerate() {
            turns(measure, &|it| rate(it, clients[it.name][at], seconds))?;
        }
    }
    Ok(())
}

fn best_clients(contender: &Contender) -> Result<[u32; 3]> {
    const SECONDS: u32 = 4;
    let mut best = [(1, 0.0); 3];
    for clients in CLIENTS {
        contender.empty()?;
        create_bulk(contender, SECONDS)?;
        contender.vacuum()?;
        for (best, (_, rate)) in best.iter_mut().zip(MEASURES) {
            let rate = rate(contender, clients, SECONDS)?;
            if rate > best.1 {
                *best = (clients, rate);
            }
        }
    }
    Ok(best.map(|it| it.0))
}

/// Creates 8,000 tasks for each of `seconds`, of which `drain` takes 640 and `batch` 4,800.
fn create_bulk(contender: &Contender, seconds: u32) -> Result<f64> {
    let length = Length::Transactions(4 * seconds);
    Ok(1000.0 * rate(contender, contender.create_bulk, BULK_CLIENTS, length)?)
}

fn drain(contender: &Contender, clients: u32, seconds: u32) -> Result<f64> {
    let length = Length::Transactions(640 * seconds / clients);
    rate(contender, contender.drain, clients, length)
}

fn batch(contender: &Contender, clients: u32, seconds: u32) -> Result<f64> {
    let length = Length::Transactions(48 * seconds / clients);
    Ok(100.0 * rate(contender, contender.batch, clients, length)?)
}

/// A time limit would include connecting, which can use all of it.
fn create(contender: &Contender, clients: u32, seconds: u32) -> Result<f64> {
    let length = Length::Transactions(960 * seconds / clients);
    rate(contender, contender.create, clients, length)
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
