-- Ends proposals. The caller has locked the proposal's task.

-- Gives a proposal and its call of publish_change their final states. p_is_pushed says whether the
-- branch has its commit. That is unknown while the bridge may be moving the ref.
create or replace function devart_private.close_proposal(
    p_id uuid, p_state text, p_error text, p_is_pushed boolean default null
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_call_id uuid;
begin
    update devart_private.proposals p
    set state = p_state, error = left(p_error, 10000), blobs = null,
        commit_id = case when p_is_pushed is not false then p.commit_id end
    where p.id = p_id
    returning p.call_id, case when p.commit_id is null then false else p_is_pushed end
    into v_call_id, p_is_pushed;
    update devart.tool_calls c
    set outcome = case when p_state = 'published' then 'succeeded'
            when p_is_pushed is null then 'unknown' else 'failed' end,
        error = left(p_error, 10000), had_no_effect = nullif(not p_is_pushed, false),
        finished_at = clock_timestamp()
    where c.id = v_call_id;
    perform devart_private.release_counts(v_call_id) where not p_is_pushed;
end
$$;

-- Ends an unpublished proposal and its task, which fails if the proposal is refused.
create or replace function devart_private.end_proposal(
    p_id uuid, p_state text, p_reason text, p_is_pushed boolean default false
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task_id constant uuid := (select p.task_id from devart_private.proposals p where p.id = p_id);
begin
    perform devart_private.close_proposal(p_id, p_state, p_reason, p_is_pushed);
    if p_state = 'refused' then
        perform devart_private.fail_turn(v_task_id, p_reason);
    else
        perform devart_private.cancel_unfinished(array[v_task_id], left(p_reason, 10000));
    end if;
end
$$;

create or replace function devart_private.return_to_next_turn(p_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.end_proposal(
        p_id, 'returned', 'There is a newer message, whose turn continues with this change.')
$$;

-- Ends a proposal, and starts a turn of the kind revision or outdated that continues it.
create or replace function devart_private.return_to_new_turn(
    p_id uuid, p_kind text, p_reason text, p_message text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue constant devart_private.coding_conversations := devart_private.issue_of_task(
        (select p.task_id from devart_private.proposals p where p.id = p_id));
begin
    if (devart_private.rule_of_issue(v_issue)).id is null then
        perform devart_private.end_proposal(p_id, 'refused',
            p_reason || ' No turn follows, because the repository no longer has a work rule.');
        return;
    elsif p_kind = 'revision' and devart_private.why_no_model(v_issue.id) is not null then
        -- The error undoes the vote, so the diff keeps waiting.
        perform devart_private.refuse_argument(
            'decision', devart_private.why_no_model(v_issue.id), '55000');
    end if;
    perform devart_private.end_proposal(
        p_id, case p_kind when 'outdated' then 'outdated' else 'returned' end,
        p_reason || ' A new turn continues with this change.');
    perform devart_private.add_issue_turn(jsonb_build_object(
        'issue_id', v_issue.id, 'kind', p_kind, 'subject', p_id, 'message', p_message));
end
$$;

-- Ends the turn of a dry run, whose diff stays to be read.
create or replace function devart_private.end_as_preview(p_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task_id constant uuid := (select p.task_id from devart_private.proposals p where p.id = p_id);
begin
    perform devart_private.close_proposal(p_id, 'previewed', null, false);
    update devart_private.coding_turns u set goal_on_base = 'failed' where u.task_id = v_task_id;
    update devart.tasks t set status = 'DONE', finished_at = now() where t.id = v_task_id;
end
$$;

-- Ends a trial, or a redo that gave the same tree. Neither has anything to publish. The pull
-- request's text has the first verdict, so a redo's other one gets a comment.
create or replace function devart_private.end_as_checked(p_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task_id constant uuid := (select p.task_id from devart_private.proposals p where p.id = p_id);
begin
    perform devart_private.close_proposal(p_id, 'checked', null, false);
    update devart.tasks t set status = 'DONE', finished_at = now() where t.id = v_task_id;
    perform devart_private.message_about_issue('github.comment', i, jsonb_build_object(
        'kind', 'devart/verdict', 'body', format(
            'The instructions were revised, and the verdict on commit %s is now "%s".',
            p.parent, replace(p.judgment ->> 'verdict', '_', ' '))))
    from devart_private.proposals p, devart_private.issue_of_task(p.task_id) i
    where p.id = p_id and p.merge_commit is null and exists (
        select from devart_private.coding_turns u
        join devart_private.proposals o on o.task_id = u.task_id
        where u.issue_id = i.id and o.tree = p.tree and o.state in ('published', 'checked')
          and o.judgment -> 'verdict' <> p.judgment -> 'verdict');
end
$$;
