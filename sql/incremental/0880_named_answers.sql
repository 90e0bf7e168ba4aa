-- Answers with names, for the questions of replay.

set local role devart_owner;

alter table devart.approval_votes
    add column answer text constraint approval_votes_answer_check check (
        answer in ('same_work', 'other_work', 'use_earlier', 'run_again', 'stop'));
comment on column devart.approval_votes.answer is
    'The name of the answer to a question of replay, if the vote was cast by that name.';

alter table devart.approvals
    drop constraint approvals_decision_check,
    add constraint approvals_decision_check check (
        decision in ('approve', 'substitute', 'reject', 'revise', 'expire', 'stop'));

-- One user decides whether a task does the same work.
update devart.approvals set quorum = 1
where status = 'PENDING' and subject = 'command' and detail ? 'changed' and quorum > 1;
