-- The wait of an issue's turn for its model's provider. The agent declines the turn with a reason
-- that names the outage, so the backoff is that of declined_tasks.sql.

-- The runner writes these words (services/cli/runner/src/attempt/outage.rs).
create or replace function devart_private.names_outage(p_reason text)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select p_reason ^@ 'the model''s provider is unavailable'
$$;

-- When a turn stops waiting, or null unless it was last declined because of an outage.
create or replace function devart_private.outage_deadline(p_task_id uuid)
returns timestamptz language sql stable
set search_path = pg_catalog, pg_temp as $$
    select u.outage_since + interval '24 hours' from devart_private.issue_turns u
    where u.task_id = p_task_id and (
        select devart_private.names_outage(d.reason) from devart_private.declined_tasks d
        where d.task_id = p_task_id order by d.attempt desc nulls last limit 1)
$$;

-- Begins or continues the wait of a locked task, and returns whether it has lasted a day. A call
-- that succeeds does not restart the day, or a request that always gets a 500 could repeat forever.
create or replace function devart_private.note_outage(p_task_id uuid)
returns boolean language sql
set search_path = pg_catalog, pg_temp as $$
    update devart_private.issue_turns u set outage_since = now()
    where u.task_id = p_task_id and u.outage_since is null;
    select (devart_private.outage_deadline(p_task_id) < now()) is true;
$$;
