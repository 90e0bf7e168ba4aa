-- Handles a completion that is retried with a task token, which the first completion invalidated.

-- Returns the result of a task's completion to the token with these claims: one row if the task is
-- DONE under the token's lease, and its agent and key are still valid. A program that lost the
-- response learns that it succeeded (services/api/tasks/src/claims/routes.rs), and nothing else.
create or replace function devart_private.repeated_completion(p_claims text, p_task_id uuid)
returns table (status text, run_at timestamptz) language sql security definer
set search_path = pg_catalog, pg_temp as $$
    -- Waits for the standbys, as in begin_idempotent.
    select pg_logical_emit_message(true, 'devart.repeated', '');
    select t.status::text, t.run_at
    from (select p_claims::jsonb as claims) c
    join devart.tasks t on t.id = p_task_id and t.status = 'DONE'
        and t.id::text = c.claims ->> 'task_id'
        and devart_private.unseal_lease_token(t.lease_token)::text = c.claims ->> 'lease_token'
        and t.agent_id::text = c.claims ->> 'sub'
    join devart.agents a on a.id = t.agent_id and a.status <> 'DEACTIVATED'
    where c.claims ->> 'key_id' is null or exists (
        select from devart_private.agent_api_keys k
        where k.key_id = c.claims ->> 'key_id' and k.agent_id = a.id and k.revoked_at is null
          and coalesce(k.expires_at > now(), true))
$$;
