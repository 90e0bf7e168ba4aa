select devart.trigger_workflow((select id from devart.workflows where name = 'three steps'));
select task_id, lease_token from devart.claim_next_task(:agent) \gset
select status from devart.complete_task(:task_id, :lease_token);
select task_id, lease_token from devart.claim_next_task(:agent) \gset
select status from devart.complete_task(:task_id, :lease_token);
select task_id, lease_token from devart.claim_next_task(:agent) \gset
select status from devart.complete_task(:task_id, :lease_token);
-- What periodic work does, for it belongs to what a run costs.
\if random(1, 200) = 1
select devart_private.end_runs(5000);
\endif
