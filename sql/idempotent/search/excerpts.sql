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
            -- Keep the escapes of surrogate pairs and other valid characters, and remove all other
            -- backslashes.
            v_text := unistr(regexp_replace(v_text,
                '(\\u[dD][89abAB][[:xdigit:]]{2}\\u[dD][c-fC-F][[:xdigit:]]{2}'
                '|\\u(?!0000|[dD][89a-fA-F])[[:xdigit:]]{4})|\\', '\1', 'g'));
        end;
    end if;
    return replace(v_text, chr(1), '\');
end
$$;

-- Replaces typographic spaces, quotes and hyphens with ASCII ones, and collapses repeated spaces.
create or replace function devart_private.as_typed(p_text text)
returns text language plpgsql immutable strict
set search_path = pg_catalog, pg_temp as $$
declare
    v_pair text;
begin
    if octet_length(p_text) > char_length(p_text) then
        foreach v_pair in array array[
            e'\u00a0 ', e'\u202f ', e'\u2011-', e'\u2018''', e'\u2019''', e'\u201c"', e'\u201d"']
        loop
            p_text := replace(p_text, left(v_pair, 1), right(v_pair, 1));
        end loop;
    end if;
    while strpos(p_text, '  ') > 0 loop
        p_text := replace(p_text, '  ', ' ');
    end loop;
    return p_text;
end
$$;

-- Lowercases a text, and normalizes the variants of sigma and of the Turkish i. Unlike upper(),
-- this keeps the length. p_is_ascii means that only ASCII letters will be compared, which is
-- faster.
create or replace function devart_private.caseless(p_text text, p_is_ascii boolean)
returns text language plpgsql immutable strict
set search_path = pg_catalog, pg_temp as $$
begin
    p_text := replace(p_text, e'\u0130', 'i');
    if p_is_ascii then
        p_text := lower(p_text collate "C");
    else
        p_text := replace(lower(p_text), e'\u03c2', e'\u03c3');
    end if;
    return replace(p_text, e'\u0131', 'i');
end
$$;

-- Normalizes a search phrase for excerpt(). Errors: 22023.
create or replace function devart_private.search_phrase(p_text text)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_phrase text :=
        btrim(devart_private.as_typed(regexp_replace(p_text, '[[:cntrl:]]', ' ', 'g')));
begin
    if v_phrase is null or char_length(v_phrase) not between 1 and 200 then
        perform devart_private.refuse_argument('text', 'must have 1 to 200 characters');
    end if;
    return devart_private.caseless(normalize(v_phrase), false);
end
$$;

-- The first occurrence of a phrase with its surroundings, or null.
create or replace function devart_private.excerpt(p_json text, p_phrase text)
returns text language plpgsql immutable strict
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
declare
    v_base64 constant text := '[A-Za-z0-9+/_-]{201,}';
    v_length constant int := char_length(p_phrase);
    v_is_ascii constant boolean := octet_length(p_phrase) = v_length;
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
        if p_phrase ~ '[ ''"-]' then
            v_text := devart_private.as_typed(v_text);
        end if;
        if not v_is_ascii and v_text is not normalized then
            v_text := normalize(v_text);
        end if;
        v_at := strpos(devart_private.caseless(v_text, v_is_ascii), p_phrase);
        -- Ignore base64 data such as images, which contains almost every short word by chance.
        if v_is_ascii and v_at > 0 and substr(v_text, v_at - 201, 402) ~ v_base64 then
            v_text := regexp_replace(v_text, v_base64, ' ', 'g');
            v_at := strpos(devart_private.caseless(v_text, true), p_phrase);
        end if;
        if v_at > 0 then
            -- Return the match with some context, cut at the boundaries of its JSON string. The
            -- leading context starts at a whole word.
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
