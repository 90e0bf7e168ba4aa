-- What a user is shown with the question whether an attempt does the same work.

create or replace function devart_private.change_in_words(p_change jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case p_change ->> 'kind'
        when 'request' then format(
            'There is a change in %s since the agent made a decision.', p_change ->> 'changes')
        when 'claimed' then
            'The agent works in another order than before, and an earlier decision may have been '
            'applied to the wrong item.'
        when 'field' then format(
            'The field %s, which the tool %s works with, has another value than before.',
            p_change ->> 'field', p_change ->> 'tool')
        when 'message' then format(
            'The call of %s now follows another message.', p_change ->> 'tool')
        when 'repeated' then format(
            'The task failed because it repeated %s, so its record does not tell the items apart.',
            p_change ->> 'what')
        when 'unmade' then format(case when p_change ? 'approval_id'
            then 'The agent finished without making the approved call of %s.'
            else 'The agent finished without its call of %s, which needed a user and timed out.'
            end, p_change ->> 'tool') end
$$;

-- The line of code that avoids the question about a request.
create or replace function devart_private.advice_on_change(p_change jsonb)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select concat_ws(e'\n',
        'The tool ' || (p_change ->> 'unwrapped') || ' is not recorded, so it ran again. Add '
            '@sdk.tool(effect="pure") above it (TypeScript: wrap it in agent.tool).',
        case when p_change ? 'has_other_prompt'
        then 'If nothing was deployed, the system prompt varies by itself. Read what varies in a '
            'step: value = sdk.step("value", effect="pure")(read_value) (TypeScript: await '
            'task.step("value", readValue, { effect: "pure" })).' end)
$$;

-- The passages that were removed and added in the request that raised the question, or else in the
-- attempt's changed request that led to it.
create or replace function devart_private.passages_of_change(p_approval devart.approvals)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case when c ? 'removed' then c
        when c ->> 'kind' = 'request' then (
            select b.difference from devart_private.model_bodies b
            where b.call_id = (c ->> 'call_id')::uuid
              and b.difference ->> 'task_id' = p_approval.subject_id::text)
        else (
            select b.difference
            from devart.model_calls m join devart_private.model_bodies b on b.call_id = m.id
            where m.task_id = p_approval.subject_id and m.request_changes is not null
              and m.attempt = (p_approval.detail -> 'attempt')::int
            order by m.replay_of = (
                select r.asked_by from devart.tool_calls r where r.id = (c ->> 'call_id')::uuid
            ) is true desc, m.created_at desc limit 1) end
    from jsonb_path_query(p_approval.detail, '$.changed[0]') c
$$;

-- Two user messages as evidence. p_stored has them only if every member may read prompts.
create or replace function devart_private.messages_as_evidence(
    p_task_id uuid, p_stored jsonb, p_earlier_id uuid, p_later_id uuid
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.shows_prompts(p_task_id) then
        p_stored := devart_private.differing_messages(p_earlier_id, p_later_id);
    end if;
    return devart_private.evidence_line('Earlier message', p_stored ->> 'earlier_message')
        || devart_private.evidence_line('New message', p_stored ->> 'message');
end
$$;

-- The task's last three irreversible actions.
create or replace function devart_private.effects_in_words(p_task_id uuid, p_shows_prompts boolean)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(
        string_agg(d.text, e'\n' order by d.at) filter (where d.place <= 3)
            || case when count(*) > 3 then format(e'\nand %s earlier', count(*) - 3) else '' end,
        'Nothing irreversible.')
    from (
        select e.*, row_number() over (order by e.at desc) as place from (
            select concat_ws(' ', devart_private.tool_name(c),
                    case when p_shows_prompts then left(nullif(c.arguments, '{}'), 110) end,
                    case when c.outcome <> 'succeeded' then '(may have taken effect)'
                        when p_shows_prompts then '→ ' || left(nullif(c.result, 'null'), 110) end
                ) as text, c.created_at as at
            from devart.tool_calls c
            where c.task_id = p_task_id and c.effect = 'once' and c.replay_of is null
              and c.outcome in ('running', 'succeeded', 'failed', 'unknown')
              and c.had_no_effect is not true
            union all
            select 'the step ' || left(s.key, 100), s.started_at
            from devart_private.plain_steps(p_task_id) s
            where s.effect = 'once' and s.tries > 0) e) d
$$;

-- The lines of evidence that show the change itself. Null if the reader may not see them.
create or replace function devart_private.details_of_change(
    p_approval devart.approvals, p_shows_prompts boolean
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_first constant jsonb := p_approval.detail #> '{changed,0}';
    v_kind constant text := v_first ->> 'kind';
    v_passages jsonb;
begin
    if v_kind = 'repeated' then
        return devart_private.evidence_line('Finished steps', (
            select string_agg(s.key, e'\n' order by s.finished_at desc)
            from devart_private.plain_steps(p_approval.subject_id) s
            where s.status = 'DONE' and s.effect <> 'wait'));
    elsif not p_shows_prompts then
        return null;
    elsif v_kind = 'message' then
        return devart_private.messages_as_evidence(p_approval.subject_id, v_first,
            (select c.asked_by from devart.tool_calls c where c.id = (v_first ->> 'call_id')::uuid),
            (v_first ->> 'asked_by')::uuid);
    end if;
    v_passages := devart_private.passages_of_change(p_approval);
    return devart_private.evidence_line(
        case v_kind when 'request' then 'Before' else 'The prompt before' end, (
        select string_agg(p, e'\n') from jsonb_array_elements_text(v_passages -> 'removed') p
    )) || devart_private.evidence_line(
        case v_kind when 'request' then 'Now' else 'The prompt now' end, (
        select string_agg(p, e'\n') from jsonb_array_elements_text(v_passages -> 'added') p));
end
$$;

create or replace function devart_private.approval_evidence_change(
    p_approval devart.approvals, p_shows_prompts boolean
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_first constant jsonb := p_approval.detail #> '{changed,0}';
    v_kind constant text := v_first ->> 'kind';
    v_lines jsonb := devart_private.evidence_line('What changed', concat_ws(e'\n', (
        select string_agg(devart_private.change_in_words(c), e'\n')
        from jsonb_path_query(p_approval.detail, '$.changed[0 to 2]') c
    ), (
        select 'The same goes for: ' || string_agg(coalesce(c ->> 'field', c ->> 'tool'), ', ')
        from jsonb_path_query(p_approval.detail, '$.changed[3 to last]') c
    ), case when v_first ->> 'field' like 'self.%'
        then 'Its values are not stored. If it does not name the item, as a counter does not, list '
            'it in the SDK''s option volatile.'
        when v_kind = 'field'
        then 'Its values are not stored. A change in the prompt may have another cause.' end));
begin
    v_lines := v_lines || coalesce(
        devart_private.details_of_change(p_approval, p_shows_prompts), devart_private.evidence_line(
            'Not shown', 'Only users who may read this project''s prompts see the changed text.'));
    return jsonb_build_object(
        'kind', 'changed', 'text', case v_kind when 'repeated' then 'Should this task continue?'
            else 'Is this the same work as before?' end,
        'evidence', v_lines || devart_private.evidence_line(
            case v_kind when 'unmade' then 'Approved call' else 'Approval that would be used' end, (
            select string_agg(concat(
                left(coalesce(
                    devart_private.as_text(o.action), o.summary, o.detail ->> 'step'), 200),
                case when o.detail ? 'approver' then ' (confirmed by the customer)'
                    else ' (approved before this change)' end), e'\n' order by o.id)
            from devart_private.open_approvals(p_approval.subject_id) o
        )) || devart_private.evidence_line('Done so far',
            devart_private.effects_in_words(p_approval.subject_id, p_shows_prompts)
        ) || devart_private.evidence_line('Waiting with this change', (
            select count(*) || ' tasks' from devart.approvals a
            where a.project_id = p_approval.project_id and a.status = 'PENDING'
              and a.detail #>> '{changed,0,grant}' = v_first ->> 'grant'
            having count(*) > 1
        )) || devart_private.evidence_line(
            'For the agent''s developer', devart_private.advice_on_change(v_first)));
end
$$;

-- Tells approvers what has changed if an answer has voided their approval of the same call. They
-- would otherwise take the request for a duplicate. The warning ends the summary, and is also the
-- member after_change of the detail.
create or replace function devart_private.after_change(p_request devart.approvals)
returns devart.approvals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_question devart.approvals;
    v_warning text;
begin
    select q.* into v_question
    from devart.approvals a
    join devart.approvals q on q.subject_id = a.subject_id and q.decided_at = a.voided_at
    where a.subject_id = p_request.subject_id and a.digest = p_request.digest
      and q.detail ? 'changed'
    order by q.id desc limit 1;
    if found and not p_request.detail ?| '{approver,repeats}' then
        select concat_ws(' ', 'It was approved before, but the task has changed.',
            devart_private.change_in_words(v_question.detail #> '{changed,0}'),
            string_agg(format('%s: "%s"', l ->> 'label', left(l ->> 'text', 100)), ' '))
        into v_warning
        from jsonb_array_elements(devart_private.details_of_change(
            v_question, devart_private.shows_prompts(p_request.subject_id))) l;
        p_request.summary := left(format('%s. %s', rtrim(p_request.summary, '.'), v_warning), 500);
        p_request.detail := p_request.detail || jsonb_build_object('after_change', v_warning);
    end if;
    return p_request;
end
$$;
