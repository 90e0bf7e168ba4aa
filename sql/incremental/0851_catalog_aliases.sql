-- The other names of the catalog's models, and their prices for audio, images and video.

set local role devart_owner;

alter table devart.model_catalog
    add column aliases jsonb,
    add column media_prices jsonb;
comment on column devart.model_catalog.aliases is
    'The model''s other names, as an array of genai-prices'' clauses: [{"starts_with": "gpt-5-"}].';
comment on column devart.model_catalog.media_prices is
    'Surcharges on the price of text, in US dollars per million tokens: {"audio_input_token": 0.5}.';

-- A name that is not listed is compared with every alias of its provider.
create index model_catalog_aliases_idx on devart.model_catalog (provider) where aliases is not null;
