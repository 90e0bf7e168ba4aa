-- Indexes for searches in the marketplace (610_marketplace_lists.sql).

set local role devart_owner;

-- What a search looks through. Here, and never to be changed: an index is made of it.
create function devart_private.words_of_item(p_name text, p_description text, p_tags text[])
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select lower(concat_ws(' ', p_name, p_description, array_to_string(p_tags, ' ')))
$$;

create index marketplace_items_type_idx on devart.marketplace_items (type, name);

reset role;

-- Versions are published seldom, so nothing is left pending for each search to read.
create index marketplace_items_tags_idx on devart.marketplace_items using gin (tags)
    with (fastupdate = off);

do $$
begin
    execute (
        select format(
            'create index marketplace_items_words_idx on devart.marketplace_items
                using gin (devart_private.words_of_item(name, description, tags) %I.gin_trgm_ops)
                with (fastupdate = off)', n.nspname)
        from pg_extension e join pg_namespace n on n.oid = e.extnamespace
        where e.extname = 'pg_trgm');
end
$$;
