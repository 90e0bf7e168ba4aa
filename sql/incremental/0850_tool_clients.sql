-- What OAuth connections are bound to: the tool server's URL, an issuer, and a registered client.

set local role devart_owner;

-- Digests, because a URL may contain a credential. The first gateway that reports a server gives
-- its URL to the existing grants (adopt_server_url).
alter table devart.tool_servers add column url_digest text;
comment on column devart.tool_servers.url_digest is
    'The SHA-256 of the URL of a server with connections. A grant is used only for its own URL.';
alter table devart_private.tool_connections
    add column url_digest text,
    -- The requests in a row that got no token which the server accepts.
    add column failures int not null default 0
        constraint tool_connections_failures_check check (failures between 0 and 1000);

-- The only issuer that may receive the secret of a configured client. Keyed by name, since a server
-- with client credentials needs a token before it is first reported.
create table devart_private.tool_issuers (
    server text not null,
    client_id text not null,
    issuer text not null,
    primary key (server, client_id)
);

-- The client that the gateway has registered for new consents. Each grant has a copy of its own.
create table devart_private.tool_clients (
    server text primary key,
    -- Encrypted by the gateway.
    sealed bytea not null,
    registered_at timestamptz not null default now()
);
