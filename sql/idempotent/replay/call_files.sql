-- The files that tool calls found in their workspaces. A result or an approval counts only for the
-- files that it was recorded with. p_files is the argument files of begin_tool_call.

-- Errors: 22023.
create or replace function devart_private.check_call_files(p_files jsonb)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_json(p_files, 'files', 1 << 20);
    if jsonb_typeof(p_files) <> 'object' or exists (
        select from jsonb_each(p_files) f
        where jsonb_typeof(f.value) is distinct from case f.key when 'digest' then 'string'
            when 'changed' then 'object' when 'patient' then 'boolean'
            when 'unrecorded' then 'array' end
    ) then
        perform devart_private.refuse_argument(
            'files', 'must be an object with any of digest, changed, patient and unrecorded');
    end if;
end
$$;

-- Whether a recorded call found other files. Its latest row counts, because files can change while
-- a call waits in place. A call from before the code had a workspace has no stored changes, so it
-- differs too.
create or replace function devart_private.found_other_files(
    p_recorded devart.tool_calls, p_files jsonb
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_files ->> 'digest' is null then
        return false;
    end if;
    return (
        select f.files -> 'digest' <> p_files -> 'digest'
        from devart.tool_calls c join devart_private.call_files f on f.call_id = c.id
        where c.task_id = p_recorded.task_id and c.digest = p_recorded.digest
          and c.occurrence = p_recorded.occurrence and f.files ? 'digest'
        order by c.created_at desc limit 1) is not false;
end
$$;

-- The id of the recorded call that a numbered call would be, were it not for its files.
create or replace function devart_private.call_with_other_files(
    p_call devart.tool_calls, p_files jsonb, p_steps text[]
)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_own devart.tool_calls;
begin
    select c.* into v_own from devart.tool_calls c
    where c.task_id = p_call.task_id and c.digest = p_call.digest
      and c.occurrence = p_call.occurrence
    order by c.created_at desc limit 1;
    if found then
        return case when v_own.outcome = 'waiting'
            and devart_private.found_other_files(v_own, p_files) then v_own.id end;
    end if;
    return (
        select c.id from devart_private.unclaimed_calls(p_call, p_steps) c
        where devart_private.found_other_files(c, p_files) and not exists (
            select from devart.tool_calls o
            join devart_private.call_files f on f.call_id = o.id
            join devart.tool_calls r on r.id = f.instead_of
            where o.task_id = c.task_id and o.digest = c.digest and r.occurrence = c.occurrence
              and o.occurrence <> c.occurrence)
        limit 1);
end
$$;

-- Withdraws the open request about a recorded call, and voids its unused approvals.
create or replace function devart_private.void_approvals_of_call(p_id uuid)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_call constant devart.tool_calls := (select c from devart.tool_calls c where c.id = p_id);
begin
    perform devart_private.withdraw_tool_request(
        v_call.task_id, devart_private.tool_step_key(v_call));
    update devart.approvals a set voided_at = now()
    where a.id in (
        select o.id from devart_private.open_approvals(v_call.task_id) o
        join devart.tool_calls c on c.approval_id = o.id and c.task_id = v_call.task_id
        where c.digest = v_call.digest and c.occurrence = v_call.occurrence);
end
$$;

-- Voids the approvals that were requested with the runner's workspace, if the call's attempt has
-- not restored it.
create or replace function devart_private.void_unrestored_approvals(p_call devart.tool_calls)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_attempt int;
begin
    select w.attempt into v_attempt from devart_private.workspaces w
    where w.task_id = p_call.task_id and w.name = 'runner' and w.attempt < p_call.attempt;
    if found then
        update devart.approvals a
        set voided_at = now(), detail = a.detail || '{"state_lost": true}'
        where a.id in (
            select o.id from devart_private.open_approvals(p_call.task_id) o
            join devart.tool_calls c on c.approval_id = o.id and c.task_id = p_call.task_id
            where c.attempt <= v_attempt);
    end if;
end
$$;

-- An error text if an attempt builds on a call that changed files, but has skipped it. p_call is
-- its next call, if any.
create or replace function devart_private.skipped_change(
    p_task_id uuid, p_attempt int, p_call devart.tool_calls
)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_unmade uuid[];
begin
    v_unmade := array(
        select c.id from devart.tool_calls c
        where c.task_id = p_task_id and c.attempt < p_attempt and c.nested_in is null
          and c.outcome in ('succeeded', 'failed') and (c.asked_by = p_call.asked_by) is not true
          and c.created_at < all (
              select o.created_at from devart.tool_calls o
              where o.task_id = p_task_id and o.digest = p_call.digest
                and o.asked_by is not distinct from p_call.asked_by)
          and not exists (
              select from devart.tool_calls o
              where o.task_id = p_task_id and o.attempt = p_attempt and o.digest = c.digest)
          and exists (
              select from devart_private.step_changes s
              where s.task_id = p_task_id and s.key = devart_private.tool_step_key(c)));
    if v_unmade = '{}' then
        return null;
    end if;
    return (
        select format('This attempt continues from a checkpoint, so its workspace lacks the '
            'changes of %s. Run the agent without a checkpointer.', c.tool)
        from devart_private.calls_of_attempt(p_task_id, p_attempt, 'infinity', null, p_call) r
        join devart.tool_calls c on c.id = r.id and c.id = any (v_unmade)
        where c.asked_by = any (
                (select devart_private.resumed_responses(p_task_id, p_attempt))::uuid[])
            -- Code that starts over may call the tool with other arguments.
            or not exists (
                select from devart.tool_calls o
                where o.task_id = p_task_id and o.attempt = p_attempt and o.tool = c.tool)
        limit 1);
end
$$;

-- The hashes that a call's attempt had reported by then, by path.
create or replace function devart_private.files_at(p_call devart.tool_calls)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_object_agg(e.key, e.value order by c.created_at), '{}')
    from devart.tool_calls c join devart_private.call_files f on f.call_id = c.id,
        jsonb_each(f.files -> 'changed') e
    where c.task_id = p_call.task_id and c.attempt = p_call.attempt
      and c.created_at <= coalesce(p_call.created_at, 'infinity')
$$;

-- " (a, b and 3 more)", or null without paths.
create or replace function devart_private.paths_in_words(p_paths text[])
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select ' (' || string_agg(right(p, 80), ', ') || case when cardinality(p_paths) > 5
        then format(' and %s more)', cardinality(p_paths) - 5) else ')' end
    from unnest(p_paths[:5]) p
$$;

-- What users must know about the files of a call, or null.
create or replace function devart_private.files_warning(
    p_call devart.tool_calls, p_files jsonb, p_instead_of uuid, p_shows_paths boolean
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select nullif(concat_ws(' ', (
        select format('The files differ from those that an earlier call of %s found%s.', r.tool,
            devart_private.paths_in_words(array(
                select key from jsonb_each_text(devart_private.files_at(r)) o
                full join jsonb_each_text(
                    devart_private.files_at(p_call) || coalesce(p_files -> 'changed', '{}')
                ) n using (key)
                where p_shows_paths and coalesce(o.value, '') <> coalesce(n.value, '')
                order by key)))
        from devart.tool_calls r where r.id = p_instead_of
    ), case when p_files -> 'unrecorded' <> '[]' then format(
        'Earlier calls changed files in a sandbox that is not a workspace%s. After a wait or a '
        'retry, %s runs without those changes. Open the sandbox with workspace=True.',
        devart_private.paths_in_words(array(
            select jsonb_array_elements_text(p_files -> 'unrecorded') where p_shows_paths)),
        p_call.tool) end), '')
$$;

-- Adds the warning about a call's files to the summary and the detail of its request. Customers do
-- not see it.
create or replace function devart_private.warn_of_files(
    p_request devart.approvals, p_call devart.tool_calls, p_options jsonb
)
returns devart.approvals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_warning text := devart_private.files_warning(p_call, p_options -> 'files',
        (p_options ->> 'instead_of')::uuid, devart_private.shows_prompts(p_call.task_id));
begin
    if (select a.detail ? 'state_lost' from devart.approvals a
        where a.subject_id = p_request.subject_id and a.digest = p_request.digest
        order by a.id desc limit 1) then
        v_warning := 'It was approved before, but this attempt lacks the files of the one that '
            'asked.';
    end if;
    if v_warning is not null and not p_request.detail ? 'approver' then
        p_request.summary := left(format('%s. %s', rtrim(p_request.summary, '.'), v_warning), 500);
        p_request.detail['files_warning'] := to_jsonb(v_warning);
    end if;
    return p_request;
end
$$;

-- For devart.why: the first warning of each kind in each attempt, and at most the last five. Null
-- if there are none.
create or replace function devart_private.file_warnings(p_task_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_agg(jsonb_build_object(
        'attempt', (w.call).attempt, 'call_id', (w.call).id,
        'explanation', format('Attempt %s: %s', (w.call).attempt,
            devart_private.files_warning(w.call, w.files, w.instead_of, devart.reads_prompts()))
    ) order by (w.call).created_at)
    from (
        select distinct on (c.attempt, f.instead_of is null) c as call, f.files, f.instead_of
        from devart.tool_calls c join devart_private.call_files f on f.call_id = c.id
        where c.task_id = p_task_id and c.attempt > 0 and (f.instead_of is not null
            or f.files -> 'unrecorded' <> '[]' and c.replay_of is null
                and (c.attempt > 1 or c.outcome = 'waiting'))
        order by c.attempt desc, f.instead_of is null, c.created_at limit 5) w
$$;
