-- Starts a campaign in the current project, and returns its run's id. It waits for approval.
with listed as (
    insert into devart_private.github_bridge (credential, repositories_listed_at)
    values ('token', now())
    on conflict (is_only) do update set repositories_listed_at = now() where true
)
select devart.trigger_workflow((devart.create_workflow('{"name": "campaign", "templates": [{
    "key": "k", "needs_approval": true, "assign": {"repository": "a/b", "prompt": "p"}}]}')).id)
-- Work that needs approval to start cannot be revised, so a second campaign needs none.
from devart.create_workflow('{"name": "revised", "templates": [{
    "key": "k", "assign": {"repository": "a/b", "prompt": "p"}}]}')
