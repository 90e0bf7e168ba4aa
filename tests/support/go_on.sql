-- Ends everything that people have stopped, paused or put off.
-- The installation and its default project can each have a stop, and a call ends one.
select devart.resume_work() from devart.stops s where s.scope = 'all';
select devart.resume(s.scope::text, s.scope_id) from devart.stops s where s.scope <> 'all';
select devart.defer_service(s.id, now() - interval '1 second')
from devart.service_registry s where s.deferred_until > now();
-- A total budget limits every task.
select devart.delete_budget(b.id) from devart.budgets b where b.scope = 'total';
-- So does a project's default budget per task.
select devart.update_budget_defaults('{"task_budget_usd": null}');
