-- When two proposals are the same change, so that one review covers both.

-- Equal for two diffs with the same paths, modes and changed lines. With p_has_context, the lines
-- around those must be equal too. Line numbers never count.
create or replace function devart_private.digest_of_diff(p_diff jsonb, p_has_context boolean)
returns text language sql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select encode(sha256(convert_to(jsonb_agg(jsonb_build_array(
        f -> 'path', f -> 'previous_path', f -> 'status', f -> 'old_mode', f -> 'mode', array(
            select case when l.line ^@ '@' then '@' else l.line end
            from string_to_table(f ->> 'patch', e'\n') with ordinality l (line, place)
            where p_has_context or left(l.line, 1) in ('+', '-', '\') order by l.place),
        -- The patch does not show these exactly.
        case when f ->> 'patch' is null or 'true' in (f -> 'is_not_utf8', f -> 'was_binary')
            then f -> 'blob' end
    ) order by f ->> 'path')::text, 'UTF8')), 'hex')
    from jsonb_array_elements(p_diff) f
$$;

-- Equal for equal changes with the same verdict. Where no test vouches for a change, its place in
-- the file must. Null for a merge of the base, and for a change of no file.
create or replace function devart_private.digest_of_change(
    p_it devart_private.proposals, p_verification jsonb
)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select encode(sha256(convert_to(jsonb_build_array(
            d, p_it.state, v -> 'verdict', v #> '{goal,status}')::text, 'UTF8')), 'hex')
        from coalesce(p_verification) v, devart_private.digest_of_diff(p_it.diff,
            not v @> '{"is_verified": true}' or devart_private.changes_workflows(p_it.id)) d
        where p_it.merge_commit is null and d is not null);
end
$$;
