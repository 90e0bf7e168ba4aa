-- Idempotency-Key: the first request's response is stored for a day and replayed. begin_idempotent
-- and finish_idempotent run in the request's transaction, so the key, the change and the response
-- commit together.

-- A user's keys are per project. Outside "default", the principal becomes user:<uuid>@<project id>.
-- An unknown project name also gets a suffix, to keep it out of "default". That request is refused
-- later.
create or replace function devart_private.principal_in_project(p_principal text)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := substring(p_principal from '^user:(.*)');
    v_name text :=
        nullif(current_setting('request.jwt.claims', true), '')::jsonb ->> 'devart_project';
begin
    if v_user_id is null then
        return p_principal;
    end if;
    return concat_ws('@', p_principal, nullif(
        case when v_name is null then devart_private.home_project(v_user_id)
            else coalesce((select p.id from devart.projects p where p.name = v_name), v_user_id)
        end, devart.default_project()));
end
$$;

-- Returns the role of a user (user:<uuid>) or a service account (service:<uuid>, whose key is named
-- in the request's claims). Returns null for an agent.
create or replace function devart_private.role_of_principal(p_principal text)
returns devart.app_role language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(
        devart_private.role_in(
            coalesce(substring(p_principal from '^user:.*@(.*)')::uuid, devart.default_project()),
            substring(p_principal from '^user:([^@]*)')::uuid),
        devart_private.service_account_role(substring(p_principal from '^service:(.*)')::uuid))
$$;

-- Returns whether the principal still has at least p_role, its role at the original request. An
-- agent's status is checked by its call instead: pg_devart/src/caller/agent_status.rs.
create or replace function devart_private.may_still_ask(p_principal text, p_role devart.app_role)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    -- The enum begins with the highest role.
    select p_role is null
        or coalesce(devart_private.role_of_principal(p_principal) <= p_role, false)
$$;

-- Returns a running task's agent and sealed lease token, or null if the task is not running.
create or replace function devart_private.lease_holder(p_task_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object('agent_id', t.agent_id, 'lease', t.lease_token)
    from devart.tasks t where t.id = p_task_id and t.status = 'IN_PROGRESS'
$$;

-- Returns the value that an erasure replaces a key with when it removes the stored response.
create or replace function devart_private.erased_key(p_key text)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return 'erased:' || encode(sha256(convert_to(p_key, 'UTF8')), 'hex');
end
$$;

-- Reserves the key and returns null, or returns the stored response's status and body. A concurrent
-- request with the same key waits here until the first one commits or rolls back.
--
-- A response that allowed work to start (a call, or a `once` step) is replayed only while that work
-- is still allowed. An agent gets it only while it holds the task. If the request names a lease, or
-- a hold made under one, the agent must still have that same lease.
-- Errors: 23505 the key was used with another request, 42501 the principal's role is lower than at
-- the original request, 55000 the response was erased or (with the code stopped or paused) the work
-- was stopped, 55P03 the lease is lost.
create or replace function devart_private.begin_idempotent(
    principal text, key text, request_hash bytea, names_lease boolean default false
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_kept devart_private.idempotency;
begin
    principal := devart_private.principal_in_project(principal);
    insert into devart_private.idempotency (principal, key, request_hash, app_role)
    values (begin_idempotent.principal, begin_idempotent.key, begin_idempotent.request_hash,
            devart_private.role_of_principal(begin_idempotent.principal))
    on conflict do nothing;
    if found then
        if exists (
            select from devart_private.idempotency i
            where i.principal = begin_idempotent.principal
              and i.key = (select devart_private.erased_key(begin_idempotent.key))
        ) then
            perform devart_private.refuse_argument('Idempotency-Key',
                'This request was already carried out, and its response has been erased.', '55000');
        end if;
        return null;
    end if;
    select i.* into v_kept from devart_private.idempotency i
    where i.principal = begin_idempotent.principal and i.key = begin_idempotent.key;
    if v_kept.request_hash <> begin_idempotent.request_hash then
        raise exception 'Idempotency-Key was used with another request' using errcode = '23505';
    end if;
    if not devart_private.may_still_ask(begin_idempotent.principal, v_kept.app_role) then
        raise exception 'you are not allowed to replay this response' using errcode = '42501';
    end if;
    if v_kept.app_role is null and exists (
        select from jsonb_to_recordset(v_kept.begun) as w (task_id uuid, hand jsonb)
        where w.hand is not null and not coalesce(devart_private.lease_holder(w.task_id)
            @> case when names_lease then w.hand else w.hand - 'lease' end, false)
    ) then
        perform devart_private.refuse_argument(
            'task_id', 'The lease of the task has been lost.', '55P03');
    end if;
    perform devart_private.begin_work(
        (w ->> 'agent_id')::uuid, (w ->> 'service_id')::uuid, (w ->> 'run_id')::uuid,
        (w ->> 'task_id')::uuid)
    from jsonb_array_elements(v_kept.begun) w;
    -- The first commit can be visible although no standby has confirmed it. Only a transaction that
    -- writes WAL waits for the standbys, and thereby for all that came before it.
    perform pg_logical_emit_message(true, 'devart.repeated', '');
    return jsonb_build_object('status', v_kept.status, 'body', v_kept.body);
end
$$;

-- Stores the response and the work that the request allowed to start. A refusal due to a stop or
-- pause is not stored, because the same request can succeed after a resume.
create or replace function devart_private.finish_idempotent(
    principal text, key text, status int, body jsonb
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    principal := devart_private.principal_in_project(principal);
    if finish_idempotent.status = 402
       and finish_idempotent.body ->> 'code' in ('stopped', 'paused') then
        delete from devart_private.idempotency i
        where i.principal = finish_idempotent.principal and i.key = finish_idempotent.key;
        return;
    end if;
    update devart_private.idempotency i
    set status = finish_idempotent.status, body = finish_idempotent.body,
        begun = case when finish_idempotent.status < 300 then (
            select jsonb_agg(distinct to_jsonb(w)
                || jsonb_build_object('hand', devart_private.lease_holder(w.task_id)))
            from devart_private.begun_work() w) end
    where i.principal = finish_idempotent.principal and i.key = finish_idempotent.key;
end
$$;
