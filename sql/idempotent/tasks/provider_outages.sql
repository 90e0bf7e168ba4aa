-- The typed causes of a turn's failure (pg_devart/core/src/coding/turn_report.rs), and its wait for
-- its model's provider. The agent declines the turn with the cause provider_unavailable, so the
-- backoff is that of declined_tasks.sql.

-- The caller has locked the task. Errors: 22023.
create or replace function devart_private.note_cause(p_task_id uuid, p_cause text)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.check_length('cause', p_cause, 50);
    update devart_private.coding_turns u set failure_cause = p_cause where u.task_id = p_task_id;
$$;

-- When a turn stops waiting, or null unless it was last declined because of an outage.
create or replace function devart_private.outage_deadline(p_task_id uuid)
returns timestamptz language sql stable
set search_path = pg_catalog, pg_temp as $$
    select u.outage_since + interval '24 hours' from devart_private.coding_turns u
    where u.task_id = p_task_id and (
        select d.cause = 'provider_unavailable' from devart_private.declined_tasks d
        where d.task_id = p_task_id order by d.attempt desc nulls last limit 1)
$$;

-- Begins or continues the wait of a locked task, and returns whether it has lasted a day. A call
-- that succeeds does not restart the day, or a request that always gets a 500 could repeat forever.
create or replace function devart_private.note_outage(p_task_id uuid)
returns boolean language sql
set search_path = pg_catalog, pg_temp as $$
    update devart_private.coding_turns u set outage_since = now()
    where u.task_id = p_task_id and u.outage_since is null;
    select (devart_private.outage_deadline(p_task_id) < now()) is true;
$$;
