-- What the approvers of a policy's request see besides its reasons. None of it is stored with the
-- request, which every member may read.

-- The last three messages that led to a call, oldest first: those of its conversation, or else the
-- user messages of the model call that asked for it.
create or replace function devart_private.messages_before(p_call devart.tool_calls)
returns text[] language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_turn constant devart_private.conversation_turns :=
        devart_private.turn_of_task(p_call.task_id);
    v_request devart_private.stored_requests;
    v_parts uuid[];
    v_message text;
    v_messages text[] := '{}';
begin
    if v_turn.task_id is not null then
        return array(
            select coalesce(nullif(t.description::text, ''), t.title::text)
            from unnest(
                array_append(devart_private.turns_before(v_turn.task_id, null, 2), v_turn)) c
            join devart.tasks t on t.id = c.task_id order by c.turn);
    end if;
    select r.* into v_request from devart_private.stored_requests r
    where r.call_id = p_call.asked_by;
    if not found then
        return v_messages;
    end if;
    v_parts := devart_private.expand_parts(v_request, v_request.messages);
    for v_index in reverse coalesce(cardinality(v_parts), 0)..1 loop
        v_message := devart_private.user_message_in('{"messages":['
            || devart_private.read_parts(v_request, array[v_parts[v_index]]) || ']}');
        if v_message ~ '[^[:space:]]' then
            v_messages := array_prepend(v_message, v_messages);
            exit when cardinality(v_messages) = 3;
        end if;
    end loop;
    -- A request can have one text instead of a list, or continue a response that the provider has.
    return case when v_messages <> '{}' then v_messages else array_remove(
        array[nullif(devart_private.user_message_of(p_call.asked_by), '')], null) end;
end
$$;

-- Returns three lists, which are empty unless this is a pending request of policies:
--   messages      see messages_before
--   values        the values of `with` in all policies that cover the call
--   other_totals  the totals of those that do not ask
-- The first two require the right to read prompts. Errors: 42501.
create or replace function devart.policy_evidence(approval_id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_reads_prompts constant boolean := devart.reads_prompts();
    v_detail jsonb;
    v_call devart.tool_calls;
    v_verdicts jsonb := '[]';
    v_messages text[] := '{}';
begin
    perform devart_private.require_member();
    select a.detail into v_detail from devart.approvals a
    where a.id = policy_evidence.approval_id and devart_private.in_project(a.project_id)
      and a.detail ? 'policies' and a.status = 'PENDING';
    select c.* into v_call from devart.tool_calls c
    where c.id = (v_detail ->> 'tool_call_id')::uuid;
    if found then
        v_verdicts := devart_private.policy_verdicts(
            v_call, devart_private.policies_for(v_call), now(), v_reads_prompts);
        if v_reads_prompts then
            v_messages := devart_private.messages_before(v_call);
        end if;
    end if;
    return jsonb_build_object(
        'messages', array(select devart_private.cut_text(m, 2000) from unnest(v_messages) m),
        'values', array(
            select jsonb_build_object(
                'policy', v -> 'name', 'name', w.key, 'value', coalesce(w.value, 'null'))
            from jsonb_array_elements(v_verdicts) v, jsonb_each_text(v -> 'values') w
            where v_reads_prompts order by v ->> 'name', w.key),
        'other_totals', array(
            select to_jsonb(t) || jsonb_build_object('amount', trim_scale(t.amount),
                'used', trim_scale(t.used), 'max', trim_scale(t.max))
            from devart_private.shown_totals(v_call.project_id, v_verdicts, v_reads_prompts) t
            where t.amount is not null
              and not jsonb_path_query_array(v_detail, '$.policies[*].name') ? t.name
            order by t.name));
end
$$;
