-- What a running gateway reports about itself. Gateways before 0.6.0 leave the values null.

set local role devart_owner;

alter table devart.gateways
    add column name text,
    add column version text,
    add column tool_server_ids uuid[],
    add column online_since timestamptz not null default now();

comment on column devart.gateways.name is 'The gateway''s host name and port.';
comment on column devart.gateways.tool_server_ids is 'The tool servers in its configuration.';

drop function if exists devart_private.report_gateway(uuid, jsonb);
