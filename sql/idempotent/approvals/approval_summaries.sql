-- The summary of an approval that alerts show, and whether it is complete enough to decide on.

-- Whether a chat message displays this text faithfully. It must fit in p_most characters, where the
-- bridge truncates it, and have no invisible or bidirectional control characters and no long run of
-- whitespace that could hide the rest. Joiners and variation selectors are allowed where scripts
-- and emoji need them. services/kit/src/invisible.rs also lists the invisible characters.
create or replace function devart_private.is_shown_as_it_is(p_text text, p_most int)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select case
        when p_text is null then true
        when char_length(p_text) > p_most then false
        else p_text !~ (
            '[\u0001-\u0008\u000B\u000C\u000E-\u001F\u007F-\u009F\u00AD\u034F\u061C\u115F\u1160'
            '\u17B4\u17B5\u180B-\u180F\u200B\u200E\u200F\u2028-\u202E\u2060-\u206F\u2800\u3164'
            '\uFE00-\uFE0E\uFEFF\uFFA0\uFFF0-\uFFFB\U0001BCA0-\U0001BCA3\U0001D173-\U0001D17A'
            '\U000E0000-\U000E0FFF]'
            '|\r(?!\n)'
            '|(?<![\u0600-\u109F\u1780-\u17FF\u2190-\u3299\U0001F000-\U0001FAFF\uFE0F])'
            '[\u200C\u200D]'
            '|[\u200C\u200D](?![\u0600-\u109F\u1780-\u17FF\u2190-\u3299\U0001F000-\U0001FAFF])'
            '|(?<![\u00A9\u00AE\u203C-\u3299\U0001F000-\U0001FAFF])\uFE0F(?!\u20E3)'
            '|[ \t\u00A0\u2000-\u200A\u202F\u205F\u3000]{60}|(\n[ \t\r]*){5}')
    end
$$;

-- A request's summary, followed by the messages of its policies, and by the warning and the reasons
-- for which its 500 characters had no room.
create or replace function devart_private.full_summary(p_approval devart.approvals)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select nullif(left(concat_ws(e'\n', p_approval.summary,
        case when strpos(p_approval.summary, p_approval.detail ->> 'after_change') = 0
            then p_approval.detail ->> 'after_change' end,
        case when strpos(p_approval.summary, p_approval.detail ->> 'files_warning') = 0
            then p_approval.detail ->> 'files_warning' end,
        string_agg(format('Policy %s: %s', o ->> 'name', w.words), e'\n' order by o ->> 'name')
    ), 3000), '')
    from jsonb_path_query(p_approval.detail, '$.policies[*]') o,
        concat_ws(' ', o ->> 'message',
            case when strpos(p_approval.summary, o ->> 'reason') = 0 then o ->> 'reason' end
        ) w (words)
    where w.words <> ''
$$;

-- The summary of an action approval. is_whole means that the action is shown in full and
-- faithfully; otherwise a chat button may not approve it. It is also false for characters that look
-- like a space, and for a Cyrillic or Greek letter next to a Latin one. A tool call is shown with
-- its defaults.
create or replace function devart_private.action_in_words(p_approval devart.approvals)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select jsonb_build_object(
        'summary', devart_private.full_summary(p_approval), 'action', left(t.text, 1000),
        'is_whole', devart_private.is_shown_as_it_is(t.text, 1000)
            and t.text !~ ('[\t\r\u00A0\u1680\u2000-\u200A\u202F\u205F\u3000]'
                '|[A-Za-z][\u0370-\u052F]|[\u0370-\u052F][A-Za-z]'),
        'usd', p_approval.cost_usd::text)
    from (
        select coalesce(
            (select c.tool || ' ' || c.full_arguments from devart.tool_calls c
             where c.id = (p_approval.detail ->> 'tool_call_id')::uuid and c.outcome = 'waiting'
               and c.task_id = p_approval.subject_id),
            devart_private.as_text(p_approval.action), encode(p_approval.action, 'hex'))
    ) as t (text)
$$;

-- The summary of a task: the fields that an approval covers (devart_private.task_digest), truncated
-- to fit.
create or replace function devart_private.task_in_words(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'description', left(p_task.description, 1000), 'payload', left(w.payload, 1000),
        'usd', p_task.estimated_cost_usd::text, 'service', w.service,
        'capabilities', left(w.capabilities, 1000),
        'is_whole', devart_private.is_shown_as_it_is(p_task.title, 200)
            and devart_private.is_shown_as_it_is(p_task.description, 400)
            and devart_private.is_shown_as_it_is(w.payload, 400)
            and devart_private.is_shown_as_it_is(w.service, 200)
            and devart_private.is_shown_as_it_is(w.capabilities, 200))
    from (
        select nullif(devart.readable_json(p_task.payload), '{}')::text as payload,
            nullif(array_to_string(p_task.required_capabilities, ', '), '') as capabilities,
            (select s.name from devart.service_registry s
             where s.id = p_task.service_id) as service
    ) w
$$;

-- The summary of an approval: the request and its status.
-- - is_open: it still accepts votes.
-- - is_whole: the request is shown in full and faithfully, so a chat button may approve it.
-- - state: changes whenever the message must be updated.
create or replace function devart_private.approval_in_words(p_approval devart.approvals)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
    v_votes int := (select count(*) from devart_private.votes_for(p_approval.id));
    v_is_current boolean := false;
    v_status text := p_approval.status;
begin
    select t.* into v_task from devart.tasks t where t.id = p_approval.subject_id;
    if v_status = 'PENDING' then
        execute format(
                'select %s($1)', devart_private.approval_handler('is_current', p_approval))
            into v_is_current using p_approval;
        if not v_is_current or p_approval.expires_at <= now() then
            v_status := 'EXPIRED';
        end if;
    end if;
    return jsonb_build_object(
        'subject', p_approval.subject, 'subject_id', p_approval.subject_id,
        'project', (select nullif(p.name, 'default') from devart.projects p
                    where p.id = p_approval.project_id),
        'status', v_status, 'is_open', v_status = 'PENDING',
        'state', format('%s %s', v_status, v_votes),
        'quorum', p_approval.quorum, 'votes', v_votes,
        'voters', (
            select coalesce(jsonb_agg(v.voter order by v.at), '[]') from devart.approval_votes v
            where v.approval_id = p_approval.id and v.approve = (v_status = 'APPROVED')),
        'expires_at', p_approval.expires_at,
        'decision', p_approval.decision, 'note', left(p_approval.note, 500),
        'is_own_request', p_approval.is_own_request, 'title', v_task.title,
        'is_from_outside', devart.approval_trust(p_approval) = 'external')
        || case
            when p_approval.detail ? 'proposal_id' then jsonb_build_object(
                'summary', concat_ws(e'\n', p_approval.detail #>> '{proposal,verification_text}',
                    devart_private.full_summary(p_approval)),
                'is_whole', false, 'proposal_id', p_approval.detail -> 'proposal_id')
            when p_approval.action is not null then devart_private.action_in_words(p_approval)
                || jsonb_build_object('replay_question', devart_private.replay_question(
                    p_approval, devart_private.shows_prompts(v_task.id) is true))
                -- Such a question has no action to approve.
                || case when devart_private.kind_of_question(p_approval) = 'change'
                    then '{"is_whole": true}' else '{}' end::jsonb
            when p_approval.subject = 'task' then devart_private.task_in_words(v_task)
                || jsonb_strip_nulls(jsonb_build_object('summary', p_approval.summary))
            when p_approval.subject = 'step' then devart_private.task_in_words(v_task)
                || jsonb_build_object('reason', format(
                    '%s: %s', p_approval.detail ->> 'step', p_approval.detail ->> 'question'))
                || case when not devart_private.is_shown_as_it_is(
                        p_approval.detail ->> 'step', 200)
                    then '{"is_whole": false}' else '{}' end::jsonb
            when p_approval.subject = 'budget' then (
                select jsonb_build_object(
                    'reason', left(p_approval.detail ->> 'reason', 1000),
                    'usd', case when not p_approval.detail ? 'call_limit'
                        then p_approval.detail ->> 'needed_usd' end,
                    'service', s.name,
                    'is_whole', devart_private.is_shown_as_it_is(v_task.title, 200)
                        and devart_private.is_shown_as_it_is(s.name, 200))
                from (select (p_approval.detail ->> 'service_id')::uuid) d (service_id)
                left join devart.service_registry s on s.id = d.service_id)
            else (
                select jsonb_build_object(
                    'payload', left(d.text, 1000),
                    'is_whole', devart_private.is_shown_as_it_is(d.text, 400))
                from (select devart.readable_json(p_approval.detail)::text) d (text))
        end;
end
$$;

-- The call that a request is about, such as "refund: 120, B-7001, for grace". Null for any other
-- request. Every member may read the arguments of a call that waited.
create or replace function devart_private.call_in_words(p_approval devart.approvals)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_call devart.tool_calls;
    v_values text;
begin
    if p_approval.detail ->> 'tool_call_id' is null then
        return null;
    elsif p_approval.detail ? 'proposal_id' then
        return (
            select format('%s (+%s -%s%s%s%s)', t.title, p.arguments -> 'added_lines',
                p.arguments -> 'deleted_lines',
                ', verdict: ' || replace(p.judgment ->> 'verdict', '_', ' '),
                case when p_approval.detail #> '{proposal,edited_tests}' > '0'
                    then ', edits tests' end,
                ', goal ' || replace(p_approval.detail #>> '{proposal,goal}', '_', ' '))
            from devart_private.proposals p join devart.tasks t on t.id = p.task_id
            where p.id = (p_approval.detail ->> 'proposal_id')::uuid);
    end if;
    select c.* into v_call from devart.tool_calls c
    where c.id = (p_approval.detail ->> 'tool_call_id')::uuid and c.outcome = 'waiting'
      and c.task_id = p_approval.subject_id;
    v_call.arguments := coalesce(v_call.full_arguments, v_call.arguments);
    select string_agg(case
            when jsonb_typeof(v.item) = 'boolean'
                then case when jsonb_typeof(a.value) <> 'object'
                    then a.key || ' ' || v.item::text end
            when jsonb_typeof(v.item) = 'object' then (
                select string_agg(f.key || ' ' || f.value::text, ', ') from jsonb_each(v.item) f
                where jsonb_typeof(f.value) = 'boolean' and jsonb_typeof(a.value) = 'object')
            when char_length(w.words) > 40 then left(w.words, 39) || '…' else w.words end,
        ', ' order by a.key collate "C", v.place)
    into v_values
    from jsonb_path_query(devart.readable_json(case when octet_length(v_call.arguments) <= 65536
            then devart_private.jsonb_or_null(v_call.arguments) end),
            'strict $ ? (@.type() == "object")') o,
        jsonb_each(o) a,
        jsonb_path_query(a.value, 'strict $.** ? (@.type() != "array")')
            with ordinality v (item, place),
        regexp_replace(v.item #>> '{}', '[[:space:][:cntrl:]]+', ' ', 'g') w (words)
    where w.words <> '';
    if char_length(v_values) > 120 then
        v_values := left(v_values, 119) || '…';
    end if;
    return devart_private.tool_name(v_call) || coalesce(': ' || v_values, '') || coalesce((
        select ', for ' || left(t.customer, 60) from devart.tasks t where t.id = v_call.task_id
    ), '');
end
$$;
