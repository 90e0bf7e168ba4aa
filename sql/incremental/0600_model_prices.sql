-- Service tiers in the catalog, and which of a model's settings came from the catalog.

set local role devart_owner;

alter table devart.model_catalog add column service_tiers jsonb;
comment on column devart.model_catalog.service_tiers is
    'For each tier, such as flex, the factors of the input, output and cached input prices.';

alter table devart.models
    add column catalog_prices jsonb not null default '{}',
    add column enforces_max_output boolean not null default false;
comment on column devart.models.catalog_prices is
    'US dollars per unit, as copied from the catalog. Any other price is an override.';
comment on column devart.models.enforces_max_output is
    'max_output_tokens was set by an admin, so every call is capped at it.';

-- The catalog is still the one that existing models were added from.
update devart.models m set enforces_max_output = true where m.max_output_tokens is not null;
update devart.models m
set enforces_max_output = m.enforces_max_output
        and m.max_output_tokens is distinct from e.max_output_tokens,
    catalog_prices = jsonb_strip_nulls(jsonb_build_object(
        'input_token', e.input_price * 1e-6, 'output_token', e.output_price * 1e-6,
        'cached_input_token', e.cached_input_price * 1e-6,
        'cache_write_token', e.cache_write_price * 1e-6,
        'cache_write_1h_token', e.cache_write_1h_price * 1e-6,
        'web_search', e.web_search_price * 1e-3))
from (
    select distinct on (o.id) o.id, c.*
    from devart.models o join devart.model_catalog c
      on c.model in (
            o.upstream, regexp_replace(o.upstream, '-(latest|[0-9]{4}-?[0-9]{2}-?[0-9]{2})$', ''))
     and (c.provider = o.provider or o.provider = 'azure' and c.provider in ('openai', 'anthropic'))
    order by o.id, c.provider = o.provider desc, c.model = o.upstream desc, c.provider
) e
where e.id = m.id;
