-- Whether a pull request is a draft; and who has last added a dependency that could close a circle,
-- so that one transaction changes that row once.

set local role devart_owner;

alter table devart_private.pull_requests add column is_draft boolean not null default false;

alter table devart_private.dependency_order drop column changes, add column changed_by xid8;
