-- The project of a budget, and the budgets of a project's members.

-- The scope_id of a user's budget. A user can have one in each project, while (scope, scope_id)
-- stays unique for clients that upsert on it.
create or replace function devart_private.member_scope_id(p_project_id uuid, p_user_id uuid)
returns uuid language plpgsql immutable strict parallel safe
set search_path = pg_catalog, pg_temp as $$
begin
    return case when p_project_id = devart.default_project() then p_user_id
        else md5(uuid_send(p_project_id) || uuid_send(p_user_id))::uuid end;
end
$$;

-- The scope_id of a customer's budget.
create or replace function devart_private.customer_scope_id(p_project_id uuid, p_customer text)
returns uuid language plpgsql stable strict parallel safe
set search_path = pg_catalog, pg_temp as $$
begin
    return left(encode(
        sha256(uuid_send(p_project_id) || convert_to(p_customer, 'UTF8')), 'hex'), 32)::uuid;
end
$$;

-- Assigns a budget to the project of its subject. Only in the project "default" can a budget be
-- created before its subject, since elsewhere an unknown id must fail in the same way as another
-- project's id. Errors: P0002, 42501.
create or replace function devart_private.budgets_find_project()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid;
begin
    if (new.scope = 'customer') <> (new.customer is not null) then
        perform devart_private.refuse_argument(
            'customer', 'must be given for the scope customer, and for no other');
    elsif new.scope = 'customer' then
        perform devart_private.check_length('customer', new.customer, 200);
        new.scope_id := devart_private.customer_scope_id(new.project_id, new.customer);
        return new;
    elsif new.with_task then
        return new;
    elsif new.scope = 'user' then
        new.user_id := coalesce(new.user_id, new.scope_id);
        new.scope_id := devart_private.member_scope_id(new.project_id, new.user_id);
        return new;
    elsif new.scope = 'total' then
        new.project_id := devart.default_project();
        return new;
    elsif new.scope = 'project' then
        if devart_private.is_api_caller() and not devart.may_administer('money') then
            perform devart_private.refuse_installation_limit('set the budget of a project');
        end if;
        new.scope_id := coalesce(new.scope_id, new.project_id);
    end if;
    v_project_id := case new.scope
        when 'project' then (select p.id from devart.projects p where p.id = new.scope_id)
        when 'agent' then (select a.project_id from devart.agents a where a.id = new.scope_id)
        when 'task' then (select t.project_id from devart.tasks t where t.id = new.scope_id)
        when 'run' then (select r.project_id from devart.workflow_runs r where r.id = new.scope_id)
        when 'key' then (select k.project_id from devart.gateway_keys k where k.id = new.scope_id)
    end;
    if v_project_id is not null
       and (new.scope = 'project' or devart_private.in_project(v_project_id)) then
        new.project_id := v_project_id;
    elsif v_project_id is not null or new.scope in ('project', 'key')
          or new.project_id <> devart.default_project() then
        perform devart_private.require_admin('money');
        perform devart_private.refuse_argument(
            'scope_id', format('No %s has the id %s.', new.scope, new.scope_id), 'P0002');
    else
        -- An unauthorized caller gets the same error for an unknown id as for another project's id.
        perform devart_private.require_admin('money');
    end if;
    return new;
end
$$;
create or replace trigger budgets_before_insert before insert on devart.budgets
    for each row execute function devart_private.budgets_find_project();

-- The id of a member's budget, which is created from the project's default if there is none.
create or replace function devart_private.member_budget(p_project_id uuid, p_user_id uuid)
returns uuid language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_scope_id constant uuid := devart_private.member_scope_id(p_project_id, p_user_id);
    v_id uuid;
begin
    select b.id into v_id from devart.budgets b where b.scope = 'user' and b.scope_id = v_scope_id;
    if not found then
        -- The lock keeps set_member_budget from missing the new row.
        insert into devart.budgets (project_id, scope, scope_id, budget_usd, period, from_default)
        select p.id, 'user', p_user_id, p.member_budget_usd, p.member_budget_period, true
        from devart.projects p where p.id = p_project_id and p.member_budget_usd is not null
        for share
        on conflict (scope, scope_id) do nothing;
        select b.id into v_id from devart.budgets b
        where b.scope = 'user' and b.scope_id = v_scope_id;
    end if;
    return v_id;
end
$$;

-- Sets from_default: a budget follows the project's default only while its amount and period match
-- that default.
create or replace function devart_private.budgets_leave_default()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    new.from_default := exists (
        select from devart.projects p
        where p.id = new.project_id and case new.scope
            when 'customer' then p.customer_budget_usd = new.budget_usd - new.raised_usd
                and p.customer_budget_period = new.period
            else p.member_budget_usd = new.budget_usd - new.raised_usd
                and p.member_budget_period = new.period end);
    return new;
end
$$;
create or replace trigger budgets_leave_default before update of budget_usd, period
    on devart.budgets
    for each row when (old.from_default and not old.with_task)
    execute function devart_private.budgets_leave_default();

-- Sets the budget of each member of the current project who has none of their own. Null removes
-- it. Errors: 22023, 42501.
create or replace function devart.set_member_budget(
    budget_usd numeric, period devart.budget_period default 'month'
)
returns devart.projects language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_project devart.projects;
    v_ids uuid[];
begin
    perform devart_private.require_admin('money');
    if period is null then
        perform devart_private.refuse_argument('period', 'must be given');
    elsif budget_usd is not null then
        budget_usd := devart_private.validated_amount('budget_usd', budget_usd);
    end if;
    update devart.projects p set member_budget_usd = budget_usd, member_budget_period = period
    where p.id = (select devart.current_project())
    returning p.* into v_project;
    v_ids := array(
        select l.id from devart_private.lock_budgets(array(
            select b.id from devart.budgets b
            where b.project_id = v_project.id and b.scope = 'user'), true) l
        where l.from_default);
    if budget_usd is null then
        perform devart.delete_budget(u.id) from unnest(v_ids) u (id);
    else
        update devart.budgets b set budget_usd = budget_usd, period = period, raised_usd = 0
        where b.id = any (v_ids)
          and (b.budget_usd - b.raised_usd, b.period) <> (budget_usd, period);
    end if;
    return v_project;
end
$$;

-- The name of a service or a budgets row for messages, such as: project "support".
create or replace function devart_private.limit_name(p_id uuid)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select format('service "%s"', s.name) from devart.service_registry s where s.id = p_id
        union all
        select case when b.scope = 'total' then 'installation' else format(
            '%s "%s"', b.scope, coalesce(case b.scope
                when 'project' then (select p.name from devart.projects p where p.id = b.scope_id)
                when 'key' then (select k.name from devart.gateway_keys k where k.id = b.scope_id)
                when 'agent' then (select a.name from devart.agents a where a.id = b.scope_id)
                when 'user' then (select u.email from auth.users u where u.id = b.user_id)
            end, b.customer, b.user_id::text, b.scope_id::text)) end
        from devart.budgets b where b.id = p_id);
end
$$;
