-- Adds, replaces and deletes documents. Long ones are split into passages
-- (pg_devart/core/src/passages.rs). See embeddings.sql for vectors and knowledge_search.sql for
-- searches.

-- Returns the text that is embedded for a passage: its title, headings and content.
create or replace function devart_private.passage_text(
    p_title text, p_headings text, p_content text
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select concat_ws(e'\n', p_title, nullif(p_headings, ''), p_content)
$$;

create or replace function devart_private.text_digest(p_text text)
returns bytea language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select sha256(convert_to(p_text, 'UTF8'))
$$;

-- The key of a text's vector. Projects share no vectors: a hit would reveal that another project
-- has the same text. No text contains a zero byte, so the two forms cannot collide.
create or replace function devart_private.embedding_digest(p_project_id uuid, p_text text)
returns bytea language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select sha256(
        case when p_project_id = devart.default_project() then ''
            else decode('00', 'hex') || uuid_send(p_project_id) end
        || convert_to(p_text, 'UTF8'))
$$;

-- Returns the key under which a passage's vector is looked up. The key of a short passage includes
-- its title and headings, which carry much of its meaning. The key of a long one does not, so a new
-- title does not cost a new embedding.
create or replace function devart_private.passage_digest(
    p_project_id uuid, p_title text, p_headings text, p_content text
)
returns bytea language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.embedding_digest(p_project_id, case
        when char_length(p_content) < 400
            then devart_private.passage_text(p_title, p_headings, p_content)
        else p_content end)
$$;

-- Returns a document's audit log entry, or null for no document. It has only the hash of the
-- content, to keep the log small.
create or replace function devart_private.audited_document(p_document devart.knowledge_base)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'title', p_document.title, 'source', p_document.source, 'trust', p_document.trust,
        'metadata', p_document.metadata,
        'content_sha256', encode(p_document.content_sha256, 'hex'))
    where p_document.id is not null
$$;

-- Validates a document. Errors: 22023.
create or replace function devart_private.check_document(
    p_title text, p_content text, p_metadata jsonb, p_source text, p_trust devart.task_trust
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
begin
    if p_title is null then
        perform devart_private.refuse_argument('title', 'must be given');
    end if;
    perform devart_private.check_length('title', p_title, 500);
    if p_content is null or p_content !~ '\S' or octet_length(p_content) > 1048576 then
        perform devart_private.refuse_argument(
            'content', 'must be non-blank text of at most 1 MiB');
    end if;
    if p_metadata is null or jsonb_typeof(p_metadata) <> 'object' then
        perform devart_private.refuse_argument('metadata', 'must be an object');
    end if;
    perform devart_private.check_length('source', p_source, 1000);
    -- The size limit of an index entry.
    if octet_length(p_source) > 2600 then
        perform devart_private.refuse_argument('source', 'must have at most 2600 bytes');
    end if;
    if p_trust is null then
        perform devart_private.refuse_argument('trust', 'must be given');
    end if;
end
$$;

-- Locks and returns the document that this one replaces, or an empty row. An advisory lock
-- serializes writers of the same source, or of the same content if there is no source.
create or replace function devart_private.document_like(
    p_source text, p_title text, p_digest bytea
)
returns devart.knowledge_base language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
    v_found devart.knowledge_base;
begin
    perform devart_private.take_lock(hashtextextended(
        'devart knowledge ' || v_project_id || coalesce(p_source, encode(p_digest, 'hex')), 0));
    select k.* into v_found from devart.knowledge_base k
    where k.project_id = v_project_id and k.chunk_of is null
      and (k.source = p_source
           or p_source is null and k.source is null and k.content_sha256 = p_digest
              and k.title = p_title)
    order by k.id limit 1
    for no key update;
    return v_found;
end
$$;

-- Adds a document and returns its row. It replaces a document with the same source, or without a
-- source one with the same title and content, and keeps that id. Keyword search finds it
-- immediately, and vector search once it is embedded in the background (status PENDING, then
-- READY).
--
-- - content: text or Markdown, at most 1 MiB.
-- - metadata: an object that searches can filter on.
-- - source: its identifier, such as a path or URL.
-- - trust: external for untrusted input, which agents see only while running an external task.
-- - overwrite: false refuses to replace a document that has other content.
-- - replaces: the id of the document to replace, which keeps its source.
--
-- Errors: 42501 not a supervisor or a supervisor's service account, 22023 an argument is invalid,
-- 23505 it would overwrite, P0002 no document has the id in replaces.
create or replace function devart.add_knowledge(
    title text, content text, metadata jsonb default '{}', source text default null,
    trust devart.task_trust default 'internal', overwrite boolean default true,
    replaces uuid default null
)
returns devart.knowledge_base language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
    v_digest bytea := devart_private.text_digest(add_knowledge.content);
    v_before devart.knowledge_base;
    v_document devart.knowledge_base;
    v_is_long boolean;
    v_input bytea;
    v_old uuid[];
    v_old_texts bytea[];
begin
    perform devart_private.require_supervisor('knowledge');
    perform devart_private.require_active_project(v_project_id);
    perform devart_private.check_document(
        add_knowledge.title, add_knowledge.content, add_knowledge.metadata, add_knowledge.source,
        add_knowledge.trust);
    if add_knowledge.replaces is null then
        v_before := devart_private.document_like(
            add_knowledge.source, add_knowledge.title, v_digest);
    else
        select k.* into v_before from devart.knowledge_base k
        where k.id = add_knowledge.replaces and k.project_id = v_project_id and k.chunk_of is null
        for no key update;
        if not found then
            perform devart_private.refuse_argument(
                'replaces', format('No document has the id %s.', add_knowledge.replaces), 'P0002');
        end if;
    end if;
    if not add_knowledge.overwrite and v_before.content_sha256 <> v_digest then
        perform devart_private.refuse_argument('source', format(
            'The document "%s" has this source, and other content.', v_before.title), '23505');
    end if;
    if v_before.status <> 'FAILED'
       and (v_before.title, v_before.content_sha256, v_before.metadata::jsonb, v_before.trust)
           = (add_knowledge.title, v_digest, add_knowledge.metadata, add_knowledge.trust) then
        return v_before;
    end if;
    -- A document with an embedded file cannot be its own passage, which leaves the file out.
    v_is_long := add_knowledge.content ~ ';base64,[A-Za-z0-9+/=%]{64}' or (
        select count(*) > 1 from devart_private.split_document(add_knowledge.content));
    if not v_is_long then
        v_input := devart_private.passage_digest(
            v_project_id, add_knowledge.title, '', add_knowledge.content);
    end if;
    if v_before.id is null then
        insert into devart.knowledge_base (
            title, content, metadata, source, trust, content_sha256, position, input_sha256,
            created_by)
        values (
            add_knowledge.title, add_knowledge.content, add_knowledge.metadata,
            add_knowledge.source, add_knowledge.trust, v_digest,
            case when not v_is_long then 0 end, v_input, devart.my_id())
        returning * into v_document;
    else
        v_old := array(
            select k.id from devart.knowledge_base k where k.chunk_of = v_before.id);
        v_old_texts := devart_private.texts_of_document(v_before.id);
        update devart.knowledge_base k
        set title = add_knowledge.title, content = add_knowledge.content,
            metadata = add_knowledge.metadata, trust = add_knowledge.trust,
            content_sha256 = v_digest, position = case when not v_is_long then 0 end,
            input_sha256 = v_input, error = null, updated_at = now(),
            -- The same text has the same vector.
            status = case when k.input_sha256 = v_input and k.embedding is not null then 'READY'
                else 'PENDING' end::devart.knowledge_status,
            embedding = case when k.input_sha256 = v_input then k.embedding end,
            embedding_model = case
                when k.input_sha256 = v_input and k.embedding is not null then k.embedding_model end
        where k.id = v_before.id
        returning k.* into v_document;
    end if;
    -- Agents act on documents, so their authors are audited.
    insert into devart.audit_log (actor, action, table_name, row_id, before, after, project_id)
    values (
        devart_private.actor(), case when v_before.id is null then 'insert' else 'update' end,
        'knowledge_base', v_document.id::text, devart_private.audited_document(v_before),
        devart_private.audited_document(v_document),
        v_document.project_id);
    if v_is_long then
        perform devart_private.add_passages(v_document);
    end if;
    -- Do this before deleting the old passages, so that unchanged texts keep their vectors.
    perform devart_private.embed_passages(array(
        select k.id from devart.knowledge_base k
        where (k.id = v_document.id or k.chunk_of = v_document.id) and k.position is not null
          and k.id <> all (coalesce(v_old, '{}'))));
    delete from devart.knowledge_base k where k.id = any (v_old);
    perform devart_private.leave_texts(v_old_texts, v_document.id);
    perform devart_private.refresh_documents(array[v_document.id]);
    select k.* into v_document from devart.knowledge_base k where k.id = v_document.id;
    return v_document;
end
$$;

-- Splits a document into passages, which inherit its title, metadata and trust.
create or replace function devart_private.add_passages(p_document devart.knowledge_base)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.knowledge_base (
        title, content, metadata, trust, content_sha256, chunk_of, position, headings,
        input_sha256, created_by, project_id)
    select p_document.title, s.content, p_document.metadata, p_document.trust,
        devart_private.text_digest(s.content), p_document.id, s.position - 1, s.headings,
        devart_private.passage_digest(
            p_document.project_id, p_document.title, s.headings, s.content),
        p_document.created_by, p_document.project_id
    from devart_private.split_document(p_document.content)
        with ordinality as s (headings, content, position)
$$;

-- Derives the status of split documents from their passages. A locked document is left to the
-- lock's holder or to maintain().
create or replace function devart_private.refresh_documents(p_ids uuid[])
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart.knowledge_base d set status = n.status, error = n.error
    from (
        select l.id from devart.knowledge_base l where l.id = any (p_ids)
        order by l.id for no key update skip locked
    ) free join (
        select k.chunk_of,
            case
                when bool_or(k.status = 'PENDING') then 'PENDING'
                when bool_or(k.status = 'FAILED') then 'FAILED'
                else 'READY'
            end::devart.knowledge_status as status,
            max(k.error) as error
        from devart.knowledge_base k where k.chunk_of = any (p_ids)
        group by k.chunk_of
    ) n on n.chunk_of = free.id
    where d.id = free.id and (d.status, d.error) is distinct from (n.status, n.error)
$$;

-- Returns the digests of a document's embedded texts.
create or replace function devart_private.texts_of_document(p_id uuid)
returns bytea[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array(
        select k.input_sha256 from devart.knowledge_base k
        where (k.id = p_id or k.chunk_of = p_id) and k.input_sha256 is not null)
$$;

-- Deletes a document, its passages, and the vectors of its current and past texts, since vectors
-- reveal content. A text that another document also has keeps its vector. Returns false if there is
-- no such document, or the id is a passage's.
-- Errors: 42501 not a supervisor or a supervisor's service account.
create or replace function devart.delete_knowledge(document_id uuid)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_document devart.knowledge_base;
    v_texts bytea[];
begin
    perform devart_private.require_supervisor('knowledge');
    select k.* into v_document from devart.knowledge_base k
    where k.id = delete_knowledge.document_id and k.chunk_of is null
      and devart_private.in_project(k.project_id)
    for update;
    if not found then
        return false;
    end if;
    v_texts := devart_private.texts_of_document(v_document.id) || array(
        select r.input_sha256 from devart_private.replaced_texts r
        where r.document_id = v_document.id);
    delete from devart.knowledge_base k where k.id = v_document.id;
    perform devart_private.forget_texts(v_texts);
    insert into devart.audit_log (actor, action, table_name, row_id, before, project_id)
    values (
        devart_private.actor(), 'delete', 'knowledge_base', v_document.id::text,
        devart_private.audited_document(v_document),
        v_document.project_id);
    return true;
end
$$;
