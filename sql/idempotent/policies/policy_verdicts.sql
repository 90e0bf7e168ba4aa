-- Loads the facts of a tool call and evaluates policies. Only the facts that they read are loaded.

-- The policies that cover a call, in the order in which their counts are locked. Each is an object
-- with name, definition and reads.
create or replace function devart_private.policies_for(p_call devart.tool_calls)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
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

-- The successful results that these tasks had at p_at, oldest first, each with its tool. p_tools
-- limits the tools, unless it is null. All results of a tool are null if together they exceed
-- 4 MiB.
create or replace function devart_private.earlier_results(
    p_task_ids uuid[], p_tools jsonb, p_at timestamptz, out tools text[], out results text[]
)
language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    select coalesce(array_agg(r.tool), '{}'),
        coalesce(array_agg(case when r.bytes <= 4 << 20 then r.result end), '{}')
    into tools, results
    from (
        select l.tool, l.result, sum(octet_length(l.result)) over (partition by l.tool) as bytes
        from (
            select distinct on (c.task_id, c.digest, c.occurrence)
                coalesce(c.server || '/' || c.tool, c.tool) as tool,
                coalesce(c.result, 'null') as result, c.created_at
            from devart.tool_calls c
            where c.task_id = any (p_task_ids) and c.outcome = 'succeeded'
              and (p_tools is null or p_tools ? coalesce(c.server || '/' || c.tool, c.tool))
              and coalesce(c.finished_at, c.created_at) <= p_at
              -- A replay counts only if it has a copy of a result that is not listed otherwise.
              and (c.replay_of is null or c.result is not null and (
                  select o.outcome = 'succeeded' and o.task_id = any (p_task_ids)
                  from devart.tool_calls o where o.id = c.replay_of) is not true)
            order by c.task_id, c.digest, c.occurrence, c.created_at desc) l
        order by l.created_at) r;
end
$$;

-- The facts of a call at p_at, other than args and results, and the tasks that have its results.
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
        if p_names ? 'results' then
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
-- with_count adds none.
create or replace function devart_private.policy_verdicts(
    p_call devart.tool_calls, p_policies jsonb, p_at timestamptz
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_call constant record := devart_private.facts_of_call(
        p_call, jsonb_path_query_array(p_policies, '$[*].reads.facts[*]'), p_at);
    v_tools text[] := '{}';
    v_results text[] := '{}';
    v_verdicts jsonb;
begin
    if v_call.task_ids is not null then
        select r.tools, r.results into v_tools, v_results
        from devart_private.earlier_results(
            v_call.task_ids, jsonb_path_query_array(p_policies, '$[*].reads.results[*]'), p_at) r;
    end if;
    v_verdicts := devart_private.evaluate_policies(
        jsonb_path_query_array(p_policies, '$[*].definition'), v_call.facts,
        coalesce(p_call.arguments, ''), v_tools, v_results);
    for v_index in 0..jsonb_array_length(p_policies) - 1 loop
        v_verdicts[v_index] := (p_policies -> v_index) || (v_verdicts -> v_index);
    end loop;
    return v_verdicts;
end
$$;
