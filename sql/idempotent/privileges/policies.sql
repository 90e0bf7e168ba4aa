-- Row level security (docs/operations/access.md): one permissive policy per role and action.
-- devart.may_write decides by area what users and service accounts can change. (select f()) makes
-- Postgres evaluate f once per statement instead of once per row.

do $$
declare
    v_table regclass;
    v_policy record;
begin
    for v_table in
        select c.oid::regclass from pg_class c
        where c.relkind in ('r', 'p') and not c.relrowsecurity
          and c.relnamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
    loop
        execute format('alter table %s enable row level security', v_table);
    end loop;
    -- Policies have no "create or replace", so drop them all first.
    for v_policy in
        select p.policyname, p.schemaname, p.tablename from pg_policies p
        where p.schemaname = 'devart'
    loop
        execute format(
            'drop policy %I on %I.%I',
            v_policy.policyname, v_policy.schemaname, v_policy.tablename);
    end loop;
end
$$;

-- Returns whether the task is assigned to the calling agent, was created by it, or is a child of a
-- task that it is running. With a task token: whether it is that task or one of its children. This
-- is a definer function because a policy on tasks cannot query tasks.
create or replace function devart.is_my_task(task_id uuid)
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.tasks t
        where t.id = is_my_task.task_id
          and (devart.my_agent_id() in (t.agent_id, t.created_by)
               or t.id = devart.my_task_id()
               or t.parent_task_id in (select devart.my_tasks_in_progress())));
end
$$;

-- Returns whether the calling agent is running the task, or the task token is for this task.
create or replace function devart.is_my_task_in_progress(task_id uuid)
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_same_by_now(
        'select devart.is_my_task_in_progress($1)::text', is_my_task_in_progress.task_id);
    return coalesce(is_my_task_in_progress.task_id = devart.my_task_id(), false) or exists (
        select from devart.tasks t
        where t.id = is_my_task_in_progress.task_id and t.status = 'IN_PROGRESS'
          and t.agent_id = devart.my_agent_id());
end
$$;

-- Returns the tasks that the calling agent is running, or the one task of a task token.
create or replace function devart.my_tasks_in_progress()
returns setof uuid language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_only_task uuid := devart.my_task_id();
begin
    if v_only_task is not null then
        return next v_only_task;
        return;
    end if;
    return query
    select t.id from devart.tasks t
    where t.status = 'IN_PROGRESS' and t.agent_id = devart.my_agent_id();
end
$$;

-- Returns whether the task is an issue's turn, and the caller a member who may not read prompts.
-- The output of a turn's commands can quote its code.
create or replace function devart.is_withheld(task_id uuid)
returns boolean language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart_private.coding_turns u
        join devart_private.coding_conversations i on i.id = u.issue_id
        where u.task_id = is_withheld.task_id and devart_private.sees_project(i.project_id)
    ) and not devart.reads_prompts()
$$;

-- tasks
create policy tasks_read on devart.tasks for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy tasks_create on devart.tasks for insert to authenticated
    with check (
        (select devart.may_write('tasks'))
        and status in ('BLOCKED', 'AWAITING_APPROVAL', 'SCHEDULED', 'TODO'));
create policy tasks_edit on devart.tasks for update to authenticated
    using (
        (select devart.may_write('tasks'))
        and status not in ('IN_PROGRESS', 'WAITING', 'DONE', 'SKIPPED', 'CANCELLED'));
create policy tasks_delete on devart.tasks for delete to authenticated
    using ((select devart.may_write('tasks')) and status <> 'IN_PROGRESS');
-- Includes the children of the agent's running tasks, which another agent's earlier attempt may
-- have created.
create policy tasks_read_own on devart.tasks for select to devart_agent
    using (agent_id = (select devart.my_agent_id()) or created_by = (select devart.my_agent_id())
           or id = (select devart.my_task_id())
           or parent_task_id in (select devart.my_tasks_in_progress()));
create policy tasks_create_child on devart.tasks for insert to devart_agent
    with check (
        devart.is_my_task_in_progress(parent_task_id)
        and status in ('BLOCKED', 'AWAITING_APPROVAL', 'SCHEDULED', 'TODO')
        -- With a task token, the key must have the prefix that create_task adds.
        and (idempotency_key is null
             or coalesce(idempotency_key ^@ (devart.my_task_id()::text || ':'), true))
    );

-- task_dependencies
create policy task_dependencies_read on devart.task_dependencies for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy task_dependencies_create on devart.task_dependencies for insert to authenticated
    with check ((select devart.may_write('tasks')));
create policy task_dependencies_read_own on devart.task_dependencies for select to devart_agent
    using (devart.is_my_task(task_id));
-- Only for tasks that the agent created. It can see other children of its task, but not block them.
create policy task_dependencies_create_own on devart.task_dependencies for insert to devart_agent
    with check (
        exists (
            select from devart.tasks t
            where t.id = task_id and t.created_by = (select devart.my_id()))
        and devart.is_my_task(task_id) and devart.is_my_task(depends_on));

-- task_steps, task_waits, events
create policy task_steps_read on devart.task_steps for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy task_steps_read_own on devart.task_steps for select to devart_agent
    using (devart.is_my_task(task_id));
create policy task_waits_read on devart.task_waits for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy events_read on devart.events for select to authenticated
    using ((select devart.get_my_role()) is not null);

-- task_logs: appended by append_task_logs only
create policy task_logs_read on devart.task_logs for select to authenticated
    using ((select devart.get_my_role()) is not null
           and ((select devart.reads_prompts()) or not devart.is_withheld(task_id)));
create policy task_logs_read_own on devart.task_logs for select to devart_agent
    using (devart.is_my_task(task_id));

-- These rows are visible only if their task is. The task's policies apply in the subquery.
create policy project on devart.task_dependencies as restrictive for select to authenticated
    using ((select true from devart.tasks t where t.id = task_id));
create policy project on devart.task_steps as restrictive for select to authenticated
    using ((select true from devart.tasks t where t.id = task_id));
create policy project on devart.task_logs as restrictive for select to authenticated
    using ((select true from devart.tasks t where t.id = task_id));

-- tools and their calls: changed by functions only
create policy tool_servers_read on devart.tool_servers for select to authenticated
    using ((select devart.get_my_role()) is not null
           and id in (select s.id from devart.service_status s));
create policy server_tools_read on devart.server_tools for select to authenticated
    using ((select devart.get_my_role()) is not null
           and server_id in (select s.id from devart.tool_servers s));
create policy tool_rules_read on devart.tool_rules for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy policies_read on devart.policies for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy tool_calls_read on devart.tool_calls for select to authenticated
    using ((select devart.get_my_role()) is not null
           and ((select devart.reads_prompts()) or user_id = (select devart.my_user_id())
                -- Approvers must see the arguments.
                or outcome = 'waiting'));
create policy tool_calls_read_own on devart.tool_calls for select to devart_agent
    using ((select devart.reads_prompts())
           and (task_id is null and agent_id = (select devart.my_agent_id())
                or devart.is_my_task(task_id)));

-- task_events, charges
create policy task_events_read on devart.task_events for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy task_events_read_own on devart.task_events for select to devart_agent
    using (devart.is_my_task(task_id));
create policy charges_read on devart.charges for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy charges_read_own on devart.charges for select to devart_agent
    using (agent_id = (select devart.my_agent_id()) or task_id = (select devart.my_task_id()));

-- holds, budgets and their closed windows, prices
create policy holds_read on devart.holds for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy holds_read_own on devart.holds for select to devart_agent
    using (agent_id = (select devart.my_agent_id()) or task_id = (select devart.my_task_id()));
create policy budgets_read on devart.budgets for select to authenticated
    using ((select devart.get_my_role()) is not null or (select devart.reads_all_costs()));
create policy project on devart.budgets as restrictive for select to authenticated
    using ((select devart.reads_all_costs()) or project_id = (select devart.current_project())
        and (scope <> 'total' or (select devart.reads_shared_costs())));
create policy budgets_create on devart.budgets for insert to authenticated
    with check ((select devart.may_write('money', 'admin')) and case
        when scope in ('project', 'total') then (select devart.may_administer('money'))
        else project_id = (select devart.current_project()) end);
create policy budgets_edit on devart.budgets for update to authenticated
    using ((select devart.may_write('money', 'admin')) and case
        when scope in ('project', 'total') then (select devart.may_administer('money'))
        else project_id = (select devart.current_project()) end);
create policy budgets_delete on devart.budgets for delete to authenticated
    using ((select devart.may_write('money', 'admin')) and case
        when scope in ('project', 'total') then (select devart.may_administer('money'))
        else project_id = (select devart.current_project()) end);
create policy budget_windows_read on devart.budget_windows for select to authenticated
    using ((select devart.get_my_role()) is not null or (select devart.reads_all_costs()));
create policy project on devart.budget_windows as restrictive for select to authenticated
    using ((select devart.reads_all_costs()) or project_id = (select devart.current_project())
        and (scope not in ('service', 'total') or (select devart.reads_shared_costs())
            or scope_id in (select s.id from devart.service_registry s)));
create policy service_prices_read on devart.service_prices for select to authenticated
    using (service_id in (select s.id from devart.service_status s));
create policy service_prices_read_usable on devart.service_prices for select to devart_agent
    using (service_id in (select s.id from devart.service_status s));

-- models and their calls: changed by functions only
create policy models_read on devart.models for select to authenticated
    using ((select devart.get_my_role()) is not null
           and id in (select s.id from devart.service_status s));
create policy model_catalog_read on devart.model_catalog for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy model_health_read on devart.model_health for select to authenticated
    using ((select devart.get_my_role()) is not null
           and id in (select m.id from devart.models m));
create policy model_deployments_read on devart.model_deployments for select to authenticated
    using (model_id in (select m.id from devart.models m));
create policy gateways_read on devart.gateways for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy gateways_read_by_agents on devart.gateways for select to devart_agent
    using ((select devart.my_agent_id()) is not null);
create policy gateway_keys_read on devart.gateway_keys for select to authenticated
    using ((select devart.get_my_role()) = 'admin' or (select devart.get_my_role()) is not null
           and (user_id is null or user_id = (select devart.my_user_id())));
create policy model_calls_read on devart.model_calls for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy model_calls_read_own on devart.model_calls for select to devart_agent
    using (agent_id = (select devart.my_agent_id()) or devart.is_my_task(task_id));
create policy model_calls_read_all on devart.model_calls for select to devart_grafana using (true);

-- ledger summaries and cost statistics
create policy usage_days_read on devart.usage_days for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy usage_hours_read on devart.usage_hours for select to authenticated
    using ((select devart.get_my_role()) is not null);
-- The forecast of a shared service counts the same projects as the row that the caller sees.
create policy project on devart.usage_hours as restrictive for select to authenticated
    using (project_id = (select devart.current_project())
        or service_id in (select s.id from devart.service_registry s where s.shared));
create policy task_flags_read on devart.task_flags for select to authenticated
    using ((select devart.get_my_role()) is not null);

-- agents
create policy agents_read on devart.agents for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy agents_read_self on devart.agents for select to devart_agent
    using (id = (select devart.my_agent_id()));

-- sandboxes and their uses
create policy agent_sandboxes_read on devart.agent_sandboxes for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy agent_sandboxes_read_own on devart.agent_sandboxes for select to devart_agent
    using (agent_id = (select devart.my_agent_id()) or task_id = (select devart.my_task_id()));
create policy sandbox_uses_read on devart.sandbox_uses for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy project on devart.sandbox_uses as restrictive to authenticated
    using (exists (select from devart.agent_sandboxes s where s.id = sandbox_id));
create policy sandbox_uses_read_own on devart.sandbox_uses for select to devart_agent
    using (sandbox_id in (
        select s.id from devart.agent_sandboxes s
        where s.agent_id = (select devart.my_agent_id())));

-- service accounts
create policy service_accounts_read on devart.service_accounts for select to authenticated
    using ((select devart.get_my_role()) is not null);

-- stops, alerts
create policy alerts_read on devart.alerts for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy project on devart.stops as restrictive to authenticated
    using (project_id is null or project_id = (select devart.current_project()));
create policy stops_read on devart.stops for select to authenticated
    using ((select devart.get_my_role()) is not null);

-- service_registry
create policy service_registry_read on devart.service_registry for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy service_registry_create on devart.service_registry for insert to authenticated
    with check ((select devart.may_write('money', 'admin')));
create policy service_registry_edit on devart.service_registry for update to authenticated
    using ((select devart.may_write('money', 'admin')) and case
        when shared then (select devart.may_administer('money'))
        else project_id = (select devart.current_project()) end);
create policy project on devart.service_registry as restrictive for select
    to authenticated, devart_agent
    using (case when shared then (select devart.reads_shared_costs())
        else project_id = (select devart.current_project()) end);
-- Agents see disabled services too, because a name must lead to the same fallback as its id.
create policy service_registry_read_usable on devart.service_registry for select to devart_agent
    using (coalesce((select devart.my_agent_id()), (select devart.my_task_id())) is not null);

-- approvals
create policy approvals_read on devart.approvals for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy approval_votes_read on devart.approval_votes for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy project on devart.approval_votes as restrictive to authenticated
    using (exists (select from devart.approvals a where a.id = approval_votes.approval_id));
create policy approval_delegations_read on devart.approval_delegations for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy approval_grants_read on devart.approval_grants for select to authenticated
    using ((select devart.get_my_role()) is not null);

-- workflows, their runs and schedules: changed by functions only
create policy workflows_read on devart.workflows for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy task_templates_read on devart.task_templates for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy project on devart.task_templates as restrictive to authenticated
    using (exists (select from devart.workflows w where w.id = workflow_id));
create policy workflow_runs_read on devart.workflow_runs for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy run_nodes_read on devart.run_nodes for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy project on devart.run_nodes as restrictive to authenticated
    using (exists (select from devart.workflow_runs r where r.id = run_id));
create policy schedules_read on devart.schedules for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy schedule_starts_read on devart.schedule_starts for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy project on devart.schedule_starts as restrictive to authenticated
    using (exists (select from devart.schedules s where s.id = schedule_id));

-- rules for GitHub's repositories: changed by functions only
create policy github_rules_read on devart.github_rules for select to authenticated
    using ((select devart.get_my_role()) is not null);

-- the marketplace: changed by functions only
create policy marketplace_items_read on devart.marketplace_items for select to authenticated
    using ((select devart.get_my_role()) is not null);

-- knowledge: an agent sees untrusted documents only if it already works on untrusted input
create policy knowledge_base_read on devart.knowledge_base for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy knowledge_base_search on devart.knowledge_base for select to devart_agent
    using (
        coalesce((select devart.my_agent_id()), (select devart.my_task_id())) is not null
        and (trust = 'internal' or (select devart.works_outside())));

-- settings, roles, audit log
create policy system_settings_read on devart.system_settings for select to authenticated
    using ((select devart.get_my_role()) is not null);
create policy user_roles_read on devart.user_roles for select to authenticated
    using (user_id = (select devart.my_user_id()) or (select devart.installation_role()) = 'admin');
create policy projects_read on devart.projects for select to authenticated, devart_agent
    using (id in (select (s.p).id from (select devart.my_projects() as p) s));
create policy audit_log_read on devart.audit_log for select to authenticated
    using ((select devart.get_my_role()) = 'admin');

-- Grafana sees all rows of these tables. grants.sql restricts the columns.
create policy tasks_read_all on devart.tasks for select to devart_grafana using (true);
create policy agents_read_all on devart.agents for select to devart_grafana using (true);
create policy agent_sandboxes_read_all on devart.agent_sandboxes for select to devart_grafana
    using (true);
create policy charges_read_all on devart.charges for select to devart_grafana using (true);
create policy service_registry_read_all on devart.service_registry for select to devart_grafana
    using (true);
create policy projects_read_all on devart.projects for select to devart_grafana using (true);
create policy gateway_keys_read_all on devart.gateway_keys for select to devart_grafana
    using (true);
create policy budgets_read_all on devart.budgets for select to devart_grafana using (true);
create policy usage_days_read_all on devart.usage_days for select to devart_grafana using (true);
create policy usage_hours_read_all on devart.usage_hours for select to devart_grafana using (true);
create policy task_flags_read_all on devart.task_flags for select to devart_grafana using (true);
create policy knowledge_base_read_all on devart.knowledge_base for select to devart_grafana
    using (true);

-- Members of devart_operator see and change what service_role does, which bypasses policies.
do $$
declare
    v_table regclass;
begin
    for v_table in
        select c.oid::regclass from pg_class c
        where c.relkind in ('r', 'p') and c.relnamespace = 'devart'::regnamespace
    loop
        execute format(
            'create policy operators on %s for all to devart_operator
                using (true) with check (true)',
            v_table);
    end loop;
end
$$;

-- Projects. A restrictive policy confines all policies above to the current project. Each table
-- with a mandatory project_id gets one, unless it has its own policy named "project". New rows
-- default to the current project.
do $$
declare
    v_table regclass;
begin
    for v_table in
        select c.oid::regclass from pg_class c join pg_attribute a on a.attrelid = c.oid
        where c.relkind in ('r', 'p') and c.relnamespace = 'devart'::regnamespace
          and a.attname = 'project_id' and a.attnotnull
    loop
        execute format(
            'alter table only %s alter project_id set default devart.current_project()', v_table);
        continue when exists (
            select from pg_policy p where p.polrelid = v_table and p.polname = 'project');
        execute format(
            'create policy project on %s as restrictive to authenticated, devart_agent
                using (project_id = (select devart.current_project()))',
            v_table);
    end loop;
end
$$;
