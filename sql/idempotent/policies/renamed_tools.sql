-- Tells a renamed tool from an unrelated new one, for policy_warnings.sql.

-- The names of a call's arguments, as JSON strings.
create or replace function devart_private.argument_names(p_call_id uuid)
returns setof jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_path_query(
        devart_private.jsonb_or_null(c.arguments), '$.keyvalue().key', '{}', true)
    from devart.tool_calls c where c.id = p_call_id and octet_length(c.arguments) <= 65536
$$;

-- How much two calls suggest that a tool was renamed: 1 if one name contains the other, else the
-- share of argument names that they have in common, or 0 if the new call has none to compare. Null
-- if that share is less than half, or if the model was still offered the old tool.
create or replace function devart_private.rename_score(p_old_id uuid, p_new_id uuid)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    select case
        when strpos(n.tool, o.tool) > 0 or strpos(o.tool, n.tool) > 0 then 1
        when a.of_new > 0 and a.shared * 2 < a.of_both then null
        when devart_private.offered_tool(n.asked_by, o.server, o.tool) then null
        else a.shared::numeric / greatest(a.of_both, 1) end
    from devart.tool_calls o, devart.tool_calls n, (
        select count(y.name), count(*) filter (where x.name = y.name), count(*)
        from devart_private.argument_names(p_old_id) x (name)
        full join devart_private.argument_names(p_new_id) y (name) on x.name = y.name
    ) a (of_new, shared, of_both)
    where o.id = p_old_id and n.id = p_new_id
$$;
