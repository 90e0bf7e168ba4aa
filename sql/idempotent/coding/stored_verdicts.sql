-- Stores the verdicts of the proposals that a release before 0.13.0 has inspected. An open change
-- is judged by today's rules. A finished one that was published as verified stays so.

update devart_private.proposals p
set judgment = devart_private.judge_proposal(p.id) || case when exists (
        select from devart.tool_calls c, devart_private.issue_of_task(p.task_id) i
        where c.id = p.call_id and c.arguments ~ '"verified": true'
          and p.state = 'published' and i.pull_state = 'merged')
    then jsonb '{"verdict": "verified", "is_verified": true, "reason": null,
        "unchecked_test_changes": []}' else '{}' end
where p.judgment is null and p.diff is not null;

-- The rows of the inbox and chat messages show this copy.
update devart.approvals a
set detail = jsonb_set(a.detail, '{proposal}', (a.detail -> 'proposal') || (
    select jsonb_build_object('verdict', v -> 'verdict', 'is_verified', v -> 'is_verified',
        'verification_text', devart_private.verification_in_words(v))
    from devart_private.verification_of(p.id) v))
from devart_private.proposals p
where a.id = p.approval_id and a.status = 'PENDING' and p.judgment is not null
  and a.detail ? 'proposal' and a.detail #> '{proposal,verdict}' is null;
