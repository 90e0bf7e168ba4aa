-- Keeps the slot of an attempt that somebody other than its agent ends, until the agent has stopped
-- or the lease would have expired (docs/design/concurrency-keys.md).

-- Keeps a locked task's slot for the attempt with this sealed token. The extension calls it for a
-- cancellation and for a direct update.
create or replace function devart_private.keep_slot(
    p_task_id uuid, p_sealed_token uuid, p_until timestamptz
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    insert into devart_private.key_queue (
        task_id, key_id, ready_at, priority, concurrency_limit, lane_id, is_parked,
        stopping_task_id, kept_until)
    select p_sealed_token, devart_private.concurrency_key_id(t.project_id, t.concurrency_key),
        t.ready_at, t.priority, coalesce(t.concurrency_limit, 1), 0, false, t.id, p_until
    from devart.tasks t
    where t.id = p_task_id and t.concurrency_key is not null and p_until > now()
    on conflict do nothing;
end
$$;

-- Call this before taking locked tasks from their agents other than by cancelling them.
create or replace function devart_private.keep_slots(p_task_ids uuid[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.keep_slot(t.id, t.lease_token, t.lease_expires_at)
    from devart.tasks t
    where t.id = any (p_task_ids) and t.status = 'IN_PROGRESS' and t.concurrency_key is not null;
end
$$;

-- Frees the kept slots of these sealed tokens, unless another transaction does. Returns how many.
create or replace function devart_private.free_kept_slots(p_sealed_tokens uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key_ids uuid[];
begin
    with freed as (
        delete from devart_private.key_queue q
        where q.task_id = any (array(
            select k.task_id from devart_private.key_queue k
            where k.task_id = any (p_sealed_tokens) for update skip locked))
        returning q.key_id
    )
    select coalesce(array_agg(f.key_id), '{}') into v_key_ids from freed f;
    perform devart_private.offer_slots(k.id) from (select distinct unnest(v_key_ids)) k (id);
    return cardinality(v_key_ids);
end
$$;

-- Frees up to p_limit kept slots whose leases have expired. Returns how many.
create or replace function devart_private.free_expired_slots(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_tokens constant uuid[] := array(
        select q.task_id from devart_private.key_queue q
        where q.kept_until < now() order by q.kept_until limit p_limit);
begin
    return case when v_tokens = '{}' then 0 else devart_private.free_kept_slots(v_tokens) end;
end
$$;

-- Reports that the agent has stopped working under a lease that it has lost. Returns whether that
-- freed a slot. A current lease is not affected.
-- Errors: those of lock_lease, if no slot is kept for the lease.
create or replace function devart.free_slot(task_id uuid, lease_token uuid)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    if devart_private.free_kept_slots(array(
        select q.task_id from devart_private.key_queue q
        where q.task_id = devart_private.seal_lease_token(free_slot.lease_token)
          and q.stopping_task_id = free_slot.task_id)) > 0
    then
        return true;
    end if;
    perform devart_private.lock_lease(free_slot.task_id, free_slot.lease_token);
    return false;
end
$$;
