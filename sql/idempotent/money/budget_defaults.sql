-- The budgets of customers and of new tasks, and a project's defaults for them. Budgets that devart
-- creates send no alerts, since there can be thousands.

-- Creates a customer's budget from the project's default if there is none. Returns its scope_id.
create or replace function devart_private.customer_budget(p_project_id uuid, p_customer text)
returns uuid language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_scope_id constant uuid := devart_private.customer_scope_id(p_project_id, p_customer);
begin
    perform from devart.budgets b where b.scope = 'customer' and b.scope_id = v_scope_id;
    if not found then
        -- The lock keeps update_budget_defaults from missing the new row.
        insert into devart.budgets (
            project_id, scope, customer, budget_usd, period, from_default, alert_thresholds)
        select p.id, 'customer', p_customer, p.customer_budget_usd, p.customer_budget_period, true,
            '{}'
        from devart.projects p where p.id = p_project_id and p.customer_budget_usd is not null
        for share
        on conflict (scope, scope_id) do nothing;
    end if;
    return v_scope_id;
end
$$;

-- Creates the budgets of new tasks without a parent, and of their customers, for
-- tasks_after_insert. A copy gets the budget that the original was given, up to the default. An
-- assignment gets none, because each of its turns does.
create or replace function devart_private.create_default_budgets(p_task_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_task record;
begin
    for v_task in
        select t.id, t.project_id, t.customer, t.replay_of, p.task_budget_usd as usd
        from devart.tasks t join devart.projects p on p.id = t.project_id
        where t.id = any (p_task_ids) and t.kind <> 'assignment'
        order by t.customer
    loop
        perform devart_private.customer_budget(v_task.project_id, v_task.customer);
        insert into devart.budgets (
            project_id, scope, scope_id, budget_usd, from_default, with_task, alert_thresholds)
        select v_task.project_id, 'task', v_task.id, l.usd, l.usd is not distinct from v_task.usd,
            true, '{}'
        from least(v_task.usd, (
            select b.budget_usd - b.raised_usd from devart.budgets b
            where b.scope = 'task' and b.scope_id = v_task.replay_of and b.with_task
              and not b.from_default)) as l (usd)
        where l.usd is not null
        on conflict (scope, scope_id) do nothing;
    end loop;
end
$$;

-- Gives a new task the budget that its creator specified. Calling it again changes nothing.
-- Errors: 22023.
create or replace function devart_private.give_task_budget(p_task_id uuid, p_usd numeric)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_usd constant numeric := devart_private.validated_amount('budget_usd', p_usd);
    v_project devart.projects;
begin
    select p.* into v_project
    from devart.tasks t join devart.projects p on p.id = t.project_id where t.id = p_task_id;
    if v_usd > v_project.task_budget_usd and devart_private.is_api_caller()
       and not devart.may_write('money', 'admin') then
        perform devart_private.refuse_argument('budget_usd', format(
            'must be at most %s, the project''s budget per task. Only an admin can give more',
            trim_scale(v_project.task_budget_usd)));
    end if;
    insert into devart.budgets as b (
        project_id, scope, scope_id, budget_usd, with_task, alert_thresholds)
    values (v_project.id, 'task', p_task_id, v_usd, true, '{}')
    on conflict (scope, scope_id) do update set budget_usd = v_usd, from_default = false
        where b.from_default;
end
$$;

-- Applies the project's default to the customers' budgets that follow it.
create or replace function devart_private.follow_customer_default(p_project devart.projects)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids constant uuid[] := array(
        select l.id from devart_private.lock_budgets(array(
            select b.id from devart.budgets b
            where b.project_id = p_project.id and b.scope = 'customer'), true) l
        where l.from_default);
begin
    if p_project.customer_budget_usd is null then
        perform devart.delete_budget(u.id) from unnest(v_ids) u (id);
    else
        update devart.budgets b
        set budget_usd = p_project.customer_budget_usd, period = p_project.customer_budget_period,
            raised_usd = 0
        where b.id = any (v_ids);
    end if;
end
$$;

-- Changes the current project's customer_budget_usd, customer_budget_period, task_budget_usd and
-- task_call_limit. Null removes a limit. Errors: 22023, 42501.
create or replace function devart.update_budget_defaults(changes jsonb)
returns devart.projects language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_old devart.projects;
    v_new devart.projects;
begin
    perform devart_private.require_admin('money');
    perform devart_private.check_changes(changes, array[
        'customer_budget_usd', 'customer_budget_period', 'task_budget_usd', 'task_call_limit']);
    perform devart_private.validated_amount(c.key, c.value::numeric) from jsonb_each_text(changes) c
    where c.key like '%usd' and c.value is not null;
    select p.* into v_old from devart.projects p
    where p.id = (select devart.current_project()) for no key update;
    v_new := jsonb_populate_record(v_old, changes);
    if v_new.customer_budget_period is null then
        perform devart_private.refuse_argument('customer_budget_period', 'must not be null');
    elsif v_new.task_call_limit not between 1 and 1000000 then
        perform devart_private.refuse_argument('task_call_limit', 'must be 1 to 1000000');
    end if;
    update devart.projects p
    set customer_budget_usd = v_new.customer_budget_usd, task_budget_usd = v_new.task_budget_usd,
        customer_budget_period = v_new.customer_budget_period,
        task_call_limit = v_new.task_call_limit
    where p.id = v_old.id;
    if coalesce(v_new.task_call_limit > v_old.task_call_limit, true) then
        perform devart_private.resume_task(a.subject_id) from devart.approvals a
        where a.project_id = v_old.id and a.subject = 'budget' and a.status = 'PENDING'
          and a.detail ->> 'code' = 'call_limit';
    end if;
    if (v_new.customer_budget_usd, v_new.customer_budget_period)
       is distinct from (v_old.customer_budget_usd, v_old.customer_budget_period) then
        perform devart_private.follow_customer_default(v_new);
    end if;
    return v_new;
end
$$;
