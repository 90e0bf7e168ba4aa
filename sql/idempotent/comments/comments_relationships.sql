-- Descriptions: Relationships for PostgREST.

comment on function devart.agents(devart.tasks) is
    'Returns the agent that has the task, or had it last. PostgREST embeds by it.';
comment on function devart.task_events(devart.tasks) is
    'Returns the task''s events. PostgREST embeds by it.';
comment on function devart.task_steps(devart.tasks) is
    'Returns the task''s steps. PostgREST embeds by it.';
comment on function devart.charges(devart.tasks) is
    'Returns the task''s charges. PostgREST embeds by it.';
comment on function devart.approvals(devart.tasks) is
    'Returns the task''s approvals. PostgREST embeds by it.';
comment on function devart.workflow_runs(devart.tasks) is
    'Returns the task''s run. PostgREST embeds by it.';
comment on function devart.tasks(devart.task_events) is
    'Returns the event''s task. PostgREST embeds by it.';
comment on function devart.tasks(devart.task_steps) is
    'Returns the step''s task. PostgREST embeds by it.';
comment on function devart.tasks(devart.charges) is
    'Returns the charge''s task. PostgREST embeds by it.';
comment on function devart.tasks(devart.approvals) is
    'Returns the approval''s task. PostgREST embeds by it.';
comment on function devart.tasks(devart.workflow_runs) is
    'Returns the run''s tasks. PostgREST embeds by it.';
