-- Authenticates the gateway's callers: a gateway key, an agent with its API key, or a task with a
-- token that lasts as long as its lease. A token is derived from the lease, so nothing is stored
-- and no sidecar holds a secret.

create or replace function devart_private.gateway_token_secret(p_sealed_lease uuid)
returns bytea language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select sha256('gateway'::bytea || k.secret || uuid_send(p_sealed_lease))
        from devart_private.lease_key k);
end
$$;

-- The secret of a token whose requests may not make the provider reach other hosts. The gateway
-- knows it by its length, 48 bytes. The ordinary secret cannot be derived from it.
create or replace function devart_private.no_fetch_token_secret(p_sealed_lease uuid)
returns bytea language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return sha384(devart_private.gateway_token_secret(p_sealed_lease));
end
$$;

-- Returns why a member cannot use personal keys, or null. A viewer needs a budget, because that
-- role could otherwise spend without a limit. A key's own budget does not count, since its owner
-- sets it.
create or replace function devart_private.personal_key_refusal(
    p_project_id uuid, p_user_id uuid, p_role devart.app_role
)
returns text language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
begin
    if p_role <> 'viewer' then
        return null;
    end if;
    return (
        select format(
            'a viewer of the project "%1$s" needs a budget to use personal keys. Ask an admin '
            'to run `devart budget set user %2$s 50/month%3$s`, or for all members '
            '`devart budget set members 50/month%3$s`',
            p.name,
            coalesce((select nullif(u.email, '') from auth.users u where u.id = p_user_id),
                p_user_id::text),
            case when p.id <> devart.default_project() then ' --project ' || p.name end)
        from devart.projects p
        where p.id = p_project_id and p.member_budget_usd is null and not exists (
            select from devart.budgets b
            where b.scope = 'user'
              and b.scope_id = devart_private.member_scope_id(p_project_id, p_user_id)));
end
$$;

-- Whether p_secret is the task's valid token. It sets no search_path, so that Postgres inlines it
-- and reads only these columns.
create or replace function devart_private.token_opens(p_task devart.tasks, p_secret bytea)
returns boolean language sql as $$
    select (p_task.status = 'IN_PROGRESS' and p_task.agent_id is not null
        and p_task.lease_expires_at > clock_timestamp() and devart.constant_time_equals(
            case when octet_length(p_secret) = 48
                then devart_private.no_fetch_token_secret(p_task.lease_token)
                else devart_private.gateway_token_secret(p_task.lease_token) end,
            p_secret)) is true
$$;

-- Authenticates a task token (p_task_id and its secret), or an agent key or gateway key (p_key_id
-- and its SHA-256). project_id is null if the credential is not valid. role is that of a personal
-- key's owner. refusal explains why a valid key may call nothing. Locks the task, which comes first
-- in the lock order. With p_skip_locked, the token of a task that is already locked is not
-- accepted.
create or replace function devart_private.gateway_caller(
    p_task_id uuid, p_key_id text, p_secret bytea, p_skip_locked boolean default false,
    out project_id uuid, out agent_id uuid, out attempt int, out retry_count int, out key_id uuid,
    out user_id uuid, out role devart.app_role, out models text[], out tools text[],
    out refusal text, out customer text, out customer_from_request boolean
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_task_id is not null and p_skip_locked then
        select t.project_id, t.agent_id, t.attempt, t.retry_count, t.customer
        into project_id, agent_id, attempt, retry_count, customer
        from devart.tasks t where t.id = p_task_id and devart_private.token_opens(t, p_secret)
        for no key update skip locked;
    elsif p_task_id is not null then
        select t.project_id, t.agent_id, t.attempt, t.retry_count, t.customer
        into project_id, agent_id, attempt, retry_count, customer
        from devart.tasks t where t.id = p_task_id and devart_private.token_opens(t, p_secret)
        for no key update;
    elsif starts_with(p_key_id, 'dvk_') then
        select k.project_id, k.id, k.user_id, r.role, k.models, k.tools, k.customer_from_request
        into project_id, key_id, user_id, role, models, tools, customer_from_request
        from devart_private.gateway_key_secrets s
        join devart.gateway_keys k on k.id = s.key_id
        left join devart_private.role_in(k.project_id, k.user_id) as r (role) on true
        where s.prefix = p_key_id and devart.constant_time_equals(s.key_sha256, p_secret)
          and k.revoked_at is null and coalesce(least(k.expires_at, s.expires_at) > now(), true)
          and (k.user_id is null or r.role is not null);
        refusal := devart_private.personal_key_refusal(project_id, user_id, role);
        if refusal is not null then
            models := '{}';
            tools := '{}';
        end if;
    else
        select a.project_id, a.id into project_id, agent_id
        from devart_private.agent_api_keys k join devart.agents a on a.id = k.agent_id
        where k.key_id = p_key_id and devart.constant_time_equals(k.key_sha256, p_secret)
          and k.revoked_at is null and coalesce(k.expires_at > now(), true)
          and a.status <> 'DEACTIVATED';
    end if;
end
$$;

-- Holds, charges and reports carry a call's customer as a tag that x-devart-tags cannot set.
create or replace function devart_private.with_customer(p_tags jsonb, p_customer text)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return case when p_customer is null then nullif(p_tags, '{}')
        else coalesce(p_tags, '{}') || jsonb_build_object('devart:customer', p_customer) end;
end
$$;

-- Why a caller may not name the customer in p_tags, or null. The other arguments are from
-- gateway_caller.
create or replace function devart_private.customer_refusal(
    p_tags jsonb, p_customer text, p_key_id uuid, p_user_id uuid
)
returns text language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return case when p_tags ->> 'devart:customer' <> coalesce(p_customer, '')
            and (p_key_id is null or p_user_id is not null)
        then 'only an application''s gateway key can send x-devart-customer. A task''s calls have '
            'the customer that the task was created with' end;
end
$$;

-- Updates a key's last_used_at. It writes at most once a minute and never waits, so that calls do
-- not queue on their key.
create or replace function devart_private.note_key_use(p_key_id uuid)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
begin
    perform from devart.gateway_keys k
    where k.id = p_key_id and coalesce(k.last_used_at < now() - interval '1 minute', true)
    for no key update skip locked;
    if found then
        update devart.gateway_keys k set last_used_at = now() where k.id = p_key_id;
    end if;
end
$$;

-- Why an archived project refuses a call, or null. An agent can finish its running tasks.
create or replace function devart_private.archive_refusal(p_project_id uuid, p_agent_id uuid)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_project_id = devart.default_project() then
        return null;
    end if;
    return (
        select format('the project "%s" is archived', p.name) from devart.projects p
        where p.id = p_project_id and p.archived_at is not null and not exists (
            select from devart.tasks t where t.agent_id = p_agent_id and t.status = 'IN_PROGRESS'));
end
$$;

-- Returns a refusal if the authenticated caller may not call p_model, or null. Also records the use
-- of a gateway key.
create or replace function devart_private.caller_refusal(
    p_project_id uuid, p_agent_id uuid, p_key_id uuid, p_models text[], p_key_refusal text,
    p_model text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_reason constant text := devart_private.archive_refusal(p_project_id, p_agent_id);
begin
    if v_reason is not null then
        return jsonb_build_object(
            'verdict', 'refused', 'code', 'project_archived', 'reason', v_reason);
    elsif p_key_id is not null then
        perform devart_private.note_key_use(p_key_id);
        if not devart_private.is_listed(p_model, p_models) then
            return jsonb_build_object('verdict', 'refused', 'code', 'model_not_allowed', 'reason',
                coalesce(p_key_refusal, 'this key may call ' || coalesce(
                    'only ' || nullif(array_to_string(p_models, ', '), ''), 'no model')));
        end if;
    end if;
    return null;
end
$$;

-- The model with this name, or else the longest pattern that matches it. Null if the project may
-- not use that model: a broader pattern must not serve a model that is limited to other projects.
create or replace function devart_private.model_id_for(p_name text, p_project_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid := coalesce(
        (select m.id from devart.service_registry s join devart.models m on m.id = s.id
         where s.name = p_name),
        (select m.id from devart.service_registry s join devart.models m on m.id = s.id
         where strpos(s.name, '*') > 0 and devart_private.matches_model_pattern(p_name, s.name)
         order by char_length(s.name) desc, s.name limit 1));
begin
    return case when devart_private.service_usable(v_id, p_project_id) then v_id end;
end
$$;

-- The models that the caller may call, with the catalog's matches of each pattern, as an array; or
-- only the one that serves p_name. Agents also get the patterns themselves. Null if the caller's
-- key is not valid.
create or replace function devart_private.gateway_models(
    p_task_id uuid, p_key_id text, p_secret bytea, p_name text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_caller record := devart_private.gateway_caller(p_task_id, p_key_id, p_secret);
begin
    if v_caller.project_id is null then
        return null;
    elsif devart_private.archive_refusal(v_caller.project_id, v_caller.agent_id) is not null then
        return '[]';
    end if;
    perform devart_private.note_key_use(v_caller.key_id);
    return (
        select coalesce(jsonb_agg(jsonb_build_object(
            'name', n.name, 'provider', d.provider, 'created_at', m.created_at,
            'upstream', case when strpos(d.upstream, '*') > 0 then n.name else d.upstream end
        ) order by n.name), '[]')
        from devart.models m join devart.service_registry s on s.id = m.id
        -- For a single model, prefer a healthy deployment, since it is used to count tokens.
        cross join lateral (
            select o.provider, o.upstream from devart.model_deployments o where o.model_id = m.id
            order by p_name is not null and coalesce(o.failures > 0, false),
                (o.provider, o.upstream) <> (m.provider, m.upstream), o.failures limit 1) d
        cross join lateral (
            select coalesce(p_name, s.name) as name
            union
            select c.model from devart_private.catalog_matches(m.provider, m.upstream) c
            where p_name is null and strpos(m.upstream, '*') > 0
            union
            select unnest(v_caller.models) where p_name is null and strpos(s.name, '*') > 0) n
        where s.status <> 'DISABLED' and (v_caller.key_id is null or strpos(n.name, '*') = 0)
          and devart_private.is_listed(n.name, v_caller.models)
          and devart_private.model_id_for(n.name, v_caller.project_id) = m.id);
end
$$;
