-- The arguments of a tool call with their defaults, if those differ from the recorded arguments.

set local role devart_owner;

alter table devart.tool_calls add column full_arguments text;
