-- Requests and responses of model calls: storing them without repeating messages, reading them, and
-- their retention.

-- Whether the prompts, arguments and results of a gateway key are stored. True without a key.
create or replace function devart_private.key_stores_prompts(p_key_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_key_id is null then
        return true;
    end if;
    return exists (
        select from devart.gateway_keys k join devart.projects p on p.id = k.project_id
        where k.id = p_key_id
          and (k.store_prompts or k.user_id is not null and p.stores_personal_prompts));
end
$$;

-- A provider's error, unless it is about an invalid request: those can quote the prompt.
create or replace function devart_private.error_without_prompt(p_status_code int, p_error text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case when p_status_code in (400, 413, 422)
        then 'The provider rejected the request as invalid.' else p_error end
$$;

-- Stores the requests and responses of calls, except those whose element of p_calls is null. Each
-- request is two chains of parts: its other members, and its messages. p_digests and p_parts have
-- all chains in a row, and p_ends the position at which each ends. Only new parts are inserted, and
-- always in the same order, so that transactions that share some cannot deadlock.
drop function if exists devart_private.store_chain(date, uuid, uuid[], text[]);
create or replace function devart_private.store_model_bodies(
    p_calls devart.model_calls[], p_ends int[], p_digests uuid[], p_parts text[],
    p_responses text[], p_streams text[]
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_being_erased boolean;
begin
    -- Takes back the parts that an erasure is about to delete. It may have deleted earlier parts of
    -- their chains already, so all parts are then inserted.
    delete from devart_private.erased_messages e where e.ctid = any (array(
        select o.ctid from devart_private.erased_messages o
        where o.digest = any (p_digests) and (o.day, o.owner_id) in (
            select (c.created_at at time zone 'UTC')::date,
                coalesce(c.task_id, c.agent_id, c.key_id, c.service_id)
            from unnest(p_calls) with ordinality c
            where o.digest = any (
                p_digests[coalesce(p_ends[2 * c.ordinality - 2], 0) + 1:p_ends[2 * c.ordinality]]))
        order by o.digest, o.day, o.owner_id, o.erasure_id for update));
    v_is_being_erased := found;
    with chains as (
        select c.id, c.ordinality as place, k.is_messages, o.*, coalesce((
            select n.n from generate_series(o.last, o.before + 1, -1) as n (n)
            where (select true from devart_private.model_messages m
                   where m.day = o.day and m.owner_id = o.owner_id and m.digest = p_digests[n.n])
            limit 1), o.before) as known
        from unnest(p_calls) with ordinality c
        cross join (values (false, 1), (true, 0)) as k (is_messages, back)
        cross join lateral (
            select (c.created_at at time zone 'UTC')::date as day,
                coalesce(c.task_id, c.agent_id, c.key_id, c.service_id) as owner_id,
                coalesce(p_ends[2 * c.ordinality - k.back - 1], 0) as before,
                p_ends[2 * c.ordinality - k.back] as last
            offset 0) o
        where c.id is not null
    ),
    parts as (
        insert into devart_private.model_messages (day, owner_id, digest, previous, content)
        select p.day, p.owner_id, p_digests[p.n],
            case when p.n > p.before + 1 then p_digests[p.n - 1] end, p_parts[p.n]
        from (
            select c.day, c.owner_id, c.before, n.n
            from chains c, generate_series(
                case when v_is_being_erased then c.before else c.known end + 1, c.last) as n (n)
            order by c.day, c.owner_id, c.is_messages, n.n - c.before, p_digests[n.n]) p
        on conflict do nothing
    )
    insert into devart_private.model_bodies (
        call_id, day, members, messages, known_messages, response, stream)
    select c.id, c.day,
        case when c.before > coalesce(p_ends[2 * c.place - 2], 0) then p_digests[c.before] end,
        case when c.last > c.before then p_digests[c.last] end, c.known - c.before,
        p_responses[c.place], p_streams[c.place]
    from chains c where c.is_messages;
end
$$;

-- The parts of a chain, first to last, separated by commas.
create or replace function devart_private.read_chain(p_day date, p_owner_id uuid, p_last uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive chain (previous, content, depth) as (
        select p_last, null::text, 0
        union all
        select p.previous, p.content, c.depth + 1 from chain c
        -- With a limit, so that each part is looked up by its key.
        cross join lateral (
            select m.previous, m.content from devart_private.model_messages m
            where m.day = p_day and m.owner_id = p_owner_id and m.digest = c.previous limit 1) p
    )
    select string_agg(c.content, ',' order by c.depth desc) from chain c
$$;

-- The stored texts of a call for a search: its response, its messages from last to first, and the
-- rest of its request. p_known has ids from calls that were read whole; those parts are left out.
create or replace function devart_private.model_call_parts(p_call_id uuid, p_known uuid[])
returns table (part_id uuid, content text) language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_day date;
    v_owner_id uuid;
    v_chains uuid[];
    v_next uuid;
begin
    select b.day, coalesce(c.task_id, c.agent_id, c.key_id, c.service_id),
        array[b.messages, b.members], b.response
    into v_day, v_owner_id, v_chains, content
    from devart_private.model_bodies b join devart.model_calls c on c.id = b.call_id
    where b.call_id = p_call_id;
    if not found then
        return;
    end if;
    return next;
    foreach v_next in array v_chains loop
        while v_next is not null and v_next <> all (p_known) loop
            select m.digest, m.content, m.previous into part_id, content, v_next
            from devart_private.model_messages m
            where m.day = v_day and m.owner_id = v_owner_id and m.digest = v_next;
            return next;
        end loop;
    end loop;
end
$$;

-- The request and response of a model call, for a caller who may read prompts; of a replayed call,
-- those of the original. The response is in the route's non-streamed format. known_messages: how
-- many of the request's first messages an earlier call had already. No row while the call runs, if
-- record_model_bodies was off, or after retention_days_model_bodies.
create or replace function devart.model_call_bodies(call_id uuid)
returns table (request json, response json, known_messages int)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select
        ('{' || concat_ws(',',
            devart_private.read_chain(b.day, o.id, b.members),
            case when c.route in ('responses', 'compact') then '"input":[' else '"messages":[' end
                || devart_private.read_chain(b.day, o.id, b.messages) || ']'
        ) || '}')::json,
        b.response::json, b.known_messages
    from devart.model_calls c
    join devart_private.model_bodies b on b.call_id = coalesce(c.replay_of, c.id)
    join devart.model_calls p on p.id = b.call_id
    cross join lateral coalesce(p.task_id, p.agent_id, p.key_id, p.service_id) as o (id)
    where c.id = model_call_bodies.call_id
      and (devart.reads_prompts() or c.user_id = devart.my_user_id())
      and (devart_private.sees_project(c.project_id)
           or c.agent_id = devart.my_agent_id() or devart.is_my_task(c.task_id));
end
$$;

-- A deleted task takes its requests and responses along. Its calls stay, as its charges do.
create or replace function devart_private.forget_bodies_of_tasks()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    with gone as (
        delete from devart_private.model_bodies b
        using devart.model_calls c
        where c.task_id = any (array(select o.id from old_tasks o)) and b.call_id = c.id
        returning b.day, c.task_id
    )
    delete from devart_private.model_messages m
    where (m.day, m.owner_id) in (select g.day, g.task_id from gone g);
    return null;
end
$$;

create or replace trigger tasks_forget_model_bodies after delete on devart.tasks
    referencing old table as old_tasks
    for each statement execute function devart_private.forget_bodies_of_tasks();

-- Deletes up to p_limit rows each of bodies older than retention_days_model_bodies, of their
-- messages, of calls older than retention_days_tasks, and of expired pins. Returns how many.
create or replace function devart_private.forget_old_model_calls(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_calls_from timestamptz;
    v_day date;
    v_bodies int;
    v_messages int := 0;
    v_calls int;
begin
    if not devart_private.clock_is_steady() then
        return 0;
    end if;
    v_calls_from := devart_private.retention_begin('retention_days_tasks');
    v_day := (greatest(v_calls_from, devart_private.retention_begin('retention_days_model_bodies'),
        'epoch') at time zone 'UTC')::date;
    delete from devart_private.model_bodies b where b.call_id = any (array(
        select o.call_id from devart_private.model_bodies o
        where o.call_id < devart_private.first_id_at(v_day::timestamp at time zone 'UTC')
        order by o.call_id limit p_limit));
    get diagnostics v_bodies = row_count;
    -- Only when no body refers to them any more.
    if v_bodies < p_limit then
        delete from devart_private.model_messages m where m.ctid = any (array(
            select o.ctid from devart_private.model_messages o
            where o.day < v_day order by o.day limit p_limit));
        get diagnostics v_messages = row_count;
    end if;
    delete from devart.model_calls c where c.id = any (array(
        select o.id from devart.model_calls o
        where o.id < devart_private.first_id_at(greatest(v_calls_from, 'epoch'))
        order by o.id limit p_limit));
    get diagnostics v_calls = row_count;
    return v_bodies + v_messages + v_calls + devart_private.forget_deployment_pins(p_limit)
        + devart_private.forget_provider_objects(p_limit);
end
$$;
