-- The approval request of the policies that ask about a call. It has a key of its own, so that no
-- other approval answers it, and no standing grant is looked up for it.

-- The verdicts that do not hold, as they are stored with calls and requests.
create or replace function devart_private.objections_among(p_verdicts jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not p_verdicts @? '$[*].reason' then
        return '[]';
    end if;
    return (
        select jsonb_agg(jsonb_strip_nulls(jsonb_build_object(
            'name', v -> 'name', 'version', v -> 'version', 'action', v -> 'action',
            'reason', v -> 'reason', 'message', v #> '{definition,message}',
            'quorum', v #> '{definition,quorum}',
            'is_uncounted', nullif(v -> 'definition' ? 'total' and not v ? 'count', false))))
        from jsonb_array_elements(p_verdicts) v where v ? 'reason');
end
$$;

-- Turns a call's ordinary request into that of these objections.
create or replace function devart_private.for_policies(
    p_request devart.approvals, p_objections jsonb
)
returns devart.approvals language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    p_request.key := p_request.key || ':policy';
    p_request.detail := p_request.detail || jsonb_build_object('policies', p_objections);
    select greatest(p_request.quorum, max((o -> 'quorum')::int)),
        left(concat_ws('. ', p_request.summary, string_agg(concat(
            'The policy ', o ->> 'name', ' asks. ', o ->> 'reason',
            case when o ? 'is_uncounted' then ' It will not be counted if you approve it.' end),
            ' ')), 500)
    into p_request.quorum, p_request.summary
    from jsonb_array_elements(p_objections) o;
    return p_request;
end
$$;

-- The decision about the call's latest policy request, if it still applies. A request that is
-- about to pass its deadline in place expires here, so that the call is not told to wait elsewhere.
create or replace function devart_private.policy_answer(p_call devart.tool_calls)
returns devart.approvals language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_request devart.approvals;
    v_answer devart.approvals;
    v_quorum int;
begin
    if not exists (
        select from devart.tool_calls c
        where c.task_id = p_call.task_id and c.digest = p_call.digest
          and c.occurrence = p_call.occurrence and c.policies is not null
    ) then
        return null;
    end if;
    v_request := devart_private.for_policies(devart_private.tool_approval_request(p_call), '[]');
    update devart.approvals a set status = 'EXPIRED', decided_at = now(), decision = 'expire'
    where a.subject_id = p_call.task_id and a.key = v_request.key and a.status = 'PENDING'
      and a.detail ? 'waits_until' and a.expires_at <= clock_timestamp() + interval '1 second';
    -- A rejection stands even if the quorum has been raised since.
    v_quorum := v_request.quorum;
    v_request.quorum := 1;
    v_answer := devart_private.answer_to(v_request);
    return case when v_answer.status <> 'APPROVED' or v_answer.quorum >= v_quorum then v_answer end;
end
$$;

-- The objections of the call's latest policy request if that was rejected, or null. After a manual
-- retry such a call asks again, even if its policies now hold.
create or replace function devart_private.rejected_objections(p_call devart.tool_calls)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_key constant text := devart_private.tool_step_key(p_call) || ':policy';
begin
    return (
        select case when a.status = 'REJECTED' then a.detail -> 'policies' end
        from devart.approvals a
        where a.subject_id = p_call.task_id and a.key = v_key
          and a.decision in ('approve', 'reject', 'revise')
        order by a.id desc limit 1);
end
$$;

-- Whether the approvers were shown each of these objections' policies, as it is defined now.
create or replace function devart_private.covers_objections(
    p_approval devart.approvals, p_objections jsonb
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_objections = '[]' or p_approval.id is null then
        return p_objections = '[]';
    end if;
    return (
        select bool_and(o ->> 'action' = 'ask' and p_approval.detail -> 'policies'
            @> jsonb_build_array(
                jsonb_build_object('name', o -> 'name', 'version', o -> 'version')))
        from jsonb_array_elements(p_objections) o);
end
$$;

-- Whether a step of the agent's code is running that may enclose the call. Only a function tool
-- says which steps enclose it.
create or replace function devart_private.is_inside_step(p_call devart.tool_calls)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart_private.plain_steps(p_call.task_id) s
        where s.status = 'RUNNING' and case when p_call.server is null
            then s.key = any (p_call.nested_in)
            else s.attempt = p_call.attempt and s.hold_id is null end)
$$;
