-- An agent with capabilities takes tasks that require none only if its heartbeat asks for them.

set local role devart_owner;
-- The trigger still has the earlier rule, and would undo the update.
drop trigger if exists agents_note_general_tasks on devart.agents;

update devart.agents a set takes_general_tasks = false
where a.takes_general_tasks and a.capabilities <> '{}'
  and a.detail -> 'takes_general_tasks' is distinct from 'true';
