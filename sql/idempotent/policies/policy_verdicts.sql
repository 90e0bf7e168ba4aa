-- Loads the facts of a tool call and evaluates policies. Only the facts that they read are loaded.

-- The policies that cover a call, in the order in which their counts are locked. Each is an object
-- with name, definition and reads.
create or replace function devart_private.policies_for(p_call devart.tool_calls)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan set jit = off as $$
declare
    v_subject constant text := devart_private.policy_subject(p_call.server, p_call.tool);
begin
    return (
        select coalesce(jsonb_agg(
            jsonb_build_object('name', p.name, 'definition', p.definition, 'reads', p.reads)
            order by p.name collate "C"), '[]')
        from devart.policies p
        where p.project_id = p_call.project_id and v_subject like any (p.patterns));
end
$$;

-- The tasks whose results a task's policies read: itself, its ancestors, and the earlier turns of
-- their conversations that had not been replaced.
create or replace function devart_private.tasks_with_results(p_task_id uuid, p_has_parent boolean)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_line uuid[] := array[p_task_id];
begin
    if p_has_parent then
        v_line := (devart_private.line_of_work(null, p_task_id)).task_ids;
    end if;
    return v_line || array(
        select e.task_id
        from devart_private.conversation_turns o join devart_private.conversation_turns e
            on e.key_id = o.key_id and not e.is_copy and e.turn < o.turn
        where o.task_id = any (v_line) and (e.replaced_by is null or e.replaced_by > o.turn));
end
$$;

-- The calls that these tasks had made before p_at, oldest first, as judge_policies takes them.
-- These are the successful calls of p_tools, or all calls, with details, if p_tools is null. All
-- results of a tool are null if together they exceed 4 MiB, and so are all details. task_ids has a
-- call's task only if that has more than one attempt.
create or replace function devart_private.earlier_calls(
    p_task_ids uuid[], p_tools jsonb, p_at timestamptz, out ids uuid[], out task_ids uuid[],
    out tools text[], out outcomes text[], out results text[], out details text[]
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    if p_task_ids is null then
        return;
    end if;
    select array_agg(r.id), array_agg(case when r.attempt = 0 or 1 < (
            select t.attempt from devart.tasks t where t.id = r.task_id) then r.task_id end),
        array_agg(r.tool), array_agg(r.outcome),
        array_agg(case when r.bytes <= 4 << 20 then r.result end),
        array_agg(case when r.argument_bytes <= 4 << 20 then format('{"at": "%s", "args": %s}',
            to_char(r.created_at at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"'), r.arguments
        ) end)
    into ids, task_ids, tools, outcomes, results, details
    from (
        select l.*, sum(octet_length(l.result)) over (partition by l.tool) as bytes,
            sum(octet_length(l.arguments)) over () as argument_bytes
        from (
            select distinct on (c.task_id, c.digest, c.occurrence, n.outcome = 'succeeded')
                c.id, c.task_id, c.attempt, c.created_at, n.tool, n.outcome,
                case when n.outcome = 'succeeded' then coalesce(c.result, 'null') end as result,
                case when p_tools is null
                    then coalesce(c.full_arguments, c.arguments, 'null') end as arguments
            from devart.tool_calls c, lateral (
                select coalesce(c.server || '/' || c.tool, c.tool), case
                    when c.finished_at > p_at then 'running'
                    when c.denied then 'denied' else c.outcome::text end) n (tool, outcome)
            where c.task_id = any (p_task_ids) and c.created_at < p_at
              and c.outcome not in ('waiting', 'refused')
              and (p_tools is null or p_tools ? n.tool and n.outcome = 'succeeded')
              -- A replay counts only if it has a copy of a result that is not listed otherwise.
              and (c.replay_of is null or c.result is not null and (
                  select o.outcome = 'succeeded' and o.task_id = any (p_task_ids)
                  from devart.tool_calls o where o.id = c.replay_of) is not true)
            order by c.task_id, c.digest, c.occurrence, n.outcome = 'succeeded', c.created_at desc
        ) l
        order by l.created_at) r;
end
$$;

-- The facts of a call at p_at, other than args, results and calls, and the tasks that have those.
-- p_names lists the facts that are needed. The caller has set p_call.had_untrusted_input.
create or replace function devart_private.facts_of_call(
    p_call devart.tool_calls, p_names jsonb, p_at timestamptz, out facts jsonb, out task_ids uuid[]
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
declare
    v_customer text := p_call.tags ->> 'devart:customer';
    v_has_parent boolean;
    v_task jsonb;
    v_agent text;
begin
    if p_call.task_id is not null then
        select t.customer, t.parent_task_id is not null, case when p_names ? 'task'
            then jsonb_build_object(
                'id', t.id, 'title', t.title, 'payload', devart.readable_json(t.payload)) end
        into v_customer, v_has_parent, v_task
        from devart.tasks t where t.id = p_call.task_id;
        if p_names ?| '{results,calls}' then
            task_ids := devart_private.tasks_with_results(p_call.task_id, v_has_parent);
        end if;
    end if;
    if p_names ? 'agent' then
        select a.name into v_agent from devart.agents a where a.id = p_call.agent_id;
    end if;
    facts := jsonb_strip_nulls(jsonb_build_object(
        'tool', coalesce(p_call.server || '/' || p_call.tool, p_call.tool), 'agent', v_agent,
        'customer', v_customer, 'untrusted', p_call.had_untrusted_input,
        'now', to_char(p_at at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"')));
    if v_task is not null then
        facts := facts || jsonb_build_object('task', v_task);
    end if;
end
$$;

-- Evaluates policies, in the format of policies_for, as of p_at. Returns them with the members of
-- their verdicts (pg_devart/core/src/policy/verdict.rs). A policy holds if it has no reason, and
-- with_count adds none. p_steps: the steps that the attempt has replayed, if they are known.
create or replace function devart_private.policy_verdicts(
    p_call devart.tool_calls, p_policies jsonb, p_at timestamptz,
    p_with_values boolean default false, p_steps text[] default null
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_names constant jsonb := jsonb_path_query_array(p_policies, '$[*].reads.facts[*]');
    v_call constant record := devart_private.facts_of_call(p_call, v_names, p_at);
    v_calls constant record := devart_private.earlier_calls(v_call.task_ids, case
        when not v_names ? 'calls'
        then jsonb_path_query_array(p_policies, '$[*].reads.results[*]') end, p_at);
    v_reached bigint[];
begin
    if array_remove(v_calls.task_ids, null) <> '{}' then
        select array_agg(case when c.task_id is null or r.id is not null
            then coalesce(extract(epoch from r.made_at) * 1e6, 0) end order by c.place)
        into v_reached
        from unnest(v_calls.ids, v_calls.task_ids) with ordinality c (id, task_id, place)
        left join (
            select o.id, max(o.made_at) as made_at
            from (select distinct unnest(array_remove(v_calls.task_ids, null))) t (id),
                devart_private.reached_calls(p_call, t.id, p_at, p_steps) o
            group by o.id) r on r.id = c.id;
    end if;
    return devart_private.judge_policies(
        p_policies, v_call.facts, coalesce(p_call.full_arguments, p_call.arguments, ''),
        v_calls.tools, v_calls.outcomes, v_calls.results, v_calls.details, v_reached,
        p_with_values);
end
$$;

-- The verdicts that do not hold, as they are stored with calls and requests.
create or replace function devart_private.objections_among(p_verdicts jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not p_verdicts @? '$[*].reason' then
        return '[]';
    end if;
    return (
        select jsonb_agg(jsonb_strip_nulls(jsonb_build_object(
            'name', v -> 'name', 'version', v -> 'version', 'action', v -> 'action',
            'reason', v -> 'reason', 'message', v #> '{definition,message}',
            'quorum', v #> '{definition,quorum}', 'parts', v -> 'parts',
            'is_uncounted', nullif(v -> 'definition' ? 'total' and not v ? 'count', false))))
        from jsonb_array_elements(p_verdicts) v where v ? 'reason');
end
$$;
