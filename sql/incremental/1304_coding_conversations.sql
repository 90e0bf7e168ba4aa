-- A conversation with a coding agent need not have an issue.

set local role devart_owner;

alter table devart_private.issues rename to coding_conversations;
alter table devart_private.issue_turns rename to coding_turns;
