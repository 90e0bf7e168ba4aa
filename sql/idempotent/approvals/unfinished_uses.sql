-- An approved action that was begun, and whose outcome is unknown. When a later attempt requests it
-- again, approvers decide whether it took effect (see approval_answers.sql). The question is a
-- request for the same action, whose detail.unfinished_use has the id of the used approval.

-- Whether the agent has reported the end of a used approval's action, or its attempt still runs.
-- That the attempt went on is no evidence, since its code may have caught the action's error.
create or replace function devart_private.is_use_finished(p_used devart.approvals)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(p_used.detail ? 'completed', false) or not exists (
        select from devart.task_events e
        where e.task_id = p_used.subject_id and e.at >= p_used.consumed_at
          and e.from_status = 'IN_PROGRESS')
$$;

-- The approval with which the task last began this action, if the outcome is unknown. A sandbox
-- ends with its attempt, so it has no such outcome.
create or replace function devart_private.unfinished_use(p_question devart.approvals)
returns devart.approvals language sql stable
set search_path = pg_catalog, pg_temp as $$
    select (l.used).* from (
        select a as used from devart.approvals a
        where a.subject_id = p_question.subject_id and a.subject = p_question.subject
          and a.key = p_question.key and a.digest = p_question.digest
          and a.consumed_at is not null and a.subject <> 'sandbox'
        order by a.id desc limit 1) l
    where not devart_private.is_use_finished(l.used)
$$;

-- A plain rejection could mean that the action took effect or that it must not, so the approver
-- names the answer.
create or replace function devart_private.approval_decisions_use()
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '{approve}'::text[]
$$;

create or replace function devart_private.approval_answers_use(p_approval devart.approvals)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_array(
        jsonb_build_object('name', 'use_earlier', 'decision', 'reject',
            'label', 'The action took effect',
            'effect', 'The action does not run again. The agent continues as if it succeeded.'),
        jsonb_build_object('name', 'run_again', 'decision', 'approve', 'label', 'Run it again',
            'effect', 'The action runs. If the earlier attempt completed it, it happens twice.'))
$$;

create or replace function devart_private.approval_evidence_use(
    p_approval devart.approvals, p_shows_prompts boolean
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'kind', 'repeats',
        'text', 'An earlier attempt began this approved action, and its outcome is unknown. '
            'Should it run again?',
        'evidence', devart_private.evidence_line('Summary', p_approval.summary)
            || devart_private.evidence_line('Begun at', (
                select to_char(u.consumed_at at time zone 'UTC', 'YYYY-MM-DD HH24:MI:SS "UTC"')
                from devart.approvals u
                where u.id = (p_approval.detail ->> 'unfinished_use')::uuid))
            || devart_private.evidence_line('Last error', (
                select left(split_part(t.last_error, e'\n', 1), 300)
                from devart.tasks t where t.id = p_approval.subject_id))
            || devart_private.evidence_line('Cause',
                'The agent did not call finish_approval after the action.'))
$$;

create or replace function devart_private.approval_rejected_use(
    p_approval devart.approvals, p_why text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.end_undecided_task(p_approval, 'an approved action took effect') then
        perform devart_private.wake_with_decision(p_approval);
    end if;
end
$$;
