-- A project's own retention periods. An erasure of the kind "retention" applies them once a day.

create or replace function devart.project_retention()
returns jsonb language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select r.periods from devart_private.project_retention r
        where r.project_id = devart.current_project() and devart_private.sees_project(r.project_id)
    ), '{}')
$$;

-- Errors: 22023, 42501.
create or replace function devart.set_project_retention(retention jsonb)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_old jsonb;
    v_period record;
    v_most numeric;
begin
    perform devart_private.require_admin('settings');
    if jsonb_typeof(retention) is distinct from 'object' then
        perform devart_private.refuse_argument('retention', 'must be an object');
    end if;
    perform devart_private.check_changes(retention, '{task_days,failed_task_days,model_body_days}');
    retention := jsonb_strip_nulls(retention);
    v_old := devart.project_retention();
    for v_period in
        select p.* from jsonb_each(retention) p where p.value is distinct from v_old -> p.key
    loop
        v_most := case v_period.key
            when 'task_days' then devart_private.setting_number('retention_days_tasks')
            when 'model_body_days' then devart_private.setting_number('retention_days_model_bodies')
        end;
        if v_period.value::text !~ '^[1-9][0-9]{0,3}$' then
            perform devart_private.refuse_argument(
                v_period.key, 'must be a whole number of days from 1 to 9999');
        elsif v_period.value::int > v_most then
            perform devart_private.refuse_argument(v_period.key, format(
                'must be at most %s, the period of the whole installation', v_most));
        end if;
    end loop;
    if retention <> v_old then
        insert into devart_private.project_retention (project_id, periods)
        values (devart.current_project(), retention)
        on conflict (project_id) do update set periods = excluded.periods, next_at = now();
        insert into devart.audit_log (actor, action, table_name, row_id, before, after, project_id)
        values (devart_private.actor(), 'update', 'project_retention',
            devart.current_project()::text, v_old, retention, devart.current_project());
    end if;
    return retention;
end
$$;

-- The start of one of a project's periods, or null if it has not set that one.
create or replace function devart_private.project_retention_begin(p_project_id uuid, p_period text)
returns timestamptz language sql stable
set search_path = pg_catalog, pg_temp as $$
    select now() - make_interval(days => (r.periods -> p_period)::int)
    from devart_private.project_retention r where r.project_id = p_project_id
$$;

create or replace function devart_private.first_kept_call(p_project_id uuid)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.first_id_at(
        coalesce(devart_private.project_retention_begin(p_project_id, 'model_body_days'), 'epoch'))
$$;

create or replace function devart_private.start_due_retention()
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    with due as (
        update devart_private.project_retention r set next_at = now() + interval '1 day'
        where r.next_at <= now() and r.periods <> '{}' and (select devart_private.clock_is_steady())
          and not exists (
              select from devart_private.erasures e
              where e.project_id = r.project_id and e.kind = 'retention')
        returning r.project_id
    )
    insert into devart_private.erasures (project_id, kind, keep_tags, requested_by)
    select d.project_id, 'retention', true, devart_private.actor() from due d;
end
$$;

-- The times before which a project's tasks, and its failed tasks, expire. Records them for
-- refuse_forgotten_run.
create or replace function devart_private.expiry_in(
    p_project_id uuid, out ended_before timestamptz, out failed_before timestamptz
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    ended_before := greatest(
        devart_private.project_retention_begin(p_project_id, 'task_days'),
        devart_private.retention_begin('retention_days_tasks'));
    failed_before := devart_private.project_retention_begin(p_project_id, 'failed_task_days');
    update devart_private.project_retention r
    set expired_before = greatest(r.expired_before, ended_before),
        failed_expired_before = greatest(r.failed_expired_before, failed_before)
    where r.project_id = p_project_id;
end
$$;

-- Deletes the expired tasks among p_ids, and then any parents that were kept only for them.
create or replace function devart_private.expire_tasks(
    p_erasure devart_private.erasures, p_ids uuid[]
)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_at record := devart_private.expiry_in(p_erasure.project_id);
    v_ids uuid[];
begin
    loop
        v_ids := devart_private.tasks_that_may_go(p_ids, v_at.ended_before, v_at.failed_before);
        perform devart_private.lock_with_dependents(v_ids, true);
        -- A user may have retried one before it was locked.
        v_ids := devart_private.tasks_that_may_go(v_ids, v_at.ended_before, v_at.failed_before);
        exit when v_ids = '{}';
        p_ids := array(
            select distinct t.parent_task_id from devart.tasks t where t.id = any (v_ids));
        perform devart_private.note_erased(p_erasure.id, 'tasks', v_ids, 'erased');
        perform devart_private.note_task_records(p_erasure.id, v_ids);
        perform devart_private.erase_tasks(v_ids);
    end loop;
end
$$;

create or replace function devart_private.expire_runs(
    p_erasure devart_private.erasures, p_ids uuid[]
)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_at record := devart_private.expiry_in(p_erasure.project_id);
    v_ids uuid[] := array(
        select r.id from devart.workflow_runs r
        where r.id = any (p_ids) and r.finished_at is not null
          and devart_private.run_may_go(r.id, v_at.ended_before, v_at.failed_before)
          and not exists (select from devart.tasks t where t.workflow_run_id = r.id)
          and not devart_private.separates_failures(r)
        order by r.id for update skip locked);
begin
    perform devart_private.note_erased(p_erasure.id, 'runs', v_ids, 'erased');
    perform devart_private.forget_runs(v_ids);
end
$$;
