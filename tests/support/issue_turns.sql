-- Makes each running task the turn of an issue, with an earlier proposal that has the task's id,
-- and the blobs for another one.
with issues as (
    insert into devart_private.coding_conversations (
        id, project_id, repository, name, number, title, conversation, branch)
    select t.id, t.project_id, '1', 'acme/app', 1, 't', 'c', t.id
    from devart.tasks t where t.status = 'IN_PROGRESS'
    on conflict do nothing returning id, project_id
), turns as (
    insert into devart_private.coding_turns (
        task_id, issue_id, kind, subject, event_at, is_on_issue, commit_id)
    select i.id, i.id, 'label', i.id, now(), true, 'parent' from issues i
), proposals as (
    insert into devart_private.proposals (
        id, task_id, lease_digest, state, parent, tree, files, title, body, digest,
        opens_pull_request)
    select i.id, i.id, '', 'refused', 'parent', 'tree', '[]', 't', '', '', true from issues i
)
insert into devart_private.files (
    id, task_id, project_id, uploaded_by, kind, name, content_type, is_complete)
select gen_random_uuid(), i.id, i.project_id, '', 'output', 'proposal.blobs', 't', true
from issues i;
