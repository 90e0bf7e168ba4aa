-- The terms under which a passage is indexed and a query is looked up. Postgres' parser takes a
-- sentence in a script without spaces for one word, so such text is indexed by its characters and
-- by pairs of adjacent characters. It does the same with a path or a dotted name, which is also
-- indexed by some of its parts. A word counts both as it is written and in its plain spelling, so
-- a query finds it with or without accents, and the same spelling ranks higher.

-- A regular expression for a run of Thai, Lao, Tibetan, Myanmar, Khmer, kana, Han or Hangul.
create or replace function devart_private.unspaced_run()
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select '[\u0E00-\u109F\u1780-\u17FF\u3005\u3040-\u30FF\u3400-\u4DBF\u4E00-\u9FFF'
        || '\uAC00-\uD7AF\uF900-\uFAFF\uFF66-\uFF9F\U00020000-\U0003FFFF]+'
$$;

-- A text without ligatures, full-width forms, invisible characters inside words, and the marks that
-- people omit when they type: Latin and Greek accents, the dots of the Cyrillic yo, and Hebrew and
-- Arabic vowel points. Other marks stay, since they make another letter.
create or replace function devart_private.plain_spelling(p_text text)
returns text language plpgsql immutable strict parallel safe
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
declare
    v_text text := regexp_replace(p_text, '\u00AD\r?\n|[\u00AD\u200C\u200D\u2060\uFEFF]', '', 'g');
begin
    -- Superscripts, fractions and trademark signs would decompose into the word before them.
    v_text := normalize(regexp_replace(
        v_text, '[\u00B2\u00B3\u00B9\u00BC-\u00BE\u2070-\u207F\u2120\u2122]', ' ', 'g'), nfkd);
    v_text := translate(v_text, 'øØłŁđĐħĦı', 'oOlLdDhHi');
    v_text := replace(replace(replace(v_text, 'ß', 'ss'), 'æ', 'ae'), 'Æ', 'AE');
    v_text := replace(replace(v_text, 'œ', 'oe'), 'Œ', 'OE');
    return normalize(regexp_replace(v_text,
        '([A-Za-z\u0391-\u03C9\u0415\u0435])[\u0300-\u036F]+'
            || '|[\u0591-\u05BD\u05BF\u05C1\u05C2\u05C7\u0640\u064B-\u0652\u0670]', '\1', 'g'));
end
$$;

-- The spellings of a text that count: as it is written, and the plain one if that differs.
create or replace function devart_private.spellings(p_text text)
returns text[] language plpgsql immutable strict parallel safe
set search_path = pg_catalog, pg_temp as $$
declare
    v_written text;
begin
    if octet_length(p_text) = char_length(p_text) then
        return array[p_text];
    end if;
    v_written := normalize(p_text);
    return v_written || array_remove(array[devart_private.plain_spelling(p_text)], v_written);
end
$$;

-- The terms of a text, with its files' names and the capitalized parts of its dotted names:
-- src/app/cart.py is also found as cart.py, and com.acme.Invoice as Invoice. The other parts, such
-- as src and com, say little about a passage.
create or replace function devart_private.terms_with_parts(p_text text)
returns tsvector language sql immutable strict parallel safe
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select w.terms || ts_delete(to_tsvector('english', array_to_string(array(
        select substring(t.term from '/([^/]+[.][^/]+)$')
        from unnest(tsvector_to_array(w.terms)) t (term) where strpos(t.term, '/') > 0
        union
        select m.name[1] from regexp_matches(p_text, '/([A-Z][a-z]+file)\M', 'g') m (name)
        union
        select coalesce(m.part[1], m.part[2])
        from regexp_matches(
            p_text, '[.]([A-Z][-[:alnum:]]*)|([A-Z][-[:alnum:]]*)(?=[.][[:alpha:]])', 'g') m (part)
        order by 1), ' ')), tsvector_to_array(w.terms))
    from to_tsvector('english', p_text) w (terms)
$$;

create or replace function devart_private.terms_of_spelling(p_text text)
returns tsvector language plpgsql immutable strict parallel safe
set search_path = pg_catalog, pg_temp as $$
declare
    v_run text := devart_private.unspaced_run();
begin
    if p_text !~ v_run then
        return devart_private.terms_with_parts(p_text);
    end if;
    return devart_private.terms_with_parts(regexp_replace(p_text, v_run, ' ', 'g')) || (
        select string_agg(g.terms || ':' || g.place, ' ')::tsvector
        from (
            select substr(r.run[1], i, n) as terms, row_number() over () as place
            from regexp_matches(p_text, v_run, 'g') r (run)
            cross join generate_series(1, 2) n
            cross join lateral generate_series(1, char_length(r.run[1]) - n + 1) i
        ) g);
end
$$;

create or replace function devart_private.text_search_vector(p_text text)
returns tsvector language plpgsql immutable strict parallel safe
set search_path = pg_catalog, pg_temp as $$
declare
    v_spellings constant text[] := devart_private.spellings(p_text);
    v_terms constant tsvector := devart_private.terms_of_spelling(v_spellings[1]);
begin
    return v_terms || coalesce(ts_delete(
        devart_private.terms_of_spelling(v_spellings[2]), tsvector_to_array(v_terms)), '');
end
$$;

create or replace function devart_private.passage_search_vector(
    p_title text, p_headings text, p_content text
)
returns tsvector language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select setweight(devart_private.text_search_vector(p_title || ' ' || p_headings), 'A')
        || setweight(devart_private.text_search_vector(p_content), 'D')
$$;

create or replace function devart_private.knowledge_before_write()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    new.search := case when new.position is not null then
        devart_private.passage_search_vector(new.title, new.headings, new.content) end;
    return new;
end
$$;
create or replace trigger knowledge_before_write
    before insert or update of title, headings, content, position on devart.knowledge_base
    for each row execute function devart_private.knowledge_before_write();

-- The terms that a keyword search for this query looks up: the 32 longest of each spelling, the
-- longest first.
create or replace function devart.search_terms(query text)
returns text[] language sql immutable strict parallel safe security definer
set search_path = pg_catalog, pg_temp as $$
    select array(
        select l.term
        from unnest(devart_private.spellings(left(query, 2000))) s (spelling), lateral (
            select t.term from (
                select unnest(tsvector_to_array(to_tsvector('english',
                    regexp_replace(s.spelling, devart_private.unspaced_run(), ' ', 'g'))))
                union
                -- A passage may have the file with more of its folders, or with none.
                select unnest(tsvector_to_array(to_tsvector('english', r.file[1])))
                from regexp_matches(s.spelling, '/([-_.[:alnum:]]+[.][[:alnum:]]+)', 'g') r (file)
                union
                select substr(r.run[1], i, 2)
                from regexp_matches(s.spelling, devart_private.unspaced_run(), 'g') r (run)
                cross join lateral generate_series(1, greatest(1, char_length(r.run[1]) - 1)) i
            ) t (term)
            order by length(t.term) desc, t.term limit 32) l
        group by l.term order by length(l.term) desc, l.term)
$$;

-- Reindexes passages whose terms an earlier version has built differently.
update devart.knowledge_base k
set search = devart_private.passage_search_vector(k.title, k.headings, k.content)
where case when k.position is not null then k.search is distinct from
    devart_private.passage_search_vector(k.title, k.headings, k.content) end;
