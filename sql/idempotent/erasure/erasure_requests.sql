-- Previews, requests and lists erasures.

-- The task or call of the current project with this full or short id. Errors: 22023, P0002.
create or replace function devart_private.id_to_erase(p_kind text, p_text text)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan as $$
declare
    v_project_id constant uuid := devart.current_project();
    v_text constant text := lower(btrim(p_text));
    v_id uuid;
    v_ids uuid[];
begin
    if v_text ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
        v_id := v_text;
    elsif v_text !~ '^[0-9a-f]{8}$' then
        perform devart_private.refuse_argument(p_kind, 'must be an id, or its last 8 characters');
    end if;
    if p_kind = 'task' then
        v_ids := array(
            select t.id from unnest(devart_private.tasks_with_id(v_text)) n (id)
            join devart.tasks t on t.id = n.id where t.project_id = v_project_id
            union
            select a.row_id::uuid from devart.audit_log a
            where a.table_name = 'tasks' and a.project_id = v_project_id
              and v_text in (a.row_id, right(a.row_id, 8))
            union
            select e.task_id from devart.task_events e
            where e.task_id = v_id and e.project_id = v_project_id);
    else
        v_ids := array(
            select c.id from (
                select m.id, m.project_id from devart.model_calls m
                union all
                select t.id, t.project_id from devart.tool_calls t) c
            where c.project_id = v_project_id
              and (c.id = v_id or v_id is null and right(c.id::text, 8) = v_text));
    end if;
    if v_ids = '{}' then
        perform devart_private.refuse_argument(
            p_kind, format('No %s of this project has the id %s.', p_kind, v_text), 'P0002');
    elsif cardinality(v_ids) > 1 then
        perform devart_private.refuse_argument(p_kind, 'is ambiguous. Give the full id');
    end if;
    return v_ids[1];
end
$$;

-- A user by email address, or by id if the account is gone. Only the installation's admins learn
-- whether an account exists outside the project. Errors: P0002.
create or replace function devart_private.user_to_erase(p_text text)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid := devart_private.user_of(btrim(p_text));
begin
    if p_text ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
        return p_text::uuid;
    elsif v_id is null or not (
        devart.reads_all_costs()
        or devart_private.role_in(devart.current_project(), v_id) is not null
        or exists (
            select from devart.audit_log a
            where a.row_id = v_id::text and a.project_id = devart.current_project())
    ) then
        perform devart_private.refuse_argument('user_email',
            'No user of this project has this email address. If the account was removed, give '
            'its id, which the audit log has.', 'P0002');
    end if;
    return v_id;
end
$$;

-- What remains of an erasure's customer or tag. The erasure's id is the salt.
create or replace function devart_private.erased_tag_digest(p_erasure_id uuid, p_tag jsonb)
returns uuid language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select left(encode(
        sha256(uuid_send(p_erasure_id) || convert_to(p_tag::text, 'UTF8')), 'hex'), 32)::uuid
$$;

-- Records an erasure and its first ids. Errors: 22023, 42501, P0002.
create or replace function devart_private.begin_erasure(
    p_customer text, p_task text, p_call text, p_user text, p_tag text, p_keep_tags boolean
)
returns devart_private.erasures language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_new devart_private.erasures;
    v_pair text[] := regexp_match(p_tag, '^ *([^=]*[^= ]) *= *(.*[^ ]) *$');
begin
    perform devart_private.require_admin('tasks');
    if num_nonnulls(p_customer, p_task, p_call, p_user, p_tag) <> 1 then
        perform devart_private.refuse_argument(
            'customer', 'Give exactly one of customer, task, call, user_email and tag.');
    elsif p_tag is not null and (v_pair is null or v_pair[1] = 'devart:customer') then
        perform devart_private.refuse_argument('tag', 'must be KEY=VALUE, such as ticket=4711');
    end if;
    perform devart_private.check_length('customer', p_customer, 200);
    perform devart_private.check_length('tag', p_tag, 500);
    v_new.id := devart.uuid_v7();
    v_new.project_id := devart.current_project();
    if p_customer is not null then
        v_new.kind := 'customer';
        v_new.subject_id := devart_private.customer_scope_id(v_new.project_id, p_customer);
        v_pair := array['devart:customer', p_customer];
    elsif p_user is not null then
        v_new.kind := 'user';
        v_new.subject_id := devart_private.user_to_erase(p_user);
    elsif p_tag is not null then
        v_new.kind := 'tag';
    else
        v_new.kind := case when p_task is null then 'call' else 'task' end;
        v_new.subject_id := devart_private.id_to_erase(v_new.kind, coalesce(p_task, p_call));
    end if;
    insert into devart_private.erasures as e (
        id, project_id, kind, subject_id, tag, tag_digest, quotes, keep_tags, requested_by)
    values (
        v_new.id, v_new.project_id, v_new.kind, v_new.subject_id, jsonb_object(v_pair),
        devart_private.erased_tag_digest(v_new.id, jsonb_object(v_pair)),
        case when v_new.kind = 'call' then devart_private.quotes_of_call(v_new.subject_id) end,
        p_keep_tags is true, devart_private.actor())
    returning e.* into v_new;
    if v_pair is not null then
        insert into devart_private.erased_tags (erasure_id, key, value)
        values (v_new.id, v_pair[1], v_pair[2]);
    elsif v_new.kind = 'task' then
        perform devart_private.note_erased(v_new.id, 'tasks', array[v_new.subject_id]);
    elsif v_new.kind = 'call' then
        -- A task cannot lose a single call: its next attempt would pay and act again.
        perform devart_private.note_erased(v_new.id, c.kind, array[c.id]),
            devart_private.note_erased(v_new.id, 'tasks', array[c.task_id, c.original_task_id])
        from (
            select 'model_calls' as kind, m.id, m.task_id, o.task_id as original_task_id
            from devart.model_calls m left join devart.model_calls o on o.id = m.replay_of
            union all
            select 'tool_calls', t.id, t.task_id, null from devart.tool_calls t) c
        where c.id = v_new.subject_id;
    end if;
    return v_new;
end
$$;

-- The counts to report. The count `records`, such as budgets and ledger entries, appears only if
-- there is no task or call to count.
create or replace function devart_private.erasure_counts(p_counts jsonb)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_object_agg(k, coalesce(p_counts -> k, '0'))
    from unnest('{tasks,runs,model_calls,tool_calls,approvals,files,records}'::text[]) k
    where k <> 'records' or p_counts - 'budgets' - k = '{}' and p_counts ? k
$$;

-- Suggests similar customers or tags when the given one matches nothing. It reads only the latest
-- tasks and calls.
create or replace function devart_private.erasure_suggestions(p_erasure devart_private.erasures)
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recent as (
        (select c.project_id, c.tags || jsonb_build_object('devart:customer', c.customer) as tags
         from devart.model_calls c where c.tags is not null order by c.id desc limit 20000)
        union
        (select c.project_id, jsonb_build_object('devart:customer', c.customer)
         from devart.model_calls c where c.customer is not null order by c.id desc limit 20000)
        union
        (select c.project_id, jsonb_build_object('devart:customer', c.customer)
         from devart_private.customer_tasks c order by c.task_id desc limit 20000)
    )
    select array(
        select distinct format('The %s "%s" exists in the project %s.',
            case t.key when 'devart:customer' then 'customer' else 'tag' end,
            case t.key when 'devart:customer' then '' else t.key || '=' end || t.value, p.name)
        from recent r join devart.projects p on p.id = r.project_id,
            jsonb_each_text(r.tags) t, jsonb_each_text(p_erasure.tag) given
        where lower(t.value) = lower(btrim(given.value))
          and (p.id = p_erasure.project_id or not devart_private.is_api_caller()
               or devart_private.role_in(p.id, devart.my_user_id()) = 'admin')
        order by 1 limit 5)
$$;

-- Searches as devart.erase does, for three seconds at most, and rolls that back.
-- Errors: 22023, 42501, P0002.
create or replace function devart.preview_erasure(
    customer text default null, task text default null, call text default null,
    user_email text default null, tag text default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_erasure devart_private.erasures;
    v_is_complete boolean;
    v_preview jsonb;
begin
    v_erasure := devart_private.begin_erasure(customer, task, call, user_email, tag, false);
    v_is_complete := devart_private.run_erasure(v_erasure.id, '3 seconds', true);
    select jsonb_build_object(
        'project', p.name, 'counts', devart_private.erasure_counts(e.counts),
        'is_complete', v_is_complete,
        'suggestions', case when e.counts = '{}' and e.tag is not null
            then devart_private.erasure_suggestions(e) else '{}' end,
        'open_tasks', (
            select count(*) from devart_private.erased_ids i join devart.tasks t on t.id = i.id
            where i.erasure_id = e.id and i.kind = 'tasks'
              and t.status <> all (devart_private.finished_statuses())),
        'other_projects', array(
            select o.name from devart.projects o
            where e.kind = 'user' and o.id <> p.id and (select devart.reads_all_costs()) and (
                devart_private.role_in(o.id, e.subject_id) is not null or exists (
                    select from devart.audit_log a
                    where a.row_id = e.subject_id::text and a.project_id = o.id))
            order by o.name))
    into v_preview
    from devart_private.erasures e join devart.projects p on p.id = e.project_id
    where e.id = v_erasure.id;
    raise sqlstate 'P0001';
exception when raise_exception then
    if v_preview is null then
        raise;
    end if;
    return v_preview;
end
$$;

-- Requests an erasure, which maintain() then runs, and returns its id. Errors: 22023, 42501, P0002.
create or replace function devart.erase(
    customer text default null, task text default null, call text default null,
    user_email text default null, tag text default null, keep_tags boolean default false
)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_erasure constant devart_private.erasures :=
        devart_private.begin_erasure(customer, task, call, user_email, tag, keep_tags);
begin
    insert into devart.audit_log (actor, action, table_name, row_id, after, project_id)
    values (v_erasure.requested_by, 'insert', 'erasures', v_erasure.id::text,
        jsonb_strip_nulls(jsonb_build_object('kind', v_erasure.kind, 'subject_id',
            case when v_erasure.kind <> 'customer' then v_erasure.subject_id end)),
        v_erasure.project_id);
    return v_erasure.id;
end
$$;

-- Lists the current project's erasures, newest first. Errors: 42501.
create or replace function devart.erasures()
returns table (
    id uuid, kind text, requested_by text, created_at timestamptz, finished_at timestamptz,
    counts jsonb, waiting_for text
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_admin('tasks');
    return query
    select e.id, e.kind, e.requested_by, e.created_at, e.finished_at,
        devart_private.erasure_counts(e.counts), e.waiting_for
    from devart_private.erasures e
    where e.project_id = (select devart.current_project())
    order by e.id desc;
end
$$;
