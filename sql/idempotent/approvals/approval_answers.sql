-- Answers with names, for the questions of replay. Each kind (kind_of_question) can define the
-- handlers of a subject (approvals.sql), and has these two:
-- - approval_answers_<kind>(devart.approvals) returns jsonb
--   An array of name, label, effect, and the decision (approve or reject) that the answer stands
--   for. Every question also has the answer stop, which cancels the task.
-- - approval_evidence_<kind>(devart.approvals, boolean) returns jsonb
--   The question's text, and its evidence as an array of label and text. The boolean says whether
--   the reader may see prompts.

-- Null for an approval that has no named answers.
create or replace function devart_private.answers_of(p_approval devart.approvals)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_answers jsonb;
begin
    if devart_private.kind_of_question(p_approval) is not null then
        execute format('select %s($1)', devart_private.approval_handler('answers', p_approval))
            into v_answers using p_approval;
    end if;
    return v_answers || jsonb_build_object('name', 'stop', 'label', 'Stop the task',
        'decision', null, 'effect', 'The task is cancelled, and can be retried.' || case
            when v_answers is not null and exists (
                select from devart.tasks t
                where t.parent_task_id = p_approval.subject_id
                  and t.status <> all (devart_private.finished_statuses()))
            then ' Its child tasks continue.' else '' end);
end
$$;

-- The vote, approve or reject, that an answer counts as. Null if the approval has no such answer.
create or replace function devart_private.vote_of_answer(p_approval devart.approvals, p_name text)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(a ->> 'decision', 'reject')
    from jsonb_array_elements(devart_private.answers_of(p_approval)) a where a ->> 'name' = p_name
$$;

-- A question of replay as every interface shows it. Null for any other approval. The two objections
-- say why the reader cannot approve, and why they cannot decide at all.
create or replace function devart_private.replay_question(
    p_approval devart.approvals, p_shows_prompts boolean, p_to_approving text default null,
    p_to_deciding text default null
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_question jsonb;
begin
    if devart_private.kind_of_question(p_approval) is null then
        return null;
    end if;
    execute format('select %s($1, $2)', devart_private.approval_handler('evidence', p_approval))
        into v_question using p_approval, p_shows_prompts;
    return v_question || jsonb_build_object(
        'advice', 'If you cannot tell, stop the task. That is the safe answer.',
        'answers', (
            select jsonb_agg(a || jsonb_build_object('objection',
                case a ->> 'decision' when 'approve' then p_to_approving else p_to_deciding end))
            from jsonb_array_elements(devart_private.answers_of(p_approval)) a));
end
$$;

-- One line of evidence, as an array. Empty without a text.
create or replace function devart_private.evidence_line(p_label text, p_text text)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case when p_text <> ''
        then jsonb_build_array(jsonb_build_object('label', p_label, 'text', left(p_text, 1500)))
        else '[]' end
$$;

-- Ends the task of a question that was answered with stop, or not in time, so that it never
-- silently skips an effect. Returns whether that was the case.
create or replace function devart_private.end_undecided_task(
    p_approval devart.approvals, p_doubt text
)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_stopped constant boolean := p_approval.decision = 'stop';
begin
    if p_approval.decision not in ('stop', 'expire') then
        return false;
    end if;
    update devart.tasks t
    set status = case when v_is_stopped then 'CANCELLED' else 'FAILED' end::devart.task_status,
        finished_at = now(), lease_token = null, lease_expires_at = null,
        last_error = concat_ws(' ', format('%s whether %s. Retry the task to ask again.', case
            when v_is_stopped then 'A user stopped the task when asked'
            else 'Nobody decided in time' end, p_doubt), p_approval.note)
    where t.id = p_approval.subject_id
      and devart_private.has_not_finished_since(t.id, p_approval.created_at);
    return true;
end
$$;
