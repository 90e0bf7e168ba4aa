-- The commits that a merge queue has built for a pull request.

set local role devart_owner;

-- Maps the commit of each merge group to the head of the pull request that it contains.
alter table devart_private.pull_requests add column merge_groups jsonb not null default '{}';
