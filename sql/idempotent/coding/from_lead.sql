-- Temporary.
create or replace function devart_private.pull_status(p_issue devart_private.issues)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select null::jsonb
$$;
