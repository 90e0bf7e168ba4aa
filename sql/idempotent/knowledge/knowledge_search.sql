-- Vector search (match_knowledge) and hybrid keyword and vector search (search_knowledge).
--
-- Vector search runs as the caller, so row-level security filters the passages. The full-text index
-- cannot be used under a policy, so keyword search runs with the owner's rights and removes the
-- rows that the caller may not see before returning anything.

-- Whether the calling agent is running an external task. If so, it may read other untrusted input,
-- because its output is already untrusted (tasks/trust.sql).
create or replace function devart.works_outside()
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.tasks t
        where t.id in (select devart.my_tasks_in_progress()) and t.trust = 'external');
end
$$;

-- Returns the passages nearest to a vector by cosine similarity, nearest first: up to match_count
-- (1 to 1000) that the caller may see, whose similarity is at least match_threshold (-1 to 1), and
-- whose metadata contains filter. The vector must come from the model in
-- knowledge_base.embedding_model. The argument embedding_model restricts the search to one model,
-- and the column model is that of the passage's vector.
--
-- The index scan continues until it has enough visible rows. If it finds too few, or the project
-- has few passages, all vectors are compared.
--
-- enable_sort is off to prefer the index: the planner underestimates a full comparison, because it
-- ignores that vectors are stored out of line. The plan is generic, since planning is a large part
-- of a search's time.
-- Errors: 22023 match_count out of range.
do $do$
declare
    v_schema name := (
        select n.nspname from pg_extension e join pg_namespace n on n.oid = e.extnamespace
        where e.extname = 'vector');
begin
    execute format($sql$
create or replace function devart.match_knowledge(
    query_embedding %1$I.vector, match_threshold float8 default -1, match_count int default 10,
    filter jsonb default '{}', embedding_model text default null
)
returns table (
    id uuid, document_id uuid, title text, headings text, content text, metadata jsonb,
    similarity float8, model text
)
language plpgsql stable rows 50
set search_path = pg_catalog, pg_temp set enable_sort = off set jit = off
set enable_seqscan = off set max_parallel_workers_per_gather = 0
set plan_cache_mode = force_generic_plan as $$
#variable_conflict use_column
declare
    v_project_id uuid := devart.current_project();
    v_ids uuid[] := '{}';
begin
    if match_count is null or match_count not between 1 and 1000 then
        raise exception 'match_count must be from 1 to 1000'
            using errcode = '22023', detail = '{"field": "match_count"}';
    end if;
    if (select c.reltuples >= 20000 from pg_class c
        where c.oid = 'devart.knowledge_base'::regclass)
       -- The index holds all projects, and is slow and inexact for a small one. "default" skips
       -- the count, so that an installation with one project does not pay for it.
       and (v_project_id = devart.default_project() or (
            select true from devart.knowledge_base k
            where k.project_id = v_project_id and k.embedding_model is not null
            order by k.embedding_model offset 1000 limit 1))
    then
        -- The first comparison loads pgvector and its settings. Version 0.8 adds iterative scans.
        perform query_embedding operator(%1$I.<=>) query_embedding;
        perform set_config(c.name, c.value, true)
        from (values
            ('hnsw.iterative_scan', 'strict_order'),
            -- Before 0.8, a scan returns at most this many rows.
            ('hnsw.ef_search', greatest(100, match_count)::text)) c (name, value)
        where current_setting(c.name, true) is not null;
        v_ids := array(
            select k.id from devart.knowledge_base k
            where k.project_id = v_project_id
              and k.embedding is not null and k.metadata @> match_knowledge.filter
              and (match_knowledge.embedding_model is null
                   or k.embedding_model = match_knowledge.embedding_model)
            order by k.embedding operator(%1$I.<=>) match_knowledge.query_embedding
            limit match_count);
    end if;
    if cardinality(v_ids) < match_count then
        -- Adding 0 keeps the planner from using the index.
        v_ids := array(
            select k.id from devart.knowledge_base k
            where k.project_id = v_project_id
              and k.embedding is not null and k.metadata @> match_knowledge.filter
              and (match_knowledge.embedding_model is null
                   or k.embedding_model = match_knowledge.embedding_model)
            order by (k.embedding operator(%1$I.<=>) match_knowledge.query_embedding) + 0, k.id
            limit match_count);
    end if;
    return query
    select k.id, coalesce(k.chunk_of, k.id), k.title, k.headings, k.content, k.metadata::jsonb,
        1 - d.distance, k.embedding_model
    from devart.knowledge_base k
    cross join lateral (
        -- "offset 0" computes the distance once instead of at each use.
        select k.embedding operator(%1$I.<=>) match_knowledge.query_embedding offset 0
    ) d (distance)
    where k.id = any (v_ids) and d.distance <= 1 - match_threshold
    order by d.distance, k.id;
end
$$
$sql$, v_schema);
end
$do$;

-- Returns the passages that contain any of the query's words, best first: up to max_rows that the
-- caller may see and whose metadata contains filter. Rarer words weigh more. Words in more than
-- 5,000 passages only affect the ranking, unless the query has no rarer word.
-- Errors: 22023 an argument is invalid.
create or replace function devart.knowledge_with_words(
    query text, filter jsonb default '{}', max_rows int default 50
)
returns table (id uuid, score float8) language plpgsql stable security definer rows 50
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
#variable_conflict use_column
declare
    v_project_id uuid := devart.current_project();
    v_words tsquery[];
    v_weights float8[];
    v_found tsquery;
    v_ids uuid[];
    v_scores float8[];
    v_visible uuid[];
begin
    if query is null or query !~ '\S' then
        perform devart_private.refuse_argument('query', 'must be given');
    end if;
    perform devart_private.check_length('query', query, 2000);
    perform devart_private.check_max_rows(max_rows);
    select array_agg(w.word order by w.passages),
        array_agg(1 / ln(2 + w.passages) order by w.passages),
        string_agg(w.word::text, ' | ') filter (where w.passages <= 5000)::tsquery
    into v_words, v_weights, v_found
    from (
        select q.word,
            (select count(*) from (
                select from devart.knowledge_base k
                where k.project_id = v_project_id
                  and k.search @@ q.word and k.position is not null limit 5001) n) as passages
        from unnest(devart.search_terms(query)) l (lexeme)
        cross join lateral (
            select ('''' || replace(replace(l.lexeme, '\', '\\'), '''', '''''') || '''')::tsquery
        ) q (word)
    ) w
    where w.passages > 0;
    select array_agg(r.id order by r.score desc, r.id),
        array_agg(r.score order by r.score desc, r.id)
    into v_ids, v_scores
    from (
        select k.id, (
            select sum(w.weight * ts_rank(k.search, w.word))
            from unnest(v_words, v_weights) w (word, weight)) as score
        from devart.knowledge_base k
        where k.project_id = v_project_id
          and k.search @@ coalesce(v_found, v_words[1]) and k.position is not null
          and k.metadata @> filter
        limit 50000
    ) r;
    v_visible := devart_private.visible_knowledge(v_ids[1 : 4 * max_rows]);
    if cardinality(v_visible) < max_rows and cardinality(v_ids) > 4 * max_rows then
        v_visible := devart_private.visible_knowledge(v_ids);
    end if;
    return query
    select f.id, f.score from unnest(v_ids, v_scores) with ordinality f (id, score, place)
    where f.id = any (v_visible)
    order by f.place limit max_rows;
end
$$;

-- The embedding models of the current project: one, or two while a new one takes over.
create or replace function devart_private.knowledge_models()
returns setof text language sql stable rows 2
set search_path = pg_catalog, pg_temp as $$
    with recursive models (model) as (
        (select k.embedding_model from devart.knowledge_base k
         where k.project_id = (select devart.current_project())
           and k.embedding_model is not null order by k.embedding_model limit 1)
        union all
        select (
            select k.embedding_model from devart.knowledge_base k
            where k.project_id = (select devart.current_project())
              and k.embedding_model > m.model order by k.embedding_model limit 1)
        from models m where m.model is not null
    )
    select m.model from models m where m.model is not null
$$;

-- Whether the caller may search: a user who can see the project, or an active agent.
create or replace function devart_private.may_search()
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.sees_project(devart.current_project())
        or coalesce(devart.my_agent_id(), devart.my_task_id()) is not null
$$;

-- Returns whether the query has a vector, so that search_knowledge can use vector search. If not,
-- it requests one from the bridge, and the caller should retry shortly. Also returns true if no
-- vector can be made at present (rate limit or budget), or no passage has one.
-- Errors: 22023 query is missing or too long.
create or replace function devart.prepare_search(query text)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
declare
    v_project_id uuid := devart.current_project();
    v_digest bytea := devart_private.embedding_digest(v_project_id, btrim(prepare_search.query));
    v_missing text[];
begin
    if prepare_search.query is null or prepare_search.query !~ '\S' then
        perform devart_private.refuse_argument('query', 'must be given');
    end if;
    perform devart_private.check_length('query', prepare_search.query, 2000);
    if not devart_private.may_search() then
        return true;
    end if;
    v_missing := array(
        select m from devart_private.knowledge_models() m, devart_private.embedder s
        where (s.models is null or m = any (s.models))
          and (m = any (s.free_models) or s.paused_until <= now()
               and v_project_id not in (select devart_private.embedding_paused_in()))
          and not exists (
            select from devart_private.embeddings e
            where e.input_sha256 = v_digest and e.model = m
              -- A text that failed permanently is not missing either.
              and (e.embedding is not null or e.due_at = 'infinity'))
        order by m);
    -- Request nothing in a read-only transaction, or if 1000 queries are already waiting.
    if v_missing <> '{}' and not current_setting('transaction_read_only')::boolean
       and (select count(*) from (
                select from devart_private.embeddings e
                where e.is_query and e.embedding is null and e.project_id = v_project_id
                limit 1000) n) < 1000 then
        insert into devart_private.embeddings (input_sha256, model, input, is_query, project_id)
        select v_digest, m, btrim(prepare_search.query), true, v_project_id from unnest(v_missing) m
        on conflict (input_sha256, model) do nothing;
        if found then
            perform devart_private.call_embedder(true);
        end if;
    end if;
    return v_missing = '{}';
end
$$;

-- Returns the stored vectors of a query. A caller who may not search gets none, because a hit
-- reveals that the text is in a passage or has been searched for.
do $do$
declare
    v_schema name := (
        select n.nspname from pg_extension e join pg_namespace n on n.oid = e.extnamespace
        where e.extname = 'vector');
begin
    execute format($sql$
create or replace function devart.query_embeddings(query text)
returns table (model text, embedding %1$I.vector) language sql stable security definer rows 2
set search_path = pg_catalog, pg_temp as $$
    select e.model, e.embedding
    from devart_private.knowledge_models() m
    join devart_private.embeddings e
        on e.input_sha256 = devart_private.embedding_digest(
            (select devart.current_project()), btrim(query_embeddings.query))
        and e.model = m
    where e.embedding is not null and (select devart_private.may_search())
$$
$sql$, v_schema);
end
$do$;

-- Hybrid search with reciprocal rank fusion: keyword and vector search each return their best 50 or
-- max_results passages, and a passage scores 1 / (60 + rank) in each. Until the query has a vector,
-- only keywords are used. This function requests the vector; poll devart.prepare_search to wait for
-- it.
--
-- A vector barely tells ADR-142 from ADR-124. So the three best keyword matches that contain an
-- identifier of the query get 2 / 61 more, which puts them before all others.
--
-- - max_results: 1 to 200, among passages that the caller may see and whose metadata contains
--   filter.
-- - embedding_model: the model of the vector search, even for a keyword-only match. Null if there
--   was no vector search.
-- - highlights: excerpts with the matching words between **.
--
-- Errors: 22023 an argument is invalid.
create or replace function devart.search_knowledge(
    query text, max_results int default 10, filter jsonb default '{}'
)
returns table (
    id uuid, document_id uuid, title text, headings text, content text, highlights text,
    metadata jsonb, source text, trust devart.task_trust, score float8, text_rank int,
    vector_rank int, similarity float8, embedding_model text
)
language plpgsql
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
#variable_conflict use_column
declare
    v_depth int := greatest(50, max_results);
    v_terms text[];
    v_words tsquery;
    v_unspaced text;
    v_identifiers text;
begin
    if max_results is null or max_results not between 1 and 200 then
        raise exception 'max_results must be from 1 to 200'
            using errcode = '22023', detail = '{"field": "max_results"}';
    end if;
    if filter is null or jsonb_typeof(filter) <> 'object' then
        raise exception 'filter must be an object'
            using errcode = '22023', detail = '{"field": "filter"}';
    end if;
    perform devart.prepare_search(search_knowledge.query);
    v_terms := devart.search_terms(search_knowledge.query);
    -- Use a limited number of distinct terms: ts_headline is slow if a word is repeated many times.
    select coalesce(string_agg(
        '''' || replace(replace(l.lexeme, '\', '\\'), '''', '''''') || '''', ' | '), '')::tsquery
    into v_words
    from unnest(v_terms) l (lexeme);
    -- ts_headline cannot find the terms of scripts without spaces: one or two characters each.
    select string_agg(l.lexeme, '|') into v_unspaced
    from unnest(v_terms) l (lexeme)
    where l.lexeme ~ '^[\u0E00-\U0003FFFF]{1,2}$';
    -- Identifiers are words such as ADR-142, max_rows, cart.py and 40001. Mixed case counts only in
    -- a query of one word, since the names of products have it too.
    select '(?<![A-Za-z0-9_])(' || string_agg(replace(i.word, '.', '\.'), '|')
        || ')(?![A-Za-z0-9_])' into v_identifiers
    from (
        select m.word[1] as word
        from regexp_matches(
            search_knowledge.query, '[A-Za-z0-9_]+(?:[-./:]+[A-Za-z0-9_]+)*', 'g') m (word)
        where length(m.word[1]) <= 200 and (
            m.word[1] ~ '[A-Za-z][-.]?[0-9]|[0-9][A-Z]|[0-9]{5}|_|::|\w\w\.[A-Za-z]'
            or m.word[1] ~ '[a-z][A-Z]' and btrim(search_knowledge.query) !~ '\s')
        limit 8) i;
    return query
    with asked as materialized (
        select e.model, e.embedding from devart.query_embeddings(search_knowledge.query) e
    ), words as (
        select w.id, row_number() over (order by w.score desc, w.id)::int as rank
        from devart.knowledge_with_words(search_knowledge.query, filter, v_depth) w
    ), exact as (
        -- An identifier is incidental once a better keyword match lacks it.
        select w.id, case when bool_and((
            select concat_ws(' ', k.title, k.headings, k.content) ~* v_identifiers
            from devart.knowledge_base k where k.id = w.id
        )) over (order by w.rank) then 2.0 / 61 end as score
        from words w where v_identifiers is not null and w.rank <= 3
    ), vectors as (
        -- Similarities of two models cannot be compared, ranks can.
        select n.id, n.similarity, e.model,
            row_number() over (partition by e.model order by n.similarity desc, n.id)::int as rank
        from asked e
        cross join lateral devart.match_knowledge(e.embedding, -1, v_depth, filter, e.model) n
    ), best as (
        select coalesce(w.id, v.id) as id, w.rank as text_rank, v.rank as vector_rank,
            v.similarity, coalesce(v.model, (select min(a.model) from asked a)) as model,
            coalesce(1.0 / (60 + w.rank), 0) + coalesce(1.0 / (60 + v.rank), 0)
                + coalesce(x.score, 0) as score
        from words w left join exact x on x.id = w.id full join vectors v on v.id = w.id
        order by score desc, least(w.rank, v.rank), id
        limit max_results
    )
    select k.id, coalesce(k.chunk_of, k.id), k.title, k.headings, k.content,
        case when n.content ~ v_unspaced then regexp_replace(
            substr(n.content, greatest(1, regexp_instr(n.content, v_unspaced) - 40), 160),
            '(' || v_unspaced || ')+', '**\&**', 'g')
        else ts_headline(
            'english', n.content,
            -- A passage that matches only in its plain spelling is marked by its own words.
            case when b.text_rank is null or to_tsvector('english', n.content) @@ v_words
                then v_words
                else coalesce((
                    select websearch_to_tsquery('english', string_agg(w.word, ' or '))
                    from (select distinct regexp_split_to_table(n.content, '[\s"-]+')) w (word)
                    where case when octet_length(w.word) > char_length(w.word)
                        then devart.search_terms(w.word) && v_terms end), v_words) end,
            'StartSel=**, StopSel=**, MaxFragments=2, MaxWords=30, MinWords=10') end,
        k.metadata::jsonb, coalesce(k.source, d.source), k.trust, b.score::float8, b.text_rank,
        b.vector_rank, b.similarity, b.model
    from best b
    join devart.knowledge_base k on k.id = b.id
    left join devart.knowledge_base d on d.id = k.chunk_of
    cross join lateral (select normalize(k.content) offset 0) n (content)
    order by b.score desc, least(b.text_rank, b.vector_rank), b.id;
end
$$;
