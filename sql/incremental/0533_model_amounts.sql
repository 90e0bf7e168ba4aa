-- Amounts of models and their calls are numbers, as all others are: neither NaN nor infinity.

set local role devart_owner;

alter table devart.model_calls
    add constraint model_calls_cost_usd_check check (cost_usd < 'Infinity');
alter table devart.model_catalog
    add constraint model_catalog_input_price_check check (input_price < 'Infinity'),
    add constraint model_catalog_output_price_check check (output_price < 'Infinity'),
    add constraint model_catalog_cached_input_price_check check (cached_input_price < 'Infinity'),
    add constraint model_catalog_cache_write_price_check check (cache_write_price < 'Infinity'),
    add constraint model_catalog_cache_write_1h_price_check
        check (cache_write_1h_price < 'Infinity'),
    add constraint model_catalog_web_search_price_check check (web_search_price < 'Infinity');
