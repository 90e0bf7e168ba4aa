-- The question whether a `once` call repeats an earlier one (repeated_effects.sql): its words, and
-- the handlers of the kind repeat. Running the call too is stored as the decision approve, which
-- also approves its arguments. Using the earlier result is stored as reject.

-- The most similar of the runs that a request is about.
create or replace function devart_private.closest_run(p_detail jsonb)
returns devart.tool_calls language sql stable
set search_path = pg_catalog, pg_temp as $$
    select c from devart.tool_calls c
    where c.id = coalesce(p_detail ->> 'closest', p_detail #>> '{repeats,-1}')::uuid
$$;

create or replace function devart_private.repetition_reason(
    p_detail jsonb, p_run devart.tool_calls
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select format(case (case when p_detail ->> 'reason' = 'by_code'
            and p_detail ->> 'tool' <> devart_private.tool_name(p_run) then 'renamed'
            else p_detail ->> 'reason' end)
        when 'failed' then 'An earlier call of %s failed, but may have taken effect.'
        when 'restarted' then 'The agent started over, or another conversation has called %s.'
        when 'unsaved' then 'The agent continues from files saved before a call of %s.'
        when 'renamed' then 'This may repeat a call of %s under a new name.'
        when 'earlier_turn' then 'Another turn of the conversation called %s.'
        else 'This may repeat an earlier call of %s.' end,
        coalesce(devart_private.tool_name(p_run), p_detail ->> 'tool'))
$$;

-- Whether skipping the call asserts that the run took effect, since it has no result to use.
create or replace function devart_private.is_effect_in_doubt(
    p_detail jsonb, p_run devart.tool_calls
)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select p_run.outcome in ('running', 'unknown')
        or p_detail ? 'reason' and p_run.outcome <> 'succeeded'
$$;

-- The request's summary, for programs that know only approve and reject.
create or replace function devart_private.repetition_in_words(
    p_detail jsonb, p_run devart.tool_calls
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select concat_ws(' ', devart_private.repetition_reason(p_detail, p_run),
        'Approve to run this one too, or reject',
        case when devart_private.is_effect_in_doubt(p_detail, p_run)
            then 'if the earlier one took effect.' else 'to use the earlier result.' end)
$$;

create or replace function devart_private.approval_answers_repeat(p_approval devart.approvals)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_array(
        jsonb_build_object('name', 'use_earlier', 'decision', 'reject') || case
            when devart_private.is_effect_in_doubt(
                p_approval.detail, devart_private.closest_run(p_approval.detail))
            then jsonb_build_object('label', 'The earlier call took effect',
                'effect', 'The new call does not run. The agent is told that it succeeded.')
            else jsonb_build_object('label', 'Use the earlier result',
                'effect', 'The new call does not run. The agent gets the earlier result.') end,
        jsonb_build_object('name', 'run_again', 'decision', 'approve', 'label', 'Run this one too',
            'effect', 'The new call runs. If the earlier one did the same, it happens twice.'))
$$;

create or replace function devart_private.approval_evidence_repeat(
    p_approval devart.approvals, p_shows_prompts boolean
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_detail constant jsonb := p_approval.detail;
    v_run constant devart.tool_calls := devart_private.closest_run(v_detail);
    v_call constant devart.tool_calls :=
        (select c from devart.tool_calls c where c.id = (v_detail ->> 'tool_call_id')::uuid);
    v_arguments jsonb;
    v_lines jsonb := '[]';
begin
    if p_shows_prompts then
        v_arguments := devart_private.differing_arguments(v_run.arguments, v_call.arguments);
        v_lines := devart_private.evidence_line('The earlier call''s error', v_run.error)
            || devart_private.evidence_line(
                'The earlier call''s result', left(nullif(v_run.result, 'null'), 300))
            || devart_private.evidence_line('Arguments', case when v_arguments = '[]'
                then 'Both calls have the same arguments.' end)
            || coalesce((
                select jsonb_agg(jsonb_build_object(
                    'label', 'Argument ' || left(a ->> 'name', 60),
                    'text', format(e'Earlier: %s\nNow: %s', coalesce(a ->> 'before', '(none)'),
                        coalesce(a ->> 'now', '(none)'))))
                from jsonb_path_query(v_arguments, '$[0 to 4]') a), '[]')
            || devart_private.evidence_line('Other arguments that differ', (
                select string_agg(a ->> 'name', ', ')
                from jsonb_path_query(v_arguments, '$[5 to last]') a))
            || devart_private.messages_as_evidence(
                p_approval.subject_id, v_detail, v_run.asked_by, v_call.asked_by);
    else
        v_lines := devart_private.evidence_line(
            'Not shown', 'Only users who may read this project''s prompts see the earlier call.');
    end if;
    return jsonb_build_object(
        'kind', 'repeats',
        'text', devart_private.repetition_reason(v_detail, v_run) || ' Should the new call run?',
        'evidence', v_lines
            || devart_private.evidence_line('Also different', concat_ws(e'\n', (
                select string_agg(format('The field %s, which the tool works with.', f), e'\n')
                from jsonb_array_elements_text(v_detail -> 'fields') f
            ), case when v_detail ? 'has_other_message' and not v_detail ? 'message'
                then 'The message that led to the call.' end))
            || devart_private.evidence_line('Files', v_detail ->> 'files_warning')
            || devart_private.evidence_line('Restored from a backup', case
                when devart_private.restored_at(p_approval.subject_id) is not null
                then 'The new call may also have run after the backup was taken.' end)
            || devart_private.evidence_line('For the agent''s developer', case
                when v_detail ->> 'reason' = 'by_code' then devart_private.advice_on_repeats(v_run)
                when v_detail ->> 'reason' = 'restarted'
                then 'If the conversations are about different items, name each item in its user '
                    'message, and the arguments that identify it in identified_by (TypeScript and '
                    'tool servers: identifiedBy).'
                when v_run.outcome = 'failed' and v_run.server is null
                then 'If this kind of error means that the tool did nothing, list its class in '
                    'no_effect_errors (TypeScript: noEffectErrors). Nobody is asked then.' end));
end
$$;

create or replace function devart_private.approval_rejected_repeat(
    p_approval devart.approvals, p_why text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.end_undecided_task(p_approval, format(
        'the call of %s repeats an earlier one', p_approval.detail ->> 'tool'
    )) then
        perform devart_private.wake_with_decision(p_approval);
    end if;
end
$$;
