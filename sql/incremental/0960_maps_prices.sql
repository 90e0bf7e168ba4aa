-- The catalog has the price of grounding with Maps.

set local role devart_owner;

comment on column devart.model_catalog.media_prices is
    'Surcharges on the price of text, in US dollars per million tokens: '
    '{"audio_input_token": 0.5}. maps_search is per thousand queries.';
