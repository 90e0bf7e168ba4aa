-- Finds the earlier runs that a `once` call may repeat, each with a reason. The guard asks a user
-- about them (repeated_effects.sql).

-- Whether the tool of p_call was available to the task at the time of p_run, a run of another tool.
create or replace function devart_private.was_available(
    p_call devart.tool_calls, p_run devart.tool_calls
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.tool_calls c
        where c.task_id = p_call.task_id and c.attempt <= p_run.attempt and c.tool = p_call.tool
          and c.server is not distinct from p_call.server
    ) or p_run.tool <> p_call.tool and p_run.asked_by <> p_call.asked_by and exists (
        select from (
            select distinct on (o.turn -> 'tools') o.id, o.turn -> 'tools' as tools
            from devart.model_calls o
            where o.outcome = 'succeeded' and o.id in (
                select coalesce(c.replay_of, c.id) from devart.model_calls c
                where c.task_id = p_call.task_id and c.attempt <= p_run.attempt
                union all
                select p_run.asked_by)) r
        where r.tools = (
                select n.turn -> 'tools' from devart.model_calls n where n.id = p_call.asked_by)
           or devart_private.offered_tool(r.id, p_call.server, p_call.tool))
$$;

-- Returns earlier attempts' calls of a `once` tool that seems to have been renamed to p_call's
-- tool, if this attempt has not replayed them.
create or replace function devart_private.runs_under_other_names(
    p_call devart.tool_calls, p_options jsonb
)
returns setof uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_turn constant jsonb := (select m.turn from devart.model_calls m where m.id = p_call.asked_by);
    v_old devart.tool_calls := p_call;
begin
    for v_old.server, v_old.tool in
        select distinct c.server, c.tool from devart.tool_calls c
        where c.task_id = p_call.task_id and c.attempt < p_call.attempt and c.effect = 'once'
          and (c.server, c.tool) is distinct from (p_call.server, p_call.tool)
          and p_call.asked_by is not null
    loop
        return query
        select c.id from devart.tool_calls c
        where c.id = any (devart_private.unreplayed_runs(v_old, p_options))
          and c.asked_by is not null and case
            when devart_private.was_available(p_call, c) then false
            when c.tool = p_call.tool then true
            -- The model knows both by one name.
            when c.asked_by = p_call.asked_by then c.arguments = p_call.arguments and 0 in (
                devart_private.times_called(v_turn, c.server, c.tool),
                devart_private.times_called(v_turn, p_call.server, p_call.tool))
            else devart_private.offered_tool(p_call.asked_by, c.server, c.tool) is not true and (
                not devart_private.follow_other_messages(c.asked_by, p_call.asked_by)
                or devart_private.shared_arguments(c.arguments, p_call.arguments) > 0) end;
    end loop;
end
$$;

-- Returns the runs of this tool that failed in this attempt, or whose error it has replayed.
-- Another call from the same response does not count as a retry.
create or replace function devart_private.failed_runs(p_call devart.tool_calls)
returns setof uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select o.id
    from devart.tool_calls c join devart.tool_calls o on o.id = coalesce(c.replay_of, c.id)
    where c.task_id = p_call.task_id and c.attempt = p_call.attempt and c.tool = p_call.tool
      and c.server is not distinct from p_call.server and c.effect = 'once'
      and c.outcome in ('failed', 'unknown') and o.outcome in ('failed', 'unknown')
      and o.had_no_effect is not true
      and (c.asked_by = p_call.asked_by and c.digest <> p_call.digest) is not true
$$;

-- Runs of this tool that another conversation of the task or its forks asked for, so that this
-- call's model does not know of them. A run counts if it shares a value with the call and their
-- requests do not name different items, or if this user message contains its own. Only the last 20
-- messages are compared. p_options: as for decide_tool_call.
create or replace function devart_private.runs_of_other_conversations(
    p_call devart.tool_calls, p_options jsonb
)
returns setof uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_runs uuid[] := array(
        select c.id from devart.tool_calls c
        where c.task_id = p_call.task_id and c.tool = p_call.tool and c.effect = 'once'
          and c.server is not distinct from p_call.server and c.asked_by <> p_call.asked_by
          and c.replay_of is null and c.outcome in ('running', 'succeeded', 'unknown'));
    v_known uuid[];
    v_start devart.model_calls;
    v_request text;
    v_last_request text;
begin
    if v_runs = '{}' then
        return;
    end if;
    v_known := devart_private.conversation_of(p_call.task_id, p_call.asked_by);
    v_start := devart_private.turn_start_of(p_call.asked_by);
    v_runs := array(
        select c.id from devart.tool_calls c left join devart.model_calls m on m.id = c.asked_by
        where c.id in (
            select unnest(v_runs)
            except
            select coalesce(k.replay_of, k.id) from devart.tool_calls k
            where k.task_id = p_call.task_id and k.asked_by in (select unnest(v_known)))
          and (m.turn -> 'stored' = v_start.turn -> 'stored') is not true
          and not devart_private.is_other_effect(p_call, c, p_options)
          -- The other conversation's tools may have changed a context that both share.
          and devart_private.differing_fields(c, p_call.task_id, p_options -> 'context') <@ array(
              select jsonb_object_keys(x.changed_fields)
              from devart.tool_calls o join devart_private.tool_contexts x on x.call_id = o.id
              where o.task_id = p_call.task_id)
        order by c.created_at desc);
    if v_runs = '{}' then
        return;
    end if;
    v_request := devart_private.request_text(v_start);
    select devart_private.request_text(m) into v_last_request
    from devart.model_calls m where m.id = p_call.asked_by;
    return query
    select c.id from unnest(v_runs) with ordinality as r (id, place)
    join devart.tool_calls c on c.id = r.id
    where case
        when devart_private.arguments_share_value(c.arguments, p_call.arguments) and (
            select devart_private.are_different_items(
                c.arguments, p_call.arguments, devart_private.request_text(m), v_last_request)
            from devart.model_calls m where m.id = c.asked_by) is not true then true
        when r.place <= 20 then (
            select s.turn -> 'position' = v_start.turn -> 'position'
                or devart_private.contains_user_message(v_request, devart_private.request_text(s))
            from devart_private.turn_start_of(c.asked_by) s) end;
end
$$;

-- Runs of this tool in the conversation's failed and cancelled turns since its last successful one,
-- and in the turns that the model does not see: replaced ones, and later ones after a retry. A
-- descendant's calls count as its turn's.
create or replace function devart_private.runs_of_earlier_turns(p_call devart.tool_calls)
returns setof uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_own devart_private.conversation_turns := devart_private.turn_of_task(p_call.task_id);
    v_turn record;
    v_ids uuid[];
begin
    if v_own.task_id is null then
        return;
    end if;
    v_ids := array(
        select e.task_id from devart_private.conversation_turns e
        where e.key_id = v_own.key_id and e.replaced_by <= v_own.turn and not v_own.is_copy
        union all
        select e.task_id from devart_private.conversation_turns e
        where e.key_id = v_own.key_id and not e.is_copy and e.turn > v_own.turn
          and not v_own.is_copy);
    for v_turn in
        select e.task_id, (select t.status from devart.tasks t where t.id = e.task_id)
        from devart_private.conversation_turns e
        where e.key_id = v_own.key_id and not e.is_copy and not v_own.is_copy
          and e.turn < v_own.turn and (e.replaced_by is null or e.replaced_by > v_own.turn)
        order by e.turn desc
    loop
        exit when v_turn.status = 'DONE';
        v_ids := v_ids || v_turn.task_id;
    end loop;
    v_ids := devart_private.task_trees(v_ids);
    return query
    select c.id from devart.tool_calls c
    where c.task_id = any (v_ids) and c.tool = p_call.tool
      and c.server is not distinct from p_call.server and c.effect = 'once'
      and c.outcome in ('running', 'succeeded', 'failed', 'unknown') and c.replay_of is null
      and c.had_no_effect is not true;
end
$$;

-- Whether a user chose this run's result for a call that this attempt has made since.
create or replace function devart_private.is_settled(p_call devart.tool_calls, p_run_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.tool_calls s join devart.tool_calls c using (task_id, digest, occurrence)
        where s.task_id = p_call.task_id and s.replay_of = p_run_id and s.result is not null
          and c.attempt = p_call.attempt)
$$;

-- runs_under_other_names for calls by code, where no request shows which tools exist. The old tool
-- must be one that this attempt has not called, with arguments that resemble the new tool's.
create or replace function devart_private.runs_renamed_in_code(
    p_call devart.tool_calls, p_options jsonb
)
returns setof uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_old devart.tool_calls := p_call;
begin
    for v_old.server, v_old.tool in
        select c.server, c.tool from devart.tool_calls c
        where c.task_id = p_call.task_id and c.effect = 'once'
          and (c.server, c.tool) is distinct from (p_call.server, p_call.tool)
        group by c.server, c.tool having max(c.attempt) < p_call.attempt
    loop
        exit when devart_private.times_requested(p_call) is distinct from 0;
        return query
        select c.id from devart.tool_calls c
        where c.id = any (devart_private.unreplayed_runs(v_old, p_options))
          and devart_private.times_requested(c) = 0
          and devart_private.was_available(p_call, c) is not true
          and devart_private.arguments_resemble(c.arguments, p_call.arguments)
          and not devart_private.is_settled(p_call, c.id) and not exists (
              select from devart.tool_calls r
              where r.task_id = c.task_id and r.attempt = p_call.attempt and r.replay_of = c.id);
    end loop;
end
$$;

-- The reason is null or by_code for a run of an earlier attempt that this one has not replayed.
-- p_options is as for decide_tool_call. If the customer confirms the tool, earlier turns are
-- mentioned in the confirmation instead.
create or replace function devart_private.suspect_runs(p_call devart.tool_calls, p_options jsonb)
returns table (id uuid, reason text) language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_column
declare
    v_has_failure boolean;
    v_has_other_attempt boolean;
begin
    -- These spare most calls the searches that cannot find anything.
    select bool_or(c.outcome in ('failed', 'unknown')), bool_or(c.attempt <> p_call.attempt)
    into v_has_failure, v_has_other_attempt
    from devart.tool_calls c where c.task_id = p_call.task_id;
    return query
    select distinct on (s.id) s.id, s.reason from (
        select r, 'failed', 1 from devart_private.failed_runs(p_call) r
        where v_has_failure and not devart_private.is_settled(p_call, r)
        union all
        select r, null, 4 from unnest(devart_private.repeated_runs(p_call, p_options)) r
        where v_has_other_attempt
        union all
        -- If a response names the tool, the rules for a model's calls take precedence.
        select r, 'by_code',
            case (select devart_private.times_requested(p_call)) when 0 then 3 else 5 end
        from devart_private.runs_repeated_by_code(p_call, p_options) r
        where v_has_other_attempt
        union all
        select r, 'restarted', 6
        from devart_private.runs_of_other_conversations(p_call, p_options) r
        where p_call.asked_by is not null
        union all
        select r, 'renamed', 6 from devart_private.runs_under_other_names(p_call, p_options) r
        where v_has_other_attempt
        union all
        select r, 'earlier_turn', 7 from devart_private.runs_of_earlier_turns(p_call) r
        where not p_options ? 'approver' and not devart_private.is_settled(p_call, r)
        union all
        select c.id, 'unsaved', 8 from devart_private.workspaces w
        join devart.tool_calls c on c.id = any (w.unsaved_calls) and c.tool = p_call.tool
            and c.server is not distinct from p_call.server
        where p_options @> '{"resumed": true}' and w.task_id = p_call.task_id
          and not devart_private.is_settled(p_call, c.id)
        union all
        select r, 'by_code', 9 from devart_private.runs_renamed_in_code(p_call, p_options) r
        where v_has_other_attempt
    ) s (id, reason, rank)
    order by s.id, s.rank;
end
$$;
