-- Replay asks about every changed request, and the SDKs require unique names.

set local role devart_owner;

delete from devart.system_settings s where s.key in ('repeats_by_code', 'weak_signs');
delete from devart_private.setting_defaults d where d.key in ('repeats_by_code', 'weak_signs');

alter table devart.approval_votes
    drop constraint approval_votes_answer_check,
    add constraint approval_votes_answer_check check (answer in (
        'same_work', 'same_work_everywhere', 'other_work', 'use_earlier', 'run_again', 'stop'));

-- The pending questions about the same change of a request.
create index approvals_change_idx
    on devart.approvals (project_id, (detail #>> '{changed,0,grant}'), id)
    where status = 'PENDING' and detail #>> '{changed,0,grant}' is not null;

alter table devart_private.replay_attempts
    -- Its SDK names a step within its enclosing step or tool call (replay/unique_names.sql).
    add column has_unique_names boolean not null default false,
    -- The step or call whose repetition ended it, in words.
    add column repeated text;
