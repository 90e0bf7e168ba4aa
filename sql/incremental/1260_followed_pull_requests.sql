-- Pull requests that are reopened or archived, and goals that are checked again on a newer base.

set local role devart_owner;

alter table devart_private.issues
    -- When devart learned that the pull request is closed without a merge.
    add column pull_closed_at timestamptz,
    -- Whether the repository of the open pull request is archived.
    add column is_archived boolean not null default false;
update devart_private.issues set pull_closed_at = coalesce(pull_updated_at, now())
where pull_state = 'closed';
create index issues_closed_pulls_idx on devart_private.issues (pull_closed_at)
    where number is null and pull_state = 'closed';

alter table devart_private.issue_turns
    -- The base's head when the bridge last read it, and the attempt for which it did.
    add column base_head text,
    add column base_read_attempt bigint,
    -- The last commit of the base on which this turn has run the goal.
    add column goal_commit text;
update devart_private.issue_turns u
set base_read_attempt = t.attempt, base_head = u.base_commit,
    goal_commit = case when u.goal_on_base is not null then u.commit_id end
from devart.tasks t where t.id = u.task_id and u.goal_lease_digest is not null;
