//! What the tests stand on. Nothing here knows a test.
//!
//! | where | what |
//! |---|---|
//! | `../servers/` | a library, for the bench too: Postgres clusters, RabbitMQ nodes, certificates, waiting |
//! | [`cluster`] [`database`] | the servers that tests share, and a migrated database for each test |
//! | [`operator`] [`owner`] | makes and drops those; the superuser's connections to one |
//! | [`caller`] | who calls: claims and tokens of people and agents |
//! | [`queue`] [`budget`] [`outbox_rows`] | tasks, money and messages, by SQL |
//! | [`outbox`] | outbox workers in this process and as a process |
//! | [`api`] [`bridge`] [`gateway`] [`github_bridge`] [`local_runner`] [`realtime`] [`telegram`] | our services as processes; [`program`] finds and stops them |
//! | [`http`] [`tls`] | a client, and TLS in front of a server |
//! | [`mcp`] | a client of the MCP endpoint |
//! | [`hosts`] | names that lead where a test wants, for one program |
//! | [`issuer`] | somebody else who signs tokens and publishes the keys |
//! | [`browser`] | scripts that look at pages in Chromium |
//! | [`process_log`] | what a program wrote, for who sees it fail |
//! | [`secrets`] | which answers and logs tell secrets |
//! | [`sandboxes`] | a runner of sandboxes that is made up |
//! | [`still_works`] | whether all is as it should be after something odd |
//! | [`broker`] [`own_logins`] | what an agent sees of RabbitMQ; a broker that asks the API whom to let in |
//! | [`github`] [`pull_request`] | signed deliveries, and what people see at GitHub then |
//! | [`pooler`] | PgBouncer |
//! | [`functions`] | functions of a test's database, changed to show what a part of them is for |
//! | [`grafana`] [`promql`] | dashboards and their queries |
//! | [`looks`] | how many rows a statement looks at |
//! | [`maintenance`] | what time causes |
//! | [`leftovers`] | what no test may leave behind |
//! | [`snapshot`] | a database's catalog and rows, to compare |
//! | [`sources`] | the files of the repository |
//! | [`documents`] | the code in them |
//! | [`guides`] | follows a guide as its reader would |
//! | [`isolation`] | transactions in each isolation level |
//! | [`network`] | a network that can be cut |
//! | [`python`] | the Python environment |
//! | [`dice`] | choices as good as random, which a seed repeats |
//! | [`wait`] | waiting for a condition, with a limit and its name |

pub mod api;
pub mod bridge;
pub mod broker;
pub mod browser;
pub mod budget;
pub mod caller;
pub mod cli;
pub mod cluster;
pub mod database;
pub mod dice;
pub mod documents;
pub mod functions;
pub mod gateway;
pub mod github;
pub mod github_bridge;
pub mod grafana;
pub mod guides;
pub mod hosts;
pub mod http;
pub mod isolation;
pub mod issuer;
mod leftovers;
pub mod local_runner;
pub mod looks;
pub mod maintenance;
pub mod mcp;
pub mod network;
pub mod notes_server;
pub mod notify;
pub mod openai;
mod operator;
pub mod outbox;
pub mod outbox_rows;
pub mod own_logins;
mod owner;
pub mod pooler;
pub mod process_log;
pub mod program;
pub mod projects;
pub mod promql;
pub mod proposals;
pub mod pull_request;
pub mod python;
pub mod queue;
pub mod realtime;
pub mod sandboxes;
pub mod secrets;
mod sizes;
pub mod snapshot;
pub mod sources;
pub mod statements;
pub mod still_works;
pub mod telegram;
pub mod tls;

pub use crate::wait;
pub use caller::Caller;
pub use database::{Account, Agent, Database};

use sqlx::PgConnection;

/// The SQLSTATE of a refusal, or "ok".
pub fn sqlstate<T>(outcome: &sqlx::Result<T>) -> String {
    match outcome {
        Ok(_) => "ok".to_owned(),
        Err(sqlx::Error::Database(error)) => error.code().unwrap_or_default().into_owned(),
        Err(error) => panic!("neither a result nor a refusal of the database: {error}"),
    }
}

/// The text of a refusal by the database.
pub fn refusal<T>(outcome: sqlx::Result<T>) -> String {
    match outcome {
        Ok(_) => panic!("it was not refused"),
        Err(sqlx::Error::Database(error)) => error.message().to_owned(),
        Err(error) => panic!("not a refusal of the database: {error}"),
    }
}

/// Runs SQL whose text was put together by the test.
pub async fn run_sql(connection: &mut PgConnection, sql: String) -> sqlx::Result<()> {
    sqlx::raw_sql(sqlx::AssertSqlSafe(sql))
        .execute(connection)
        .await
        .map(drop)
}
