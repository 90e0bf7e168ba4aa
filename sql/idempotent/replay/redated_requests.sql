-- System prompts that state the current date or time. A budget wait commits no calls, but may last
-- until the next day (pg_devart/core/src/replay/prompts.rs).

-- Whether this attempt may have skipped a recorded call. A request with a later date is then new
-- work, as in a loop over days. The signs are a finished step or tool call around the call, and
-- that the request at which the budget stopped the task has been repeated unchanged.
create or replace function devart_private.may_be_past(
    p_call devart.model_calls, p_old devart.model_calls
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_ended_at constant timestamptz :=
        p_old.created_at + coalesce(p_old.duration_ms, 0) * interval '1 millisecond';
begin
    return exists (
        select from devart.task_steps s
        where s.task_id = p_old.task_id and s.status = 'DONE' and s.attempt = p_old.attempt
          and s.started_at < p_old.created_at and s.finished_at > v_ended_at
    ) or exists (
        select from devart.tool_calls t
        where t.task_id = p_old.task_id and t.attempt = p_old.attempt
          and t.created_at < p_old.created_at and t.finished_at > v_ended_at
          and t.id in (
              select r.replay_of from devart.tool_calls r
              where r.task_id = p_call.task_id and r.attempt = p_call.attempt)
    ) or exists (
        select from devart.model_calls stop
        join devart.model_calls again using (task_id, request_digest)
        where stop.task_id = p_old.task_id and stop.attempt = p_old.attempt
          and (stop.outcome = 'refused' or stop.cut_by_cap and stop.budget_cap is not null)
          and again.attempt > stop.attempt and not exists (
              select from devart.model_calls r
              where r.task_id = again.task_id and r.attempt = again.attempt
                and r.replay_of = coalesce(p_old.replay_of, p_old.id)));
end
$$;

-- The recorded calls that a request may repeat with a later time, likeliest first. There are none
-- unless the task has waited for a budget since its last reported failure or manual retry.
create or replace function devart_private.calls_to_redate(p_call devart.model_calls)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_stopped_at constant timestamptz := greatest(
        (select max(a.created_at) from devart.approvals a
         where a.subject_id = p_call.task_id and a.subject = 'budget'),
        (select max(c.created_at) from devart.model_calls c
         where c.task_id = p_call.task_id and c.attempt < p_call.attempt
           and c.outcome = 'refused' and c.status_code = 402));
begin
    if v_stopped_at is null or devart_private.setting('replay_matching') = '"exact"'
       -- An earlier attempt made this very request, so its date is not the clock's.
       or exists (
           select from devart.model_calls c
           where c.task_id = p_call.task_id and c.attempt < p_call.attempt
             and c.request_digest = p_call.request_digest) then
        return '{}';
    end if;
    return array(
        with recorded as materialized (
            select c.* from devart.model_calls c
            where c.task_id = p_call.task_id and c.attempt < p_call.attempt
              and c.retry_count = p_call.retry_count and c.attempt > (
                  select coalesce(max(r.attempt), 0) from devart_private.replay_attempts r
                  where r.task_id = p_call.task_id and r.is_exact)
              and c.created_at > all (
                  select e.at from devart.task_events e
                  where e.task_id = p_call.task_id
                    and e.to_status = any (devart_private.finished_statuses())))
        select o.id from (
            select coalesce(c.replay_of, c.id) as id from recorded c
            where (select min(r.created_at) from recorded r) <= v_stopped_at
              and c.route = p_call.route and c.model_asked = p_call.model_asked
              and c.turn -> 'answers' is not distinct from p_call.turn -> 'answers'
            group by 1
            order by bool_or(c.turn -> 'position' = p_call.turn -> 'position') desc nulls last,
                max(c.attempt) desc, 1
            offset 0) o
        where devart_private.is_replayable(p_call, o.id) limit 50);
end
$$;

-- The first of these calls whose request differs from p_request only in its date or time.
create or replace function devart_private.redated_call(
    p_call devart.model_calls, p_request text, p_ids uuid[]
)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_old devart.model_calls;
begin
    for v_old in
        select c.* from devart.model_calls c where c.id = any (p_ids)
        order by array_position(p_ids, c.id)
    loop
        continue when devart_private.differs_only_in_time(
            devart_private.request_text(v_old), p_request, jsonb_build_object(
                'old', devart_private.period_of(v_old, v_old.created_at),
                'new', devart_private.period_of(p_call, now()))) is not true;
        -- The id of the tool call that a request answers already identifies its conversation.
        if p_call.turn ? 'answers' or (
            select not bool_or(devart_private.may_be_past(p_call, c)) from devart.model_calls c
            where c.task_id = p_call.task_id and v_old.id in (c.id, c.replay_of)
        ) then
            return v_old.id;
        end if;
    end loop;
    return null;
end
$$;
