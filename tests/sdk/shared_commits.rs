//! The worker, the API and Postgres are killed inside a commit that several tasks share.

use std::collections::BTreeSet;
use std::fs::File;

use anyhow::Result;
use devart_stack::cluster::StopMode;

use super::python;
use crate::support::api::Api;
use crate::support::cluster::{self, DATABASE};
use crate::support::wait::eventually;

/// Stalls the commit of two or more tasks' steps for as long as `public.gate` has a row.
const GATE: &str = "
    create table public.gate ();
    create function public.stall() returns trigger language plpgsql security definer as $$
    begin
        if (select count(distinct task_id) from devart.task_steps
            where xmin = pg_current_xact_id()::xid) > 1 then
            while exists (select from public.gate) loop
                perform pg_sleep(0.02);
            end loop;
        end if;
        return null;
    end $$;
    create constraint trigger stall after insert on devart.task_steps
        deferrable initially deferred for each row execute function public.stall();
    select devart.set_setting('lease_seconds', '3600')";

const STALLED: &str =
    "select from pg_stat_activity where wait_event = 'PgSleep' having count(*) > 0";

#[tokio::test(flavor = "multi_thread")]
async fn every_result_that_a_handler_got_is_stored() -> Result<()> {
    let cluster = cluster::durable().await?;
    let sql = |sql: &str| cluster.psql(DATABASE, sql);
    let holds =
        |query: &str| sql(&format!("select exists ({query})")).is_ok_and(|it| it.trim() == "t");
    sql(GATE)?;
    let key = sql("select devart.register_agent('a') ->> 'api_key'")?;
    let mut api = Api::start_with(&cluster.authenticator_url(DATABASE), &[]).await?;
    let printed = cluster::directory(&cluster).join("printed");
    let url = api.url.clone();
    let start = || -> Result<_> {
        let output = File::options().create(true).append(true).open(&printed)?;
        Ok(python("sdk")?
            .arg("tests/sharing_agent.py")
            .env("DEVART_API_URL", &url)
            .env("DEVART_API_KEY", key.trim())
            .env_remove("RABBITMQ_URL")
            .stdout(output)
            .kill_on_drop(true)
            .spawn()?)
    };
    let open_tasks = "select from devart.tasks where status <> 'DONE'";
    let mut worker = start()?;
    for victim in ["worker", "api", "postgres"] {
        sql("insert into public.gate default values")?;
        // Whether tasks share a commit depends on their timing, so they keep coming until some do.
        eventually("a shared commit stalls", async || {
            if !holds(open_tasks) {
                sql("select devart.create_task('t') from generate_series(1, 4)").ok()?;
            }
            holds(STALLED).then_some(())
        })
        .await;
        match victim {
            "worker" => worker.kill().await?,
            "api" => api.kill(),
            _ => tokio::task::block_in_place(|| cluster.restart(StopMode::Immediate))?,
        }
        sql("delete from public.gate")?;
        if victim == "worker" {
            sql("update devart.tasks set lease_expires_at = now() where status = 'IN_PROGRESS'")?;
            worker = start()?;
        } else if victim == "api" {
            api.resume().await?;
        }
        eventually("all tasks are done", async || {
            holds(&format!("select where not exists ({open_tasks})")).then_some(())
        })
        .await;
    }
    let stored =
        sql("select concat_ws(' ', task_id, key, result #>> '{}') from devart.task_steps")?;
    let printed = std::fs::read_to_string(printed)?;
    assert_eq!(
        BTreeSet::from_iter(printed.lines()),
        BTreeSet::from_iter(stored.lines())
    );
    Ok(())
}
