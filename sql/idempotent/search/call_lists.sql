-- Lists of model calls, with an index for each filter. See tasks/task_lists.sql for why a definer
-- finds the ids.

create or replace function devart_private.note_unsuccessful_call()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.unsuccessful_calls values (new.id, new.project_id, new.outcome)
    on conflict (call_id) do update set outcome = excluded.outcome;
    return null;
end
$$;

-- Earlier calls are copied in the transaction that creates the trigger, so that none is missed.
do $$
begin
    if not exists (select from pg_trigger t where t.tgname = 'model_calls_note_unsuccessful') then
        lock table devart.model_calls in share row exclusive mode;
        insert into devart_private.unsuccessful_calls
        select c.id, c.project_id, c.outcome from devart.model_calls c
        where c.outcome not in ('running', 'succeeded')
        on conflict do nothing;
    end if;
end
$$;

create or replace trigger model_calls_note_unsuccessful
    after insert or update of outcome on devart.model_calls
    for each row when (new.outcome <> 'running' and new.outcome <> 'succeeded')
    execute function devart_private.note_unsuccessful_call();

create or replace function devart.gateway_key_owner(key_id uuid)
returns text language plpgsql stable strict security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select u.email::text from devart.gateway_keys k join auth.users u on u.id = k.user_id
        where k.id = gateway_key_owner.key_id and devart_private.sees_project(k.project_id)
          and (k.user_id = devart.my_user_id() or devart.get_my_role() = 'admin'
               or not devart_private.is_api_caller()));
end
$$;

-- The id of a user who is given by id or email address. Errors: 22023.
create or replace function devart_private.key_owner_id(p_user text)
returns uuid language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
begin
    if p_user ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
        return p_user::uuid;
    end if;
    select k.user_id into v_id from devart.gateway_keys k join auth.users u on u.id = k.user_id
    where k.project_id = (select devart.current_project()) and case
        when lower(u.email) = lower(p_user) then devart.gateway_key_owner(k.id) is not null end;
    if v_id is null then
        perform devart_private.refuse_argument('owner',
            'No key that you can see belongs to this user. Give the email address of a key''s '
            'owner; only admins see the keys of other users.');
    end if;
    return v_id;
end
$$;

-- Errors: 22023 max_rows is not 1 to 1000, an unknown owner, a tag that is not NAME=VALUE.
create or replace function devart.find_model_calls(
    task_id uuid default null,
    agent_id uuid default null,
    key_id uuid default null,
    owner text default null,
    service_id uuid default null,
    customer text default null,
    tag text default null,
    outcome devart.model_call_outcome default null,
    since timestamptz default null,
    until timestamptz default null,
    before uuid default null,
    max_rows int default 50
)
returns setof uuid language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    -- A call's id holds a time shortly before its created_at.
    v_slack constant interval := '10 minutes';
    v_project_id uuid := devart.current_project();
    v_is_agent boolean := coalesce(devart.my_agent_id(), devart.my_task_id()) is not null;
    v_is_rare boolean := outcome not in ('running', 'succeeded');
    v_id text := case when v_is_rare then 'u.call_id' else 'c.id' end;
    v_tag text[] := regexp_match(tag, '^ *([A-Za-z0-9_.-]+) *= *(.*[^ ]) *$');
begin
    perform devart_private.check_max_rows(max_rows);
    if tag is not null and v_tag is null then
        perform devart_private.refuse_argument('tag', 'must be NAME=VALUE, such as feature=chat');
    end if;
    if not v_is_agent and not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query execute format(
        'select c.id from devart.model_calls c %s where %s order by c.id desc limit %s',
        case when v_is_rare then 'join devart_private.unsuccessful_calls u
            on u.call_id = c.id and u.project_id = $1 and u.outcome = $2' end,
        concat_ws(' and ',
            'c.project_id = $1',
            -- A fork's inherited calls appear when it replays them.
            'c.attempt is distinct from 0',
            case when v_is_agent then
                '(c.agent_id = (select devart.my_agent_id()) or devart.is_my_task(c.task_id))' end,
            'c.task_id = ' || quote_literal(task_id),
            'c.agent_id = ' || quote_literal(agent_id),
            'c.key_id = ' || quote_literal(key_id),
            'c.user_id = ' || quote_literal(devart_private.key_owner_id(owner)),
            'c.service_id = ' || quote_literal(service_id),
            'c.customer = ' || quote_literal(customer),
            case when tag is not null then format(
                'c.tags @> %L and c.tags - ''devart:customer'' <> ''{}''', jsonb_object(v_tag)) end,
            -- A lost call can still succeed. The condition is written so that the planner does not
            -- apply the outcome's selectivity twice.
            case when v_is_rare then 'c.outcome::text <> ''succeeded'''
                when outcome is not null then 'c.outcome = $2' end,
            case when outcome = 'running' then
                'c.id = any (array(select h.id from devart.holds h where h.status = ''HELD''))' end,
            case when since is not null then 'c.created_at >= $3' end,
            case when until is not null then 'c.created_at < $4' end,
            case when since between '2000-01-01' and '3000-01-01' then
                format('%s >= %L', v_id, devart_private.first_id_at(since - v_slack)) end,
            case when until between 'epoch' and '3000-01-01' then
                format('%s < %L', v_id, devart_private.first_id_at(until + v_slack)) end,
            v_id || ' < ' || quote_literal(before)),
        max_rows)
    using v_project_id, outcome, since, until;
end
$$;
