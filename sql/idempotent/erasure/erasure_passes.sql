-- The passes of an erasure, in order. In the SQL below, $1 is the erasure and r a row of `source`.
-- A pass with a source walks it by `key`, within the indexed condition `among`,
-- and {batch} stands for one batch. A pass without one repeats its statement until it returns true.
-- A preview runs the passes whose names begin with "find".

create or replace function devart_private.erasure_passes(p_erasure devart_private.erasures)
returns table (name text, applies boolean, source text, key text, among text, statement text)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_kind constant text := p_erasure.kind;
    v_project constant text := 'r.project_id = ($1).project_id';
    v_earlier constant text := v_project || ' and r.id < ($1).id';
    v_has_tags constant boolean := exists (
        select from devart_private.erased_tags t where t.erasure_id = p_erasure.id);
    v_has_messages constant boolean := exists (
        select from devart_private.erased_messages m where m.erasure_id = p_erasure.id);
    v_has_ids constant boolean := p_erasure.counts <> '{}';
    v_find_calls constant text := $sql$
        select devart_private.note_erased(($1).id, %1$L, array_agg(r.id)),
            devart_private.note_erased(($1).id, 'tasks', array_agg(distinct r.task_id))
        from {source} r
        where {batch} and (r.tags @> ($1).tag or r.user_id = ($1).subject_id)$sql$;
    v_connections constant text := v_project || case v_kind
        when 'customer' then $sql$ and r.customer = ($1).tag ->> 'devart:customer'$sql$
        else ' and r.user_id = ($1).subject_id' end;
    v_counts constant text :=
        v_project || $sql$ and r.customer = ($1).tag ->> 'devart:customer'$sql$;
    v_alias constant text := 'devart_private.aliased_tags(($1).id, r.tags)';
    v_erased constant text := 'devart_private.is_erased_call($1, %s, r.task_id, r.user_id, r.tags)';
    v_erased_charge constant text := format(v_erased, 'coalesce(r.hold_id, r.id)');
begin
    return query values
    ('find tasks of the customer', v_kind = 'customer', 'devart_private.customer_tasks', 'task_id',
     v_project || $sql$ and r.customer = ($1).tag ->> 'devart:customer'
        and r.task_id < ($1).id$sql$, $sql$
        select devart_private.note_erased(($1).id, 'tasks', array_agg(r.task_id))
        from {source} r where {batch}$sql$),
    ('find tasks of the user', v_kind = 'user', 'devart.tasks', 'id', 'r.id < ($1).id', $sql$
        select devart_private.note_erased(($1).id, 'tasks', array_agg(r.id)) from {source} r
        where {batch} and r.workflow_run_id is null and ($1).subject_id in (r.created_by, (
            select u.author from devart_private.coding_turns u where u.task_id = r.id))
          and $sql$ || v_project),
    -- A schedule's runs are the project's work, although they name the schedule's creator.
    ('find runs', v_kind in ('customer', 'user'), 'devart.workflow_runs', 'id', v_earlier, $sql$
        select devart_private.note_erased(($1).id, 'runs', array_agg(r.id)) from {source} r
        where {batch} and (r.customer = ($1).tag ->> 'devart:customer'
            or r.started_by = ($1).subject_id and r.schedule_id is null)$sql$),
    ('cancel', true, null, null, null, 'select devart_private.stop_erased_work(($1).id)'),
    ('find connections', v_kind in ('customer', 'user'), 'devart_private.tool_connections', 'id',
     v_connections, $sql$
        select devart_private.note_erased(($1).id, 'records', array_agg(r.id), 'erased')
        from {source} r where {batch}$sql$),
    ('connections', v_kind in ('customer', 'user'), 'devart_private.tool_connections', 'id',
     v_connections, 'delete from {source} r where {batch}'),
    ('find policy counts', v_kind = 'customer', 'devart_private.policy_counts', 'id', v_counts,
     $sql$
        select devart_private.note_erased(($1).id, 'records', array_agg(r.id), 'erased')
        from {source} r where {batch}$sql$),
    ('find deleted tasks', v_kind in ('customer', 'user'), 'devart.audit_log', 'id',
     $sql$r.table_name = 'tasks'$sql$, $sql$
        select devart_private.note_erased(($1).id, 'tasks', array_agg(r.row_id::uuid))
        from {source} r
        where {batch} and ($1).subject_id::text
            in (r.before ->> 'created_by', r.before ->> 'customer_scope_id') and $sql$
        || v_project),
    ('find model calls', v_kind in ('customer', 'user', 'tag'), 'devart.model_calls', 'id',
     v_earlier || case when v_kind = 'customer'
        then $sql$ and r.customer = ($1).tag ->> 'devart:customer'$sql$ else '' end,
     format(v_find_calls, 'model_calls') || ' and (r.erased_at is null or ($1).tag is not null)'),
    ('find tool calls', v_kind in ('customer', 'user', 'tag'), 'devart.tool_calls', 'id', v_earlier,
     format(v_find_calls, 'tool_calls')),
    ('find repetitions', v_kind = 'call' and not p_erasure.counts ? 'tasks', 'devart.model_calls',
     'id', v_earlier || ' and r.id > ($1).subject_id', $sql$
        select devart_private.note_erased(
            ($1).id, 'model_calls', devart_private.calls_repeating($1, array_agg(r.id)))
        from {source} r where {batch}$sql$),
    ('find copies', true, null, null, null, 'select devart_private.follow_erased(($1).id)'),

    ('expire tasks', v_kind = 'retention', 'devart.tasks', 'id', 'r.id < ($1).id', $sql$
        select devart_private.expire_tasks($1, array_agg(r.id)) from {source} r
        where {batch} and $sql$ || v_project),
    ('expire runs', v_kind = 'retention', 'devart.workflow_runs', 'id', v_earlier,
     'select devart_private.expire_runs($1, array_agg(r.id)) from {source} r where {batch}'),
    -- An open task needs its responses: without replay it would pay and act again.
    ('expire model calls', v_kind = 'retention', 'devart.model_calls', 'id',
     v_project || ' and r.id < (select devart_private.first_kept_call(($1).project_id))', $sql$
        select devart_private.note_erased(($1).id, 'model_calls', array_agg(r.id))
        from {source} r join devart_private.model_bodies b on b.call_id = r.id
        where {batch} and not exists (
            select from devart.tasks t
            where t.id = r.task_id and t.status <> all (devart_private.finished_statuses()))
        $sql$),
    ('expire tool calls', v_kind = 'retention', 'devart.tool_calls', 'id',
     v_project || ' and r.id < (select devart_private.first_kept_call(($1).project_id))',
     'delete from {source} r where {batch} and r.task_id is null'),

    ('erase', true, null, null, null, 'select devart_private.erase_work($1)'),
    ('budgets', v_kind in ('customer', 'user'), null, null, null,
     'select devart_private.erase_budget_records($1)'),
    ('policy counts', v_kind = 'customer', 'devart_private.policy_counts', 'id', v_counts,
     'delete from {source} r where {batch}'),
    ('await writers', v_has_messages, null, null, null,
     'select devart_private.await_message_writers()'),
    ('shared messages', v_has_messages, 'devart.model_calls', 'id', v_project || $sql$
        and r.id >= (
            select devart_private.first_id_at((min(m.day) - 1)::timestamp at time zone 'UTC')
            from devart_private.erased_messages m where m.erasure_id = ($1).id)$sql$, $sql$
        select devart_private.keep_messages_of(($1).id, array_agg(r.id)) from {source} r
        where {batch} and r.erased_at is null$sql$),
    ('messages', v_has_messages, null, null, null,
     'select devart_private.delete_erased_messages(($1).id)'),

    ('tags of old calls', v_kind in ('customer', 'user', 'tag'), 'devart_private.report_days',
     'day', v_project, $sql$
        select devart_private.note_erased_tags($1, array_agg(distinct r.tags)) from {source} r
        where {batch} and (r.tags @> ($1).tag or r.user_id = ($1).subject_id)$sql$),
    ('shared tags', exists (
        select from devart_private.erased_tags t
        where t.erasure_id = p_erasure.id and p_erasure.tag ->> t.key is distinct from t.value),
     'devart.charges', 'id', 'true', format($sql$
        select devart_private.keep_shared_tags($1, array_agg(distinct r.tags)) from {source} r
        where {batch} and %s and r.tags is not null and not %s$sql$, v_project, v_erased_charge)),
    -- Holds come before charges, because a new charge copies the tags of its hold.
    ('holds', v_has_tags or v_kind <> 'retention' and p_erasure.counts ? 'tasks', 'devart.holds',
     'id', 'true', format($sql$
        update {source} r set tags = %s, usage = devart_private.usage_without_text(r.usage)
        where {batch} and %s and %s$sql$, v_alias, v_project, format(v_erased, 'r.id'))),
    ('tags of calls', v_has_tags, 'devart.model_calls', 'id', v_project, format($sql$
        update {source} r set tags = %1$s, customer = %1$s ->> 'devart:customer'
        where {batch} and r.erased_at is not null and r.tags <> %1$s$sql$, v_alias)),
    ('tags of charges', v_has_tags, 'devart.charges', 'id', 'true', format($sql$
        with changed as (
            update {source} r set tags = %s, reason = null
            where {batch} and %s and r.tags is not null and %s returning r.id
        )
        select devart_private.note_erased(($1).id, 'records', array_agg(c.id), 'erased')
        from changed c where not ($1).counts ?| '{tasks,model_calls,tool_calls}'$sql$,
        v_alias, v_project, v_erased_charge)),
    ('tags of reports', v_has_tags, 'devart_private.report_days', 'day', v_project, format($sql$
        with moved as (
            delete from {source} r where {batch} and r.tags <> %1$s returning r.*, %1$s as aliased
        ), merged as (
            insert into {source} as d
            select m.project_id, m.day, m.service_id, m.user_id, m.key_id,
                sha256(convert_to(m.aliased::text, 'UTF8')), m.aliased, sum(m.spent_usd),
                sum(m.calls)
            from moved m group by 1, 2, 3, 4, 5, 7
            on conflict on constraint report_days_pkey do update
                set spent_usd = d.spent_usd + excluded.spent_usd, calls = d.calls + excluded.calls
        )
        select devart_private.note_erased(
            ($1).id, 'records', array_agg(gen_random_uuid()), 'erased')
        from moved where not ($1).counts ?| '{tasks,model_calls,tool_calls}'
        $sql$, v_alias)),

    ('events', p_erasure.counts ? 'events' or v_kind <> 'retention' and p_erasure.counts ? 'tasks',
     'devart.events', 'touched_at', v_project, $sql$
        delete from {source} r
        where {batch}
          and (devart_private.is_erased(($1).id, devart_private.event_digest(r.name, r.key))
               or ($1).kind <> 'retention' and devart_private.is_erased(($1).id, r.task_id))
          and not exists (select from devart_private.waiters_of_event(r))
        $sql$),
    ('alerts', v_has_ids, 'devart.alerts', 'id', 'true', $sql$
        delete from {source} r
        where {batch} and devart_private.mentions_erased(($1).id, r.payload)$sql$),
    -- GitHub rows stay, because they conclude the check runs of the cancelled work.
    ('outbox', v_has_ids, 'devart_private.outbox', 'id', 'true', $sql$
        delete from {source} r where {batch} and r.topic not like 'github.%'
          and devart_private.mentions_erased(($1).id, r.payload)$sql$),
    ('webhooks', v_has_ids, 'devart_private.webhook_messages', 'id', 'true', $sql$
        delete from {source} r
        where {batch} and devart_private.mentions_erased(($1).id, case
            -- Match a task event by its task_id only, although it also names the parent and the
            -- run.
            when r.type like 'task.%' then r.data -> 'task_id' else r.data end)$sql$),
    -- A view belongs to no project, so it is deleted only if the subject was found in this one.
    ('saved views', v_kind <> 'retention' and p_erasure.counts - 'budgets' <> '{}',
     'devart_private.saved_views', 'id', 'true', $sql$
        delete from {source} r
        where {batch} and devart_private.view_shows_erased($1, r.query)
          and devart_private.role_in(($1).project_id, r.user_id) is not null$sql$),
    -- The key stays reserved, so that a retry cannot repeat the request.
    ('stored responses', v_has_ids and v_kind <> 'retention', 'devart_private.idempotency',
     'created_at', 'true', $sql$
        update {source} r set key = devart_private.erased_key(r.key), body = null, begun = null
        where {batch}
          and devart_private.mentions_erased(($1).id, jsonb_build_array(r.body, r.begun))$sql$),
    ('keys of charges', p_erasure.counts ? 'tasks', 'devart_private.charge_keys', 'ctid', 'true',
     'delete from {source} r where {batch} and devart_private.mentions_erased(($1).id, r.request)'),
    ('audit log', v_has_ids, 'devart.audit_log', 'id', v_project, $sql$
        update {source} r
        set before = devart_private.audited_without_content(r.table_name, r.before),
            after = devart_private.audited_without_content(r.table_name, r.after)
        where {batch}
          and r.table_name in ('tasks', 'stops', 'budgets', 'charges', 'agent_sandboxes')
          and devart_private.mentions_erased(($1).id, jsonb_build_array(
              r.row_id, r.before, r.after, (
              select jsonb_agg(array[c.task_id, c.hold_id]) from devart.charges c
              where c.id = case r.table_name when 'charges' then r.row_id::uuid end)))$sql$),

    ('forget ids', v_has_ids, 'devart_private.erased_ids', 'id', 'r.erasure_id = ($1).id',
     'delete from {source} r where {batch}');
end
$$;
