-- Reads the stored requests and responses of model calls (docs/design/stored-messages.md).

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

-- Returns a provider's error, or a generic text for an invalid request, whose error can quote the
-- prompt.
create or replace function devart_private.error_without_prompt(p_status_code int, p_error text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case when p_status_code = 413 then 'The provider rejected the request as too large.'
        when p_status_code in (400, 422)
        then 'The provider rejected the request as invalid.' else p_error end
$$;

-- The stored parts of a call's request.
create or replace view devart_private.stored_requests with (security_invoker) as
select b.call_id, b.day,
    coalesce(b.conversation_id, c.task_id, c.agent_id, c.key_id, c.service_id) as owner_id,
    b.member_parts as members, b.message_parts as messages
from devart_private.model_bodies b join devart.model_calls c on c.id = b.call_id;

-- Expands the groups in a list into the digests of its text parts, in order.
create or replace function devart_private.expand_parts(
    p_request devart_private.stored_requests, p_list uuid[]
)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_before uuid[];
begin
    while p_list is distinct from v_before loop
        v_before := p_list;
        p_list := array(
            select p.digest from unnest(v_before) with ordinality as l (digest, n), unnest(coalesce(
                (select m.parts from devart_private.model_messages m
                 where m.day = p_request.day and m.owner_id = p_request.owner_id
                   and m.digest = l.digest), array[l.digest])) with ordinality as p (digest, n)
            where p.digest is not null order by l.n, p.n);
    end loop;
    return p_list;
end
$$;

-- The texts of expanded parts, separated by commas.
create or replace function devart_private.read_parts(
    p_request devart_private.stored_requests, p_digests uuid[]
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select string_agg((
        select m.content from devart_private.model_messages m
        where m.day = p_request.day and m.owner_id = p_request.owner_id and m.digest = p.digest
    ), ',' order by p.n)
    from unnest(p_digests) with ordinality as p (digest, n)
$$;

-- The member of a route's requests that holds the conversation.
create or replace function devart_private.conversation_member(p_route text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case when p_route in ('responses', 'compact') then 'input'
        when p_route = 'generate_content' then 'contents' else 'messages' end
$$;

-- A call's request as JSON, with its conversation in the member p_list_name.
create or replace function devart_private.read_request(p_call_id uuid, p_list_name text)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select '{' || concat_ws(',',
        devart_private.read_parts(r, devart_private.expand_parts(r, r.members)),
        '"' || p_list_name || '":['
            || devart_private.read_parts(r, devart_private.expand_parts(r, r.messages)) || ']'
    ) || '}'
    from devart_private.stored_requests r where r.call_id = p_call_id
$$;

create or replace function devart_private.read_response(p_body devart_private.model_bodies)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(p_body.response, devart_private.inflate_text(p_body.deflated_response))
$$;

create or replace function devart_private.read_stream(p_body devart_private.model_bodies)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(p_body.stream, devart_private.inflate_text(p_body.deflated_stream))
$$;

-- Searches a call's response, its messages from last to first, and the rest of its request, up to
-- the first match. Returns the ids of the parts that it has read, and skips those in p_known.
create or replace function devart_private.search_model_body(
    p_call_id uuid, p_phrase text, p_known uuid[], out excerpt text, out part_ids uuid[]
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_request devart_private.stored_requests;
    v_stack uuid[];
    v_next uuid;
    v_part devart_private.model_messages;
begin
    select r.* into v_request from devart_private.stored_requests r where r.call_id = p_call_id;
    select devart_private.excerpt(devart_private.read_response(b), p_phrase) into excerpt
    from devart_private.model_bodies b where b.call_id = p_call_id;
    v_stack := v_request.members || v_request.messages;
    while v_stack <> '{}' and excerpt is null loop
        v_next := v_stack[cardinality(v_stack)];
        v_stack := trim_array(v_stack, 1);
        continue when v_next is null or v_next = any (p_known);
        select m.* into v_part from devart_private.model_messages m
        where m.day = v_request.day and m.owner_id = v_request.owner_id and m.digest = v_next;
        excerpt := devart_private.excerpt(v_part.content, p_phrase);
        v_stack := v_stack || v_part.parts;
        -- The id of a group stands for the messages in it.
        if v_part.parts is not null or v_next = any (v_request.members || v_request.messages) then
            part_ids := part_ids || v_next;
        end if;
    end loop;
end
$$;

-- Returns the request and response of a model call, if the caller may read prompts. For a replayed
-- call, it returns those of the original. The response is in the route's non-streamed format.
-- known_messages is the number of leading messages that an earlier call had already sent. There is
-- no row while the call runs, if record_model_bodies was off, or after retention_days_model_bodies.
create or replace function devart.model_call_bodies(call_id uuid)
returns table (request json, response json, known_messages int)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return query
    select
        devart_private.read_request(b.call_id, devart_private.conversation_member(c.route))::json,
        devart_private.read_response(b)::json, b.known_messages
    from devart.model_calls c
    join devart_private.model_bodies b on b.call_id = coalesce(c.replay_of, c.id)
    where c.id = model_call_bodies.call_id
      and (devart.reads_prompts() or c.user_id = devart.my_user_id())
      and (devart_private.sees_project(c.project_id)
           or c.agent_id = devart.my_agent_id() or devart.is_my_task(c.task_id));
end
$$;
