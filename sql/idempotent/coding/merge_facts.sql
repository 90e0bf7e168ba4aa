-- Loads the core's merge::Facts (pg_devart/core/src/coding/merge.rs).

-- How long a merge keeps its base, and its share of a standing order's merges, from others.
create or replace function devart_private.hold_lifetime()
returns interval language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select interval '1 hour'
$$;

-- The core's merge::Change for the pull request's head, or until that is read, for devart's last
-- commit.
create or replace function devart_private.change_to_merge(
    p_conversation devart_private.coding_conversations, p_pull jsonb
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_id constant uuid := p_conversation.id;
    v_head constant text :=
        coalesce(p_pull ->> 'head', devart_private.last_published_commit(v_id));
    v_line constant uuid[] := devart_private.proposals_up_to(v_id, v_head);
    v_redo constant record := devart_private.last_redo_of(v_id, v_head);
begin
    return (
        select jsonb_build_object(
            'is_mergeable', (devart_private.rule_of_issue(p_conversation)).mergeable is true,
            'has_ended', devart_private.has_assignment_ended(v_id),
            'has_earlier_instructions', devart_private.revised_since(
                v_id, devart_private.revision_of_commit(v_id, v_head)) is not null,
            'has_goal', (devart_private.instructions_of(v_id, null) ? 'goal') is true,
            'is_empty', (p_pull -> 'changed_files' = '0') is true,
            'published', devart_private.check_of_proposal(v_line[1]),
            'redone', case when v_redo.revision is not null
                then devart_private.check_of_proposal(v_redo.proposal_id) end,
            'base_commit', coalesce(
                (array_agg(p.merge_commit order by l.place)
                    filter (where p.merge_commit is not null))[1],
                (array_agg(p.parent order by l.place desc))[1]),
            'is_each_commit_approved', bool_and(p.approval_id is not null) is true,
            'changes_workflows', bool_or(devart_private.changes_workflows(p.id)) is true)
        from unnest(v_line) with ordinality l (id, place)
        join devart_private.proposals p on p.id = l.id);
end
$$;

create or replace function devart_private.base_key(
    p_conversation devart_private.coding_conversations, p_base text
)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select p_conversation.repository || ' ' || p_base
$$;

-- The core's merge::Trial, or null.
create or replace function devart_private.last_trial(p_conversation_id uuid, p_head text)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select jsonb_build_object(
            'is_running', t.status <> all (devart_private.finished_statuses()),
            'base_commit', u.merge_commit,
            'check', (
                select devart_private.check_of_proposal(p.id)
                from devart_private.last_proposal(t.id) p where p.state = 'checked'),
            'is_undisturbed', exists (
                select from devart_private.pull_actions a
                where a.issue_id = u.issue_id and a.trial_id = t.id
                  and a.state in ('waiting', 'queued', 'sent')
                  and t.finished_at > now() - devart_private.hold_lifetime() and not exists (
                      select from devart_private.pull_actions o
                      where o.base_key = a.base_key and o.held_at > u.created_at and o.id <> a.id)))
        from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id
        where u.issue_id = p_conversation_id and u.kind = 'trial' and u.checked_commit = p_head
          and t.status <> 'CANCELLED'
          and (u.created_at < (devart_private.last_redo_of(u.issue_id, p_head)).at) is not true
        order by u.created_at desc limit 1);
end
$$;

-- The core's merge::Order, without the counts of the order's other merges.
create or replace function devart_private.order_facts(
    p_conversation_id uuid, p_order_id uuid, p_head text
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select jsonb_build_object(
            'was_ready', exists (
                select from devart_private.pull_readings r
                where r.issue_id = p_conversation_id and r.was_ready
            ) or bool_or(a.action = 'ready' and (a.state <> 'refused' or a.is_attempted)) is true,
            'updates', count(*) filter (where a.action = 'update' and a.order_id = p_order_id),
            'was_update_rejected', exists (
                select from devart_private.coding_turns u
                join devart_private.proposals p on p.task_id = u.task_id
                where u.issue_id = p_conversation_id and u.kind = 'update'
                  and p.state = 'rejected' and p.parent = p_head),
            'was_enqueued', bool_or(a.state = 'enqueued' and a.head = p_head) is true,
            'was_refused', bool_or(a.action = 'merge' and a.is_attempted
                and a.state in ('refused', 'unknown') and a.head = p_head
                and a.finished_at > now() - interval '1 hour') is true,
            'confirmed', 0, 'unconfirmed', '[]'::jsonb)
        from devart_private.pull_actions a where a.issue_id = p_conversation_id);
end
$$;

-- p_order_id is null for a user's request.
create or replace function devart_private.merge_facts(
    p_conversation devart_private.coding_conversations, p_method text, p_order_id uuid
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_state constant jsonb := devart_private.pull_state_facts(p_conversation);
    v_pull constant jsonb := v_state -> 'pull';
    v_base_key constant text := devart_private.base_key(p_conversation, v_pull ->> 'base');
begin
    return jsonb_build_object(
        'state', v_state, 'change', devart_private.change_to_merge(p_conversation, v_pull),
        'trial', devart_private.last_trial(p_conversation.id, v_pull ->> 'head'),
        'is_base_taken', exists (
            select from devart_private.pull_actions o
            where o.base_key = v_base_key and o.held_at > now() - devart_private.hold_lifetime()
              and o.issue_id <> p_conversation.id and (o.state in ('waiting', 'queued', 'sent')
                  -- A reading can be older than that merge, or come from a replica that lags.
                  or o.state = 'done' and o.base_commit = v_pull ->> 'base_head')),
        'method', p_method,
        'order', case when p_order_id is not null
            then devart_private.order_facts(p_conversation.id, p_order_id, v_pull ->> 'head') end);
end
$$;

-- The merges of an order after which the base's checks have passed, and the others that have begun.
-- Those include the merges of an order that it has replaced.
create or replace function devart_private.merges_of_order(p_order_id uuid, p_except_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'confirmed', count(*) filter (where a.is_confirmed and a.order_id = p_order_id),
        'unconfirmed', coalesce(jsonb_agg(concat(i.name, '#', i.pull_number) order by a.held_at)
            filter (where a.issue_id <> p_except_id and case
            when a.state in ('waiting', 'queued', 'sent')
                then a.held_at > now() - devart_private.hold_lifetime()
            when not a.is_watched then false
            when a.state = 'done' then a.finished_at > now() - interval '1 day'
            when a.state = 'unknown' then a.finished_at > now() - interval '5 minutes'
            else i.pull_state <> 'closed' and exists (
                select from devart_private.pull_readings r
                where r.issue_id = a.issue_id and r.pull -> 'is_queued' = 'true') end), '[]'))
    from devart_private.merge_orders own
    join devart_private.merge_orders o on (o.project_id, o.name) = (own.project_id, own.name)
    join devart_private.pull_actions a on a.order_id = o.id and a.action = 'merge'
    join devart_private.coding_conversations i on i.id = a.issue_id
    where own.id = p_order_id
$$;

-- The core's merge::Step.
create or replace function devart_private.merge_step(
    p_conversation devart_private.coding_conversations, p_method text, p_order_id uuid
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_facts jsonb := devart_private.merge_facts(p_conversation, p_method, p_order_id);
    v_step constant jsonb := devart_private.judge_merge(v_facts);
begin
    -- The counts can only hold a merge back, and they are costly in a large campaign.
    if p_order_id is null or v_step ->> 'step' not in ('merge', 'start_trial') then
        return v_step;
    end if;
    v_facts['order'] :=
        (v_facts -> 'order') || devart_private.merges_of_order(p_order_id, p_conversation.id);
    return devart_private.judge_merge(v_facts);
end
$$;
