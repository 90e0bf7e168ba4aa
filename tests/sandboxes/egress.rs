//! The way out of a sandbox: by a list, and for work from outside only as people approved it.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use anyhow::{Context, Result};
use devart_kit::sandbox::{Network, OWN, is_own};
use serde_json::{Value, json};
use sqlx::PgConnection;
use uuid::Uuid;

use super::World;
use crate::support::queue::{Claim, claim, start};
use crate::support::sandboxes::{request, sandbox};
use crate::support::{Database, refusal, run_sql, sqlstate};

#[tokio::test]
async fn egress_accepts_only_host_port_pairs_and_non_local_networks() -> Result<()> {
    let world = World::create().await?;
    let (db, agent) = (&world.db, world.agent.id);
    let wanted = |egress: Value| json!({"agent_id": agent, "egress": egress});
    for target in [
        "example.org",
        "example.org:0",
        "example.org:65536",
        "https://example.org:443",
        "localhost:5432",
        "127.0.0.1:5432",
        "[::1]:80",
        "169.254.169.254:80",
        "[::ffff:169.254.169.254]:80",
        "168.63.129.16:80",
        "100.100.100.200/32",
        "[fd00:ec2::254]:80",
        "[fd20:ce::254]:80",
        "0xa9fea9fe:80",
        "2852039166:80",
        "169.254.0.0/16",
        "10.0.0.1/8",
        "10.0.0.0/33",
        "a b:80",
        "*:443",
        "",
        "-a:80",
        // Many programs read a zero before a number as "what follows is octal".
        "0200.1.1.1:80",
        "1.2.3:80",
        "example.org:080",
        "[10.0.0.1]:80",
        "[[2001:db8::1]]:80",
        "[2001:db8::1:80",
    ] {
        let refused = request(&db.owner, wanted(json!([target]))).await;
        assert_eq!(sqlstate(&refused), "22023", "{target}");
    }
    let many: Vec<String> = (0..101).map(|number| format!("a{number}:80")).collect();
    assert_eq!(
        sqlstate(&request(&db.owner, wanted(json!(many))).await),
        "22023"
    );
    let egress = json!([
        "PyPI.org:443",
        "10.0.0.0/8",
        "10/8",
        "pypi.org:443",
        "[2001:db8::1]:80",
        "[2001:DB8:0:0::1]:80"
    ]);
    let id = request(&db.owner, wanted(egress)).await?;
    let reached = json!(["10.0.0.0/8", "[2001:db8::1]:80", "pypi.org:443"]);
    assert_eq!(sandbox(&db.owner, id).await?["egress"], reached);
    Ok(())
}

/// A task from outside in the hands of the agent.
async fn outside(world: &World) -> Result<Claim> {
    sqlx::query("insert into devart.tasks (title, trust) values ('outside', 'external')")
        .execute(&world.db.owner)
        .await?;
    claim(&world.db.owner, world.agent.id)
        .await?
        .context("the task from outside")
}

/// Asks people as the SDK does; gives the approval's status.
async fn ask(session: &mut PgConnection, held: &Claim, egress: &[&str]) -> Result<String> {
    let ask = sqlx::query_scalar(
        "select status::text from devart.request_approval(
            $1, $2, convert_to(devart.sandbox_action('python:3.14', $3), 'UTF8'),
            subject => 'sandbox', key => 'sandbox')",
    );
    let ask = ask.bind(held.task_id).bind(held.lease_token).bind(egress);
    Ok(ask.fetch_one(session).await?)
}

async fn approve(db: &Database, task_id: Uuid) -> Result<()> {
    let mut supervisor = db.session_as(db.person("supervisor").await?).await?;
    sqlx::query(
        "select devart.decide_approval(a.id, 'approve') from devart.approvals a
         where a.subject_id = $1 and a.status = 'PENDING'",
    )
    .bind(task_id)
    .execute(&mut supervisor)
    .await?;
    Ok(())
}

#[tokio::test]
async fn untrusted_task_reaches_only_approved_destinations() -> Result<()> {
    let world = World::create().await?;
    let db = &world.db;
    let held = outside(&world).await?;
    let mut agent = db.session_as(world.agent.caller()).await?;
    let wanted = |egress: &[&str]| json!({"task_id": held.task_id, "egress": egress});
    // What reaches nothing needs nobody.
    request(&mut agent, wanted(&[])).await?;
    let refused = refusal(request(&mut agent, wanted(&["b:80", "A:443"])).await);
    let action = "sandbox python:3.14 reaches a:443, b:80";
    assert!(refused.contains(action), "{refused}");
    // Nor without the task.
    let for_none = request(&mut agent, json!({"egress": ["a:443"]})).await;
    assert_eq!(sqlstate(&for_none), "55000");

    assert_eq!(ask(&mut agent, &held, &["a:443"]).await?, "PENDING");
    approve(db, held.task_id).await?;
    let again = start(&db.owner, held.task_id, world.agent.id).await?;
    let again = again.context("the task again")?;
    assert_eq!(ask(&mut agent, &again, &["a:443"]).await?, "APPROVED");
    let other = request(&mut agent, wanted(&["a:443", "b:80"])).await;
    assert_eq!(sqlstate(&other), "55000");
    let first = request(&mut agent, wanted(&["a:443"])).await?;
    // One at a time; the next attempt has it again.
    let second = request(&mut agent, wanted(&["a:443"])).await;
    assert_eq!(sqlstate(&second), "55000");
    let end = "select devart.terminate_sandbox($1)";
    sqlx::query(end).bind(first).execute(&db.owner).await?;
    request(&mut agent, wanted(&["a:443"])).await?;
    Ok(())
}

#[tokio::test]
async fn expired_egress_approval_is_requested_again() -> Result<()> {
    let world = World::create().await?;
    let db = &world.db;
    let held = outside(&world).await?;
    let mut agent = db.session_as(world.agent.caller()).await?;
    let wanted = json!({"task_id": held.task_id, "egress": ["a:443"]});
    assert_eq!(ask(&mut agent, &held, &["a:443"]).await?, "PENDING");
    approve(db, held.task_id).await?;
    let again = start(&db.owner, held.task_id, world.agent.id).await?;
    let again = again.context("the task again")?;
    request(&mut agent, wanted.clone()).await?;
    let over = "update devart.approvals set usable_until = now() where subject_id = $1";
    let over = sqlx::query(over).bind(held.task_id);
    over.execute(&db.owner).await?;
    assert_eq!(sqlstate(&request(&mut agent, wanted).await), "55000");
    assert_eq!(ask(&mut agent, &again, &["a:443"]).await?, "PENDING");
    Ok(())
}

#[tokio::test]
async fn users_open_egress_without_approval_and_service_accounts_do_not() -> Result<()> {
    let world = World::create().await?;
    let db = &world.db;
    let held = outside(&world).await?;
    let wanted = json!({
        "agent_id": world.agent.id, "task_id": held.task_id, "egress": ["a:443"]});
    let mut person = db.session_as(db.person("supervisor").await?).await?;
    request(&mut person, wanted.clone()).await?;
    let script = db.account("admin", &["agents", "tasks", "money"]).await?;
    let mut script = db.session_as(script.caller()).await?;
    assert_eq!(sqlstate(&request(&mut script, wanted).await), "55000");
    Ok(())
}

#[tokio::test]
async fn trusted_task_needs_no_approval_until_its_agent_has_untrusted_input() -> Result<()> {
    let world = World::create().await?;
    let mut agent = world.db.session_as(world.agent.caller()).await?;
    let own = json!({"task_id": world.held.task_id, "egress": ["a:443"]});
    request(&mut agent, own.clone()).await?;
    let held = outside(&world).await?;
    assert_eq!(sqlstate(&request(&mut agent, own.clone()).await), "55000");
    let (task, lease) = (held.task_id, held.lease_token);
    run_sql(
        &mut agent,
        format!("select devart.release_task('{task}', '{lease}')"),
    )
    .await?;
    // It has read it.
    assert_eq!(sqlstate(&request(&mut agent, own).await), "55000");
    Ok(())
}

#[tokio::test]
async fn sandbox_with_egress_is_refused_once_its_agent_has_untrusted_input() -> Result<()> {
    let mut world = World::create().await?;
    let mut agent = world.db.session_as(world.agent.caller()).await?;
    let own = json!({"task_id": world.held.task_id, "egress": ["a:443"]});
    let id = request(&mut agent, own).await?;
    world.runner.sees(id, "RUNNING").await?;
    let run = format!("select devart.use_sandbox('{id}', 'exec')");
    run_sql(&mut agent, run.clone()).await?;
    outside(&world).await?;
    assert_eq!(sqlstate(&run_sql(&mut agent, run).await), "55000");
    Ok(())
}

#[tokio::test]
async fn untrusted_input_blocks_egress_opened_by_a_service_account_but_not_by_a_user() -> Result<()>
{
    let mut world = World::create().await?;
    let db = &world.db;
    let open = json!({
        "agent_id": world.agent.id, "task_id": world.held.task_id, "egress": ["a:443"]});
    let account = db
        .account("supervisor", &["agents", "tasks", "money"])
        .await?;
    let mut script = db.session_as(account.caller()).await?;
    let by_script = request(&mut script, open.clone()).await?;
    let mut person = db.session_as(db.person("supervisor").await?).await?;
    let by_people = request(&mut person, open).await?;
    let mut agent = db.session_as(world.agent.caller()).await?;
    for id in [by_script, by_people] {
        world.runner.sees(id, "RUNNING").await?;
    }
    let run = |id: Uuid| format!("select devart.use_sandbox('{id}', 'exec')");
    run_sql(&mut agent, run(by_script)).await?;
    run_sql(&mut script, run(by_script)).await?;

    let external = format!(
        "set role devart_owner;
         select devart_private.mark_external(array['{}']::uuid[], 'acme/app')",
        world.held.task_id
    );
    run_sql(&mut db.session().await?, external).await?;
    for session in [&mut agent, &mut script] {
        assert_eq!(sqlstate(&run_sql(session, run(by_script)).await), "55000");
        run_sql(session, run(by_people)).await?;
    }
    // Also when nobody can say any more who it was.
    let forget = format!("select devart.delete_service_account('{}')", account.id);
    run_sql(&mut db.session().await?, forget).await?;
    let late = run_sql(&mut agent, run(by_script)).await;
    assert_eq!(sqlstate(&late), "55000");
    run_sql(&mut person, run(by_script)).await?;
    Ok(())
}

/// The first and the last address of a network, and those beside them.
fn edges(network: Network) -> Vec<IpAddr> {
    let text = network.to_string();
    let (first, common) = text.split_once('/').expect("a network");
    let first: IpAddr = first.parse().expect("an address");
    let common: u32 = common.parse().expect("how many bits they have in common");
    let (bits, most) = match first {
        IpAddr::V4(first) => (first.to_bits().into(), u32::MAX.into()),
        IpAddr::V6(first) => (first.to_bits(), u128::MAX),
    };
    let last = bits | most.checked_shr(common).unwrap_or(0);
    let after = last.checked_add(1).filter(|it| *it <= most);
    let edges = [bits.checked_sub(1), Some(bits), Some(last), after];
    let address = |bits| match first {
        IpAddr::V4(_) => IpAddr::from(Ipv4Addr::from_bits(bits as u32)),
        IpAddr::V6(_) => IpAddr::from(Ipv6Addr::from_bits(bits)),
    };
    edges.into_iter().flatten().map(address).collect()
}

#[tokio::test]
async fn database_and_runners_agree_on_machine_local_addresses() -> Result<()> {
    let db = Database::create().await?;
    let networks = OWN.iter().flat_map(|it| [Some(*it), it.behind_gateway()]);
    for network in networks.flatten() {
        for address in edges(network) {
            let is_beyond = "select devart_private.is_beyond_machine($1)";
            let is_beyond: bool = sqlx::query_scalar(is_beyond)
                .bind(address.to_string())
                .fetch_one(&db.owner)
                .await?;
            assert_eq!(is_beyond, !is_own(address), "{address} at {network}");
        }
    }
    Ok(())
}
