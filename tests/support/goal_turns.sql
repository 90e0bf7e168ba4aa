-- Gives each turn of issue_turns.sql a goal to check on the base, which its agent has announced.
with turns as (
    update devart_private.coding_turns u
    set goal_lease_digest = sha256(uuid_send(devart_private.unseal_lease_token(t.lease_token)))
    from devart.tasks t
    where t.id = u.task_id and t.status = 'IN_PROGRESS' and u.goal_lease_digest is null
    returning u.issue_id, t.project_id, devart.uuid_v7() as id
), assigned as (
    insert into devart.tasks (id, project_id, title, status, finished_at, payload)
    select id, project_id, 'goal', 'CANCELLED', now(), '{"goal": "true", "dry_run": true}'
    from turns
)
insert into devart_private.assignments (task_id, issue_id) select id, issue_id from turns;
