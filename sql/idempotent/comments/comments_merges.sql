-- Descriptions: merging and closing the pull requests of assignments.

comment on function devart.act_on_assignment is
    'Marks an assignment''s pull request ready, or updates, merges or closes it. action is ready, '
    'update, merge or close. Returns accepted and message.';
comment on function devart.order_merges is
    'Gives or stops a campaign''s standing order to merge pull requests when they are ready. '
    'Returns the order, and the pull requests that it will never merge.';
comment on function devart.close_campaign is
    'Ends a campaign''s standing order, pauses its schedules and cancels its runs. '
    'devart then closes its pull requests.';
comment on function devart.settle_assignment is
    'Records that an assignment''s branch on the host git was merged or declined, where devart '
    'cannot find that out. Returns the assignment.';
comment on function devart.list_repositories is
    'Lists the repositories on GitHub, and the folders and remotes that were added.';
comment on function devart.add_repository is
    'Adds or changes a folder or a remote, and has the git bridge check it. Returns its name.';
comment on function devart.remove_repository is
    'Removes a folder or a remote that has no open assignments. Its branches stay.';
comment on function devart.repository_at is
    'Returns the name of the repository at a folder or a remote''s URL, or null.';
comment on column devart.github_rules.mergeable is
    'For work, whether the project''s supervisors may merge the pull requests of assignments.';
comment on column devart.github_rules.allows_workflows is
    'For work, whether an assignment without untrusted input may change .github/workflows.';
