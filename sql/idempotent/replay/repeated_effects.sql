-- The guard against repeated effects: a `once` call that may repeat an earlier one needs a user's
-- approval. In this folder, a "run" is one execution of a tool.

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
                c.asked_by, c.nested_in, c.approval_id, c.created_at, c.had_no_effect
            from devart.tool_calls c
            where c.task_id = p_call.task_id and c.tool = p_call.tool
              and c.server is not distinct from p_call.server
              and c.outcome not in ('waiting', 'refused')
        ), seen as (
            select c.* from calls c
            where c.attempt = p_call.attempt or c.outcome in ('succeeded', 'failed') and (
                p_options @> '{"resumed": true}'
                or (c.nested_in is not null or p_call.server is not null) and c.id in (
                    select devart_private.calls_inside_replays(p_call, array(
                        select jsonb_array_elements_text(p_options -> 'replayed_steps'))))
                or c.asked_by = any ((
                    select devart_private.resumed_responses(p_call.task_id, p_call.attempt)
                )::uuid[]))
        )
        select r.id from (
            select distinct on (c.digest, c.occurrence) c.* from calls c
            where c.replay_of is null and c.outcome <> 'rejected'
            order by c.digest, c.occurrence, c.created_at desc) r
        where r.effect = 'once' and r.had_no_effect is not true
          and (r.approval_id is not null or not p_options @> '{"replay": false}')
          and (r.digest, r.occurrence) not in (select s.digest, s.occurrence from seen s)
          and r.id not in (select coalesce(s.replay_of, s.id) from seen s)
          -- A call for which a user chose the run's result has a copy, which is replayed instead.
          and r.id not in (
              select c.replay_of from calls c join seen s on s.replay_of = c.id
              where c.replay_of is not null));
end
$$;

-- Whether a deploy may have made the task ask the customer again about a run that no model
-- requested. If one attempt has made both calls, they are distinct, in whichever order they arrive.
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

-- Returns the runs that this call may repeat, oldest first. A run qualifies if the model or the
-- customer has been asked again since, if the response that requested it leads to other arguments
-- this time, or if an identical call has other files or is other work.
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
            select c.id, c.attempt, c.created_at, c.digest = p_call.digest
                    and (c.created_at < (select devart_private.other_work_since(p_call.task_id))
                        or devart_private.found_other_files(c, p_options -> 'files'))
                    as is_replaced,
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
        where r.is_replaced or r.attempt in (select d.attempt from diverged d)
           or r.is_for_customer
           or r.is_asked_again and v_to_come < (select count(*) from runs o where o.is_asked_again)
        order by r.created_at);
end
$$;

-- Whether the arguments that identify the tool's effect show that a call does not repeat a run.
create or replace function devart_private.is_other_effect(
    p_call devart.tool_calls, p_run devart.tool_calls, p_options jsonb
)
returns boolean language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.arguments_differ_at(
        p_run.arguments, p_call.arguments, p_options -> 'identified_by') is true;
end
$$;

-- A call's arguments with the period in which they were computed, for arguments_are_variant.
create or replace function devart_private.timed_arguments(p_call devart.tool_calls)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object('arguments', p_call.arguments, 'period', jsonb_build_object(
        'began', extract(epoch from coalesce(min(c.created_at), now()))::bigint,
        'sent', extract(epoch from coalesce(p_call.created_at, now()))::bigint))::text
    from devart.tool_calls c where c.task_id = p_call.task_id and c.attempt = p_call.attempt
$$;

-- Whether code may have passed on a third wording of a model's text: each of the two later calls
-- follows a new response, and the last is as similar to the run as the one that a user was shown.
create or replace function devart_private.is_reworded_again(
    p_run devart.tool_calls, p_shown devart.tool_calls, p_call devart.tool_calls
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select bool_and(exists (
            select r.id from devart_private.responses_of(p_call, a.later) r
            except
            select r.id from devart_private.responses_of(p_call, a.earlier) r))
        and devart_private.shared_arguments(p_run.arguments, p_call.arguments)
            >= greatest(devart_private.shared_arguments(p_run.arguments, p_shown.arguments), 1)
    from (values (p_run.attempt, p_shown.attempt), (p_shown.attempt, p_call.attempt))
        a (earlier, later)
$$;

-- The decisions that users have made about a run, for suspects_of_call.
create or replace function devart_private.decisions_about_run(
    p_call devart.tool_calls, p_run devart.tool_calls, p_options jsonb
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_agg(jsonb_build_object(
        'approval_id', a.id, 'is_approved', a.decision = 'approve',
        'is_consumed', a.consumed_at is not null,
        'is_about_call', (shown.digest, shown.occurrence) = (p_call.digest, p_call.occurrence),
        'is_about_run', coalesce(a.detail ->> 'closest' = p_run.id::text, true),
        'is_about_variant', ((devart_private.arguments_are_variant(
                    p_run.arguments, devart_private.timed_arguments(shown),
                    (select devart_private.timed_arguments(p_call)), a.decision = 'approve')
                or a.decision = 'reject' and devart_private.is_reworded_again(p_run, shown, p_call))
            and not devart_private.is_other_effect(p_call, shown, p_options)
            and (a.decision = 'reject' or devart_private.still_counts(a))
            and devart_private.differing_fields(shown, p_call.task_id, p_options -> 'context')
                = '{}'
            and not devart_private.found_other_files(shown, p_options -> 'files')
            and (a.detail ? 'has_other_message'
                 or not devart_private.follow_other_messages(shown.asked_by, p_call.asked_by))
            ) is true,
        'shown', jsonb_build_object(
            'similarity', coalesce(a.detail -> 'similarity', '0'),
            'has_reason', a.detail ? 'reason',
            'has_other_context', a.detail ? 'fields',
            'has_other_message', a.detail ? 'has_other_message'),
        'has_other_context',
            devart_private.differing_fields(o.call, p_call.task_id, p_options -> 'context') <> '{}'
            or a.decision = 'reject'
               and devart_private.found_other_files(shown, p_options -> 'files'),
        'has_other_message',
            devart_private.follow_other_messages((o.call).asked_by, p_call.asked_by),
        'was_replayed', exists (
            select from devart.tool_calls c
            where c.task_id = p_call.task_id and c.replay_of = p_run.id
              and c.created_at > a.decided_at)) order by a.id desc)
    from devart.approvals a
    join devart.tool_calls shown on shown.id = (a.detail ->> 'tool_call_id')::uuid,
        lateral (select case a.decision when 'approve' then p_run else shown end) o (call)
    where a.subject_id = p_call.task_id and (a.detail -> 'repeats' ? p_run.id::text
          -- A less similar run, which was replayed at the time, would not have changed the answer.
          or a.decision = 'approve' and a.detail ->> 'reason' = 'by_code'
             and a.consumed_at is null and (a.detail -> 'similarity')::int
                 > devart_private.shared_arguments(p_run.arguments, shown.arguments))
      and a.decision in ('approve', 'reject') and a.voided_at is null
      -- An earlier result says nothing about other work.
      and (a.decision = 'approve' or a.decided_at > devart_private.other_work_since(p_call.task_id))
$$;

-- Records the call as succeeded with its own copy of the result, so that a failed run stays failed
-- and a run of another task can be deleted.
create or replace function devart_private.succeed_in_place_of(
    p_call devart.tool_calls, p_run devart.tool_calls
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    p_call.replay_of := p_run.id;
    if p_run.outcome = 'succeeded' and (p_run.server is null) = (p_call.server is null) then
        p_call.result := coalesce(p_run.result, 'null');
        p_call.extra := p_run.extra;
        perform devart_private.mark_external(array[p_call.task_id], t.repository)
        from devart.tasks t
        where t.id = p_run.task_id and t.id <> p_call.task_id and t.trust = 'external';
    else
        p_call.result := devart_private.confirmed_result(p_call, case
            when p_call.asked_by is not null
            then '"A user confirmed that this call succeeded."'::jsonb end);
    end if;
    perform devart_private.write_tool_step(p_call, 'DONE');
    perform devart_private.inherit_changes(p_run.task_id, devart_private.tool_step_key(p_run),
        p_call.task_id, devart_private.tool_step_key(p_call));
    return devart_private.record_tool_call(p_call, 'replay', 'succeeded')
        || jsonb_build_object('result', p_call.result, 'extra', p_call.extra);
end
$$;

-- The runs that a call may repeat, as pg_devart/core/src/replay/guard.rs takes them.
create or replace function devart_private.suspects_of_call(
    p_call devart.tool_calls, p_options jsonb
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select coalesce(jsonb_agg(jsonb_build_object(
            'id', c.id, 'reason', u.reason,
            'is_in_flight', c.outcome = 'running' and c.server is not null,
            'similarity',
                coalesce(devart_private.shared_arguments(c.arguments, p_call.arguments), 0),
            'decisions', devart_private.decisions_about_run(p_call, c, p_options)
        ) order by c.created_at), '[]')
        from devart_private.suspect_runs(p_call, p_options) u
        join devart.tool_calls c on c.id = u.id
        where not devart_private.is_other_effect(p_call, c, p_options));
end
$$;
