-- Descriptions: Cost reports.

comment on function devart.usage_by is
    'Sums spending between two UTC days, inclusive, grouped by any of day, service, agent, '
    'workflow, kind and unit.';
comment on function devart.costs_by_kind is
    'Reports count, total, mean, median, p95, failure rate and waste for each kind of task first '
    'charged between two UTC days.';
comment on function devart.task_costs is
    'Reports what a task and its descendants have cost, how much was wasted, and the cost of each '
    'attempt.';
comment on function devart.flag_costly_tasks is
    'Checks the last 30 days for tasks that cost far more than others of their kind, and flags '
    'them.';
comment on function devart.unflag_task is
    'Accepts a flagged task''s cost as expected, with a reason. For supervisors.';
comment on function devart.overview is
    'Returns the figures of the console''s overview: spending, budgets, tasks, agents and inbox '
    'counts.';
