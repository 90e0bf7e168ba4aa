//! Postgres compiles a statement that it takes for a dear one, for a second. Ours read a few rows: none
//! of those that people, agents and bridges set off is worth it.

use std::fs;

use anyhow::Result;

use crate::access::hostile_search_path::{CALLS, World};
use crate::support::run_sql;

/// Has Postgres log the plan of what takes long enough to have been compiled, also within functions.
const LOG_PLANS: &str = "
    load 'auto_explain';
    set auto_explain.log_min_duration = '20ms';
    set auto_explain.log_nested_statements = on";

/// What plans say of statements that were compiled.
const COMPILED: &str = "JIT:";

#[tokio::test]
async fn no_devart_statement_is_jit_compiled() -> Result<()> {
    let world = World::create().await?;
    let log = world.db.cluster().log_file();
    let before = fs::read(&log)?.len();
    let mut session = world.db.session().await?;
    run_sql(&mut session, LOG_PLANS.to_owned()).await?;
    for (who, sql) in CALLS {
        world.call(&mut session, who, sql).await?;
    }
    let said = fs::read(&log)?.split_off(before);
    let said = String::from_utf8_lossy(&said);
    let plans = said.split("duration: ").filter(|it| it.contains(COMPILED));
    let compiled: Vec<String> = plans.map(|it| it.chars().take(1_500).collect()).collect();
    assert!(compiled.is_empty(), "{}", compiled.join("\n\n"));
    Ok(())
}
