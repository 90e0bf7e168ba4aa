-- Why a tool server's accounts cannot be connected, for devart doctor.

set local role devart_owner;

alter table devart.tool_servers add column connect_error text;
