-- Finding a phrase in a text or in JSON. JSON is never parsed: jsonb refuses some that clients and
-- providers send, and a provider's error need not be JSON at all.

-- Decodes one level of JSON's escapes. Line breaks and tabs become spaces.
create or replace function devart_private.unescaped(p_json text)
returns text language plpgsql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
declare
    v_text text := replace(replace(replace(replace(replace(replace(replace(
        p_json, '\\', chr(1)), '\"', '"'), '\/', '/'), '\r\n', ' '), '\n', ' '), '\r', ' '),
        '\t', ' ');
begin
    if strpos(v_text, '\u') > 0 then
        begin
            v_text := unistr(v_text);
        exception when syntax_error or data_exception then
            -- Keeps surrogate pairs and other valid characters, and drops each other backslash.
            v_text := unistr(regexp_replace(v_text,
                '(\\u[dD][89abAB][[:xdigit:]]{2}\\u[dD][c-fC-F][[:xdigit:]]{2}'
                '|\\u(?!0000|[dD][89a-fA-F])[[:xdigit:]]{4})|\\', '\1', 'g'));
        end;
    end if;
    return replace(v_text, chr(1), '\');
end
$$;

-- A phrase as excerpt() takes it. Errors: 22023.
create or replace function devart_private.search_phrase(p_text text)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_phrase text := btrim(regexp_replace(p_text, '[[:cntrl:]]+', ' ', 'g'));
begin
    if v_phrase is null or char_length(v_phrase) not between 1 and 200 then
        perform devart_private.refuse_argument('text', 'must have 1 to 200 characters');
    end if;
    -- upper() first, for letters with two lowercase forms, such as sigma.
    return lower(upper(normalize(v_phrase)));
end
$$;

-- The first occurrence of a phrase with its surroundings, or null.
create or replace function devart_private.excerpt(p_json text, p_phrase text)
returns text language plpgsql immutable strict
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
declare
    v_base64 constant text := '[A-Za-z0-9+/_-]{201,}';
    v_length constant int := char_length(p_phrase);
    v_text text := p_json;
    v_at int;
begin
    -- The arguments and results of tools are JSON within JSON.
    for v_level in 1..3 loop
        if strpos(v_text, '\') > 0 then
            v_text := devart_private.unescaped(v_text);
        elsif v_level > 1 then
            return null;
        end if;
        if octet_length(p_phrase) > v_length then
            if v_text is not normalized then
                v_text := normalize(v_text);
            end if;
            v_at := strpos(lower(upper(v_text)), p_phrase);
        else
            v_at := strpos(lower(v_text collate "C"), p_phrase);
            -- An image contains every short word.
            if v_at > 0 and substr(v_text, v_at - 201, 402) ~ v_base64 then
                v_text := regexp_replace(v_text, v_base64, ' ', 'g');
                v_at := strpos(lower(v_text collate "C"), p_phrase);
            end if;
        end if;
        if v_at > 0 then
            -- From the start of its string or of a word, to the end of its string.
            return regexp_replace(
                    regexp_replace(substr(v_text, v_at - 24, 24), '^.*": ?"|^"', ''),
                    '^(?=.{24})\S* ', '')
                || substr(v_text, v_at, v_length)
                || regexp_replace(substr(v_text, v_at + v_length, 80), '"(, ?"|[]}]|$).*', '');
        end if;
    end loop;
    return null;
end
$$;
