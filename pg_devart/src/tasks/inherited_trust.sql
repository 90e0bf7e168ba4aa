-- Whether the parent $1 of a new task is external, and its source repository. Takes the same lock
-- as the foreign key, and so waits for a transaction that is marking the parent as external.
select t.trust operator(pg_catalog.=) 'external'::devart.task_trust, t.repository
from devart.tasks t
where t.id operator(pg_catalog.=) $1
for key share
