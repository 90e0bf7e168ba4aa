-- Descriptions: Erasure and retention.

comment on function devart.preview_erasure is
    'Counts what devart.erase would remove, and changes nothing. Admins only.';
comment on function devart.erase is
    'Starts erasing the content of one customer, task, call, user or tag (KEY=VALUE) in the '
    'current project, and returns the erasure''s id. Amounts stay. Admins only.';
comment on function devart.erasures is
    'The erasures of the current project, newest first, with their progress. Admins only.';
comment on function devart.project_retention is
    'The retention periods that the current project has set, in days.';
comment on function devart.set_project_retention is
    'Replaces the current project''s periods: task_days, failed_task_days and model_body_days. '
    'Admins only.';
