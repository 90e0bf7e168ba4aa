-- A task has a kind. An assignment is WAITING because of it, and needs no row in task_waits.

set local role devart_owner;

create type devart.task_kind as enum ('task', 'turn', 'assignment');
alter table devart.tasks add column kind devart.task_kind not null default 'task';

update devart.tasks t set kind = 'turn'
from devart_private.issue_turns u where u.task_id = t.id;
update devart.tasks t set kind = 'assignment'
from devart_private.assignments a where a.task_id = t.id;

delete from devart.task_waits w where w.is_assignment;
set constraints all immediate;
alter table devart.task_waits drop column is_assignment;
