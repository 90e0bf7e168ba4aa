-- A merge from its request to the bridge. It takes its base, so that devart's merges into one base
-- go one at a time, and has a trial there if the base has moved since its verdict.

-- Has the bridge read these pull requests soon. One that is locked is being read or changed anyway.
create or replace function devart_private.schedule_readings(p_conversation_ids uuid[])
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart_private.coding_conversations i set pull_checked_at = null
    where i.id = any (array(
        select o.id from devart_private.coding_conversations o
        where o.id = any (p_conversation_ids) for no key update skip locked))
$$;

-- Lets others go on after a merge has released its base. If it no longer counts against its
-- standing order, that can begin further merges.
create or replace function devart_private.release_merge(p_merge devart_private.pull_actions)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.schedule_readings(array(
        select o.issue_id from devart_private.pull_actions o
        where o.state = 'waiting'
            and (o.base_key = p_merge.base_key or o.order_id = p_merge.order_id)
    ) || array(
        select i.id from devart_private.merge_orders o,
            devart_private.conversations_named(o.project_id, o.name) i
        join devart_private.pull_readings r on r.issue_id = i.id
        where o.id = p_merge.order_id and not p_merge.is_watched
          and i.pull_state = 'open' and r.state = 'ready' and r.order_problem is not null
        order by r.read_at limit 50));
end
$$;

-- Like a screening, a trial has no subject, so it is no part of the conversation.
create or replace function devart_private.start_trial(p_conversation_id uuid, p_head text)
returns uuid language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.add_issue_turn(jsonb_build_object(
        'issue_id', p_conversation_id, 'kind', 'trial', 'checked_commit', p_head,
        'message', 'Merge the base branch, and run the tests and the goal. Nothing is published.'))
$$;

-- Why the author of a request can no longer have it carried out, or null.
create or replace function devart_private.why_request_has_lapsed(
    p_action devart_private.pull_actions, p_issue devart_private.coding_conversations
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    -- The end of an order waits for this transaction, or precedes it.
    perform from devart_private.merge_orders o
    where o.id = p_action.order_id and o.ended_at is null for share;
    return case
        when not found and p_action.order_id is not null then 'The standing order has ended.'
        when not devart_private.is_still_supervisor(
            p_issue.project_id, p_action.requested_by, p_action.service_key)
            then 'The user who asked for it is no longer a supervisor.'
        when p_issue.pull_state is distinct from 'open' then 'The pull request is not open.' end;
end
$$;

-- The core's merge::Step for an open merge, which is for one head.
create or replace function devart_private.step_of_merge(
    p_merge devart_private.pull_actions, p_conversation devart_private.coding_conversations
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when s ->> 'step' in ('wait', 'never') then s
        when s ->> 'step' in ('mark_ready', 'update') then jsonb_build_object(
            'step', 'wait', 'detail', 'It is a draft, or needs an update.')
        when not exists (
            select from devart_private.pull_readings r
            where r.issue_id = p_conversation.id and r.pull ->> 'head' = p_merge.head
        ) then jsonb_build_object('step', 'wait', 'detail', 'Its branch has a newer commit.')
        else s end
    from devart_private.merge_step(p_conversation, p_merge.method, p_merge.order_id) s
$$;

-- Takes the next step of a conversation's waiting merge, if it has one. Returns why that is
-- refused, or null. The caller has locked the conversation.
create or replace function devart_private.advance_merge(
    p_conversation devart_private.coding_conversations
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_merge devart_private.pull_actions;
    v_step jsonb;
    v_problem text;
begin
    select a.* into v_merge from devart_private.pull_actions a
    where a.issue_id = p_conversation.id and a.action = 'merge' and a.state = 'waiting';
    if not found then
        return null;
    end if;
    -- The standing order would otherwise start the same trial again at once.
    update devart_private.pull_actions a set is_attempted = true from devart.tasks t
    where a.id = v_merge.id and t.id = a.trial_id and t.status = 'CANCELLED'
    returning concat('Its trial was cancelled. ', t.last_error) into v_problem;
    v_problem :=
        coalesce(devart_private.why_request_has_lapsed(v_merge, p_conversation), v_problem);
    if v_problem is null and not (
        devart_private.try_lock(hashtextextended(concat('devart base ', v_merge.base_key), 0))
        and devart_private.try_lock(hashtextextended(
            concat('devart merges ', coalesce(v_merge.order_id, v_merge.id)), 0))
    ) then
        perform devart_private.schedule_readings(array[p_conversation.id]);
        return null;
    elsif v_problem is null then
        v_step := devart_private.step_of_merge(v_merge, p_conversation);
        v_problem := case v_step ->> 'step'
            when 'merge' then devart_private.send_pull_action(p_conversation, v_merge.id)
            when 'wait' then v_step ->> 'detail' when 'never' then v_step ->> 'detail' end;
    end if;
    if v_problem is not null then
        perform devart_private.end_pull_action(v_merge.id, 'refused', v_problem);
    elsif v_step ->> 'step' = 'merge' then
        update devart_private.pull_actions a set state = 'queued', held_at = clock_timestamp()
        where a.id = v_merge.id;
    elsif v_step ->> 'step' = 'start_trial' then
        v_merge.trial_id := devart_private.start_trial(p_conversation.id, v_merge.head);
        update devart_private.pull_actions a
        set trial_id = v_merge.trial_id, held_at = clock_timestamp() where a.id = v_merge.id;
    end if;
    return v_problem;
end
$$;
