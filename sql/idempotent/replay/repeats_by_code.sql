-- `once` calls that code makes with new arguments, such as a uuid, while a run of an earlier
-- attempt has not been replayed.

-- How many calls of this tool its response asks for. Null while that response is streamed.
create or replace function devart_private.times_requested(p_call devart.tool_calls)
returns int language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_response devart.model_calls;
begin
    select m.* into v_response from devart.model_calls m where m.id = p_call.asked_by;
    return case when v_response.outcome is distinct from 'running'
        then devart_private.times_called(v_response.turn, p_call.server, p_call.tool) end;
end
$$;

-- The unreplayed runs that a call by code may repeat. A call is the model's if its response asks
-- for more calls of the tool than have been made. p_options: as for decide_tool_call.
create or replace function devart_private.runs_repeated_by_code(
    p_call devart.tool_calls, p_options jsonb
)
returns setof uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_runs uuid[];
begin
    if p_call.attempt = 1 and devart_private.related_tasks(p_call.task_id) = '{}' then
        return;
    elsif p_call.asked_by is not null and (devart_private.times_requested(p_call) > (
        select count(distinct (c.digest, c.occurrence)) from devart.tool_calls c
        where c.task_id = p_call.task_id and c.asked_by = p_call.asked_by and c.tool = p_call.tool
          and c.server is not distinct from p_call.server and c.digest <> p_call.digest
    )) is not false then
        return;
    end if;
    v_runs := devart_private.unreplayed_runs(p_call, p_options);
    return query
    select r.id from devart.tool_calls r
    where r.id = any (v_runs) and not devart_private.is_other_effect(p_call, r, p_options)
      -- If one attempt has made both calls, they are distinct, in whichever order they arrive.
      and (r.digest = p_call.digest and devart_private.is_in_other_step(r, p_call)
        or r.digest not in (
          select o.digest from devart.tool_calls c join devart.tool_calls o using (task_id, attempt)
          where c.task_id = p_call.task_id and c.digest = p_call.digest and o.digest is not null
            and c.outcome <> 'refused'));
end
$$;

create or replace function devart_private.advice_on_repeats(p_call devart.tool_calls)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select 'Compute values that vary, such as an id or the date, in a step. If the calls are for '
        'different items, name the arguments that identify an item in ' || case
            when p_call.server is null
            then 'the tool''s option identified_by (TypeScript: identifiedBy).'
            else 'identifiedBy, in the tool server''s entry.' end
$$;
