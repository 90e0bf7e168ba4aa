//! What the tests of realtime share.

use anyhow::Result;
use devart_tests::page::Page;
use serde_json::{Value, json};
use sqlx::AssertSqlSafe;

use crate::support::realtime::Realtime;
use crate::support::{Caller, Database};

/// Whatever is marked after a change is told after it: so a test knows what is not told.
const MARKS: &str = "
    create table public.marks (n int generated always as identity primary key);
    grant select on public.marks to anon, authenticated, devart_agent;
    alter publication supabase_realtime add table public.marks";

/// A database, and the service that tells what changes in it.
pub struct World {
    // Ends before its database.
    pub realtime: Realtime,
    pub db: Database,
}

impl World {
    pub async fn start() -> Result<Self> {
        Self::start_with(&[]).await
    }

    pub async fn start_with(variables: &[(&str, &str)]) -> Result<Self> {
        let db = Database::create().await?;
        sqlx::raw_sql(MARKS).execute(&db.owner).await?;
        let realtime = Realtime::start_with(&db.realtime_url(), variables).await?;
        Ok(Self { realtime, db })
    }

    /// Runs SQL as the owner.
    pub async fn sql(&self, sql: &str) -> Result<()> {
        let sql = AssertSqlSafe(sql.to_owned());
        sqlx::raw_sql(sql).execute(&self.db.owner).await?;
        Ok(())
    }

    /// A page on which this caller follows some tables, all that happens to them, and marks.
    pub async fn follows(&self, caller: Caller, tables: &[&str]) -> Result<Page> {
        let mut page = self.realtime.page().await?;
        page.follow("board", &token(caller), &all_of(tables))
            .await?;
        // What happened just before may still be told.
        self.told(&mut page).await?;
        Ok(page)
    }

    /// Marks this moment; gives the number of the mark.
    pub async fn mark(&self) -> Result<i32> {
        let mark = "insert into public.marks default values returning n";
        Ok(sqlx::query_scalar(mark).fetch_one(&self.db.owner).await?)
    }

    /// What a page is told up to now, without the marks.
    pub async fn told(&self, page: &mut Page) -> Result<Vec<Value>> {
        let n = self.mark().await?;
        let mut told = Vec::new();
        loop {
            let change = page.change().await?;
            if change["table"] == "marks" {
                if change["record"]["n"] == n {
                    return Ok(told);
                }
            } else {
                told.push(change);
            }
        }
    }
}

pub fn token(caller: Caller) -> String {
    caller
        .token()
        .unwrap_or_else(|| devart_tests::page::KEY.to_owned())
}

/// Entries for all that happens to these tables of schema devart, and marks.
pub fn all_of(tables: &[&str]) -> Value {
    let entry = |schema: &str, table: &str| json!({"event": "*", "schema": schema, "table": table});
    let entries = tables.iter().map(|table| entry("devart", table));
    entries.chain([entry("public", "marks")]).collect()
}

/// What happened, and to which row.
pub fn brief(change: &Value) -> (String, Value) {
    let happened = change["type"].as_str().unwrap_or_default().to_owned();
    let row = match happened.as_str() {
        "DELETE" => &change["old_record"],
        _ => &change["record"],
    };
    (happened, row["id"].clone())
}
