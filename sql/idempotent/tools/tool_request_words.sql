-- How requests about tool calls appear in the inbox and in the audit log.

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
    end if;
    select c.* into v_call from devart.tool_calls c
    where c.id = (p_approval.detail ->> 'tool_call_id')::uuid and c.outcome = 'waiting'
      and c.task_id = p_approval.subject_id;
    select string_agg(case
            when jsonb_typeof(v.item) = 'boolean' then a.key || ' ' || v.item::text
            when char_length(w.words) > 40 then left(w.words, 39) || '…' else w.words end,
        ', ' order by a.key collate "C", v.place)
    into v_values
    from jsonb_path_query(devart.readable_json(case when octet_length(v_call.arguments) <= 65536
            then devart_private.jsonb_or_null(v_call.arguments) end),
            'strict $ ? (@.type() == "object")') o,
        jsonb_each(o) a,
        jsonb_path_query(a.value, 'strict $.** ? (@.type() != "object" && @.type() != "array")')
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

-- Records a user's decision about a tool call. The log is permanent, so it gets neither the
-- arguments nor the comment.
create or replace function devart_private.audit_tool_decision(p_approval_id uuid, p_action text)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.audit_log (actor, action, table_name, row_id, after, project_id)
    select devart_private.actor(), p_action, 'tool_calls', a.detail ->> 'tool_call_id',
        jsonb_strip_nulls(jsonb_build_object(
            'name', a.detail -> 'tool', 'task_id', a.subject_id, 'approval', a.id,
            'policies', nullif(jsonb_path_query_array(a.detail, '$.policies[*].name'), '[]'),
            'reason', case when a.detail ? 'repeats' then 'it may repeat an earlier call'
                when a.subject = 'step' then 'it may have run already' end)),
        a.project_id
    from devart.approvals a where a.id = p_approval_id and a.detail ? 'tool_call_id'
$$;

create or replace function devart_private.audit_tool_vote()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.audit_tool_decision(new.approval_id, case
        when new.approve then 'approve' when new.is_revision then 'revise' else 'reject' end);
    return null;
end
$$;
create or replace trigger approval_votes_audit after insert on devart.approval_votes
    for each row execute function devart_private.audit_tool_vote();
