-- Whether a review has dismissed the earlier requests for changes on its pull request.

set local role devart_owner;

alter table devart_private.github_links add column has_dismissed boolean not null default false;
