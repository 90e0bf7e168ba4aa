-- Replaces the customer or tag that was erased with an alias, and likewise the tag values that only
-- erased calls have. The amounts stay together under the alias.

create or replace function devart_private.note_erased_tags(
    p_erasure devart_private.erasures, p_tags jsonb[]
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.erased_tags (erasure_id, key, value)
    select p_erasure.id, t.key, t.value from unnest(p_tags) n (tags), jsonb_each_text(n.tags) t
    where not p_erasure.keep_tags and t.key <> 'devart:customer'
    on conflict do nothing
$$;

-- Exempts these tags from aliasing because retained calls use them too. The erasure's own subject
-- is never exempt.
create or replace function devart_private.keep_shared_tags(
    p_erasure devart_private.erasures, p_tags jsonb[]
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    delete from devart_private.erased_tags e
    using unnest(p_tags) n (tags), jsonb_each_text(n.tags) t
    where (e.erasure_id, e.key, e.value) = (p_erasure.id, t.key, t.value)
      and p_erasure.tag ->> t.key is distinct from t.value
$$;

create or replace function devart_private.aliased_tags(p_erasure_id uuid, p_tags jsonb)
returns jsonb language plpgsql stable strict cost 1000
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select jsonb_object_agg(t.key, coalesce((
            select e.alias from devart_private.erased_tags e
            where (e.erasure_id, e.key, e.value) = (p_erasure_id, t.key, t.value)), t.value))
        from jsonb_each_text(p_tags) t);
end
$$;

-- Whether a call, or its hold or charge, is erased. Charges outlive the records of their calls.
create or replace function devart_private.is_erased_call(
    p_erasure devart_private.erasures, p_call_id uuid, p_task_id uuid, p_user_id uuid, p_tags jsonb
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(
        p_call_id < p_erasure.id and (p_tags @> p_erasure.tag or p_user_id = p_erasure.subject_id)
        or devart_private.is_erased(p_erasure.id, coalesce(p_task_id, p_call_id)), false);
end
$$;

create or replace function devart_private.usage_without_text(p_usage jsonb)
returns jsonb language sql immutable strict
set search_path = pg_catalog, pg_temp as $$
    select jsonb_object_agg(u.key, u.value)
    from jsonb_each(case when jsonb_typeof(p_usage) = 'object' then p_usage end) u
    where jsonb_typeof(u.value) = 'number'
$$;
