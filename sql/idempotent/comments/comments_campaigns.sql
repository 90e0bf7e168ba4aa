-- Comments on the functions that read campaigns by name.

comment on function devart.list_campaigns is
    'Lists the campaigns of the current project with their totals, open ones first.';
comment on function devart.campaign_status is
    'Returns all runs of a campaign as one table, with one assignment for each piece of work.';
comment on function devart.campaign_changes is
    'Returns the waiting diffs of a campaign or an assignment, and those of a dry run, in groups '
    'of equal changes. With group_id, returns exactly the requests that this id covered.';
comment on function devart.waiting_pull_requests is
    'Lists the open pull requests of assignments, with what each waits for and since when.';
