-- Which recorded tool calls an attempt has reached. The record also has calls that only an earlier
-- attempt made, or that this attempt has yet to repeat.

-- The calls that an attempt has not made, but builds on: those inside a replayed step or tool, and
-- those in a session or checkpoint that it continues. p_steps: steps that the client has replayed,
-- perhaps without begin_step.
create or replace function devart_private.skipped_calls(
    p_task_id uuid, p_attempt int, p_until timestamptz, p_steps text[]
)
returns setof devart.tool_calls language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_responses constant uuid[] := devart_private.resumed_responses(p_task_id, p_attempt);
begin
    return query
    with own as materialized (
        select c.server, c.attempt_occurrence,
            case when c.replay_of is not null and c.server is null
                then devart_private.tool_step_key(c) end as replayed_key
        from devart.tool_calls c
        where c.task_id = p_task_id and c.attempt = p_attempt and c.created_at <= p_until
          and c.occurrence is not null
    ), steps as materialized (
        select s.key, s.started_at, s.finished_at, s.key ^@ 'tool:' as is_tool
        from devart.task_steps s
        where s.task_id = p_task_id and s.attempt < p_attempt and s.effect <> 'wait'
          and (s.key in (select o.replayed_key from own o)
               or s.status = 'DONE' and not s.key ^@ 'tool:' and (s.key = any (p_steps) or exists (
                   select from devart_private.replayed_steps r
                   where r.task_id = p_task_id and r.key = s.key and r.attempt = p_attempt
                     and r.replayed_at <= p_until)))
    )
    select c.* from devart.tool_calls c
    where c.task_id = p_task_id and c.attempt < p_attempt and (
        c.asked_by = any (v_responses)
        or c.asked_by is null and c.created_at < (
            select max(m.created_at) from devart.model_calls m where m.id = any (v_responses))
        -- Only the calls of a continued session have no number within their attempt.
        or exists (select from own o where o.server is not null and o.attempt_occurrence is null)
        or exists (
            select from steps s
            where case when c.nested_in is not null then s.key = any (c.nested_in)
                -- A server's call, or a client without an SDK, does not name its steps.
                else c.created_at between s.started_at and s.finished_at
                    and (c.server is not null or not s.is_tool) end));
end
$$;

-- Whether an attempt has come back to the wait, tool call, approval or model request at which the
-- one before it was suspended. Until then, it may have started over.
create or replace function devart_private.has_reached_wait(
    p_task_id uuid, p_attempt int, p_until timestamptz, p_call devart.tool_calls
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart_private.replayed_steps r join devart.task_steps s using (task_id, key)
        where r.task_id = p_task_id and r.attempt = p_attempt and r.replayed_at <= p_until
          and s.effect = 'wait' and s.finished_at = (
              select max(l.finished_at) from devart.task_steps l
              where l.task_id = p_task_id and l.attempt = s.attempt and l.effect = 'wait')
    ) or exists (
        select from devart.tool_calls w
        where w.task_id = p_task_id and w.attempt = p_attempt - 1
          and w.outcome in ('waiting', 'refused') and (w.digest = p_call.digest or exists (
              select from devart.tool_calls c
              where c.task_id = p_task_id and c.attempt = p_attempt and c.digest = w.digest
                and c.created_at <= p_until))
    ) or exists (
        select from devart.task_events e, lateral (
            select l.id, l.consumed_at, l.action from devart.approvals l
            where l.subject_id = p_task_id and l.created_at <= e.at order by l.id desc limit 1) a
        where e.task_id = p_task_id and e.attempt = p_attempt - 1
          and e.to_status = 'AWAITING_APPROVAL' and (
              a.consumed_at between e.at and p_until and a.action is not null or exists (
                  select from devart_private.replayed_approvals r
                  where r.approval_id = a.id and r.attempt = p_attempt
                    and r.replayed_at <= p_until))
    ) or exists (
        select from devart.model_calls r join devart.model_calls m using (task_id, request_digest)
        where r.task_id = p_task_id and r.attempt = p_attempt - 1 and r.outcome = 'refused'
          and m.attempt = p_attempt and m.created_at <= p_until)
$$;

-- Whether an attempt goes on where the one before it ended, from a session or checkpoint that no
-- model request shows. p_call is its next call, if any.
create or replace function devart_private.continues_attempt(
    p_task_id uuid, p_attempt int, p_until timestamptz, p_call devart.tool_calls
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    with own as (
        select c.digest, c.replay_of, c.created_at from devart.tool_calls c
        where c.task_id = p_task_id and c.attempt = p_attempt
    ), requests as (
        select m.created_at, m.replayed from devart.model_calls m
        where m.task_id = p_task_id and m.attempt = p_attempt
    )
    select p_call.server is not null and p_call.attempt_occurrence is null
        -- It begins with the tool calls of an earlier response.
        or p_call.asked_by is not null and not exists (select from requests)
        -- It began with the call at which the attempt before it waited.
        or exists (
            select from (select o.* from own o order by o.created_at limit 1) f
            join devart.tool_calls w on w.task_id = p_task_id and w.attempt = p_attempt - 1
                and w.digest = f.digest and w.outcome = 'waiting'
            where f.replay_of is null
              and not exists (select from requests r where r.created_at < f.created_at))
        -- It has come back to a wait without repeating anything.
        or exists (
            select from devart.task_events e
            where e.task_id = p_task_id and e.attempt = p_attempt - 1 and (e.to_status = 'WAITING'
                or e.to_status = 'AWAITING_APPROVAL' and p_call.asked_by is null)
        ) and devart_private.has_reached_wait(p_task_id, p_attempt, p_until, p_call)
        and not exists (select from requests r where r.replayed) and not exists (
            select from devart.tool_calls c
            where c.task_id = p_task_id and c.attempt < p_attempt
              and c.outcome in ('succeeded', 'failed', 'rejected')
              and (c.digest = p_call.digest or c.digest in (select o.digest from own o)))
$$;

-- The calls that an attempt had reached at p_until, and the runs that they replay. made_at is null
-- for a call that it did not make itself.
create or replace function devart_private.calls_of_attempt(
    p_task_id uuid, p_attempt int, p_until timestamptz, p_steps text[], p_call devart.tool_calls
)
returns table (id uuid, made_at timestamptz) language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
begin
    for v_attempt in reverse p_attempt..1 loop
        return query
        select unnest(array[c.id, c.replay_of]),
            case when c.attempt = p_attempt then c.created_at end
        from (
            select o.* from devart.tool_calls o
            where o.task_id = p_task_id and o.attempt = v_attempt and o.created_at <= p_until
            union all
            select s.* from devart_private.skipped_calls(
                p_task_id, v_attempt, p_until, case when v_attempt = p_attempt then p_steps end) s
        ) c;
        exit when not devart_private.continues_attempt(p_task_id, v_attempt, p_until, p_call);
    end loop;
end
$$;

-- The calls of p_task_id that p_call builds on at p_at:
-- - In its own task, those of its attempt, and those that it had reached when a user decided on it.
-- - In an ancestor, those of the attempts since the one that created its branch.
-- - In an earlier turn, those of the last attempt.
create or replace function devart_private.reached_calls(
    p_call devart.tool_calls, p_task_id uuid, p_at timestamptz, p_steps text[]
)
returns table (id uuid, made_at timestamptz) language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_created_at timestamptz;
    v_first int;
    v_last int;
begin
    if p_task_id = p_call.task_id then
        return query
        select r.*
        from devart_private.calls_of_attempt(p_task_id, p_call.attempt, p_at, p_steps, p_call) r
        union all
        select r.id, null
        from devart.tool_calls w join devart.approvals a on a.id = w.approval_id,
            devart_private.calls_of_attempt(p_task_id, w.attempt, w.created_at, null, w) r
        where w.task_id = p_task_id and w.digest = p_call.digest and w.outcome = 'waiting'
          and w.occurrence = p_call.occurrence and w.attempt < p_call.attempt
          and a.decision is not null and a.voided_at is null;
        return;
    end if;
    select t.created_at into v_created_at
    from devart_private.line_of_work(null, p_call.task_id) l
    join devart.tasks t on t.id = any (l.task_ids) and t.parent_task_id = p_task_id;
    select max(e.attempt) filter (where e.at <= v_created_at),
        coalesce(max(e.attempt), (select t.attempt from devart.tasks t where t.id = p_task_id))
    into v_first, v_last from devart.task_events e where e.task_id = p_task_id and e.at <= p_at;
    v_first := coalesce(v_first, v_last);
    return query
    select r.id, case when a = v_first then r.made_at end
    from generate_series(v_first, v_last) a,
        devart_private.calls_of_attempt(p_task_id, a, p_at, null, null) r;
end
$$;
