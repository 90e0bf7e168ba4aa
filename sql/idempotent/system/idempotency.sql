-- Idempotency-Key: the first request's answer is kept for a day and given again.
-- Both functions run in the transaction of the change, so key, change and answer commit together.

-- A user's keys are per project. Outside "default", the principal becomes user:<uuid>@<project id>.
-- A name that is no project is kept out of "default" too; the request is then refused.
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

-- What the principal may do, when it is a person's (user:<uuid>) or a script's (service:<uuid>,
-- whose key the request's claims name); null for agents.
create or replace function devart_private.role_of_principal(p_principal text)
returns devart.app_role language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(
        devart_private.role_in(
            coalesce(substring(p_principal from '^user:.*@(.*)')::uuid, devart.default_project()),
            substring(p_principal from '^user:([^@]*)')::uuid),
        devart_private.role_of_script(substring(p_principal from '^service:(.*)')::uuid))
$$;

-- Whether the principal may still ask what it asked when it had the role p_role. (Whether an agent
-- may act, its call says: pg_devart/src/caller/agent_status.rs.)
create or replace function devart_private.may_still_ask(p_principal text, p_role devart.app_role)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    -- The enum begins with who may do the most.
    select p_role is null
        or coalesce(devart_private.role_of_principal(p_principal) <= p_role, false)
$$;

-- Who has a task in hand, and under which lease (sealed); null when nobody has.
create or replace function devart_private.hand_of(p_task_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object('agent_id', t.agent_id, 'lease', t.lease_token)
    from devart.tasks t where t.id = p_task_id and t.status = 'IN_PROGRESS'
$$;

-- What an erasure puts in the place of a key whose response it has removed.
create or replace function devart_private.erased_key(p_key text)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return 'erased:' || encode(sha256(convert_to(p_key, 'UTF8')), 'hex');
end
$$;

drop function if exists devart_private.begin_idempotent(text, text, bytea);

-- Reserves the key and returns null; or returns the answer kept for it, status and body.
-- A second request with the same key waits here until the first one is decided. An answer that let
-- something begin (a call, a step that is for once) is given only while that may begin, and to an
-- agent only while it has the task that it was for; if the request names a lease, or a hold that
-- was made under one, under that lease.
-- Errors: 23505 the key was used with another request, 42501 the principal may do less now than
-- when it asked, 55000 with the code stopped or paused: people stopped what began, 55P03 the lease
-- is lost.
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
        where w.hand is not null and not coalesce(devart_private.hand_of(w.task_id)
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

-- Keeps the answer, and what the change let begin. That people stopped it is not kept: the same
-- request can succeed when they resume it.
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
                || jsonb_build_object('hand', devart_private.hand_of(w.task_id)))
            from devart_private.begun_work() w) end
    where i.principal = finish_idempotent.principal and i.key = finish_idempotent.key;
end
$$;
