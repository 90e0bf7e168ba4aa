-- A campaign's standing order to merge its pull requests when they are ready. The order takes its
-- next step with a pull request each time the bridge has read that.

create or replace trigger merge_orders_audit after insert or update on devart_private.merge_orders
    for each row execute function devart_private.audit();

create or replace function devart_private.announce_ended_order()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.alert('merge_order_ended', 'campaign ' || new.name, jsonb_build_object(
        'workflow', new.name, 'reason', new.reason, 'message', format(
            'Campaign %s: The standing order to merge has ended. %s', new.name, new.reason)),
        new.project_id);
    return null;
end
$$;
create or replace trigger merge_orders_announce_end after update of reason
    on devart_private.merge_orders for each row when (old.reason is null and new.reason is not null)
    execute function devart_private.announce_ended_order();

-- The last order of a conversation's campaign, which may have ended.
create or replace function devart_private.last_order_for(p_issue_id uuid)
returns devart_private.merge_orders language sql stable
set search_path = pg_catalog, pg_temp as $$
    select o.* from devart_private.assignment_of_issue(p_issue_id) a
    join devart.workflow_runs r on r.id = a.workflow_run_id
    join devart.workflows w on w.id = r.workflow_id
    join devart_private.merge_orders o on (o.project_id, o.name) = (w.project_id, w.name::text)
    order by o.ended_at is not null, o.id desc limit 1
$$;

create or replace function devart_private.merge_order_of(p_project_id uuid, p_name text)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'method', o.method, 'ordered_by', devart_private.actor_name(o.ordered_by),
        'since', o.created_at)
    from devart_private.merge_orders o
    where o.project_id = p_project_id and o.name = p_name and o.ended_at is null
$$;

-- The conversations of all runs of the workflows with this name.
create or replace function devart_private.conversations_named(p_project_id uuid, p_name text)
returns setof devart_private.coding_conversations language sql stable
set search_path = pg_catalog, pg_temp as $$
    select i.* from devart_private.coding_conversations i where i.id in (
        select a.issue_id from devart.workflows w
        join devart.workflow_runs r on r.workflow_id = w.id
        join devart.tasks t on t.workflow_run_id = r.id
        join devart_private.assignments a on a.task_id = t.id
        where w.project_id = p_project_id and w.name = p_name)
$$;

create or replace function devart_private.merge_notice()
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select ' A standing order also merges it once its checks pass, if its verdict is "verified" or '
        '"tests changed".'
$$;

-- The sentence that a conversation's approval requests end with, or null.
create or replace function devart_private.merge_notice_for(p_issue_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.merge_notice() from devart_private.last_order_for(p_issue_id) o
    where o.id is not null and o.ended_at is null
$$;

-- Adds the notice to the campaign's pending requests, or removes it. It skips one that is being
-- decided.
create or replace function devart_private.renew_merge_notices(p_project_id uuid, p_name text)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart.approvals a
    set summary = concat(regexp_replace(a.summary, ' A standing order also merges it[^.]*[.]', ''),
        case when devart_private.merge_order_of(p_project_id, p_name) is not null
            then devart_private.merge_notice() end)
    where a.id = any (array(
        select o.id from devart_private.conversations_named(p_project_id, p_name) i
        join devart_private.coding_turns u on u.issue_id = i.id
        join devart_private.proposals p on p.task_id = u.task_id and p.state = 'pending'
        join devart.approvals o on o.id = p.approval_id and o.status = 'PENDING'
        for no key update of o skip locked))
$$;

-- p_reason is null if a user ends it. The merges that it has queued are refused before they are
-- sent.
create or replace function devart_private.end_merge_order(
    p_project_id uuid, p_name text, p_reason text
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart_private.merge_orders o set ended_at = now(), reason = left(p_reason, 1000)
    where o.project_id = p_project_id and o.name = p_name and o.ended_at is null;
    if not found then
        return false;
    end if;
    perform devart_private.renew_merge_notices(p_project_id, p_name);
    return true;
end
$$;

-- Takes the order's next step with a pull request. Returns why it takes none, if a user should
-- know. The caller has locked the conversation.
create or replace function devart_private.advance_merge_order(
    p_issue devart_private.coding_conversations
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_order devart_private.merge_orders := devart_private.last_order_for(p_issue.id);
    v_request devart_private.pull_actions;
    v_step jsonb;
begin
    if v_order.id is not null and v_order.ended_at is null
       and not devart_private.is_still_supervisor(
           v_order.project_id, v_order.ordered_by, v_order.service_key) then
        perform devart_private.end_merge_order(
            v_order.project_id, v_order.name, 'Its author is no longer a supervisor.');
        v_order := devart_private.last_order_for(p_issue.id);
    end if;
    if v_order.id is null or v_order.ended_at is not null then
        return 'The standing order to merge has ended. ' || v_order.reason;
    end if;
    v_step := devart_private.merge_step(p_issue, v_order.method, v_order.id);
    if v_step ->> 'step' = 'wait' or (devart_private.last_pull_action(p_issue.id, 'merge')).state
       in ('waiting', 'queued', 'sent') and v_step ->> 'step' <> 'never' then
        return null;
    elsif v_step ->> 'step' in ('never', 'hold') then
        return v_step ->> 'detail';
    end if;
    select case v_step ->> 'step' when 'mark_ready' then 'ready' when 'update' then 'update'
            else 'merge' end, v_order.method, v_order.ordered_by, v_order.service_key, v_order.id
    into v_request.action, v_request.method, v_request.requested_by, v_request.service_key,
        v_request.order_id;
    return devart_private.try_pull_action(p_issue, v_request, false);
end
$$;

-- Refuses a caller who may not manage the campaign, and returns its project. Errors: P0002, 42501.
create or replace function devart_private.require_campaign_manager(p_name text)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_supervisor('tasks');
    if not exists (
        select from devart.workflows w join devart.task_templates k on k.workflow_id = w.id
        where w.project_id = (select devart.current_project()) and w.name = p_name
          and k.assign is not null
    ) then
        perform devart_private.refuse_argument(
            'name', format('No campaign has the name %s.', left(p_name, 200)), 'P0002');
    end if;
    return devart.current_project();
end
$$;

-- A new order replaces the standing one. A dry run returns the order that stands now.
-- Errors: P0002, 22023, 55000 the project is archived, 42501.
create or replace function devart.order_merges(
    name text, method text default null, stop boolean default false, dry_run boolean default false
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
#variable_conflict use_variable
declare
    v_project_id constant uuid := devart_private.require_campaign_manager(name);
    v_id constant uuid := devart.uuid_v7();
begin
    perform devart_private.check_merge_method(method);
    perform devart_private.require_active_project(v_project_id) where stop is not true;
    if dry_run is not true then
        perform devart_private.take_lock(
            hashtextextended(concat('devart merge order ', v_project_id, name), 0));
        perform devart_private.end_merge_order(v_project_id, name, null);
    end if;
    if dry_run is not true and stop is not true then
        insert into devart_private.merge_orders (
            id, project_id, name, method, ordered_by, service_key)
        values (
            v_id, v_project_id, name, method, devart_private.actor(),
            devart_private.my_service_key());
        perform devart_private.renew_merge_notices(v_project_id, name);
    end if;
    return jsonb_build_object(
        'order', devart_private.merge_order_of(v_project_id, name), 'never', array(
            select jsonb_build_object('repository', i.name, 'reason', s -> 'detail')
            from (
                select c from devart_private.conversations_named(v_project_id, name) c
                where stop is not true and c.pull_state = 'open' offset 0) o (issue),
                lateral (select (o.issue).*) i, devart_private.merge_step(o.issue, method, v_id) s
            where s ->> 'step' = 'never' order by lower(i.name)));
end
$$;
