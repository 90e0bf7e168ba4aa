//! Odd values for every function of schema devart and every column that people and agents may
//! write, as everybody who can log in and under each isolation level. A refusal has a name: nothing
//! is an internal error (XX000).

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, ensure};
use futures::future::try_join_all;
use serde_json::Value;
use sqlx::{Connection, PgConnection};

use super::operations::plain;
use super::things::Things;
use super::{arguments, seed, values};
use crate::support::still_works::Watch;
use crate::support::{Agent, Caller, Database, run_sql};

/// Each statement is tried under one of them, and each function under all.
const ISOLATION_LEVELS: [&str; 3] = ["read committed", "repeatable read", "serializable"];

/// Each caller tries all statements but each fifth, and another fifth than the one before. What each
/// target begins with is never left out, so that everybody calls every function.
const LEFT_OUT: usize = 5;

/// Functions that agents call for themselves and operators for an agent.
const OF_THE_AGENT: [&str; 5] = [
    "agent_heartbeat",
    "claim_next_task",
    "claim_tasks",
    "request_sandbox",
    "start_task",
];

/// Who calls.
#[derive(Debug, Clone, Copy)]
enum Who {
    /// One of the roles that operators take on.
    Operator(&'static str),
    Somebody(Caller),
    /// The agent, with a token for one of its tasks: for another one with each function, since some
    /// end the task.
    OnTasks,
    Bridge(&'static str),
    Grafana,
    Scaler,
    Realtime,
    Gateway,
    /// The login of the API and PostgREST, which has taken on no role.
    Authenticator,
}

/// A function or the columns of a table, with the statements to try.
struct Target {
    name: String,
    /// Whose claims the session takes on before.
    caller: Option<Caller>,
    statements: Vec<String>,
}

/// What there is to name in arguments.
struct World {
    db: Database,
    agent: Agent,
    things: Things,
}

/// What only its caller knows: an agent's lease tokens, and the id of its own unfinished policy
/// test.
const REMEMBERED: &str = "
    create schema remembered;
    grant usage on schema remembered to public;
    create function remembered.token(sealed uuid) returns uuid stable security definer
    return devart_private.unseal_lease_token(sealed);
    create function remembered.policy_test() returns uuid security definer
    begin atomic
        insert into devart_private.policy_tests (
            project_id, actor, policies, after_id, before_id, recorded)
        select project_id, devart_private.actor(), policies, after_id, before_id, recorded
        from devart_private.policy_tests limit 1
        returning id;
    end";

/// An account can be connected only while a gateway has its server.
const GATEWAY: &str = "
    update devart.tool_servers set account = 'customer';
    insert into devart.gateways (id, providers, online_until, tool_server_ids)
    select gen_random_uuid(), '{}', now() + interval '1 day', array_agg(id) from devart.tool_servers";

impl World {
    async fn create() -> Result<Self> {
        let db = Database::with_role_dependencies().await?;
        let agent = db.generalist(&["hostile1"]).await?;
        let things = Things::create(&db, &agent, 40).await?;
        run_sql(&mut db.session().await?, REMEMBERED.to_owned()).await?;
        run_sql(&mut db.session().await?, GATEWAY.to_owned()).await?;
        Ok(World { db, agent, things })
    }

    /// What the argument is while another one is odd. `number`: which of many things it names.
    fn sensible(
        &self,
        function: &str,
        argument: &str,
        sql_type: &str,
        is_operator: bool,
        number: usize,
    ) -> String {
        let is_own = argument == "agent_id" && OF_THE_AGENT.contains(&function);
        let expression = match (is_own, arguments::sensible(function, argument)) {
            (true, _) if is_operator => format!("'{}'", self.agent.id),
            (true, _) => "null".to_owned(),
            (false, Some(expression)) => self.filled(expression, number),
            (false, None) => return values::of(sql_type, &[]).0,
        };
        format!("({expression})::{sql_type}")
    }

    /// The expression with things in the place of their names.
    fn filled(&self, expression: &str, number: usize) -> String {
        let parts = expression.split(['<', '>']).enumerate();
        let parts = parts.map(|(place, part)| match part.split_once('.') {
            Some((kind, member)) if place % 2 == 1 => self.named(kind, member, number),
            _ => part.to_owned(),
        });
        parts.collect()
    }

    fn named(&self, kind: &str, member: &str, number: usize) -> String {
        if kind == "own" {
            let member = match member {
                "lease_token" => "remembered.token(lease_token)",
                member => member,
            };
            return format!(
                "(select {member} from devart.tasks where status = 'IN_PROGRESS'
                  order by id is not distinct from (select devart.my_task_id()) desc,
                      claimed_at desc
                  limit 1)"
            );
        }
        match &self.things.one(kind, number)[member] {
            Value::Null => "null".to_owned(),
            value => format!("'{}'", plain(value)),
        }
    }

    /// The labels of the enumerated types, by type.
    async fn labels(&self) -> Result<BTreeMap<String, Vec<String>>> {
        let labels: Vec<(String, Vec<String>)> = sqlx::query_as(
            "select format_type(enumtypid, null), array_agg(enumlabel::text order by enumsortorder)
             from pg_enum group by enumtypid",
        )
        .fetch_all(&mut self.db.catalog().await?)
        .await?;
        Ok(labels.into_iter().collect())
    }

    /// Every function, with each argument odd in turn, after a call in which none is. `turn`: whose,
    /// so that not all name the same things.
    async fn functions(&self, who: Who, turn: usize) -> Result<Vec<Target>> {
        let labels = self.labels().await?;
        let arguments: Vec<(String, Vec<String>, Vec<String>)> = sqlx::query_as(
            "select p.proname::text, coalesce(p.proargnames[1:p.pronargs], '{}')::text[],
                 array(select format_type(t, null) from unnest(p.proargtypes) with ordinality u (t, n)
                       order by n)
             from pg_proc p
             where p.pronamespace = 'devart'::regnamespace and p.prokind = 'f'
             order by p.proname",
        )
        .fetch_all(&mut self.db.catalog().await?)
        .await?;
        let is_operator = matches!(who, Who::Operator(_));
        let target = |place, (name, names, types): (String, Vec<String>, Vec<String>)| {
            let call = |odd: Option<usize>, value: &str, number: usize| {
                let arguments = names.iter().zip(&types).enumerate();
                let arguments: Vec<String> = arguments
                    .map(|(place, (argument, sql_type))| match Some(place) == odd {
                        true => value.to_owned(),
                        false => self.sensible(&name, argument, sql_type, is_operator, number),
                    })
                    .collect();
                format!(
                    "select count(*) from devart.{name}({})",
                    arguments.join(", ")
                )
            };
            let mut statements = vec![call(None, "", turn)];
            for (odd, sql_type) in types.iter().enumerate() {
                let labels = labels.get(sql_type).map(Vec::as_slice);
                for value in values::of(sql_type, labels.unwrap_or_default()).1 {
                    statements.push(call(Some(odd), &value, turn + statements.len()));
                }
            }
            let caller = matches!(who, Who::OnTasks).then(|| self.things.on_task(place));
            Target {
                name,
                caller,
                statements,
            }
        };
        let arguments = arguments.into_iter().enumerate();
        Ok(arguments.map(|(place, it)| target(place, it)).collect())
    }

    /// Every column that people or agents may write, inserted and updated.
    async fn columns(&self) -> Result<Vec<Target>> {
        let labels = self.labels().await?;
        let columns: Vec<(String, String, String)> = sqlx::query_as(
            "select distinct p.table_name::text, a.attname::text,
                 format_type(coalesce(nullif(t.typbasetype, 0), t.oid), null)
             from information_schema.column_privileges p
             join pg_attribute a on a.attrelid = format('devart.%I', p.table_name)::regclass
                 and a.attname = p.column_name
             join pg_type t on t.oid = a.atttypid
             where p.table_schema = 'devart' and p.privilege_type in ('INSERT', 'UPDATE')
               and p.grantee in ('authenticated', 'devart_agent')",
        )
        .fetch_all(&mut self.db.catalog().await?)
        .await?;
        ensure!(columns.len() > 20, "the columns that people may write");
        let target = |(table, column, sql_type): (String, String, String)| {
            // What a row of the table cannot do without.
            let required: &[(&str, &str)] = match table.as_str() {
                "tasks" => &[("title", "'hostile'")],
                "service_registry" => &[("name", "gen_random_uuid()::text")],
                "budgets" => &[
                    ("scope", "'user'"),
                    ("scope_id", "gen_random_uuid()"),
                    ("budget_usd", "1"),
                ],
                "task_dependencies" => &[
                    (
                        "task_id",
                        "(select id from devart.tasks where title = 'victim 1')",
                    ),
                    (
                        "depends_on",
                        "(select id from devart.tasks where title = 'victim 2')",
                    ),
                ],
                _ => &[],
            };
            let others = required.iter().filter(|(name, _)| *name != column);
            let (names, given): (Vec<&str>, Vec<&str>) = others.copied().unzip();
            let victims = match table.as_str() {
                "tasks" => "title like 'victim 1_' and status = 'TODO'".to_owned(),
                "budgets" | "service_registry" => {
                    format!("id in (select id from devart.{table} order by id limit 1)")
                }
                _ => "true".to_owned(),
            };
            let mut statements = Vec::new();
            let labels = labels.get(&sql_type).map(Vec::as_slice);
            for value in values::of(&sql_type, labels.unwrap_or_default()).1 {
                let names = [names.as_slice(), &[column.as_str()]].concat().join(", ");
                let given = [given.as_slice(), &[value.as_str()]].concat().join(", ");
                statements.push(format!(
                    "insert into devart.{table} ({names}) values ({given})"
                ));
                statements.push(format!(
                    "update devart.{table} set {column} = {value} where {victims}"
                ));
            }
            Target {
                name: format!("{table}.{column}"),
                caller: None,
                statements,
            }
        };
        Ok(columns.into_iter().map(target).collect())
    }
}

/// Tries all statements, each for itself; gives how many, and those that ended with an internal
/// error. `turn`: which isolation level the first statement of each target has.
async fn attack(
    session: &mut PgConnection,
    targets: &[Target],
    turn: usize,
) -> Result<(usize, Vec<String>)> {
    let (mut tried, mut internal) = (0, Vec::new());
    for (level, isolation) in ISOLATION_LEVELS.iter().enumerate() {
        let set = format!("set default_transaction_isolation = '{isolation}'");
        run_sql(session, set).await?;
        for target in targets {
            if let Some(caller) = target.caller {
                let claims = caller.claims();
                let set = format!("select set_config('request.jwt.claims', '{claims}', false)");
                run_sql(session, set).await?;
            }
            for (place, statement) in target.statements.iter().enumerate() {
                let number = place + turn;
                let is_left_out = place > 0 && number.is_multiple_of(LEFT_OUT);
                if number % ISOLATION_LEVELS.len() != level || is_left_out {
                    continue;
                }
                tried += 1;
                if let Some(message) = internal_error(session, statement).await? {
                    let name = &target.name;
                    internal.push(format!("{name}, {isolation}: {message} by {statement}"));
                }
            }
        }
    }
    Ok((tried, internal))
}

/// What the statement ended with, if that is an internal error.
async fn internal_error(session: &mut PgConnection, statement: &str) -> Result<Option<String>> {
    let Err(error) = run_sql(session, statement.to_owned()).await else {
        return Ok(None);
    };
    let error = error
        .as_database_error()
        .with_context(|| format!("the backend is gone: {error} after {statement}"))?;
    let is_internal = error.code().unwrap_or_default().starts_with("XX");
    Ok(is_internal.then(|| error.message().to_owned()))
}

async fn session(world: &World, who: Who) -> Result<PgConnection> {
    let db = &world.db;
    let mut session = match who {
        Who::OnTasks => db.session_as(world.things.on_task(0)).await?,
        Who::Somebody(caller) => db.session_as(caller).await?,
        Who::Operator(_) => db.session().await?,
        Who::Bridge(bridge) => PgConnection::connect(&db.bridge_url(bridge)).await?,
        Who::Grafana => PgConnection::connect(&db.grafana_url()).await?,
        Who::Scaler => PgConnection::connect(&db.scaler_url()).await?,
        Who::Realtime => PgConnection::connect(&db.realtime_url()).await?,
        Who::Gateway => PgConnection::connect(&db.gateway_url()).await?,
        Who::Authenticator => PgConnection::connect(&db.authenticator_url()).await?,
    };
    let role = match who {
        Who::Operator(role) => format!("set role {role};"),
        _ => String::new(),
    };
    let sql = format!("{role} set statement_timeout = '20s'; set lock_timeout = '5s'");
    run_sql(&mut session, sql).await?;
    Ok(session)
}

/// One of each kind; `every_assignable_role_is_covered` finds who is missing.
async fn everybody(world: &World) -> Result<Vec<Who>> {
    let db = &world.db;
    let deactivated = db.agent(&[]).await?;
    sqlx::query("select devart.set_agent_activation($1, false)")
        .bind(deactivated.id)
        .execute(&db.owner)
        .await?;
    let scopes = ["tasks", "agents", "money", "settings", "stops", "knowledge"];
    Ok(vec![
        Who::Operator("service_role"),
        Who::Operator("devart_operator"),
        Who::Somebody(Caller::Anon),
        Who::Somebody(db.person("viewer").await?),
        Who::Somebody(db.person("supervisor").await?),
        Who::Somebody(db.person("admin").await?),
        Who::Somebody(db.newcomer().await?),
        Who::Somebody(db.signed_out("admin").await?),
        Who::Somebody(world.agent.caller()),
        Who::OnTasks,
        Who::Somebody(db.agent(&["hostile2"]).await?.caller()),
        Who::Somebody(deactivated.caller()),
        Who::Somebody(db.account("admin", &scopes).await?.caller()),
        Who::Bridge("rabbitmq"),
        Who::Bridge("telegram"),
        Who::Bridge("openai"),
        Who::Bridge("github"),
        Who::Bridge("git"),
        Who::Bridge("kubernetes"),
        Who::Bridge("notify"),
        Who::Grafana,
        Who::Scaler,
        Who::Realtime,
        Who::Gateway,
        Who::Authenticator,
    ])
}

/// Whoever is granted anything in this database. But nobody can be the owner of all, who has no
/// login and is granted to no one.
const ROLES: &str = "
    select r.rolname::text
    from pg_roles r
    where not r.rolsuper and r.rolname <> 'devart_owner' and exists (
        select from pg_shdepend d
        join pg_database b on b.oid = d.dbid and b.datname = current_database()
        where d.refclassid = 'pg_authid'::regclass and d.refobjid = r.oid)";

#[tokio::test]
async fn every_assignable_role_is_covered() -> Result<()> {
    let world = World::create().await?;
    let roles: Vec<String> = sqlx::query_scalar(ROLES)
        .fetch_all(&mut world.db.catalog().await?)
        .await?;
    let mut tried = BTreeSet::new();
    for who in everybody(&world).await? {
        let mut session = session(&world, who).await?;
        let role: String = sqlx::query_scalar("select current_user::text")
            .fetch_one(&mut session)
            .await?;
        tried.insert(role);
    }
    assert_eq!(tried, BTreeSet::from_iter(roles));
    Ok(())
}

#[tokio::test]
async fn hostile_arguments_cause_no_internal_error_and_tasks_still_complete() -> Result<()> {
    let seed = seed();
    let world = World::create().await?;
    let watch = Watch::begin(&world.db).await?;
    let columns = world.columns().await?;
    let (world, columns) = (&world, &columns);
    // Building the statements blocks this thread, and a login in progress could time out.
    let mut sessions = Vec::new();
    for (number, who) in everybody(world).await?.into_iter().enumerate() {
        let turn = number + (seed % 15) as usize;
        let functions = world.functions(who, turn).await?;
        ensure!(functions.len() > 25, "the functions of schema devart");
        sessions.push((who, turn, functions, session(world, who).await?));
    }
    let attacks = sessions.into_iter();
    let attacks = attacks.map(|(who, turn, functions, mut session)| async move {
        let (called, mut internal) = attack(&mut session, &functions, turn).await?;
        let (written, others) = attack(&mut session, columns, turn).await?;
        internal.extend(others);
        let internal = internal.into_iter().map(|what| format!("{who:?}: {what}"));
        // The session stays open, so that one can look at its memory.
        anyhow::Ok((called + written, internal.collect::<Vec<_>>(), session))
    });
    let outcomes = try_join_all(attacks).await?;
    let tried: usize = outcomes.iter().map(|(tried, ..)| tried).sum();
    let internal: BTreeSet<&String> = outcomes.iter().flat_map(|(_, it, _)| it).collect();
    assert!(
        internal.is_empty(),
        "{} of {tried}, DEVART_TEST_SEED={seed}: {internal:#?}",
        internal.len()
    );
    assert!(tried > 5_000, "only {tried} calls");
    let outcome = watch.still_works(&world.db).await;
    outcome.with_context(|| format!("DEVART_TEST_SEED={seed}"))
}

#[tokio::test]
async fn every_function_succeeds_for_some_role_with_normal_arguments() -> Result<()> {
    let world = World::create().await?;
    let admin = Who::Somebody(world.db.person("admin").await?);
    let agent = Who::Somebody(world.agent.caller());
    let mut refusals: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let callers = [Who::Operator("service_role"), admin, agent];
    for (turn, who) in callers.into_iter().enumerate() {
        let mut session = session(&world, who).await?;
        for target in world.functions(who, turn).await? {
            let mut transaction = session.begin().await?;
            let outcome = run_sql(&mut transaction, target.statements[0].clone()).await;
            transaction.rollback().await?;
            let refused = refusals.entry(target.name).or_default();
            refused.extend(outcome.err().map(|error| error.to_string()));
        }
    }
    refusals.retain(|_, refused| refused.len() == callers.len());
    assert!(
        refusals.is_empty(),
        "odd values meet nothing: {refusals:#?}"
    );
    Ok(())
}
