-- Validates the JSON Schema of a question, and validates answers against it.

-- The extension checks schemas, including the cost of their references and patterns, only as part
-- of a manifest. That check skips the top-level type. Errors: 22023.
create or replace function devart_private.check_linear_schema(p_schema jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_agent_manifest(jsonb_build_object(
        'capabilities', '[]'::jsonb, 'image', 'none@sha256:' || repeat('0', 64),
        'configuration_schema', p_schema));
end
$$;

-- Whether a pattern is valid, but needs a lookaround or a backreference, which the linear engine
-- lacks.
create or replace function devart_private.needs_backtracking(p_pattern text)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_schema constant jsonb := jsonb_build_object('pattern', p_pattern);
begin
    if p_pattern !~ ('[(][?]<?[=!]|' || repeat(chr(92), 2) || '[1-9k]')
       or devart_private.misfit(v_schema, 'null') is not null then
        return false;
    end if;
    perform devart_private.check_linear_schema(v_schema);
    return false;
exception when invalid_parameter_value then
    return true;
end
$$;

-- The formats that are checked, each with its pattern and a hint for the customer. Seconds and the
-- offset are optional, unlike in RFC 3339: browsers' inputs omit them, and Pydantic and Zod can
-- accept that.
create or replace function devart_private.answer_formats()
returns table (name text, pattern text, hint text) language sql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select unnest(f.names), '^(' || f.pattern || ')$', f.hint
    from (select
        '(([0-9]{2}(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00)-02-29|[0-9]{4}-('
            '(0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31))',
        '([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9]([.][0-9]+)?)?'
            '([Zz]|[+-]([01][0-9]|2[0-3]):?[0-5][0-9])?',
        '[^\s@.,;:<>()"]+', '[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?', '[0-9A-Fa-f]',
        format('(%1$s[.]){3}%1$s', '(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])'),
        '[0-9]+([.,][0-9]+)?', 'T(%1$sH(%1$sM)?(%1$sS)?|%1$sM(%1$sS)?|%1$sS)'
    ) as p (day, clock, word, label, hex, ipv4, amount, hours),
    lateral (values
        ('{date}'::text[], p.day, 'date, such as 2027-03-31'),
        ('{time}', p.clock, 'time, such as 14:30:00Z'),
        ('{date-time}', p.day || '[Tt ]' || p.clock, 'date and time, such as 2027-03-31T14:30:00Z'),
        ('{duration}', format(
            '[+-]?P(%1$sW|(%1$sY(%1$sM)?(%1$sD)?|%1$sM(%1$sD)?|%1$sD)(%2$s)?|%2$s)', p.amount,
            format(p.hours, p.amount)), 'duration, such as P1DT12H'),
        ('{email,idn-email}', format('%1$s([.]%1$s)*@%1$s([.]%1$s)+', p.word),
            'email address, such as ada@example.com'),
        ('{uri,iri,url}', '[A-Za-z][A-Za-z0-9+.-]*:(//[^\s/?#]+([/?#].*)?|///.*|/?[^\s/].*)',
            'URL, such as https://example.com'),
        ('{hostname}', format('%1$s([.]%1$s)*[.]?', p.label), 'host name, such as example.com'),
        ('{uuid,uuid1,uuid3,uuid4,uuid5,uuid6,uuid7,uuid8}',
            format('%1$s{8}(-%1$s{4}){3}-%1$s{12}', p.hex), 'UUID'),
        ('{ipv4}', p.ipv4, 'IPv4 address, such as 192.0.2.1'),
        -- The grammar of RFC 3986.
        ('{ipv6}', format(
            '((%1$s:){6}|::(%1$s:){5}|(%1$s)?::(%1$s:){4}|((%1$s:)?%1$s)?::(%1$s:){3}'
            '|((%1$s:){0,2}%1$s)?::(%1$s:){2}|((%1$s:){0,3}%1$s)?::%1$s:|((%1$s:){0,4}%1$s)?::)'
            '(%1$s:%1$s|%2$s)|((%1$s:){0,5}%1$s)?::%1$s|((%1$s:){0,6}%1$s)?::',
            p.hex || '{1,4}', p.ipv4), 'IPv6 address, such as 2001:db8::1')
    ) as f (names, pattern, hint)
$$;

-- Returns the schema without the patterns that need backtracking. The result accepts every value
-- that the original does, so a negation or a condition that has such a pattern is dropped as a
-- whole. The formats in p_formats are added as patterns.
create or replace function devart_private.applied_answer_schema(p_schema jsonb, p_formats text[])
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
declare
    v_applied jsonb := p_schema;
    -- Zod's pattern for an email address looks ahead only for dots that the format forbids too.
    v_zod constant text := substring(
        p_schema ->> 'pattern' from '^\^\(\?!\\\.\)\(\?!\.\*\\\.\\\.\)([^|]*)$');
    v_key text;
    v_value jsonb;
    v_new jsonb;
begin
    if jsonb_typeof(p_schema) = 'array' then
        return (
            select coalesce(jsonb_agg(
                devart_private.applied_answer_schema(e.value, p_formats) order by e.n), '[]')
            from jsonb_array_elements(p_schema) with ordinality as e (value, n));
    elsif jsonb_typeof(p_schema) <> 'object' then
        return p_schema;
    end if;
    for v_key, v_value in
        select e.key, e.value from jsonb_each(p_schema) e
        where e.key not in ('const', 'enum', 'default', 'examples')
          and jsonb_typeof(e.value) in ('object', 'array')
    loop
        if v_key in ('properties', 'patternProperties', '$defs', 'definitions', 'dependentSchemas')
           and jsonb_typeof(v_value) = 'object' then
            select coalesce(jsonb_object_agg(
                e.key, devart_private.applied_answer_schema(e.value, p_formats)), '{}')
            into v_new from jsonb_each(v_value) e;
        else
            v_new := devart_private.applied_answer_schema(v_value, p_formats);
        end if;
        v_applied := v_applied || jsonb_build_object(v_key, v_new);
        if v_key in ('not', 'if', 'oneOf') and jsonb_path_exists(v_new, '$.**."x-skipped"') then
            v_applied := v_applied - v_key || '{"x-skipped": true}' || case v_key
                when 'oneOf' then jsonb_build_object('anyOf', v_new) else '{}' end;
        end if;
    end loop;
    if jsonb_typeof(p_schema -> 'pattern') = 'string'
       and devart_private.needs_backtracking(p_schema ->> 'pattern') then
        v_applied := v_applied - 'pattern' || '{"x-skipped": true}';
    end if;
    if jsonb_typeof(p_schema -> 'patternProperties') = 'object' and exists (
        select from jsonb_object_keys(p_schema -> 'patternProperties') as k (pattern)
        where devart_private.needs_backtracking(k.pattern)
    ) then
        v_applied := v_applied - '{patternProperties,additionalProperties}'::text[]
            || '{"x-skipped": true}';
    end if;
    if p_schema ->> 'format' = any (p_formats) then
        v_applied := v_applied || jsonb_build_object('allOf', coalesce(v_applied -> 'allOf', '[]')
            || jsonb_build_array(jsonb_strip_nulls(jsonb_build_object('pattern', (
                select f.pattern from devart_private.answer_formats() f
                where f.name = p_schema ->> 'format'))))
            || case when v_zod is null or devart_private.needs_backtracking(v_zod) then '[]'
                else jsonb_build_object('pattern', '^' || v_zod) end);
    end if;
    return v_applied;
end
$$;

-- Errors: 22023.
create or replace function devart_private.check_answer_schema(p_schema jsonb)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_json(p_schema, 'schema', 32768);
    if jsonb_typeof(p_schema) <> 'object' then
        perform devart_private.refuse_argument('schema', 'must be an object');
    elsif p_schema ? 'type' and devart_private.misfit(jsonb_set(
        '{"anyOf": [true, {}]}', '{anyOf,1,type}', p_schema -> 'type'), 'null') is not null then
        perform devart_private.refuse_argument('schema', 'has an unknown type');
    end if;
    perform devart_private.check_linear_schema(
        devart_private.applied_answer_schema(p_schema, '{}'));
exception when invalid_parameter_value then
    perform devart_private.refuse_argument(
        'schema', regexp_replace(sqlerrm, '^(configuration_)?schema ', ''));
end
$$;

-- Returns the answer's validation error like misfit(), but also checks formats.
create or replace function devart_private.answer_misfit(p_schema jsonb, p_answer jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_formats constant text[] := array(
        select distinct f #>> '{}' from jsonb_path_query(p_schema, '$.**.format') f);
    v_misfit constant jsonb := devart_private.misfit(
        devart_private.applied_answer_schema(p_schema, v_formats), p_answer);
begin
    if v_misfit is null then
        return null;
    end if;
    return coalesce(
        devart_private.misfit(devart_private.applied_answer_schema(p_schema, '{}'), p_answer),
        (select m.misfit || jsonb_build_object('problem', 'is not a valid ' || f.hint)
         from (
             select a.* from devart_private.answer_formats() a where a.name = any (v_formats)
             offset 0) f,
             devart_private.misfit(
                 devart_private.applied_answer_schema(p_schema, array[f.name]), p_answer) m (misfit)
         where m.misfit is not null limit 1),
        v_misfit || '{"problem": "has none of the formats that the schema allows"}');
end
$$;
