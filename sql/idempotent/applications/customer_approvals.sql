-- A customer's confirmation of a tool call. It is an approval with a key of its own, so it never
-- replaces one that a user must give.

-- Gives a confirmation its tool's own text. A second line warns of the latest earlier call, in the
-- words in which that was confirmed. Any other request keeps its summary.
create or replace function devart_private.word_confirmation(
    p_request devart.approvals, p_question text
)
returns devart.approvals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_text constant text := btrim(regexp_replace(p_question, '[[:space:]]+', ' ', 'g'));
    v_run devart.tool_calls;
    v_earlier text;
begin
    if coalesce(v_text, '') = '' or not p_request.detail ? 'approver' then
        return p_request;
    end if;
    p_request.summary := case when char_length(v_text) > 300
        then left(v_text, 297) || '...' else v_text end;
    p_request.detail := p_request.detail || '{"is_worded": true}';
    select c.* into v_run from devart.tool_calls c
    where c.id = (p_request.detail -> 'earlier_calls' ->> -1)::uuid;
    if found then
        select 'You confirmed: ' || split_part(a.summary, chr(10), 1) into v_earlier
        from devart.approvals a
        where a.subject_id = v_run.task_id and a.status = 'APPROVED' and a.detail ? 'is_worded'
          and a.key = devart_private.tool_step_key(v_run) || ':customer';
        p_request.summary := left(p_request.summary || chr(10) || concat_ws(' ',
            case when v_run.task_id = p_request.subject_id
                then 'This message already led to such an action.'
                else 'An earlier message already led to such an action.' end,
            coalesce(v_earlier, 'Its details: ' || v_run.arguments)), 500);
    end if;
    return p_request;
end
$$;

-- Records a customer's answer to a confirmation. The caller has locked the task and checked that
-- the approval is pending. Errors: 22023.
create or replace function devart_private.decide_as_customer(p_id uuid, p_answer jsonb, p_by text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_yes boolean := p_answer = 'true';
    v_approval devart.approvals;
begin
    if jsonb_typeof(p_answer) <> 'boolean' then
        perform devart_private.refuse_argument('answer', 'must be true or false');
    end if;
    update devart.approvals a
    set status = case when v_is_yes then 'APPROVED' else 'REJECTED' end::devart.approval_status,
        decision = case when v_is_yes then 'approve' else 'reject' end, decided_at = now(),
        note = case when not v_is_yes then 'The customer declined.' end,
        usable_until = case when v_is_yes
            then greatest(a.expires_at, now() + interval '1 hour') end,
        detail = a.detail || jsonb_build_object('decided_by', p_by)
    where a.id = p_id returning a.* into v_approval;
    perform devart_private.wake_with_decision(v_approval);
end
$$;
