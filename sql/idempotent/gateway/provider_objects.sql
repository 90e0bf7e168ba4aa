-- Responses, conversations, containers and files that a provider stores. All callers share the
-- provider's key, so only devart can keep them apart. p_digests is a JSON array.

create or replace function devart_private.own_provider_objects(
    p_call devart.model_calls, p_digests jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.provider_objects (digest, call_id, owner_id)
    select d.digest::uuid, p_call.id, coalesce(
        devart_private.member_scope_id(p_call.project_id, p_call.user_id), p_call.project_id)
    from jsonb_array_elements_text(p_digests) as d (digest) order by 1
    on conflict do nothing;
end
$$;

-- Files and stores are created outside the gateway, so the first project to use one owns it. That
-- holds for a personal key too, or else a member's trial would lock the team out of its own store.
create or replace function devart_private.own_uploads(p_call devart.model_calls, p_digests jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    -- Of two concurrent transactions, provider_objects_first_use_idx lets only one insert.
    insert into devart_private.provider_objects (digest, call_id, owner_id, is_first_use)
    select d.digest::uuid, p_call.id, p_call.project_id, true
    from jsonb_array_elements_text(p_digests) as d (digest)
    where not exists (
        select from devart_private.provider_objects k where k.digest = d.digest::uuid)
    order by 1
    on conflict do nothing;
    -- One that is in use is never forgotten.
    update devart_private.provider_objects o set created_at = now()
    where o.owner_id = p_call.project_id and o.digest = any (array(
        select k.digest from devart_private.provider_objects k
        where k.digest = any (array(select jsonb_array_elements_text(p_digests)::uuid))
          and k.owner_id = p_call.project_id and k.created_at <= now() - interval '30 days'
        for update skip locked));
end
$$;

-- Whether an admin has shared the object with all projects.
create or replace function devart_private.is_shared_object(p_digest uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from jsonb_array_elements_text(devart_private.setting('shared_provider_objects')) s
        where left(encode(sha256(convert_to(s, 'UTF8')), 'hex'), 32)::uuid = p_digest)
$$;

-- Whether one of the objects belongs to another project or user. An unknown object does not.
create or replace function devart_private.has_foreign_object(
    p_call devart.model_calls, p_digests jsonb
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart_private.provider_objects o
        where o.digest = any (array(select jsonb_array_elements_text(p_digests)::uuid))
        group by o.digest
        having bool_or(o.owner_id in (
            p_call.project_id, devart_private.member_scope_id(p_call.project_id, p_call.user_id))
        ) is not true and not devart_private.is_shared_object(o.digest));
end
$$;

-- Checks object ownership for an unmetered request. The first three arguments are those of
-- gateway_caller. Returns whether the caller may use the objects, or null if its key is not valid.
-- If it may, it becomes the owner of p_created.
create or replace function devart_private.use_provider_objects(
    p_task_id uuid, p_key_id text, p_secret bytea, p_digests jsonb, p_created uuid
)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_caller record := devart_private.gateway_caller(p_task_id, p_key_id, p_secret);
    v_call devart.model_calls;
begin
    if v_caller.project_id is null then
        return null;
    end if;
    v_call.id := devart.uuid_v7();
    v_call.project_id := v_caller.project_id;
    v_call.user_id := v_caller.user_id;
    if devart_private.has_foreign_object(v_call, p_digests) then
        return false;
    elsif p_created is not null then
        perform devart_private.own_provider_objects(v_call, jsonb_build_array(p_created));
    end if;
    return true;
end
$$;

-- Forgets up to p_limit objects, long after providers have deleted their responses.
create or replace function devart_private.forget_provider_objects(p_limit int)
returns int language sql
set search_path = pg_catalog, pg_temp as $$
    with gone as (
        delete from devart_private.provider_objects p where p.ctid = any (array(
            select o.ctid from devart_private.provider_objects o
            where o.created_at < now() - interval '400 days'
            order by o.created_at limit p_limit for update skip locked))
        returning 1
    )
    select count(*)::int from gone
$$;
