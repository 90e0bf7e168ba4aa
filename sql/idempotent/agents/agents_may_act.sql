-- Each call by an agent checks its status and key against a per-backend cache
-- (pg_devart/src/caller/agent_status.rs). These triggers invalidate that cache.

-- A conditional row trigger, because heartbeats also write the status and must not clear the cache.
create or replace trigger agents_forget_cached_update after update of status on devart.agents
    for each row when (
        (old.status = 'DEACTIVATED') is distinct from (new.status = 'DEACTIVATED'))
    execute function devart_private.forget_cached();
create or replace trigger agents_forget_cached after insert or delete on devart.agents
    for each statement execute function devart_private.forget_cached();
create or replace trigger agent_api_keys_forget_cached after insert or update or delete
    on devart_private.agent_api_keys
    for each statement execute function devart_private.forget_cached();
-- Fire for replicated changes too.
alter table devart.agents enable always trigger agents_forget_cached_update;
alter table devart.agents enable always trigger agents_forget_cached;
alter table devart_private.agent_api_keys enable always trigger agent_api_keys_forget_cached;

-- Expires a deactivated agent's holds immediately, because it can make no more calls. maintain()
-- then ends them, and a late settlement still counts. A budget increase that was approved for a
-- task is kept for the next agent. A hold that cannot be updated is deferred and does not block the
-- deactivation.
create or replace function devart_private.agents_after_deactivation()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.do_rows('end_holds', array(
        select o.id from devart.holds o
        where o.agent_id = new.id and o.status = 'HELD' and o.expires_at > clock_timestamp()
          and not (o.follows_lease and o.attempt is null)
        order by o.id
        for no key update));
    return null;
end
$$;
-- Deferred to commit to keep the lock order: deactivation also requeues the agent's tasks, and
-- tasks are locked before holds.
drop trigger if exists agents_after_deactivation on devart.agents;
create constraint trigger agents_after_deactivation after update of status on devart.agents
    deferrable initially deferred
    for each row when (new.status = 'DEACTIVATED' and old.status <> 'DEACTIVATED')
    execute function devart_private.agents_after_deactivation();
