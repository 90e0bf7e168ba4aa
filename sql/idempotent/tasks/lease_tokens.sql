-- Lease tokens are stored in sealed form (pg_devart/src/lease_token.rs).

create or replace trigger lease_key_forget_cached after insert or update or delete
    on devart_private.lease_key
    for each statement execute function devart_private.forget_cached();
alter table devart_private.lease_key enable always trigger lease_key_forget_cached;

-- Returns the attempt number of the agent's lease on the task, or no row if it has no such lease.
-- The API calls this before it issues a task token to an agent that it has authenticated.
create or replace function devart_private.attempt_under(
    p_agent_id uuid, p_task_id uuid, p_lease_token uuid
)
returns setof int language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select t.attempt from devart.tasks t
    where t.id = p_task_id and t.lease_token = devart_private.seal_lease_token(p_lease_token)
      and t.status = 'IN_PROGRESS' and t.agent_id = p_agent_id and t.lease_expires_at > now()
$$;
