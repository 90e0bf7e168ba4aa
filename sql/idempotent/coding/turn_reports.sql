-- The comment that shows the state of a conversation's turns: on its issue, or on the pull request
-- of an assignment.

-- An agent must claim a turn to decline it. So after a decline, an attempt counts as work only once
-- it has lasted longer than the runner waits for a checkout. After an outage, the provider must
-- also have answered.
create or replace function devart_private.may_be_declined_again(p_task devart.tasks)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_task.status = 'IN_PROGRESS' and exists (
            select from devart_private.coding_turns u where u.task_id = p_task.id and u.is_declined)
        and (p_task.claimed_at > now() - interval '30 seconds'
            or devart_private.outage_deadline(p_task.id) is not null and not exists (
                select from devart.model_calls c
                where c.task_id = p_task.id and c.attempt = p_task.attempt
                  and c.outcome = 'succeeded' and c.replay_of is null))
$$;

-- Updates the comment, unless a prompt started the turn. It is public, so it has no costs and no
-- errors.
create or replace function devart_private.report_turn(p_task devart.tasks)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_issue constant devart_private.coding_conversations := devart_private.issue_of_task(p_task.id);
    v_is_declined constant boolean :=
        devart_private.is_declined(p_task) or devart_private.may_be_declined_again(p_task);
    v_text constant text := (
        select devart_private.compose_turn_report(jsonb_build_object(
            'task_id', p_task.id, 'stage', case when p_task.status = 'TODO' and p_task.attempt = 0
                then 'new' else lower(p_task.status::text) end,
            'proposal', (devart_private.last_proposal(p_task.id)).state,
            'is_declined', v_is_declined is true,
            'awaits_provider', devart_private.outage_deadline(p_task.id) is not null,
            'cause', u.failure_cause, 'line', u.failure_line, 'keeps_earlier_change',
            case when u.continues is not null then devart_private.has_only_replied(p_task) end,
            'conflict', devart_private.why_not_merged(p_task.id),
            'unfetched_attachments', u.unfetched_attachments,
            'has_issue', v_issue.number is not null, 'pull_number', v_issue.pull_number))
        from devart_private.coding_turns u
        where u.task_id = p_task.id and u.kind not in ('screening', 'trial'));
begin
    update devart_private.coding_turns u set is_declined = v_is_declined
    where u.task_id = p_task.id and (u.is_declined is true) <> v_is_declined;
    update devart_private.coding_turns u set reported = v_text
    where u.task_id = p_task.id and v_text <> coalesce(u.reported, '')
      and not devart_private.answers_prompt(u) and not exists (
          select from devart_private.open_turns(u.issue_id) e where e.created_at < u.created_at);
    if found then
        perform devart_private.message_about_issue('github.comment', v_issue, jsonb_build_object(
            'pull_number', coalesce(v_issue.number, v_issue.pull_number), 'kind', 'devart/work',
            'body', v_text)) where coalesce(v_issue.number, v_issue.pull_number) is not null;
    end if;
end
$$;

-- For maintenance: reports the declined turns that an agent is now working on.
create or replace function devart_private.report_accepted_turns(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
    v_count int := 0;
begin
    for v_task in
        select t.* from devart.tasks t
        where t.id = any (array(
                select u.task_id from devart_private.coding_turns u where u.is_declined))
          and t.status = 'IN_PROGRESS' and not devart_private.may_be_declined_again(t)
        order by t.id limit p_limit for no key update skip locked
    loop
        perform devart_private.report_turn(v_task);
        v_count := v_count + 1;
    end loop;
    return v_count;
end
$$;
