-- Chooses the account that a tool call uses, and suspends the task until it is connected. The wait
-- is a question that can be answered only by connecting or declining.

-- Returns the user and the customer that a task works for. A child created by an agent inherits
-- them from its parent, so an agent cannot choose an account. refusal is the reason why the user's
-- account may not be used, if any.
create or replace function devart_private.task_owners(
    p_task_id uuid, out user_id uuid, out customer text, out refusal text
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
    v_editors uuid[] := '{}';
begin
    loop
        select t.* into v_task from devart.tasks t where t.id = p_task_id;
        -- A copy also lists the editors of its original, which do not count here.
        v_editors := v_editors || array(
            select e.editor from devart_private.task_editors e
            where e.task_id = v_task.id and e.edited_at >= v_task.created_at);
        exit when not exists (
            select from devart.agents a where a.id = v_task.created_by
            union all
            select from devart.tasks t where t.id = v_task.created_by);
        p_task_id := v_task.parent_task_id;
    end loop;
    customer := v_task.customer;
    user_id := (select u.id from auth.users u where u.id = v_task.created_by);
    refusal := case
        when exists (
            select from devart.workflow_runs r
            where r.id = v_task.workflow_run_id and r.schedule_id is not null)
            then 'a schedule started this task'
        when user_id is null then 'no user created this task'
        when user_id <> any (v_editors) then 'another user has edited this task' end;
end
$$;

-- The connection that a call needs, with only its project, server and owner.
create or replace function devart_private.wanted_connection(
    p_call devart.tool_calls, p_account text,
    out connection devart_private.tool_connections, out refusal text
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := p_call.user_id;
    v_customer text := p_call.tags ->> 'devart:customer';
    v_why text;
begin
    if p_call.task_id is not null and p_account <> 'shared' then
        select o.user_id, o.customer, o.refusal into v_user_id, v_customer, v_why
        from devart_private.task_owners(p_call.task_id) o;
    end if;
    connection := jsonb_populate_record(connection, jsonb_build_object(
        'project_id', p_call.project_id,
        'server_id', (select s.id from devart.tool_servers s where s.name = p_call.server),
        'user_id', case p_account when 'user' then v_user_id end,
        'customer', case p_account when 'customer' then v_customer end));
    v_why := case p_account
        when 'user' then case when v_why is not null then v_why
            when v_user_id is null then 'this key belongs to no user'
            when devart_private.role_in(p_call.project_id, v_user_id) is null
                then 'the task''s user is suspended or has left the project' end
        when 'customer' then case when v_customer is not null then null
            when p_call.task_id is null then 'the request names none in x-devart-customer'
            else 'the task was not created for one' end end;
    refusal := format('the server %s uses the account of a %s, but ', p_call.server, p_account)
        || v_why || '.';
end
$$;

create or replace function devart_private.missing_connection(
    p_of devart_private.tool_connections, p_server text, p_public_url text
)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return case when p_of.customer is not null
        then format('the customer has not connected an account at %s. The application gets a link '
            'from POST /api/tool-connections/authorize.', p_server)
        else format('no account at %s is connected. %s it here: %s/connect?server=%1$s%4$s',
            p_server, case when p_of.user_id is null then 'An admin can connect' else 'Connect' end,
            p_public_url || coalesce((
                select '/p/' || p.name from devart.projects p
                where p.id = p_of.project_id and p.id <> devart.default_project()), ''),
            '&user=' || p_of.user_id) end;
end
$$;

create or replace function devart_private.await_connection(p_task_id uuid, p_connection_id uuid)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_of constant devart_private.tool_connections := (
        select c from devart_private.tool_connections c where c.id = p_connection_id);
    v_server constant text := (
        select s.name from devart.tool_servers s where s.id = v_of.server_id);
begin
    perform devart_private.withdraw_tool_request(p_task_id, null);
    perform devart_private.begin_wait(
        t.id, devart_private.unseal_lease_token(t.lease_token), 'time', 'connection:' || v_server,
        now() + make_interval(
            secs => devart_private.setting_number('approval_expiry_seconds')::float8))
    from devart.tasks t where t.id = p_task_id;
    update devart.task_waits w
    set connection_id = v_of.id, question_id = devart.uuid_v7(), answer_schema = '{"const": false}',
        question = format(case devart_private.account_kind(v_of)
            when 'customer' then 'Connect your %s account to continue.'
            when 'user' then '%2$s must connect their %1$s account.'
            else 'An admin must connect the project''s %s account.' end,
            v_server, devart_private.account_owner(v_of))
    where w.task_id = p_task_id;
    return '{"verdict": "awaiting_connection"}';
end
$$;

-- A grant for another URL is kept, so that correcting a mistyped entry needs no new consents.
create or replace function devart_private.has_grant_for(
    p_of devart_private.tool_connections, p_state jsonb
)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select p_of.grant_id is not null and (p_of.url_digest <> p_state ->> 'url_digest') is not true
$$;

-- Finds the connection of a call whose task, if any, is locked. p_state has account, public_url and
-- url_digest. The verdict is connect (with connection_id and grant_id), awaiting_connection (the
-- task is suspended), busy (a step is running), or refused (with error).
create or replace function devart_private.require_connection(
    p_call devart.tool_calls, p_state jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_wanted record := devart_private.wanted_connection(p_call, p_state ->> 'account');
    v_found devart_private.tool_connections := devart_private.find_connection(v_wanted.connection);
    -- A refusal applies until the task ends, so that every attempt takes the same path.
    v_error text := coalesce(v_wanted.refusal, (
        select format('the request to connect an account at %s %s.', p_call.server,
            case s.result ->> 'reason' when 'expired' then 'expired' else 'was declined' end)
        from devart.task_steps s
        where s.task_id = p_call.task_id and s.key = 'connection:' || p_call.server
          and s.result ->> 'reason' in ('declined', 'expired')
          and devart_private.has_not_finished_since(s.task_id, s.finished_at)));
begin
    if v_error is null and not devart_private.has_grant_for(v_found, p_state) then
        if p_call.task_id is null then
            v_error := devart_private.missing_connection(
                v_wanted.connection, p_call.server, p_state ->> 'public_url');
        elsif devart_private.running_step(p_call.task_id) is not null then
            return '{"verdict": "busy"}';
        else
            -- With the lock, a consent that arrives now either is seen here or finds the wait.
            v_found := devart_private.lock_connection(v_wanted.connection);
        end if;
    end if;
    if v_error is not null then
        return jsonb_build_object('verdict', 'refused', 'error', v_error);
    elsif not devart_private.has_grant_for(v_found, p_state) then
        return devart_private.as_devart(
            'select devart_private.await_connection(($1 ->> 0)::uuid, ($1 ->> 1)::uuid)',
            jsonb_build_array(p_call.task_id, v_found.id));
    end if;
    return jsonb_build_object(
        'verdict', 'connect', 'connection_id', v_found.id, 'grant_id', v_found.grant_id);
end
$$;

-- Like require_connection, for a listing of tools. Takes the arguments of begin_server_call. The
-- verdict can also be unauthenticated.
create or replace function devart_private.gateway_tool_connection(
    p_task_id uuid, p_key_id text, p_secret bytea, p_server text, p_state jsonb
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_caller record := devart_private.gateway_caller(p_task_id, p_key_id, p_secret);
    v_call devart.tool_calls;
    v_error text;
begin
    if v_caller.project_id is null then
        return '{"verdict": "unauthenticated"}';
    end if;
    v_error := coalesce(
        devart_private.archive_refusal(v_caller.project_id, v_caller.agent_id), v_caller.refusal,
        devart_private.customer_refusal(
            p_state -> 'tags', v_caller.customer, v_caller.key_id, v_caller.user_id));
    if v_error is not null then
        return jsonb_build_object('verdict', 'refused', 'error', v_error || '.');
    end if;
    perform devart_private.enter_project(v_caller.project_id);
    v_call.project_id := v_caller.project_id;
    v_call.task_id := p_task_id;
    v_call.user_id := v_caller.user_id;
    v_call.tags := p_state -> 'tags';
    v_call.server := p_server;
    return devart_private.require_connection(v_call, p_state);
end
$$;

-- p_reason: connected or declined.
create or replace function devart_private.end_connection_waits(p_connection_id uuid, p_reason text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task_id uuid;
begin
    for v_task_id in
        select t.id from devart.task_waits w join devart.tasks t on t.id = w.task_id
        where w.connection_id = p_connection_id order by t.id for no key update of t
    loop
        perform devart_private.wake_task(v_task_id, jsonb_build_object('reason', p_reason))
        from devart.task_waits w where w.task_id = v_task_id and w.connection_id = p_connection_id;
    end loop;
end
$$;

-- Describes the connection that a question asks for.
create or replace function devart_private.asked_connection(p_connection_id uuid)
returns json language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select json_build_object(
            'server', s.name, 'account', devart_private.account_kind(c), 'user_id', c.user_id)
        from devart_private.tool_connections c join devart.tool_servers s on s.id = c.server_id
        where c.id = p_connection_id);
end
$$;

-- Adds the account that the call would use to an approval request.
create or replace function devart_private.name_account(p_approval_id uuid, p_connection_id uuid)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.approvals a
    set detail = a.detail || jsonb_build_object('account', o.name, 'url_digest', c.url_digest),
        summary = left(a.summary, 495 - char_length(n.note)) || n.note
    from devart_private.tool_connections c,
        left(case devart_private.account_kind(c) when 'shared' then 'shared by the project'
            else devart_private.account_kind(c) || ' ' || devart_private.account_owner(c) end,
            210) o (name),
        format(' (account: %s)', o.name) n (note)
    where a.id = p_approval_id and c.id = p_connection_id;
end
$$;

-- Voids the unused approvals that the call's tool has in its task for another URL of its server.
create or replace function devart_private.void_approvals_of_other_urls(
    p_call devart.tool_calls, p_url_digest text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.approvals a set voided_at = now()
    where a.subject_id = p_call.task_id and a.status = 'APPROVED' and a.consumed_at is null
      and a.voided_at is null and a.detail ->> 'tool' = devart_private.tool_name(p_call)
      and a.detail ->> 'url_digest' <> p_url_digest;
end
$$;
