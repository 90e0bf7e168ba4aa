-- Embeddings: how they are requested, and how the bridge (services/openai) claims texts and stores
-- their vectors.
--
-- A row of devart_private.embeddings is a text that has or needs a vector of one model. Messages of
-- the topic openai.embedding only wake the bridge. Claiming a batch advances due_at, so the batch
-- becomes due again if its bridge dies. A vector is accepted from any bridge, even after the lease.
--
-- A paid batch is one provider call, identified by its hold. While its outcome is unknown, the same
-- texts are retried together under the same idempotency key, so that a provider that supports such
-- keys does the work once (docs/design/bridges.md).
--
-- Lock order: documents and passages, embeddings by digest, then money. A transaction that has
-- locked embeddings first skips locked passages and leaves them to maintain().

-- The projects for which nothing is sent to a paid model at present.
create or replace function devart_private.embedding_paused_in()
returns setof uuid language sql stable rows 5
set search_path = pg_catalog, pg_temp as $$
    select p.project_id from devart_private.embedding_pauses p where p.until > now()
$$;

-- Wakes the bridge.
create or replace function devart_private.call_embedder(p_queries boolean)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.enqueue(
        'openai.embedding', null, jsonb_build_object('queries', p_queries))
$$;

-- Copies the current model's vectors, or its permanent errors, to these passages. p_replace also
-- replaces vectors of another model. Returns the number of passages updated.
create or replace function devart_private.give_vectors(p_ids uuid[], p_replace boolean)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_documents uuid[];
    v_count int;
begin
    with given as (
        update devart.knowledge_base k
        set embedding = e.embedding, embedding_model = e.model, error = e.error,
            status = case when e.embedding is null then 'FAILED' else 'READY' end
                ::devart.knowledge_status,
            embedding_service_id = case when e.model <> all (s.free_models) then s.service_id end
        from devart_private.embedder s
        join devart_private.embeddings e on e.model = s.model
        where k.id = any (p_ids) and e.input_sha256 = k.input_sha256
          and (e.embedding is not null or e.due_at = 'infinity')
          -- Includes a passage whose text was rejected earlier but has since been embedded.
          and (k.embedding_model is distinct from e.model
               or k.embedding is null and e.embedding is not null)
          and (k.embedding is null or p_replace)
        returning k.chunk_of
    )
    select array_agg(distinct g.chunk_of) filter (where g.chunk_of is not null), count(*)
    into v_documents, v_count from given g;
    perform devart_private.refresh_documents(v_documents);
    return v_count;
end
$$;

-- Requests vectors for these passages and copies those that exist. A text is not requested twice,
-- nor if another passage with that text has a vector of this model.
create or replace function devart_private.embed_passages(
    p_ids uuid[], p_replace boolean default false
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_model text;
begin
    -- A shared lock: a model change waits for requests made under the old model.
    select s.model into v_model from devart_private.embedder s for key share;
    if not found then
        return 0;
    end if;
    -- A conflict locks the row, so a vector stored concurrently is either seen below or copied by
    -- the transaction that stores it.
    insert into devart_private.embeddings as e (input_sha256, model, input, project_id)
    select distinct on (k.input_sha256) k.input_sha256, v_model,
        devart_private.passage_text(k.title, k.headings, k.content), k.project_id
    from devart.knowledge_base k
    where k.id = any (p_ids) and k.position is not null
      and k.embedding_model is distinct from v_model
    order by k.input_sha256
    on conflict (input_sha256, model) do update
    set is_query = false, failures = 0, error = null,
        due_at = case when e.due_at = 'infinity' then now() else e.due_at end;
    update devart_private.embeddings e
    set embedding = o.embedding, input = null, hold_ids = null
    from devart.knowledge_base k, devart.knowledge_base o
    where k.id = any (p_ids) and e.input_sha256 = k.input_sha256 and e.model = v_model
      and e.embedding is null and o.input_sha256 = k.input_sha256 and o.embedding_model = v_model
      and o.embedding is not null;
    perform devart_private.call_embedder(false)
    where exists (
        select from devart.knowledge_base k
        join devart_private.embeddings e on e.input_sha256 = k.input_sha256 and e.model = v_model
        where k.id = any (p_ids) and e.embedding is null);
    return devart_private.give_vectors(p_ids, p_replace);
end
$$;

-- Returns the service that is charged for a paid model. Creates it if necessary with a budget of 10
-- US dollars a month, and sets its token price if it has none.
create or replace function devart_private.embedding_service(
    p_name text, p_usd_per_token numeric
)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id uuid;
begin
    insert into devart.service_registry (name, description, budget_usd, period, shared)
    values (p_name, 'Embeddings of knowledge base documents and search queries.', 10, 'month', true)
    on conflict (name) do nothing;
    v_id := devart_private.shared_service(p_name);
    if not exists (
        select from devart.service_prices p where p.service_id = v_id and p.unit = 'input_token'
    ) then
        perform devart_private.as_devart(
            'select to_jsonb(p) from devart.set_service_price(
                ($1 ->> ''service_id'')::uuid, ''input_token'', ($1 ->> ''usd'')::numeric) p',
            jsonb_build_object('service_id', v_id, 'usd', p_usd_per_token));
    end if;
    return v_id;
end
$$;

-- Registers the bridge's embedding model, and returns the model that is used.
--
-- - models: all models that the bridge supports, or null for any.
-- - free_models: the models that cost nothing.
-- - service, usd_per_token: the service charged for the others, and its price.
-- - replaces: the models whose vectors this one may replace, or null for any, when the operator has
--   named the model. A missing setting must not re-embed the knowledge base. A bridge that has a
--   provider therefore keeps the provider's model of the stored vectors.
--
-- A model change recreates all vectors in the background, and searches use the old ones until then
-- (renew_vectors). Rejected texts are retried once, since a wrong setting may have been the cause.
-- Errors: 42501 another login, 55000 it would replace the vectors of another model.
create or replace function devart_private.use_embedder(
    model text, models text[], free_models text[], service text, usd_per_token numeric,
    replaces text[] default null
)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_before devart_private.embedder;
    v_service_id uuid;
    v_stored text;
begin
    perform devart_private.require_bridge_of('openai.embedding');
    perform devart_private.take_lock(hashtext('devart embedder'));
    if use_embedder.model <> all (use_embedder.free_models) then
        v_service_id := devart_private.embedding_service(
            use_embedder.service, use_embedder.usd_per_token);
    end if;
    select s.* into v_before from devart_private.embedder s for update;
    if use_embedder.models is null and use_embedder.replaces is not null
        and v_before.model <> all (use_embedder.replaces || use_embedder.free_models)
        and exists (select from devart.knowledge_base k where k.embedding_model = v_before.model)
    then
        use_embedder.model := v_before.model;
    elsif v_before.model <> use_embedder.model and use_embedder.replaces is not null then
        select k.embedding_model into v_stored from devart.knowledge_base k
        where k.embedding is not null
          and k.embedding_model <> all (use_embedder.replaces || use_embedder.model)
        limit 1;
        if found then
            raise exception 'the knowledge base is embedded with %, but the settings select %',
                v_stored, use_embedder.model using errcode = '55000';
        end if;
    end if;
    insert into devart_private.embedder as s (model, models, free_models, service_id)
    values (
        use_embedder.model, use_embedder.models, use_embedder.free_models, v_service_id)
    on conflict (is_only_row) do update
    set model = excluded.model, models = excluded.models, free_models = excluded.free_models,
        -- Keep the service for the previous model, which searches may still use.
        service_id = coalesce(excluded.service_id, s.service_id), paused_until = '-infinity',
        asked_to = case when s.model = excluded.model then s.asked_to else excluded.asked_to end;
    update devart_private.embeddings e set due_at = now()
    where e.embedding is null and not e.is_query and e.due_at = 'infinity'
      and e.model = use_embedder.model;
    return use_embedder.model;
end
$$;

-- Reserves money for a batch in a project, and returns the result of reserve_charge. A refusal that
-- does not apply to other projects has the scope "project".
create or replace function devart_private.reserve_for_embedding(
    p_service_id uuid, p_tokens bigint, p_project_id uuid
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_previous uuid;
    v_answer jsonb;
begin
    if devart_private.is_archived(p_project_id)
       or not devart_private.service_usable(p_service_id, p_project_id) then
        return '{"admitted": false, "scope": "project"}';
    end if;
    v_previous := devart_private.enter_project(p_project_id);
    v_answer := devart_private.as_devart(
        'select devart.reserve_charge(
            ($1 ->> ''service_id'')::uuid, usage => $1 -> ''usage'', ttl => ''15 minutes'')',
        jsonb_build_object(
            'service_id', p_service_id,
            'usage', jsonb_build_object('input_token', p_tokens)));
    perform devart_private.enter_project(v_previous);
    if v_answer ->> 'code' in ('stopped', 'paused')
       and exists (select from devart.stops s where s.project_id = p_project_id) then
        return v_answer || '{"scope": "project"}';
    end if;
    return v_answer;
end
$$;

-- Reserves money for a batch. Returns null for a free model. A refusal pauses paid embedding for 30
-- seconds, in this project or in all.
create or replace function devart_private.hold_for_embedding(
    p_model text, p_tokens bigint, p_project_id uuid
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_embedder devart_private.embedder;
    v_answer jsonb;
begin
    select s.* into v_embedder from devart_private.embedder s;
    if p_model = any (v_embedder.free_models) or v_embedder.service_id is null then
        return null;
    end if;
    v_answer := devart_private.reserve_for_embedding(v_embedder.service_id, p_tokens, p_project_id);
    if (v_answer ->> 'admitted')::boolean then
        return v_answer;
    elsif v_answer ->> 'scope' = 'project' then
        insert into devart_private.embedding_pauses (project_id, until)
        values (p_project_id, now() + interval '30 seconds')
        on conflict (project_id) do update set until = excluded.until;
    else
        update devart_private.embedder s
        -- Keep the pause short: a user may raise the budget or end a deferral.
        set paused_until = now() + interval '30 seconds'
        where s.is_only_row;
    end if;
    return v_answer;
end
$$;

-- Locks and returns the texts of a call whose outcome is unknown. The call can only be repeated
-- unchanged, so none are returned if one is locked. After five attempts the call is abandoned: its
-- texts are retried in smaller batches, and its holds are presumed spent.
create or replace function devart_private.texts_of_call(p_hold_ids uuid[])
returns bytea[] language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_given_up constant boolean := cardinality(p_hold_ids) >= 5;
    v_digests constant bytea[] := array(
        select e.input_sha256 from devart_private.embeddings e
        where e.hold_ids[1] = p_hold_ids[1]
        order by e.input_sha256
        for no key update skip locked);
begin
    if not v_is_given_up and cardinality(v_digests) = (
        select count(*) from devart_private.embeddings e where e.hold_ids[1] = p_hold_ids[1]
    ) then
        return v_digests;
    end if;
    update devart_private.embeddings e
    set hold_ids = case when not v_is_given_up then e.hold_ids end,
        failures = least(e.failures, 999999999) + v_is_given_up::int,
        due_at = now() + interval '5 seconds'
    where e.hold_ids[1] = p_hold_ids[1] and e.input_sha256 = any (v_digests);
    return '{}';
end
$$;

-- Leases up to max_inputs texts of one model: search queries if queries is true, else passages.
-- Returns model and inputs (digest, text). A paid batch also has hold_id and idempotency_key, which
-- stays the same when the call is repeated. Returns refused with the reason if the hold is refused,
-- and null if there is no work. Deletes the claimed texts that no passage uses, or that were
-- waiting for an earlier model.
--
-- Failed texts are retried in ever smaller batches and finally alone, so a text that crashes the
-- provider delays the others only briefly.
-- Errors: 42501 another login.
create or replace function devart_private.claim_embeddings(
    queries boolean, max_inputs int, lease interval
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_embedder devart_private.embedder;
    v_first devart_private.embeddings;
    v_digests bytea[];
    v_inputs jsonb;
    v_all bytea;
    v_tokens bigint;
    v_hold jsonb;
    v_hold_ids uuid[];
begin
    perform devart_private.require_bridge_of('openai.embedding');
    select s.* into v_embedder from devart_private.embedder s;
    while v_inputs is null loop
        select e.* into v_first from devart_private.embeddings e
        where e.embedding is null and e.is_query = claim_embeddings.queries and e.due_at <= now()
          and (v_embedder.models is null or e.model = any (v_embedder.models))
          and (e.model = any (v_embedder.free_models) or v_embedder.paused_until <= now()
               and e.project_id not in (select devart_private.embedding_paused_in()))
        order by e.due_at limit 1
        for no key update skip locked;
        if not found then
            return null;
        end if;
        if v_first.hold_ids is not null then
            v_digests := devart_private.texts_of_call(v_first.hold_ids);
        else
            v_digests := array(
                select e.input_sha256 from devart_private.embeddings e
                where e.embedding is null and e.is_query = claim_embeddings.queries
                  and e.due_at <= now() and e.model = v_first.model
                  and e.failures <= v_first.failures and e.hold_ids is null
                  and e.project_id = v_first.project_id
                order by e.due_at
                limit greatest(claim_embeddings.max_inputs >> 2 * least(v_first.failures, 10), 1)
                for no key update skip locked);
            delete from devart_private.embeddings e
            where e.input_sha256 = any (v_digests) and e.model = v_first.model and not e.is_query
              and (e.model <> v_embedder.model or not exists (
                  select from devart.knowledge_base k where k.input_sha256 = e.input_sha256));
        end if;
        select jsonb_agg(
                   jsonb_build_object('digest', encode(e.input_sha256, 'hex'), 'text', e.input)
                   order by e.input_sha256),
               string_agg(e.input_sha256, '' order by e.input_sha256),
               -- The most that the bridge pays for (`counted` in services/openai/src/provider.rs),
               -- so that the presumed charge covers the call if the bridge dies.
               sum(octet_length(e.input) + 16)
        into v_inputs, v_all, v_tokens
        from devart_private.embeddings e
        where e.input_sha256 = any (v_digests) and e.model = v_first.model;
    end loop;
    v_hold := devart_private.hold_for_embedding(v_first.model, v_tokens, v_first.project_id);
    if not coalesce((v_hold ->> 'admitted')::boolean, true) then
        if v_hold ->> 'scope' = 'project' then
            -- Other projects continue in a new transaction, since this one has locked budgets.
            perform devart_private.call_embedder(claim_embeddings.queries);
            return null;
        end if;
        return jsonb_build_object('refused', coalesce(v_hold ->> 'reason', 'no money'));
    end if;
    if v_hold is not null then
        v_hold_ids := v_first.hold_ids || (v_hold ->> 'hold_id')::uuid;
    end if;
    update devart_private.embeddings e
    set due_at = now() + claim_embeddings.lease, hold_ids = v_hold_ids
    where e.input_sha256 = any (v_digests) and e.model = v_first.model;
    return jsonb_build_object(
        'model', v_first.model, 'inputs', v_inputs, 'hold_id', v_hold -> 'hold_id',
        -- The key includes the texts: if one has been deleted, it is a different call.
        'idempotency_key', encode(sha256(uuid_send(v_hold_ids[1]) || v_all), 'hex'));
end
$$;

-- Settles a call's last hold with p_tokens, or releases it if that is 0. Null means that usage is
-- unknown, and the hold is presumed spent when it expires. p_replayed means that the provider did
-- the work only once, so the holds of earlier attempts are settled at zero.
create or replace function devart_private.pay_for_call(
    p_hold_ids uuid[], p_tokens bigint, p_replayed boolean
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_last constant uuid := p_hold_ids[cardinality(p_hold_ids)];
begin
    if p_tokens is null or exists (
        select from devart.holds h
        -- Already settled by an earlier store, or by a retry that stored its result first.
        where h.id = v_last and h.status = 'SETTLED' and not h.presumed
    ) then
        return;
    end if;
    -- Lock order: all holds before their budgets.
    perform h.id from devart.holds h where h.id = any (p_hold_ids) order by h.id for no key update;
    perform devart_private.as_devart(
        case
            when p_tokens > 0 then 'select devart.settle_charge(
                ($1 ->> ''hold_id'')::uuid, usage => $1 -> ''usage'')'
            -- The hold expired before the bridge could report, as in a database outage.
            when exists (select from devart.holds h where h.id = v_last and h.presumed)
                then 'select devart.settle_charge(($1 ->> ''hold_id'')::uuid, 0)'
            else 'select to_jsonb(devart.release_charge(($1 ->> ''hold_id'')::uuid))'
        end,
        jsonb_build_object(
            'hold_id', v_last, 'usage', jsonb_build_object('input_token', p_tokens)));
    if p_replayed then
        perform devart_private.as_devart(
            'select devart.settle_charge(($1 ->> ''hold_id'')::uuid, 0)',
            jsonb_build_object('hold_id', h.id))
        from devart.holds h
        where h.id = any (trim_array(p_hold_ids, 1)) and (h.status = 'HELD' or h.presumed);
    end if;
end
$$;

-- Stores the outcome of a batch in one transaction.
-- - digests, vectors: the embedded texts, with 1536 numbers for each.
-- - tokens: the usage of the whole batch. Null if unknown: the hold is then presumed spent when it
--   expires.
-- - replayed: the provider returned its stored response to the same call.
--
-- Errors: 42501 another login, 22023 vectors of another length.
create or replace function devart_private.store_embeddings(
    model text, digests bytea[], vectors real[], hold_id uuid, tokens bigint,
    replayed boolean default false
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_are_queries boolean;
    v_hold_ids uuid[];
begin
    perform devart_private.require_bridge_of('openai.embedding');
    if cardinality(store_embeddings.vectors) <> 1536 * cardinality(store_embeddings.digests) then
        perform devart_private.refuse_argument('vectors', 'must have 1536 numbers for each text');
    end if;
    perform e.input_sha256 from devart_private.embeddings e
    where e.input_sha256 = any (store_embeddings.digests) and e.model = store_embeddings.model
    order by e.input_sha256 for no key update;
    select e.hold_ids into v_hold_ids from devart_private.embeddings e
    where e.input_sha256 = any (store_embeddings.digests) and e.model = store_embeddings.model
      and e.hold_ids[cardinality(e.hold_ids)] = store_embeddings.hold_id
    limit 1;
    with stored as (
        update devart_private.embeddings e
        set embedding = store_embeddings.vectors[1536 * d.n - 1535 : 1536 * d.n], input = null,
            error = null, due_at = '-infinity', hold_ids = null
        from unnest(store_embeddings.digests) with ordinality as d (digest, n)
        where e.input_sha256 = d.digest and e.model = store_embeddings.model
          and e.embedding is null
        returning e.is_query
    )
    select bool_or(s.is_query) into v_are_queries from stored s;
    perform devart_private.give_vectors(
        array(
            select k.id from devart.knowledge_base k
            where k.input_sha256 = any (store_embeddings.digests) and k.embedding is null
            order by k.id for no key update skip locked),
        false);
    if store_embeddings.hold_id is not null then
        perform devart_private.pay_for_call(
            coalesce(v_hold_ids, array[store_embeddings.hold_id]),
            -- A replayed call that is already closed has been paid for.
            case when store_embeddings.replayed and v_hold_ids is null then 0
                else store_embeddings.tokens end,
            store_embeddings.replayed);
    end if;
    if v_are_queries then
        -- Wake the searches that are waiting for these vectors.
        perform devart_private.wake('knowledge');
    end if;
end
$$;

-- Releases texts that could not be embedded.
-- - is_final: they failed permanently. Otherwise they are retried with exponential backoff.
-- - pause_seconds: how long to pause paid embedding. Null means that one of the texts caused the
--   failure, so they are retried immediately in smaller batches.
-- - is_busy: the provider is rate limiting, which defers its service for all callers
--   (docs/guides/metering.md, "Rate-limited providers").
-- - is_open: the outcome of the call is unknown, so it is repeated unchanged.
--
-- Errors: 42501 another login.
create or replace function devart_private.return_embeddings(
    model text, digests bytea[], reason text, is_final boolean,
    pause_seconds float8 default null, is_busy boolean default false, is_open boolean default false
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_embedder devart_private.embedder;
    v_pause interval := case when return_embeddings.pause_seconds is not null then make_interval(
        secs => least(greatest(return_embeddings.pause_seconds, 1), 86400)) end;
    -- A deferred service has its own end time, and a user may end the deferral early.
    v_until timestamptz := now() + case when return_embeddings.is_busy
        then least(v_pause, interval '30 seconds') else v_pause end;
begin
    perform devart_private.require_bridge_of('openai.embedding');
    perform e.input_sha256 from devart_private.embeddings e
    where e.input_sha256 = any (return_embeddings.digests) and e.model = return_embeddings.model
    order by e.input_sha256 for no key update;
    update devart_private.embeddings e
    set error = left(return_embeddings.reason, 1000), failures = least(e.failures, 999999999) + 1,
        -- A repeated call also stays open: a busy provider reveals nothing about the outcome of the
        -- first attempt.
        hold_ids = case
            when not return_embeddings.is_final and v_pause is not null
                 and (return_embeddings.is_open or cardinality(e.hold_ids) > 1) then e.hold_ids
        end,
        due_at = case
            when return_embeddings.is_final then 'infinity'
            when v_pause is null then now()
            else greatest(
                v_until,
                now() + least(interval '10 minutes', interval '1 second' * 2.0 ^ least(
                    e.failures, 10)))
        end
    where e.input_sha256 = any (return_embeddings.digests) and e.model = return_embeddings.model
      and e.embedding is null;
    if return_embeddings.is_final then
        perform devart_private.give_vectors(
            array(
                select k.id from devart.knowledge_base k
                where k.input_sha256 = any (return_embeddings.digests) and k.embedding is null
                order by k.id for no key update skip locked),
            false);
    end if;
    if v_until is null then
        return;
    end if;
    update devart_private.embedder s set paused_until = v_until where s.is_only_row
    returning s.* into v_embedder;
    if return_embeddings.is_busy and return_embeddings.model <> all (v_embedder.free_models)
        and v_embedder.service_id is not null then
        perform devart_private.as_devart(
            'select to_jsonb(s.id) from devart.defer_service(
                ($1 ->> ''service_id'')::uuid, ($1 ->> ''until'')::timestamptz,
                $1 ->> ''reason'') s',
            jsonb_build_object(
                'service_id', v_embedder.service_id, 'until', now() + v_pause,
                'reason', return_embeddings.reason));
    end if;
end
$$;

-- Re-embeds after a model change, in batches of p_limit. It first requests vectors for all
-- passages, and copies them to the passages once all exist. Until then searches use the old
-- vectors. It also handles passages that were left without a vector. Returns the number of passages
-- processed.
create or replace function devart_private.renew_vectors(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_embedder devart_private.embedder;
    v_ids uuid[];
begin
    select s.* into v_embedder from devart_private.embedder s;
    if v_embedder.asked_to is not null then
        v_ids := array(
            select k.id from devart.knowledge_base k
            where k.position is not null and k.id > v_embedder.asked_to
            order by k.id limit p_limit);
        perform devart_private.embed_passages(v_ids);
        update devart_private.embedder s
        set asked_to = case when cardinality(v_ids) = p_limit then v_ids[p_limit] end
        where s.model = v_embedder.model;
        return cardinality(v_ids);
    end if;
    if v_embedder.model is null or exists (
        select from devart_private.embeddings e
        where e.embedding is null and not e.is_query and e.due_at < 'infinity'
          and e.model = v_embedder.model
          and e.project_id not in (select devart_private.embedding_paused_in())
    ) then
        return 0;
    end if;
    -- These were skipped when bridges stored vectors of the same document concurrently.
    perform devart_private.refresh_documents(array(
        select k.id from devart.knowledge_base k
        where k.status = 'PENDING' and k.position is null limit p_limit));
    v_ids := array(
        select k.id from devart.knowledge_base k
        where (k.status = 'PENDING' and k.position is not null
               or k.embedding_model < v_embedder.model or k.embedding_model > v_embedder.model)
          and k.project_id not in (select devart_private.embedding_paused_in())
        limit p_limit
        for no key update skip locked);
    -- This copies errors too, so a rejected text loses its old model and is not requested again.
    perform devart_private.give_vectors(v_ids, true);
    perform devart_private.embed_passages(array(
        select k.id from devart.knowledge_base k
        where k.id = any (v_ids) and k.embedding_model is distinct from v_embedder.model), true);
    return cardinality(v_ids);
end
$$;

-- Wakes the bridge for due texts that have no outbox message, because they were released or their
-- bridge died. Returns the number of messages queued.
create or replace function devart_private.recall_embedder()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    perform devart_private.call_embedder(q.are_queries)
    from unnest(array[true, false]) as q (are_queries)
    where exists (
        select from devart_private.embeddings e, devart_private.embedder s
        where e.embedding is null and e.is_query = q.are_queries and e.due_at <= now()
          and (s.models is null or e.model = any (s.models))
          and (e.model = any (s.free_models) or s.paused_until <= now()
               and e.project_id not in (select devart_private.embedding_paused_in()))
    ) and not exists (
        select from devart_private.outbox o
        where o.topic = 'openai.embedding' and o.buried_at is null);
    get diagnostics v_count = row_count;
    return v_count;
end
$$;

-- Records texts that were replaced in a document, which the caller has locked. Their vectors are
-- deleted with the document or after retention_days_vectors, so that restoring a text costs
-- nothing. The retention period restarts here, unless a passage has the text or its row is locked.
create or replace function devart_private.leave_texts(p_digests bytea[], p_document_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.replaced_texts r
    where r.document_id = p_document_id and not exists (
        select from devart_private.embeddings e where e.input_sha256 = r.input_sha256);
    insert into devart_private.replaced_texts (document_id, input_sha256)
    select distinct p_document_id, e.input_sha256 from devart_private.embeddings e
    where e.input_sha256 = any (p_digests)
    on conflict do nothing;
    update devart_private.embeddings e set created_at = now()
    from (
        select l.input_sha256, l.model from devart_private.embeddings l
        where l.input_sha256 = any (p_digests) and not exists (
            select from devart.knowledge_base k where k.input_sha256 = l.input_sha256)
        for no key update skip locked
    ) free
    where e.input_sha256 = free.input_sha256 and e.model = free.model;
end
$$;

-- Deletes these texts and their vectors, unless a passage still has them. The caller has already
-- deleted its own passages.
create or replace function devart_private.forget_texts(p_digests bytea[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    -- Wait for transactions that are adding one of these texts, so that the delete sees their rows.
    perform e.input_sha256 from devart_private.embeddings e
    where e.input_sha256 = any (p_digests)
    order by e.input_sha256, e.model
    for update;
    delete from devart_private.embeddings e
    where e.input_sha256 = any (p_digests) and not exists (
        select from devart.knowledge_base k where k.input_sha256 = e.input_sha256);
end
$$;

-- Deletes queries after a week, or after an hour if they have no vector. Deletes texts that no
-- passage uses after 30 days if they have no vector, else after retention_days_vectors, so that
-- restoring a text costs nothing. A text in use is checked again after the same period. Returns the
-- number deleted.
create or replace function devart_private.forget_embeddings(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_queries tid[];
    v_texts tid[];
    v_count int;
begin
    v_queries := array(
        select e.ctid from devart_private.embeddings e
        where e.is_query and e.created_at < now() - interval '7 days'
        limit p_limit for update skip locked
    ) || array(
        select e.ctid from devart_private.embeddings e
        where e.is_query and e.embedding is null and e.created_at < now() - interval '1 hour'
        limit p_limit for update skip locked);
    v_texts := array(
        select e.ctid from devart_private.embeddings e
        where not e.is_query and e.embedding is null and e.created_at < now() - interval '30 days'
        order by e.created_at limit p_limit for update skip locked
    ) || array(
        select e.ctid from devart_private.embeddings e
        where not e.is_query
          and e.created_at < devart_private.retention_begin('retention_days_vectors')
        order by e.created_at limit p_limit for update skip locked);
    if v_texts <> '{}' and not devart_private.clock_is_steady() then
        v_texts := '{}';
    end if;
    if v_queries || v_texts = '{}' then
        return 0;
    end if;
    delete from devart_private.embeddings e
    where e.ctid = any (v_queries || v_texts) and (e.is_query or not exists (
        select from devart.knowledge_base k, devart_private.embedder s
        where k.input_sha256 = e.input_sha256 and e.model in (k.embedding_model, s.model)));
    get diagnostics v_count = row_count;
    update devart_private.embeddings e set created_at = now() where e.ctid = any (v_texts);
    return v_count;
end
$$;
