-- Descriptions: Approvals.

comment on function devart.inbox is
    'Lists what needs a user''s attention, oldest first: approvals, failures, paused schedules, '
    'stops and tasks that cannot move.';
comment on function devart.snooze is
    'Hides an inbox item from the caller until a time, at most a year ahead.';
comment on function devart.acknowledge_failure is
    'Removes a failed task from everyone''s inbox until it fails again.';
comment on function devart.request_approval is
    'Requests approval of an exact action for a claimed task. While the status is PENDING, the '
    'task waits and its lease has ended. The same key and action return the decision later.';
comment on function devart.decide_approval is
    'Votes on an approval: approve, reject, revise, delegate (with delegate_to) or, for a budget, '
    'substitute (with service_id).';
comment on function devart.consume_approval is
    'Uses an approval, once, just before its action. digest is the SHA-256 of the bytes about to '
    'be sent or run. Set completes if the same transaction performs the action.';
comment on function devart.finish_approval is
    'Records that the action of a used approval has succeeded. Without this, the next attempt asks '
    'the approvers whether it took effect.';
comment on function devart.find_approvals is
    'Returns the ids of visible approvals with a status, newest first.';
comment on function devart.approval_trust is
    'Returns external if an approval request may contain untrusted input, otherwise internal.';
comment on function devart.request_grant is
    'Requests a standing grant for actions that match a pattern, in which * is one word and ** is '
    'anything. It applies once it is approved.';
comment on function devart.end_grant is
    'Revokes a standing grant, or withdraws the request for it.';
comment on function devart.approve_budget is
    'Approves a budget request with another amount. After the first vote, the amount can only be '
    'lowered.';
