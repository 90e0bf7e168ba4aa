-- The audit log. One trigger function records administrative changes for all audited tables. It
-- omits key hashes.

-- The project whose admins may read the entry: the row's own or its parent's. Entries about the
-- installation, and those whose parent is gone, belong to the project "default".
create or replace function devart_private.project_of_audited(p_table text, p_row jsonb)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce((p_row ->> 'project_id')::uuid, case p_table
        when 'projects' then (p_row ->> 'id')::uuid
        when 'marketplace_items' then (p_row ->> 'publisher_project_id')::uuid
        when 'agent_api_keys' then (
            select a.project_id from devart.agents a where a.id = (p_row ->> 'agent_id')::uuid)
        -- Keys are deleted after their account, so only the log still knows its project.
        when 'service_account_keys' then coalesce(
            (select a.project_id from devart.service_accounts a
             where a.id = (p_row ->> 'account_id')::uuid),
            (select p.id from devart.audit_log l join devart.projects p on p.id = l.project_id
             where l.row_id = p_row ->> 'account_id' limit 1))
        when 'acknowledged_failures' then (
            select t.project_id from devart.tasks t where t.id = (p_row ->> 'id')::uuid)
        when 'service_prices' then (
            select (to_jsonb(s) ->> 'project_id')::uuid from devart.service_registry s
            where s.id = (p_row ->> 'service_id')::uuid)
    end, devart.default_project());
end
$$;

-- Whether an update changed any column other than created_at, updated_at and updated_by.
create or replace function devart_private.is_change(p_before jsonb, p_after jsonb)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select p_before - k is distinct from p_after - k
    from (values ('{created_at,updated_at,updated_by}'::text[])) stamps (k)
$$;

create or replace function devart_private.audit()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_row jsonb := to_jsonb(coalesce(new, old));
    v_before jsonb := case when tg_op <> 'INSERT' then to_jsonb(old) - 'key_sha256' end;
    v_after jsonb := case when tg_op <> 'DELETE' then to_jsonb(new) - 'key_sha256' end;
begin
    if tg_op = 'UPDATE' and not devart_private.is_change(to_jsonb(old), v_row) then
        return null;
    end if;
    insert into devart.audit_log (actor, action, table_name, row_id, before, after, project_id)
    values (devart_private.actor(), lower(tg_op), tg_table_name,
            coalesce(v_row ->> 'id', v_row ->> 'key', v_row ->> 'user_id', v_row ->> 'key_id',
                     v_row ->> 'email'),
            v_before, v_after, devart_private.project_of_audited(tg_table_name, v_row));
    return null;
end
$$;

create or replace trigger user_roles_audit after insert or update or delete on devart.user_roles
    for each row execute function devart_private.audit();

create or replace trigger projects_audit after insert or update or delete
    on devart.projects
    for each row execute function devart_private.audit();
create or replace trigger project_members_audit after insert or update or delete
    on devart.project_members
    for each row execute function devart_private.audit();
create or replace trigger pending_members_audit after insert or update or delete
    on devart_private.pending_members
    for each row execute function devart_private.audit();
create or replace trigger billing_users_audit after insert or update or delete
    on devart_private.billing_users
    for each row execute function devart_private.audit();

create or replace trigger invitations_audit after insert or update or delete
    on devart_private.invitations
    for each row execute function devart_private.audit();

create or replace trigger system_settings_audit after update or delete on devart.system_settings
    for each row execute function devart_private.audit();

-- Record only administrative changes. Heartbeats and charges have their own records.
create or replace trigger agents_audit after insert or delete on devart.agents
    for each row execute function devart_private.audit();
create or replace trigger agents_update_audit after update of name, capabilities, status
    on devart.agents
    for each row when (
        (old.name, old.capabilities, old.status = 'DEACTIVATED')
        is distinct from (new.name, new.capabilities, new.status = 'DEACTIVATED')
    )
    execute function devart_private.audit();

-- Records which user acknowledged a failed task, and when.
create or replace trigger acknowledged_failures_audit after insert or update
    on devart_private.acknowledged_failures
    for each row execute function devart_private.audit();

create or replace trigger agent_api_keys_audit after insert or update or delete
    on devart_private.agent_api_keys
    for each row execute function devart_private.audit();
create or replace trigger service_accounts_audit after insert or update or delete
    on devart.service_accounts
    for each row execute function devart_private.audit();
create or replace trigger service_account_keys_audit after insert or update or delete
    on devart_private.service_account_keys
    for each row execute function devart_private.audit();

create or replace trigger service_registry_audit after insert or delete on devart.service_registry
    for each row execute function devart_private.audit();
create or replace trigger service_registry_update_audit
    after update of name, description, status, budget_usd, period, time_zone, substitute_service_id,
        alert_thresholds, hard_limit, deferred_until, deferred_reason,
        estimate_floor_usd
    on devart.service_registry
    for each row when (
        (old.name, old.description, old.status, old.budget_usd, old.period, old.time_zone,
         old.substitute_service_id, old.alert_thresholds, old.hard_limit,
         old.deferred_until, old.deferred_reason, old.estimate_floor_usd)
        is distinct from
        (new.name, new.description, new.status, new.budget_usd, new.period, new.time_zone,
         new.substitute_service_id, new.alert_thresholds, new.hard_limit,
         new.deferred_until, new.deferred_reason, new.estimate_floor_usd)
    )
    execute function devart_private.audit();

create or replace trigger service_prices_audit after insert or update or delete
    on devart.service_prices
    for each row execute function devart_private.audit();

-- Budgets that are created and deleted automatically with a task or customer are not recorded.
create or replace trigger budgets_audit after insert on devart.budgets
    for each row when (not new.with_task and not (new.scope = 'customer' and new.from_default))
    execute function devart_private.audit();
create or replace trigger budgets_delete_audit after delete on devart.budgets
    for each row when (not old.with_task or pg_trigger_depth() = 0)
    execute function devart_private.audit();
create or replace trigger budgets_update_audit
    after update of budget_usd, period, time_zone, hard_limit, alert_thresholds on devart.budgets
    for each row when (case old.scope
        when 'task' then old.from_default = new.from_default
        when 'customer' then not new.from_default or old.hard_limit <> new.hard_limit
        else true end)
    execute function devart_private.audit();
