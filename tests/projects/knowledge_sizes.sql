-- Project "a" has 30 passages. Project "b" has 1,010, all nearer to the query than any of those.

create function public.direction(angle float8) returns vector language sql immutable
return (array[cos(angle), sin(angle)] || array_fill(0::float8, array[1534]))::vector;
grant execute on function public.direction to public;

do $$
declare
    v_index text := pg_get_indexdef('devart.knowledge_base_embedding_idx'::regclass);
begin
    -- Building the index afterwards is faster.
    drop index devart.knowledge_base_embedding_idx;
    insert into devart.knowledge_base (
        project_id, title, content, content_sha256, position, input_sha256, status,
        embedding_model, embedding)
    select p.id, p.name || n, 'refund', sha256(n::text::bytea), 0, sha256(n::text::bytea), 'READY',
        'm', public.direction(s.first_angle + n / 500.0)
    from (values ('a', 30, 2.5), ('b', 1010, 0.1)) s (name, passages, first_angle)
    join devart.projects p on p.name = s.name, generate_series(1, s.passages) n;
    execute v_index;
    -- As in a large installation, an index scan ends long before it has seen all passages.
    execute format('alter database %I set hnsw.max_scan_tuples = 100', current_database());
end
$$;

alter table devart.knowledge_base set (autovacuum_enabled = false);
update pg_class set reltuples = 20000 where oid = 'devart.knowledge_base'::regclass;
