-- Asking a user about a tool call: waiting in place, suspending the task, or failing a task whose
-- approvals make no progress.

-- Counts the consecutive decisions about calls that the next attempt did not make again. A call of
-- the same response that has not arrived yet does not count. Without model calls that cannot be
-- determined, so such calls count only if the client can wait in place, which lets them arrive.
create or replace function devart_private.unused_approvals(
    p_call devart.tool_calls, p_can_wait boolean
)
returns int language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        with decided as (
            select w.created_at, w.asked_by, w.tool, w.attempt,
                a.detail ->> 'reason' = 'by_code' as is_by_code,
                a.consumed_at is not null or exists (
                    select from devart.tool_calls c
                    where c.task_id = w.task_id and c.digest = w.digest
                      and c.occurrence = w.occurrence and c.created_at > w.created_at
                ) or (w.digest, w.occurrence) = (p_call.digest, p_call.occurrence) as is_used
            from devart.tool_calls w join devart.approvals a on a.id = w.approval_id
            where w.task_id = p_call.task_id and w.outcome = 'waiting' and a.subject = 'command'
              and a.decision is not null
              and a.created_at > (select devart_private.other_work_since(p_call.task_id))
              and case when a.detail ? 'repeats' and a.decision in ('approve', 'reject')
                  -- Such a decision can also apply to another call, or follow a transient failure.
                  then (a.decision = 'reject' or a.detail ->> 'reason' = 'by_code')
                      and coalesce(a.detail ->> 'reason', '') not in ('failed', 'restarted')
                      and not exists (
                          select from devart.tool_calls c
                          where c.task_id = w.task_id and c.approval_id = a.id and c.id <> w.id)
                  else true end
              and devart_private.has_not_finished_since(w.task_id, a.created_at)
        ), unused as (
            select d.* from decided d
            where d.attempt < p_call.attempt
              and d.created_at > all (select u.created_at from decided u where u.is_used)
        ), calls as (
            select coalesce(c.replay_of, c.id) as id, c.replayed, c.turn, c.created_at
            from devart.model_calls c
            where c.task_id = p_call.task_id and c.attempt = p_call.attempt
              and c.outcome in ('running', 'succeeded') and c.route <> 'embeddings'
        )
        select count(*) from unused u
        where case when u.is_by_code then u.tool = p_call.tool
            when exists (select from calls c where c.id = u.asked_by)
            then u.tool = p_call.tool and (select devart_private.calls_to_come(p_call)) < (
                select count(*) from unused o
                where o.tool = u.tool and o.asked_by in (select c.id from calls c))
            else exists (select from calls c where not c.replayed)
                or p_can_wait and u.asked_by is null and u.tool = p_call.tool end);
end
$$;

-- Whether this call has new arguments or files, and at least two earlier attempts were suspended
-- inside calls of the same tool that were never resumed.
create or replace function devart_private.has_unused_waits(
    p_call devart.tool_calls, p_has_other_files boolean
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_call.attempt > 2 and not exists (
        select from devart.tool_calls c
        where c.task_id = p_call.task_id and c.digest = p_call.digest and not p_has_other_files
    ) and 1 < (
        select count(distinct w.attempt) from devart.tool_calls w
        where w.task_id = p_call.task_id and w.tool = p_call.tool and w.yielded
          and w.outcome = 'running' and w.attempt < p_call.attempt
          and devart_private.has_not_finished_since(w.task_id, w.created_at)
          and not exists (
              select from devart.tool_calls c
              where c.task_id = w.task_id and c.digest = w.digest and c.attempt > w.attempt
                and (c.occurrence = w.occurrence or not p_has_other_files)));
end
$$;

-- Refuses a call, and fails its task permanently.
create or replace function devart_private.fail_at_call(
    p_call devart.tool_calls, p_lease_token uuid, p_error text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart.report_task_failure(p_call.task_id, p_lease_token, p_error, false);
    -- Every SDK ends its attempt at the verdict waiting.
    return devart_private.record_tool_call(
        p_call, case when p_call.server is null then 'waiting' else 'refused' end, 'refused',
        p_error);
end
$$;

create or replace function devart_private.fail_without_progress(
    p_call devart.tool_calls, p_lease_token uuid, p_unused text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_files constant text := (
        select 'Write files that vary inside a tool or a step, or exclude them. '
            '`devart why` names them.'
        from devart.tool_calls c join devart_private.call_files f on f.call_id = c.id
        where c.task_id = p_call.task_id and c.digest = p_call.digest and f.instead_of is not null
        limit 1);
    v_error text := format(
        'Two %s went unused, because each attempt calls %s with other %s. %s', p_unused,
        devart_private.tool_name(p_call),
        case when v_files is null then 'arguments' else 'files' end,
        coalesce(v_files, devart_private.replay_misses(p_call.task_id) #>> '{-1,explanation}',
            'Generate values that vary inside the tool, and start every attempt with the same '
            'conversation.'));
begin
    return devart_private.fail_at_call(p_call, p_lease_token, v_error);
end
$$;

-- Whether a step of the agent's code is running that may enclose the call. Only a function tool
-- says which steps enclose it.
create or replace function devart_private.is_inside_step(p_call devart.tool_calls)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart_private.plain_steps(p_call.task_id) s
        where s.status = 'RUNNING' and case when p_call.server is null
            then s.key = any (p_call.nested_in)
            else s.attempt = p_call.attempt and s.hold_id is null end)
$$;

-- Whether a conversation that seems to have started over may be the next item of a loop, since
-- nothing has failed. The replay of such a loop may not tell its items apart.
create or replace function devart_private.may_be_next_item(
    p_call devart.tool_calls, p_decision jsonb
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_decision @> '{"reason": "restarted"}' and not exists (
        select from devart.model_calls m
        where m.task_id = p_call.task_id and m.attempt = p_call.attempt
          and m.outcome not in ('running', 'succeeded')
    ) and not exists (
        select from devart.tool_calls c
        where c.task_id = p_call.task_id and c.attempt = p_call.attempt
          and c.outcome in ('failed', 'unknown'))
$$;

-- Builds the approval request for a call. It lists the earlier calls of the same tool in this task,
-- and in turns of its conversation that did not finish or were replaced.
create or replace function devart_private.described_tool_request(
    p_call devart.tool_calls, p_decision jsonb, p_context jsonb
)
returns devart.approvals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_kind constant text := p_decision ->> 'kind';
    v_request devart.approvals := devart_private.tool_approval_request(p_call, v_kind);
    v_runs uuid[] := array(
        select devart_private.runs_of_earlier_turns(p_call) where v_kind = 'confirmation' order by 1
    ) || array(
        select c.id from devart.tool_calls c
        where c.task_id = p_call.task_id and c.tool = p_call.tool and c.replay_of is null
          and c.server is not distinct from p_call.server
          and c.outcome in ('running', 'succeeded', 'failed', 'unknown')
        order by c.created_at);
    v_run devart.tool_calls := (
        select c from devart.tool_calls c
        where c.id = coalesce((p_decision ->> 'closest')::uuid, v_runs[cardinality(v_runs)]));
    v_times text := case cardinality(v_runs)
        when 1 then 'once' else cardinality(v_runs) || ' times' end;
begin
    if v_run.id is null then
        return v_request;
    elsif v_kind = 'repetition' then
        v_request.detail := v_request.detail || (p_decision - '{verdict,kind}'::text[])
            || jsonb_strip_nulls(jsonb_build_object(
                'fields', nullif(
                    (devart_private.differing_fields(v_run, p_call.task_id, p_context))[:50], '{}'),
                'has_other_message', nullif(
                    devart_private.follow_other_messages(v_run.asked_by, p_call.asked_by), false)))
            || case when devart_private.shows_prompts(p_call.task_id)
                then devart_private.differing_messages(v_run.asked_by, p_call.asked_by)
                else '{}' end;
    end if;
    v_request.detail := v_request.detail
        || jsonb_build_object('earlier_calls', v_runs[cardinality(v_runs) - 19:]);
    v_request.summary := case
        when v_kind = 'repetition' then devart_private.repetition_in_words(v_request.detail, v_run)
        when v_kind = 'policies' then left(format(
            '%s The tool was already called %s in this task.', v_request.summary, v_times), 500)
        when v_kind <> 'confirmation'
        then format('%s, which was already called %s in this task', v_request.summary, v_times)
        when v_run.task_id = p_call.task_id then v_request.summary || ' again'
        else format('%s again. An earlier message already led to a call with %s',
            v_request.summary, left(v_run.arguments, 250)) end;
    return v_request;
end
$$;

-- Writes the decision ask. p_options has wait, context and question, as for begin_tool_call. The
-- verdict is pending (the lease continues), waiting (the task is suspended), or busy while other
-- steps of the attempt run, whose results would be lost.
create or replace function devart_private.ask_about_tool_call(
    p_call devart.tool_calls, p_decision jsonb, p_options jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_kind constant text := p_decision ->> 'kind';
    v_wait constant int := p_options ->> 'wait';
    v_task devart.tasks := (select t from devart.tasks t where t.id = p_call.task_id);
    v_lease_token uuid := devart_private.unseal_lease_token(v_task.lease_token);
    v_key text := devart_private.tool_step_key(p_call);
    v_is_busy boolean := devart_private.running_step(p_call.task_id) is not null;
    v_request devart.approvals;
    v_joined jsonb := devart_private.join_pending_request(v_task, v_key, v_wait is not null);
    v_unused int := 0;
    v_is_inside_step boolean := false;
    v_seconds int;
    v_until timestamptz;
    v_expires_in interval :=
        make_interval(secs => devart_private.setting_number('approval_expiry_seconds')::float8);
begin
    if v_joined is not null then
        return v_joined;
    end if;
    if v_kind <> 'second_run' then
        v_unused := devart_private.unused_approvals(p_call, v_wait is not null);
        v_is_inside_step := v_wait is not null
            and v_kind in ('repetition', 'policies')
            and devart_private.is_inside_step(p_call);
        v_seconds := case
            -- A task cannot be suspended inside a step, and its program cannot foresee the guard
            -- or a policy.
            when v_unused < 2 and v_is_inside_step then greatest(v_wait, 3600)
            when v_unused < 2 and v_wait is not null
                and devart_private.may_be_next_item(p_call, p_decision) then greatest(v_wait, 3600)
            when v_unused = 0 then v_wait
            when v_unused = 1 and v_wait is not null then greatest(v_wait, 3600) end;
        -- A fifth of the attempt's timeout is left for its work.
        select w.until into v_until from least(
            clock_timestamp() + make_interval(secs => v_seconds),
            v_task.claimed_at + make_interval(secs => v_task.timeout_seconds * 0.8)) as w (until)
        where v_seconds > 0 and w.until > clock_timestamp();
    end if;
    if v_until is null and v_is_busy then
        return '{"verdict": "busy"}';
    elsif v_unused > 1 then
        return devart_private.fail_without_progress(p_call, v_lease_token, 'approvals');
    end if;
    p_call.id := devart.uuid_v7();
    p_call.effect := 'once';
    v_request := devart_private.word_confirmation(devart_private.described_tool_request(
        p_call, p_decision, p_options -> 'context'), p_options ->> 'question');
    v_request := devart_private.after_change(v_request);
    v_request := devart_private.warn_of_files(v_request, p_call, p_options);
    if p_call.policies is not null and v_is_inside_step then
        v_expires_in := least(v_expires_in, v_until - now());
    end if;
    if v_kind = 'second_run' then
        p_call.approval_id := devart_private.ask_about_step(p_call.task_id, v_lease_token, v_key);
        update devart.approvals a
        set detail = a.detail || v_request.detail, summary = format(
            case when a.detail ? 'restored' then devart_private.with_restore_warning('Call %s?')
                else 'The outcome of a call of %s is unknown. Run it again?' end,
            v_request.detail ->> 'tool')
        where a.id = p_call.approval_id;
    else
        if v_until is not null then
            v_request.detail := v_request.detail
                || jsonb_build_object('waits_until', v_until, 'attempt', p_call.attempt);
        end if;
        p_call.approval_id :=
            (devart_private.ask_for_action(v_request, v_lease_token, v_expires_in)).id;
    end if;
    perform devart_private.name_account(p_call.approval_id, p_call.connection_id);
    return devart_private.record_tool_call(
        p_call, case when v_until is null then 'waiting' else 'pending' end, 'waiting');
end
$$;
