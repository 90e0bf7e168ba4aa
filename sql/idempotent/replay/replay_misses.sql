-- Explains the changes between attempts, and why an attempt paid again for model calls that an
-- earlier one had made. Computed when devart.why is called, so it adds no cost to a call.

-- Whether a command with the task's token has worked on it, such as a coding agent, whose tools
-- cannot be wrapped. Only that, or the answer "other work", makes an attempt exact.
create or replace function devart_private.is_run_by_command(p_task_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart_private.replay_attempts a where a.task_id = p_task_id and a.is_exact
    ) and not exists (
        select from devart.approvals a where a.subject_id = p_task_id and a.detail ? 'changed')
$$;

-- Where the requests of two calls first differ. Null if the new one continues the conversation.
create or replace function devart_private.first_difference(p_old_id uuid, p_new_id uuid)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_new constant devart.model_calls := (select c from devart.model_calls c where c.id = p_new_id);
    v_cause constant jsonb := devart_private.cause_of_miss(
        (select b.request::text from devart.model_call_bodies(p_old_id) b),
        (select b.request::text from devart.model_call_bodies(p_new_id) b),
        devart_private.conversation_member(v_new.route));
    v_name constant text := v_cause ->> 'name';
    v_advice constant text := ' Read values that vary, such as the date or the order of sources, '
        'in a step. See "Keep prompts stable" in docs/guides/frameworks.md.';
begin
    return case v_cause ->> 'kind'
        when 'continues' then null
        when 'member' then format('"%s" in the request changed.', left(v_name, 100))
            || case when v_name ~ '^(input|prompt|instructions|system)' then v_advice else '' end
        when 'message' then format('message %s changed.', v_name) || v_advice
        when 'result' then format('the result of %s changed.', left(v_name, 128)) || case
            when exists (
                select from devart.tool_calls c where c.task_id = v_new.task_id and c.tool = v_name)
            then ''
            when devart_private.is_run_by_command(v_new.task_id)
            then ' With --workspace, the runner continues the program''s session instead.'
            else ' Wrap it with sdk.tool.' end
        else 'the request changed.' end;
end
$$;

-- An array of attempt, call_id and explanation, for the last five attempts that paid again. Null if
-- there are none.
create or replace function devart_private.replay_misses(p_task_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    with answered as (
        select c.id, c.attempt, c.replayed, c.request_digest,
            coalesce(c.replay_of, c.id) as paid_id,
            row_number() over (partition by c.attempt order by c.created_at) as n
        from devart.model_calls c where c.task_id = p_task_id and c.outcome = 'succeeded'
    ), misses as (
        select distinct on (a.attempt) a.attempt, a.id, a.n, a.request_digest, e.paid_id
        from answered a join answered e on e.n = a.n and e.attempt < a.attempt
        where not a.replayed and not exists (
            select from answered r where r.attempt = a.attempt and r.paid_id = e.paid_id)
        order by a.attempt desc, a.n, e.attempt desc limit 5
    ), explained as materialized (
        select m.attempt, m.id, coalesce(k.number, m.n) as n, case
            when o.cut_by_cap and o.budget_cap is not null
                then 'the budget had cut the earlier response short.'
            when m.request_digest <> o.request_digest
                then devart_private.first_difference(o.id, m.id)
            when not exists (select from devart_private.model_bodies b where b.call_id = o.id)
                then 'the earlier response is not stored.'
            else 'responses are not replayed after a reported failure or a manual retry.'
            end as cause
        from misses m join devart.model_calls o on o.id = m.paid_id
        left join devart.call_numbers(p_task_id) k on k.call_id = o.id
    )
    select jsonb_agg(jsonb_build_object('attempt', x.attempt, 'call_id', x.id, 'explanation',
        format('Attempt %s paid again from call %s: %s', x.attempt, x.n, x.cause))
        order by x.attempt)
    from explained x where x.cause is not null
$$;

-- Lists the differences between attempts, oldest first: the last 20 distinct changes to replayed
-- requests, and each question about a change. An element has attempt, explanation, and call_id or
-- approval_id. Only a caller who may read prompts gets the passages that were removed and added.
create or replace function devart_private.replay_changes(p_task_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_agg(x.change order by x.at) from (
        (select r.* from (
            select distinct on (c.attempt, c.request_changes, b.difference) c.created_at as at,
                jsonb_build_object('attempt', c.attempt, 'call_id', c.id, 'explanation', format(
                    'Attempt %s replayed a call although %s changed.', c.attempt, c.request_changes
                )) || coalesce(
                    case when (select devart.reads_prompts()) then b.difference end, '{}') as change
            from devart.model_calls c left join devart_private.model_bodies b on b.call_id = c.id
            where c.task_id = p_task_id and c.request_changes is not null
            order by c.attempt, c.request_changes, b.difference, c.created_at) r
         order by r.at desc limit 20)
        union all
        select a.created_at, jsonb_build_object(
            'attempt', a.detail -> 'attempt', 'approval_id', a.id, 'explanation', concat_ws(' ',
                format('Attempt %s differed from the record.', a.detail -> 'attempt'), (
                    select string_agg(devart_private.change_in_words(c), ' ')
                    from jsonb_path_query(a.detail, '$.changed[0 to 2]') c
                ), case a.decision when 'approve' then 'The answer: it is other work.'
                    when 'reject' then 'The answer: it is the same work.'
                    when 'stop' then 'The answer: stop the task.' end))
        from devart.approvals a where a.subject_id = p_task_id and a.detail ? 'changed') x
$$;

-- An array of tool and explanation, for up to 20 tools whose results the model received although
-- the task has no call of them. Null if there are none.
create or replace function devart_private.unrecorded_tools(p_task_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    with calls as materialized (
        select coalesce(m.replay_of, m.id) as id, m.turn from devart.model_calls m
        where m.task_id = p_task_id
    ), recorded as materialized (
        select distinct c.server, c.tool from devart.tool_calls c where c.task_id = p_task_id
    ), names as (
        select n #>> '{}' as name
        from calls m, jsonb_path_query(m.turn, '$.calls[*]') n,
            jsonb_path_query(m.turn, '$.ids[*]') i
        where i #>> '{}' in (select a.turn ->> 'answers' from calls a)
        group by 1
        -- The model may know a tool by another name.
        having not bool_or(m.id in (
            select r.id from devart.tool_calls c join calls r on r.id = c.asked_by
            where c.task_id = p_task_id and c.nested_in is null
              and devart_private.times_called(r.turn, c.server, c.tool) = 0))
    )
    select jsonb_agg(jsonb_build_object('tool', u.name, 'explanation', format(
        'The model called the tool %s, which devart does not record. It runs again in every '
        'attempt, and can then return something else. Wrap it with sdk.tool, unless it is a '
        'framework''s own tool, such as a handoff.', u.name)))
    from (
        select n.name from names n
        where not (select devart_private.is_run_by_command(p_task_id)) and not exists (
            select from recorded r
            where 0 < devart_private.times_called(
                jsonb_build_object('calls', array[n.name]), r.server, r.tool))
        order by n.name limit 20) u
$$;
