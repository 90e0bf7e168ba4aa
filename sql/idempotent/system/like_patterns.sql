-- Patterns in which * is the only wildcard.

-- Translates such a pattern for LIKE, with its default escape character.
create or replace function devart_private.star_to_like(p_pattern text)
returns text language plpgsql immutable parallel safe
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
begin
    return replace(
        replace(replace(replace(p_pattern, '\', '\\'), '%', '\%'), '_', '\_'), '*', '%');
end
$$;
