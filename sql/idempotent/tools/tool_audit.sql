-- Users' decisions about tool calls in the audit log.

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
        when new.approve then 'approve' when new.is_revision then 'revise'
        when new.answer = 'stop' then 'stop' else 'reject' end);
    return null;
end
$$;
create or replace trigger approval_votes_audit after insert on devart.approval_votes
    for each row execute function devart_private.audit_tool_vote();
