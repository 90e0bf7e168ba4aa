-- Descriptions: merging and closing the pull requests of assignments.

comment on function devart.act_on_assignment is
    'Marks an assignment''s pull request ready, or updates, merges or closes it. action is ready, '
    'update, merge or close. Returns accepted and message.';
comment on function devart.order_merges is
    'Gives or stops a campaign''s standing order to merge pull requests when they are ready. '
    'Returns the order, and the pull requests that it will never merge.';
comment on function devart.close_campaign is
    'Ends a campaign''s standing order, pauses its schedules and cancels its runs. '
    'act_on_assignment then closes each pull request.';
comment on column devart.github_rules.mergeable is
    'For work, whether the project''s supervisors may merge the pull requests of assignments.';
comment on column devart.github_rules.allows_workflows is
    'For work, whether an assignment without untrusted input may change .github/workflows.';
