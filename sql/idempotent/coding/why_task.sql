-- devart.why: explains what a task is waiting for, since and until when, and what can advance it.

create or replace function devart_private.why_assigned(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'since', coalesce((s ->> 'since')::timestamptz, p_task.ready_at),
        'movers', case when c.turns is not null then devart_private.movers('task', c.turns)
            when v.summary ->> 'mover' = 'user' or s is null then '[{"kind": "people"}]'
            else '[{"kind": "time"}]' end,
        'why', case when s is not null then concat_ws(' ',
                format('%s: %s.',
                    devart_private.name_of_pull(devart_private.issue_of_assignment(p_task.id)),
                    replace(s ->> 'state', '_', ' ')),
                rtrim(s ->> 'reason', '.') || '.', 'It waits for ' || (s ->> 'waits_for') || '.')
            when c.turns is not null then 'Waiting for its turn to finish.'
            else format('Waiting for a merge of its pull request, or for a message: '
                'devart assign --continue %s MESSAGE', p_task.id) end)
    from (
        select jsonb_agg(jsonb_build_object('id', t.id, 'name', t.title, 'status', t.status))
        from (select o.id, o.title, o.status from devart.tasks o
              where o.parent_task_id = p_task.id
                and o.status <> all (devart_private.finished_statuses())
              order by o.id limit 10) t) c (turns)
    cross join devart_private.views_of_assignments(array[p_task.id]) v
    left join coalesce(v.summary -> 'waiting') s
        on v.summary ->> 'state' in ('in_review', 'failed') and s ->> 'state' <> 'in_review'
$$;

-- Explains why a task is not done, to any caller who can see it. The result has these fields:
-- - why: a sentence. Also status, since and until.
-- - movers: what can advance the task. Each has a kind (agent, task, event, time, money or people),
--   and at most ten agents or tasks are listed.
-- - stops: the stops and pauses that apply to it.
-- - trust: whether it may contain untrusted input.
-- - approval_id: if an approval is pending.
-- - starved_since: if no online agent can claim it.
-- - concurrency: for an unfinished task with a concurrency key.
-- Errors: P0002 no such task, 42501.
create or replace function devart.why(task_id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
    v_stops jsonb;
    v_why jsonb;
begin
    v_task := devart_private.visible_task(why.task_id);
    v_why := case v_task.status
        when 'TODO' then devart_private.why_todo(v_task)
        when 'BLOCKED' then devart_private.why_blocked(v_task)
        when 'SCHEDULED' then devart_private.why_scheduled(v_task)
        when 'AWAITING_APPROVAL' then devart_private.why_awaiting_approval(v_task)
        when 'IN_PROGRESS' then devart_private.why_in_progress(v_task)
        when 'WAITING'
            then case v_task.kind when 'assignment' then devart_private.why_assigned(v_task)
                else devart_private.why_waiting(v_task) end
        else devart_private.why_ended(v_task) end;
    if v_task.kind = 'assignment' and v_task.status = 'BLOCKED' then
        v_why := v_why || jsonb_build_object(
            'why', concat_ws(' ', v_why ->> 'why', devart_private.why_held_back(v_task)));
    end if;
    if v_task.conversation is not null then
        v_why := v_why || coalesce(
            devart_private.why_later_turn(v_task), devart_private.why_kept_slot(v_task), '{}');
    elsif v_task.concurrency_key is not null
       and v_task.status <> all (devart_private.finished_statuses()) then
        v_why := v_why || devart_private.why_concurrency(v_task)
            || coalesce(devart_private.why_kept_slot(v_task), '{}');
    end if;
    if v_task.status = any (devart_private.finished_statuses()) then
        v_why := v_why || jsonb_build_object(
            'why', concat_ws(' ', v_why ->> 'why', devart_private.explain_verdict(v_task.id)));
    end if;
    v_why := v_why || jsonb_build_object(
        'why', concat_ws(' ', v_why ->> 'why', devart_private.why_declined(v_task),
            devart_private.why_outage(v_task)));
    v_stops := case when v_task.status = any (devart_private.finished_statuses()) then '[]'
                    else devart_private.stops_of_task(v_task) end;
    if v_stops <> '[]' then
        v_why := v_why || jsonb_build_object(
            'movers', '[{"kind": "people"}]'::jsonb || (v_why -> 'movers'),
            'why', format('%s %s', devart_private.stops_in_words(v_stops), v_why ->> 'why'));
    end if;
    if v_task.status in ('TODO', 'IN_PROGRESS') then
        v_why := v_why || coalesce((
            select jsonb_build_object('approval_id', a.id, 'why', concat(
                v_why ->> 'why', ' ', coalesce(
                    'A call of ' || (a.detail ->> 'tool') || ' is waiting for approval.',
                    'It waits for a user to say whether it does the same work as its record.')))
            from devart.approvals a
            where a.subject_id = v_task.id and a.status = 'PENDING' and a.detail ? 'waits_until'
        ), '{}');
    end if;
    if v_task.attempt > 1 or v_task.replay_of is not null then
        v_why := v_why || jsonb_build_object(
            'replay_misses', devart_private.replay_misses(v_task.id),
            'replay_changes', devart_private.replay_changes(v_task.id));
    end if;
    v_why := v_why || jsonb_build_object(
        'denials', devart_private.denials_of_task(v_task),
        'file_warnings', devart_private.file_warnings(v_task.id),
        'unrecorded_tools', devart_private.unrecorded_tools(v_task.id));
    return jsonb_build_object(
            'task_id', v_task.id, 'status', v_task.status, 'trust', v_task.trust, 'stops', v_stops)
        || jsonb_strip_nulls(v_why);
end
$$;
