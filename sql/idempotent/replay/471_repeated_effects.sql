-- The guard: a `once` call that may repeat an earlier one with other arguments needs a user.

-- The responses that may have reached an attempt, and how often each calls this tool.
create or replace function devart_private.responses_of(p_call devart.tool_calls, p_attempt int)
returns table (id uuid, calls int) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select distinct coalesce(c.replay_of, c.id),
        devart_private.times_called(c.turn, p_call.server, p_call.tool)
    from devart.model_calls c
    where c.task_id = p_call.task_id and c.attempt = p_attempt and c.route <> 'embeddings'
      and c.outcome not in ('refused', 'provider_error')
$$;

-- How many calls of this tool the attempt's responses ask for, besides this call and those that the
-- attempt has made. Null if no response names the tool.
create or replace function devart_private.calls_to_come(p_call devart.tool_calls)
returns bigint language sql stable
set search_path = pg_catalog, pg_temp as $$
    select nullif(sum(r.calls), 0) - 1 - (
        select count(distinct (c.digest, c.occurrence)) from devart.tool_calls c
        where c.task_id = p_call.task_id and c.attempt = p_call.attempt and c.tool = p_call.tool
          and c.server is not distinct from p_call.server and c.asked_by is not null
          and (c.digest, c.occurrence) <> (p_call.digest, p_call.occurrence))
    from devart_private.responses_of(p_call, p_call.attempt) r
$$;

-- The `once` runs of this tool that earlier attempts made, and this attempt has not replayed.
-- p_options: as for decide_tool_call.
create or replace function devart_private.unreplayed_runs(p_call devart.tool_calls, p_options jsonb)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return array(
        with calls as materialized (
            select c.id, c.replay_of, c.digest, c.occurrence, c.attempt, c.effect, c.outcome,
                c.asked_by, c.nested_in, c.approval_id, c.created_at
            from devart.tool_calls c
            where c.task_id = p_call.task_id and c.tool = p_call.tool
              and c.server is not distinct from p_call.server
              and c.outcome not in ('waiting', 'refused')
        ), seen as (
            select c.* from calls c
            where c.attempt = p_call.attempt or c.outcome in ('succeeded', 'failed') and (
                p_options @> '{"resumed": true}'
                or c.nested_in is not null and c.nested_in && (
                    select devart_private.replayed_keys(p_call, array(
                        select jsonb_array_elements_text(p_options -> 'replayed_steps'))))
                or c.asked_by = any ((
                    select devart_private.resumed_responses(p_call.task_id, p_call.attempt)
                )::uuid[]))
        )
        select r.id from (
            select distinct on (c.digest, c.occurrence) c.* from calls c
            where c.replay_of is null and c.outcome <> 'rejected'
            order by c.digest, c.occurrence, c.created_at desc) r
        where r.effect = 'once'
          and (r.approval_id is not null or not p_options @> '{"replay": false}')
          and (r.digest, r.occurrence) not in (select s.digest, s.occurrence from seen s)
          and r.id not in (select coalesce(s.replay_of, s.id) from seen s));
end
$$;

-- Whether a deploy may have asked the customer again for a run that no model requested. Two calls
-- that one attempt has both made are separate, in whichever order they arrive.
create or replace function devart_private.may_repeat_for_customer(
    p_call devart.tool_calls, p_run devart.tool_calls
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_run.asked_by is null and (
        exists (
            select from devart.approvals a where a.id = p_run.approval_id and a.detail ? 'approver')
        or exists (
            select from devart.task_steps s
            where s.task_id = p_call.task_id and s.effect = 'wait' and s.attempt > p_run.attempt
              and s.result ? 'question_id')
    ) and not exists (
        select from devart.tool_calls c join devart.tool_calls r using (task_id, attempt)
        where c.task_id = p_call.task_id and c.digest = p_call.digest and r.digest = p_run.digest)
$$;

-- The runs that this call may repeat, oldest first. The model or the customer has been asked anew
-- since the run, or the response that asked for the run now leads to other arguments.
create or replace function devart_private.repeated_runs(p_call devart.tool_calls, p_options jsonb)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_runs uuid[] := devart_private.unreplayed_runs(p_call, p_options);
    v_to_come bigint;
begin
    if v_runs = '{}' then
        return v_runs;
    end if;
    v_to_come := devart_private.calls_to_come(p_call);
    return array(
        with received as materialized (
            select r.* from devart_private.responses_of(p_call, p_call.attempt) r
        ), runs as materialized (
            select c.id, c.attempt, c.created_at,
                devart_private.may_repeat_for_customer(p_call, c) as is_for_customer,
                c.asked_by in (select r.id from received r) as is_asked_again
            from devart.tool_calls c where c.id = any (v_runs)
        ), diverged as materialized (
            select a.attempt from (select distinct r.attempt from runs r) a
            where exists (
                select r.id from received r
                where r.calls > 0 or coalesce(v_to_come, -1) < 0
                except
                select e.id from devart_private.responses_of(p_call, a.attempt) e)
        )
        select r.id from runs r
        where r.attempt in (select d.attempt from diverged d) or r.is_for_customer
           or r.is_asked_again and v_to_come < (select count(*) from runs o where o.is_asked_again)
        order by r.created_at);
end
$$;

-- A user's decision about a run: approve (later calls run too), reject (they get its result), or
-- none. An approval ends when the run is replayed, since it is then part of the conversation again.
-- p_similarity: how many arguments the new call shares with the run. A decision about a call to Bob
-- says nothing about a call to Ada, so it counts only if the user saw a case that was no clearer.
create or replace function devart_private.decision_about_run(
    p_task_id uuid, p_run_id uuid, p_similarity int
)
returns table (approval_id uuid, decision text) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.id, a.decision from devart.approvals a
    where a.subject_id = p_task_id and a.detail -> 'repeats' ? p_run_id::text
      and case a.decision
          when 'reject' then p_similarity >= (a.detail -> 'similarity')::int
          when 'approve' then p_similarity <= (a.detail -> 'similarity')::int and not exists (
              select from devart.tool_calls c
              where c.task_id = p_task_id and c.replay_of = p_run_id
                and c.created_at > a.decided_at) end
    order by a.id desc limit 1
$$;

-- Null if the call repeats nothing. Otherwise the verdict is ask (with repeats, the runs to decide
-- about), replay or running.
create or replace function devart_private.guard_tool_call(p_call devart.tool_calls, p_options jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[] := devart_private.repeated_runs(p_call, p_options);
    v_best record;
    v_run devart.tool_calls;
begin
    select c.id, s.similarity, d.approval_id into v_best
    from devart.tool_calls c
    cross join lateral devart_private.equal_arguments(c.arguments, p_call.arguments) s (similarity)
    left join lateral devart_private.decision_about_run(c.task_id, c.id, s.similarity) d on true
    where c.id = any (v_ids) and d.decision is distinct from 'approve'
    order by s.similarity desc, c.created_at limit 1;
    select c.* into v_run from devart.tool_calls c where c.id = v_best.id;
    if not found then
        return null;
    elsif v_best.approval_id is null then
        return jsonb_build_object(
            'verdict', 'ask', 'repeats', v_ids, 'similarity', v_best.similarity);
    elsif v_run.outcome = 'running' and v_run.server is not null then
        return jsonb_build_object('verdict', 'running', 'call_id', v_run.id);
    elsif v_run.outcome in ('running', 'unknown') then
        v_run := devart_private.confirm_tool_run(v_run.id, null);
    end if;
    p_call.approval_id := v_best.approval_id;
    return devart_private.reuse_tool_run(p_call, v_run);
end
$$;
