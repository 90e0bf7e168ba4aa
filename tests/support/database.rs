//! A migrated database for one test.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::Result;
use serde_json::Value;
use sqlx::postgres::PgPoolOptions;
use sqlx::{Connection, PgConnection, PgExecutor, Postgres, Transaction};
use time::{OffsetDateTime, Time};
use tokio::task::JoinHandle;
use uuid::Uuid;

use super::caller::Caller;
use super::cli::LocalClone;
use super::cluster::{self, DATABASE, Guarded, LIGHT_TEMPLATE};
use super::maintenance;
use super::operator;
use super::owner::Owner;
use super::wait::eventually;

/// A database that goes away with this value, and fails its test if that leaves there what it must
/// not (leftovers.rs).
pub struct Database {
    cluster: &'static Guarded,
    name: String,
    /// Connections of the superuser.
    pub owner: Owner,
    writes_money: AtomicBool,
    breaks_schema: AtomicBool,
    clone: OnceLock<LocalClone>,
}

/// A registered agent.
#[derive(Debug, Clone)]
pub struct Agent {
    pub id: Uuid,
    pub key: String,
    pub key_id: String,
}

/// A service account and its key.
#[derive(Debug, Clone)]
pub struct Account {
    pub id: Uuid,
    pub key: String,
    pub key_id: String,
}

impl Account {
    /// The account as a caller.
    pub fn caller(&self) -> Caller {
        let key_id = self.key_id.as_bytes();
        Caller::Service {
            id: self.id,
            key_id: key_id.try_into().expect("twelve characters"),
        }
    }
}

impl Agent {
    /// The agent as a caller.
    pub fn caller(&self) -> Caller {
        Caller::Agent(self.id)
    }
}

impl Database {
    /// A migrated database without rows of its own.
    pub async fn create() -> Result<Self> {
        Self::copy_of(LIGHT_TEMPLATE).await
    }

    /// The same for a test that reads `pg_shdepend`: see [`LIGHT_TEMPLATE`].
    pub async fn with_role_dependencies() -> Result<Self> {
        Self::copy_of(DATABASE).await
    }

    /// A database without devart.
    pub async fn empty() -> Result<Self> {
        Self::copy_of("template0").await
    }

    async fn copy_of(template: &str) -> Result<Self> {
        static NUMBER: AtomicU32 = AtomicU32::new(1);
        let cluster = cluster::shared();
        let name = format!("test_{}", NUMBER.fetch_add(1, Ordering::Relaxed));
        clear_of_midnight().await;
        operator::copy(template, &name).await?;
        let owner = PgPoolOptions::new()
            .max_connections(10)
            // This server is never restarted, and connections are tested when they come back, too.
            .test_before_acquire(false)
            .connect(&cluster.url(&name))
            .await?;
        Ok(Self {
            cluster,
            name,
            owner: Owner::new(owner),
            writes_money: AtomicBool::new(false),
            breaks_schema: AtomicBool::new(false),
            clone: OnceLock::new(),
        })
    }

    /// Says that the test writes ledger, holds or sums by hand, so that they need not add up.
    pub fn writes_money(&self) {
        self.writes_money.store(true, Ordering::Relaxed);
    }

    /// Skips the audit, for a test that breaks the schema so that the audit's queries cannot run.
    pub fn breaks_schema(&self) {
        self.breaks_schema.store(true, Ordering::Relaxed);
    }

    /// The superuser's connection string.
    pub fn url(&self) -> String {
        self.cluster.url(&self.name)
    }

    /// The environment of a shell in a clone that has this database. The first call starts its API.
    pub fn clone_variables(&self) -> Result<[(&'static str, String); 3]> {
        let clone = match self.clone.get() {
            Some(clone) => clone,
            None => {
                let started = LocalClone::start(self)?;
                self.clone.get_or_init(|| started)
            }
        };
        Ok(clone.variables(self))
    }

    /// The connection string of the API and PostgREST.
    pub fn authenticator_url(&self) -> String {
        self.cluster.authenticator_url(&self.name)
    }

    /// The connection string of the bridge of this name.
    pub fn bridge_url(&self, bridge: &str) -> String {
        self.cluster.bridge_url(bridge, &self.name)
    }

    /// The connection string of devart-realtime.
    pub fn realtime_url(&self) -> String {
        self.cluster.realtime_url(&self.name)
    }

    /// The connection string of devart-gateway.
    pub fn gateway_url(&self) -> String {
        self.cluster.gateway_url(&self.name)
    }

    /// The connection string of an autoscaler.
    pub fn scaler_url(&self) -> String {
        self.cluster.scaler_url(&self.name)
    }

    /// The connection string of Grafana.
    pub fn grafana_url(&self) -> String {
        self.cluster.grafana_url(&self.name)
    }

    /// The cluster, for its programs.
    pub fn cluster(&self) -> &'static Guarded {
        self.cluster
    }

    /// The database's name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// A session of the superuser.
    pub async fn session(&self) -> sqlx::Result<PgConnection> {
        PgConnection::connect(&self.url()).await
    }

    /// A session of the superuser that is told each name with its schema.
    pub async fn catalog(&self) -> sqlx::Result<PgConnection> {
        let mut session = self.session().await?;
        sqlx::query("set search_path = pg_catalog")
            .execute(&mut session)
            .await?;
        Ok(session)
    }

    /// Lets everybody take SQL's advisory locks, as in a database that devart has not made.
    pub async fn open_advisory_locks(&self) -> sqlx::Result<()> {
        let open = "grant execute on function
            pg_advisory_lock(bigint), pg_try_advisory_lock(bigint), pg_try_advisory_lock(int, int)
            to public";
        sqlx::raw_sql(open).execute(&self.owner).await.map(drop)
    }

    /// A session that logged in as the API does and acts for `caller` until it ends.
    pub async fn session_as(&self, caller: Caller) -> sqlx::Result<PgConnection> {
        let mut connection = PgConnection::connect(&self.authenticator_url()).await?;
        sqlx::query(
            "select set_config('role', $1, false), set_config('request.jwt.claims', $2, false)",
        )
        .bind(caller.role())
        .bind(caller.claims())
        .execute(&mut connection)
        .await?;
        Ok(connection)
    }

    /// A person with an app role.
    pub async fn person(&self, role: &str) -> sqlx::Result<Caller> {
        sqlx::query_scalar("select devart_private.put_user($1, null, $2::devart.app_role)")
            .bind(format!("{}@example.org", Uuid::now_v7()))
            .bind(role)
            .fetch_one(&self.owner)
            .await
            .map(Caller::Person)
    }

    /// A person with an account and without an app role.
    pub async fn newcomer(&self) -> sqlx::Result<Caller> {
        let person = self.person("viewer").await?;
        sqlx::query("delete from devart.user_roles where user_id = $1")
            .bind(person.id())
            .execute(&self.owner)
            .await?;
        Ok(person)
    }

    /// A person with a token of a session that has ended.
    pub async fn signed_out(&self, role: &str) -> sqlx::Result<Caller> {
        let person = self.person(role).await?.id().expect("people have ids");
        let session = sqlx::query_scalar(
            "insert into devart_private.sessions (user_id, method, ended_at)
             values ($1, 'password', now()) returning id",
        );
        let session = session.bind(person).fetch_one(&self.owner).await?;
        Ok(Caller::InSession { person, session })
    }

    /// A newly registered agent.
    pub async fn agent(&self, capabilities: &[&str]) -> sqlx::Result<Agent> {
        let row: Value = sqlx::query_scalar("select devart.register_agent($1, $2)")
            .bind(format!("agent {}", Uuid::now_v7()))
            .bind(capabilities)
            .fetch_one(&self.owner)
            .await?;
        let text = |member: &str| row[member].as_str().expect("a string").to_owned();
        Ok(Agent {
            id: text("id").parse().expect("a UUID"),
            key: text("api_key"),
            key_id: text("key_id"),
        })
    }

    /// A new agent that also takes the tasks that require no capability.
    pub async fn generalist(&self, capabilities: &[&str]) -> sqlx::Result<Agent> {
        let agent = self.agent(capabilities).await?;
        self.offer_general_tasks(&agent).await?;
        Ok(agent)
    }

    /// Does what a heartbeat that asks for general tasks does, and leaves the agent offline.
    pub async fn offer_general_tasks(&self, agent: &Agent) -> sqlx::Result<()> {
        let ask =
            r#"update devart.agents set detail = '{"takes_general_tasks": true}' where id = $1"#;
        sqlx::query(ask).bind(agent.id).execute(&self.owner).await?;
        Ok(())
    }

    /// A new service account, made by an operator.
    pub async fn account(&self, role: &str, scopes: &[&str]) -> sqlx::Result<Account> {
        Self::new_account(&self.owner, role, scopes).await
    }

    /// A new service account, made by this person.
    pub async fn account_of(
        &self,
        person: Caller,
        role: &str,
        scopes: &[&str],
    ) -> sqlx::Result<Account> {
        Self::new_account(&mut self.session_as(person).await?, role, scopes).await
    }

    async fn new_account(
        executor: impl PgExecutor<'_>,
        role: &str,
        scopes: &[&str],
    ) -> sqlx::Result<Account> {
        let row: Value = sqlx::query_scalar(
            "select devart.create_service_account(
                $1, $2::text::devart.app_role, $3::text[]::devart.area[])",
        )
        .bind(format!("account {}", Uuid::now_v7()))
        .bind(role)
        .bind(scopes)
        .fetch_one(executor)
        .await?;
        let text = |member: &str| row[member].as_str().expect("a string").to_owned();
        Ok(Account {
            id: text("id").parse().expect("a UUID"),
            key: text("api_key"),
            key_id: text("key_id"),
        })
    }

    /// Changes a setting, as an operator.
    pub async fn set(&self, key: &str, value: Value) -> sqlx::Result<()> {
        sqlx::query("select devart.set_setting($1, $2)")
            .bind(key)
            .bind(value)
            .execute(&self.owner)
            .await
            .map(drop)
    }

    /// How many sessions wait for a lock that another one has.
    pub async fn waiting_sessions(&self) -> sqlx::Result<i64> {
        sqlx::query_scalar(
            "select count(*) from pg_stat_activity
             where datname = current_database() and wait_event_type = 'Lock'",
        )
        .fetch_one(&self.owner)
        .await
    }

    /// Waits until a session waits for a lock. `what`: which one must, and for whom.
    pub async fn until_one_waits(&self, what: &str) {
        eventually(what, async || {
            let waiting = self.waiting_sessions().await.ok()?;
            (waiting > 0).then_some(())
        })
        .await;
    }

    /// Waits until `other` waits for a lock or is through without one.
    pub async fn until_waits_or_ends<T>(&self, other: &JoinHandle<T>) {
        eventually("the other waits, or is through", async || {
            let waits = self.waiting_sessions().await.ok()? > 0;
            (waits || other.is_finished()).then_some(())
        })
        .await;
    }

    /// Commits once `other`, which began since, waits for a lock or is through without one.
    pub async fn commit_beside<T>(
        &self,
        transaction: Transaction<'_, Postgres>,
        other: JoinHandle<T>,
    ) -> Result<T> {
        self.until_waits_or_ends(&other).await;
        transaction.commit().await?;
        Ok(other.await?)
    }

    /// Does what time causes; answers how much of each. Waits for others who are at it.
    pub async fn maintain(&self) -> sqlx::Result<Value> {
        let mut session = self.owner.acquire().await?;
        let done = maintenance::maintain(&mut session).await;
        session.return_to_pool().await;
        done
    }
}

/// Many tests ask what was spent today, or in a daily window: none begins as the day ends.
async fn clear_of_midnight() {
    const MARGIN: Duration = Duration::from_secs(45);
    let now = OffsetDateTime::now_utc();
    let left = now.replace_time(Time::MIDNIGHT) + time::Duration::DAY - now;
    if left < MARGIN {
        tokio::time::sleep(left.unsigned_abs()).await;
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        drop(self.clone.take());
        let audits_money = !self.writes_money.load(Ordering::Relaxed);
        let left = match thread::panicking() || self.breaks_schema.load(Ordering::Relaxed) {
            true => Vec::new(),
            false => operator::left_in(&self.url(), audits_money),
        };
        operator::drop_soon(&self.name);
        assert!(left.is_empty(), "left behind: {left:#?}");
    }
}
