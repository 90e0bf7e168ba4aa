-- Models that the gateway can call, the price catalog, and the gateway's login.

do $$
begin
    -- Has no password until an operator sets one.
    create role devart_gateway login noinherit;
exception when duplicate_object or unique_violation then
    -- Roles belong to the cluster: another database has created it already.
    null;
end
$$;

set local role devart_owner;

create table devart.models (
    id uuid primary key
        constraint models_id_fkey references devart.service_registry (id) on delete cascade,
    -- Only a name: URL and key are the gateway's configuration.
    provider text not null
        constraint models_provider_check check (provider ~ '^[a-z0-9][a-z0-9_]{0,63}$'),
    upstream text not null
        constraint models_upstream_check check (char_length(upstream) between 1 and 200),
    -- Null: unknown.
    max_output_tokens int
        constraint models_max_output_tokens_check check (max_output_tokens > 0),
    created_at timestamptz not null default now()
);
comment on table devart.models is 'Services that the gateway can call. The id is the service''s.';

create table devart.model_catalog (
    provider text not null,
    model text not null,
    max_output_tokens int,
    -- US dollars per million tokens.
    input_price numeric not null,
    output_price numeric not null,
    cached_input_price numeric,
    cache_write_price numeric,
    cache_write_1h_price numeric,
    -- US dollars per thousand searches.
    web_search_price numeric,
    -- A call with more input tokens than this pays tier_prices: the five token prices, in order.
    tier_tokens int,
    tier_prices numeric[],
    as_of date not null,
    primary key (provider, model)
);
comment on table devart.model_catalog is 'List prices, which add_model copies. Replaced by upgrades.';

alter table devart.service_prices add column above_total_input boolean not null default false;
comment on column devart.service_prices.above_total_input is
    'above_units is compared with all input tokens of the call, cached or not, instead of this unit.';

alter table devart.holds add column for_gateway boolean not null default false;
comment on column devart.holds.for_gateway is 'Held for a model call: the gateway settles it.';

-- Usage without a price that an alert has been sent for.
create table devart_private.unpriced_units (
    service_id uuid not null
        constraint unpriced_units_service_id_fkey references devart.models (id) on delete cascade,
    unit text not null,
    primary key (service_id, unit)
);
