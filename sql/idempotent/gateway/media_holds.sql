-- Holding money for audio, OpenAI's image tool and Gemini's Maps.

-- Prepares a call for hold_model_call: adds the expected costs to cost_usd, and names a spoken
-- reply in usage. p_media is an Expected (services/gateway/src/media/mod.rs), or null.
create or replace function devart_private.with_media_costs(
    p_call devart.model_calls, p_model devart.models, p_provider text, p_media jsonb
)
returns devart.model_calls language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    -- A request cannot limit its queries. Before Gemini 3, they are billed as one.
    v_queries constant int := case when p_model.upstream ~ 'gemini-[12][.]' then 1 else 5 end;
    v_prices jsonb;
begin
    if jsonb_typeof(p_media) is distinct from 'object' then
        return p_call;
    end if;
    v_prices := devart_private.model_call_prices(p_model.id, p_model.upstream);
    if p_media -> 'image' <> 'null' then
        -- cost_usd already has a rougher estimate if the tool names its model.
        p_call.cost_usd := greatest(p_call.cost_usd, case
            when devart_private.prices_images_itself(v_prices)
                then devart_private.first_price(v_prices, '{image_generation}')
            else devart_private.other_model_cost(
                p_call.project_id, p_provider, p_media #>> '{image,model}',
                p_media #> '{image,tokens}') end);
    end if;
    p_call.cost_usd := coalesce(p_call.cost_usd, 0) + (p_media -> 'audio_input_tokens')::numeric
        * devart_private.first_price(v_prices, '{audio_token,audio_input_token}');
    if (p_media -> 'has_maps')::boolean then
        p_call.cost_usd := p_call.cost_usd
            + v_queries * devart_private.first_price(v_prices, '{maps_search,web_search}');
    end if;
    if (p_media -> 'has_audio_output')::boolean then
        p_call.usage := coalesce(p_call.usage, '{}') || '{"audio_output_token": 0}';
    end if;
    return p_call;
end
$$;
