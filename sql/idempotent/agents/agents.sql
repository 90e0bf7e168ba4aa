-- Agents: registering, keys, activation.

-- Creates a key for an agent and stores its hash. An agent can have two active keys, so that one
-- can be rotated in while the other still works. Returns key_id, api_key (shown only once) and
-- expires_at.
-- Errors: 22023 invalid expires_at, 55000 the agent already has two active keys.
create or replace function devart_private.issue_key(p_agent_id uuid, p_expires_at timestamptz)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key text := devart.generate_api_key();
    v_key_id text := split_part(v_key, '_', 2);
begin
    perform devart_private.check_moment('expires_at', p_expires_at);
    perform from devart.agents a where a.id = p_agent_id for no key update;
    if (
        select count(*) from devart_private.agent_api_keys k
        where k.agent_id = p_agent_id and k.revoked_at is null
          and coalesce(k.expires_at > now(), true)
    ) >= 2 then
        perform devart_private.refuse_argument(
            'agent_id', 'The agent already has two active keys. Revoke one first.', '55000');
    end if;
    insert into devart_private.agent_api_keys (key_id, agent_id, key_sha256, expires_at)
    values (v_key_id, p_agent_id, devart.hash_api_key(v_key), p_expires_at);
    return jsonb_build_object('key_id', v_key_id, 'api_key', v_key, 'expires_at', p_expires_at);
end
$$;

-- Requires write access to agents, tasks and money. An agent's key can claim tasks and spend money,
-- and a caller must not grant more access than it has. Errors: 42501.
create or replace function devart_private.require_giver_of_agent_keys()
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_supervisor('agents');
    perform devart_private.require_supervisor('tasks');
    perform devart_private.require_supervisor('money');
end
$$;

-- Registers an agent. Returns its row and its first API key, which is shown only once.
-- Errors: 23505 the name is taken, 23514 invalid name or capabilities, 22023 a capability is empty
-- or longer than 100 characters, or there are too many (check_new_lane), 42501, 55000 the project
-- is archived.
create or replace function devart.register_agent(
    name text, capabilities text[] default '{}', version text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_agent devart.agents;
begin
    perform devart_private.lock_own_account();
    perform devart_private.require_giver_of_agent_keys();
    perform devart_private.require_active_project(devart.current_project());
    insert into devart.agents as a (name, capabilities, version, created_by)
    values (register_agent.name,
            devart_private.canonical_capabilities(coalesce(register_agent.capabilities, '{}')),
            register_agent.version, devart.my_id())
    returning a.* into v_agent;
    return to_jsonb(v_agent) || (devart_private.issue_key(v_agent.id, null) - 'expires_at');
end
$$;

-- Creates a lane for each of an agent's capabilities. Heartbeat responses list the lanes' queues,
-- so the agent subscribes to them before the first task arrives.
create or replace function devart_private.agents_make_lanes()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lane_of(array[c], 'capabilities', new.project_id)
    from unnest(new.capabilities) c;
    return null;
end
$$;
create or replace trigger agents_make_lanes after insert or update of capabilities on devart.agents
    for each row execute function devart_private.agents_make_lanes();

-- An agent with capabilities takes tasks that require none only if its heartbeat's detail asks for
-- them, since a translator would "finish" a refund. The column saves each claim from reading the
-- detail.
create or replace function devart_private.agents_note_general_tasks()
returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    new.takes_general_tasks := not new.takes_general_tasks;
    return new;
end
$$;
create or replace trigger agents_note_general_tasks before insert or update of detail, capabilities
    on devart.agents
    for each row when (new.takes_general_tasks <> (
        new.capabilities = '{}' or new.detail -> 'takes_general_tasks' is not distinct from 'true'))
    execute function devart_private.agents_note_general_tasks();

-- Errors: P0002.
create or replace function devart_private.require_agent(p_agent_id uuid)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not exists (
        select from devart.agents a
        where a.id = p_agent_id and devart_private.in_project(a.project_id)
    ) then
        perform devart_private.refuse_argument(
            'agent_id', format('No agent has the id %s.', p_agent_id), 'P0002');
    end if;
end
$$;

-- Issues a second key for an agent. The older key works until it is revoked.
-- Errors: P0002, 22023 expires_at, 55000 the agent already has two active keys, 42501.
create or replace function devart.rotate_agent_key(
    agent_id uuid, expires_at timestamptz default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_own_account();
    perform devart_private.require_giver_of_agent_keys();
    perform devart_private.require_agent(rotate_agent_key.agent_id);
    return devart_private.issue_key(rotate_agent_key.agent_id, rotate_agent_key.expires_at);
end
$$;

-- Revokes a key immediately. Errors: P0002 the agent has no such active key, 42501.
create or replace function devart.revoke_agent_key(agent_id uuid, key_id text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_supervisor('agents');
    update devart_private.agent_api_keys k set revoked_at = now()
    where k.agent_id = revoke_agent_key.agent_id and k.key_id = revoke_agent_key.key_id
      and k.revoked_at is null and devart_private.in_project(
          (select a.project_id from devart.agents a where a.id = k.agent_id));
    if not found then
        perform devart_private.refuse_argument(
            'key_id', 'The agent has no active key with this id.', 'P0002');
    end if;
end
$$;

-- Requeues these tasks of a deactivated agent. Returns how many.
create or replace function devart_private.take_tasks_back(p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    perform devart_private.keep_slots(p_ids);
    update devart.tasks t
    set status = 'TODO', agent_id = null, lease_token = null, lease_expires_at = null,
        last_error = 'agent was deactivated'
    where t.id = any (p_ids);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Deactivates an agent and requeues its tasks, or reactivates it. A task that cannot be requeued
-- does not block the deactivation: its lease expires instead.
-- Errors: P0002, 42501, 22023 recreating its lanes would exceed the limit (check_new_lane).
create or replace function devart.set_agent_activation(agent_id uuid, active boolean)
returns devart.agents language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_agent devart.agents;
begin
    perform devart_private.require_supervisor('agents');
    perform devart_private.require_agent(set_agent_activation.agent_id);
    update devart.agents a
    set status = case
        when not set_agent_activation.active then 'DEACTIVATED'
        when a.status = 'DEACTIVATED' then 'OFFLINE'
        else a.status
    end::devart.agent_status,
    active_task_count = case when set_agent_activation.active then a.active_task_count else 0 end
    where a.id = set_agent_activation.agent_id
    returning a.* into v_agent;
    -- The agent's lanes may have been deleted as unused while it was deactivated.
    if set_agent_activation.active then
        perform devart_private.lane_of(array[c], 'capabilities', v_agent.project_id)
        from unnest(v_agent.capabilities) c;
    elsif not set_agent_activation.active then
        perform devart_private.do_rows('take_tasks_back', array(
            select t.id from devart.tasks t
            where t.agent_id = v_agent.id and t.status = 'IN_PROGRESS'
            order by t.id
            for no key update));
    end if;
    return v_agent;
end
$$;

-- Returns the agent that owns this key, or null if the key is unknown, wrong, expired or revoked.
create or replace function devart_private.authenticate_agent_key(key_id text, key_sha256 bytea)
returns uuid language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return (
        select k.agent_id from devart_private.agent_api_keys k
        where k.key_id = authenticate_agent_key.key_id
          and devart.constant_time_equals(k.key_sha256, authenticate_agent_key.key_sha256)
          and k.revoked_at is null
          and coalesce(k.expires_at > now(), true));
end
$$;
