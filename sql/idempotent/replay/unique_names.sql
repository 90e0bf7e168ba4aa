-- A recorded result goes only to work that is unique in its task. An SDK names each step within its
-- enclosing step or tool call, as in "pay in item 7", and refuses a name that is repeated there.
-- Calls are checked here, since only the record tells a model's calls from those of code.

create or replace function devart_private.has_unique_names(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart_private.replay_attempts a
        where a.task_id = any (p_task_id || devart_private.related_tasks(p_task_id))
          and a.has_unique_names);
end
$$;

-- Notes the repetition that ends an attempt, so that the next one asks a user.
create or replace function devart_private.note_repetition(
    p_task_id uuid, p_attempt int, p_repeated text
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart_private.replay_attempts a set repeated = coalesce(a.repeated, p_repeated)
    where a.task_id = p_task_id and a.attempt = p_attempt
$$;

-- Tells an attempt how to name its steps, before its first step or tool call:
--   unique    by their enclosing step or tool call
--   numbered  by their order, since an SDK without unique names began the task or its original
--   waiting   the lease has ended: a user must see what ran before an earlier repetition
-- With repeated, the attempt reports that it fails because of a step with this repeated name.
-- Errors: those of begin_step.
create or replace function devart.use_unique_names(
    task_id uuid, lease_token uuid, repeated text default null
)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_variable
declare
    v_attempt constant int := devart_private.lock_lease(task_id, lease_token);
    v_task_ids constant uuid[] := task_id || devart_private.related_tasks(task_id);
    v_changed jsonb;
begin
    perform devart_private.check_length('repeated', repeated, 200);
    if not devart_private.has_unique_names(task_id) and (exists (
        select from devart.task_steps s
        where s.task_id = any (v_task_ids) and s.effect <> 'wait' and not s.key ^@ 'tool:'
          and (s.task_id, s.attempt) <> (task_id, v_attempt)
    ) or exists (
        select from devart.tool_calls c
        where c.task_id = any (v_task_ids) and c.server is null and c.effect = 'once'
    )) then
        return 'numbered';
    end if;
    insert into devart_private.replay_attempts as a (task_id, attempt, has_unique_names)
    values (task_id, v_attempt, true)
    on conflict on constraint replay_attempts_pkey do update set has_unique_names = true;
    if repeated is not null then
        perform devart_private.note_repetition(
            task_id, v_attempt, format('the step "%s"', repeated));
        return 'unique';
    end if;
    select jsonb_agg(d.change) into v_changed
    from devart_private.replay_attempts a, jsonb_build_object('kind', 'repeated',
        'key', format('repeated:%s:%s', a.task_id, a.attempt), 'what', a.repeated) d (change)
    where a.task_id = any (v_task_ids) and a.repeated is not null
      and (a.task_id, a.attempt) <> (task_id, v_attempt) and not exists (
          select from devart.approvals q
          where q.subject_id = task_id and q.decision in ('approve', 'reject')
            and q.detail -> 'changed' @> jsonb_build_array(d.change));
    if v_changed is null then
        return 'unique';
    elsif devart_private.ask_about_changes(task_id, v_changed, false) ->> 'verdict' = 'busy' then
        raise exception 'The task must wait for a user, but another call is running.'
            using errcode = '55000';
    end if;
    return 'waiting';
end
$$;

-- Whether code repeats a `once` call of this attempt within the same step or tool call.
create or replace function devart_private.is_repeated_in_scope(
    p_call devart.tool_calls, p_context jsonb
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.repeats_a_twin(jsonb_build_object(
        'has_unique_names', exists (
            select from devart_private.replay_attempts a
            where a.task_id = p_call.task_id and a.attempt = p_call.attempt and a.has_unique_names),
        'is_nested', exists (select from unnest(p_call.nested_in) n where n ^@ 'tool:'),
        'context', p_context,
        'times_requested', devart_private.times_requested(p_call),
        'calls_requested', coalesce((
            select jsonb_array_length(m.turn -> 'calls') from devart.model_calls m
            where m.id = p_call.asked_by), 0)
    ), to_jsonb(array(
        select jsonb_build_object('outcome', c.outcome, 'context', x.fields,
            'replays_change', o.changed_fields is not null)
        from devart.tool_calls c
        left join devart_private.tool_contexts x on x.call_id = c.id
        left join devart_private.tool_contexts o on o.call_id = c.replay_of
        where c.task_id = p_call.task_id and c.digest = p_call.digest and c.attempt = p_call.attempt
          and c.attempt_occurrence <> p_call.attempt_occurrence
          and c.nested_in is not distinct from p_call.nested_in
          and c.asked_by is not distinct from p_call.asked_by)));
end
$$;

-- Whether a `once` function was recorded inside other steps. Their names may be all that tells two
-- items apart.
create or replace function devart_private.is_in_other_step(
    p_recorded devart.tool_calls, p_call devart.tool_calls
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_call.server is not null or p_call.effect <> 'once'
       or p_recorded.nested_in is not distinct from p_call.nested_in then
        return false;
    end if;
    return array(select n from unnest(p_recorded.nested_in) n where not n ^@ 'tool:')
            <> array(select n from unnest(p_call.nested_in) n where not n ^@ 'tool:')
        and devart_private.has_unique_names(p_call.task_id);
end
$$;

-- Before a `once` step begins for the first time, looks for its record under another key. If it ran
-- inside a tool call that this attempt has not made, as when a model rewords the call, it counts as
-- failed, so that a user decides. Errors: 55000 this attempt's SDK cannot find its key.
create or replace function devart_private.doubt_moved_step(p_task_id uuid, p_key text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_attempt constant int := (select t.attempt from devart.tasks t where t.id = p_task_id);
    v_task_ids constant uuid[] := p_task_id || devart_private.related_tasks(p_task_id);
    v_name constant text := substring(p_key from '^(.* in call )[0-9a-f]{16}[.][0-9]+$');
begin
    if v_attempt = 1 and cardinality(v_task_ids) = 1 or exists (
        select from devart.task_steps s where s.task_id = any (v_task_ids) and s.key = p_key
    ) or not devart_private.has_unique_names(p_task_id) then
        return;
    elsif not exists (
        select from devart_private.replay_attempts a
        where a.task_id = p_task_id and a.attempt = v_attempt and a.has_unique_names
    ) then
        perform devart_private.refuse_argument('key', format(
            'A newer SDK has recorded this step as "%s". Retry the task with that SDK.', s.key),
            '55000')
        from devart.task_steps s
        where s.task_id = any (v_task_ids) and s.effect = 'once'
          and s.key ^@ (regexp_replace(p_key, '#[0-9]+$', '') || ' in ');
    elsif v_name is not null then
        insert into devart.task_steps (task_id, key, effect, status, attempt, error, finished_at)
        select p_task_id, p_key, s.effect, 'FAILED', 0, format(
            'It may have run as "%s", in a call of %s with other arguments.', s.key, c.tool), now()
        from devart.tool_calls c join devart.task_steps s on s.task_id = c.task_id
            and s.key = format(
                '%s%s.%s', v_name, left(replace(c.digest::text, '-', ''), 16), c.occurrence)
        where c.task_id = any (v_task_ids) and c.effect <> 'once' and s.effect = 'once'
          and s.tries > 0 and not exists (
              select from devart.model_calls m
              where m.task_id = p_task_id and m.attempt = v_attempt and m.replay_of = c.asked_by)
          and c.digest not in (
              select r.digest from devart.tool_calls r
              where r.task_id = p_task_id and r.attempt = v_attempt and r.digest is not null
              union all
              select k.digest
              from devart_private.skipped_calls(p_task_id, v_attempt, clock_timestamp(), '{}') k
              where k.digest is not null)
        limit 1;
    end if;
end
$$;
