-- Conversations. The turns of a conversation share a concurrency key, which makes only the first
-- unfinished turn claimable.

create or replace function devart_private.conversation_key(p_conversation text)
returns text language sql stable strict
set search_path = pg_catalog, pg_temp as $$
    select 'conversation:'
        || left(encode(sha256(convert_to('devart ' || p_conversation, 'UTF8')), 'hex'), 32)
$$;

-- Concurrent turns compete for the next number. Errors: 22023 another customer's conversation.
create or replace function devart_private.add_turn(p_task devart.tasks)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_key_id uuid := devart_private.concurrency_key_id(p_task.project_id, p_task.concurrency_key);
    v_last record;
begin
    loop
        -- If a replacement was deleted, the turns it replaced must stay hidden from the new turn.
        select greatest(c.turn, c.replaced_by - 1) as turn,
            (select t.customer from devart.tasks t where t.id = c.task_id)
        into v_last
        from devart_private.conversation_turns c
        where c.key_id = v_key_id and not c.is_copy order by c.turn desc limit 1;
        if found and v_last.customer is distinct from p_task.customer then
            perform devart_private.refuse_argument('conversation',
                'belongs to another customer: all its turns must name the same customer');
        end if;
        insert into devart_private.conversation_turns (task_id, key_id, turn, has_ended)
        values (p_task.id, v_key_id, coalesce(v_last.turn, 0) + 1,
            p_task.status = any (devart_private.finished_statuses()))
        on conflict (key_id, turn) where not is_copy do nothing;
        exit when found;
    end loop;
end
$$;

-- Errors: 55000 the turn has been replaced, or an unfinished later turn has read it.
create or replace function devart_private.require_retryable_turn(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_own constant devart_private.conversation_turns := (
        select c from devart_private.conversation_turns c
        where c.task_id = p_task_id and not c.is_copy);
begin
    if v_own.replaced_by is not null then
        perform devart_private.refuse_argument(
            'task_id', 'A later turn has replaced this one, so it cannot be retried.', '55000');
    elsif exists (
        select from devart_private.conversation_turns c
        where c.key_id = v_own.key_id and not c.is_copy and not c.has_ended
          and c.turn > v_own.turn and c.has_read_transcripts
    ) then
        perform devart_private.refuse_argument('task_id',
            'A later turn has read this one and has not finished. Try again after it.', '55000');
    end if;
end
$$;

-- Keeps has_ended current, and shortens the lease of a turn that has lease_seconds.
create or replace function devart_private.track_turn()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_has_ended constant boolean := new.status = any (devart_private.finished_statuses());
begin
    if new.status <> old.status then
        update devart_private.conversation_turns c set has_ended = v_has_ended
        where c.task_id = new.id and c.has_ended <> v_has_ended;
        if found and not v_has_ended then
            perform devart_private.require_retryable_turn(new.id);
        end if;
    end if;
    if new.lease_expires_at is not null then
        new.lease_expires_at := least(new.lease_expires_at, (
            select clock_timestamp() + make_interval(secs => c.lease_seconds)
            from devart_private.conversation_turns c where c.task_id = new.id));
    end if;
    return new;
end
$$;

-- The first unfinished turn. Null if there is none, or if the key is not a conversation's.
create or replace function devart_private.current_turn(p_key_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select c.task_id from devart_private.conversation_turns c
        where c.key_id = p_key_id and not c.is_copy and not c.has_ended
          and (select t.status from devart.tasks t where t.id = c.task_id)
              <> all (devart_private.finished_statuses())
        order by c.turn limit 1);
end
$$;

-- The variant of offer_slots for a conversation. After a retry of an earlier turn, a later one may
-- be running or claimable.
create or replace function devart_private.offer_turn(p_key_id uuid, p_task_id uuid)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_other devart_private.key_queue;
begin
    for v_other in
        select q.* from devart_private.key_queue q
        where not q.is_parked and q.key_id = p_key_id and not q.is_passed
    loop
        if v_other.task_id = p_task_id or v_other.lane_id = 0
           or not devart_private.set_parked(v_other.task_id, true) then
            return 0;
        end if;
    end loop;
    perform from devart_private.key_queue q
    where q.task_id = p_task_id and q.is_parked and q.stop_id is null;
    return (found and devart_private.set_parked(p_task_id, false))::int;
end
$$;

-- Returns the explanation of devart.why for a queued turn that is not the current one.
create or replace function devart_private.why_later_turn(p_task devart.tasks)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'why', 'Waiting for an earlier turn of its conversation to finish.',
        'until', null, 'starved_since', null,
        'movers', case when devart_private.may_see_task(t.id) then jsonb_build_array(
            jsonb_build_object('kind', 'task', 'id', t.id, 'name', t.title, 'status', t.status))
            else '[]' end)
    from devart.tasks t
    where p_task.status = 'TODO' and t.id <> p_task.id and t.id = (
        select devart_private.current_turn(
            devart_private.concurrency_key_id(p_task.project_id, p_task.concurrency_key)))
$$;

-- Whether the calling agent is running a later turn of this task's conversation.
create or replace function devart_private.is_in_my_history(p_task_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart_private.conversation_turns e, devart_private.conversation_turns m
        where e.task_id = p_task_id and not e.is_copy and m.key_id = e.key_id and m.turn > e.turn
          and m.task_id = any (array(select devart.my_tasks_in_progress())));
end
$$;

-- Returns the earlier turns that make up this task's conversation history, newest first.
create or replace function devart_private.earlier_turns(p_task_id uuid, p_before bigint, p_rows int)
returns table (
    turn bigint, task_id uuid, title text, description text, payload jsonb, result jsonb,
    files jsonb
)
language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_own devart_private.conversation_turns := (
        select c from devart_private.conversation_turns c where c.task_id = p_task_id);
begin
    return query
    select c.turn, t.id, t.title::text, t.description::text, devart.readable_json(t.payload),
        devart.readable_json(t.result), devart_private.files_of(t.id, null)
    from devart_private.conversation_turns c
    cross join lateral (select k.* from devart.tasks k where k.id = c.task_id offset 0) t
    where c.key_id = v_own.key_id and not c.is_copy and c.turn < least(v_own.turn, p_before)
      and t.status = 'DONE' and t.finished_at <= v_own.history_at
      and (c.replaced_by is null or c.replaced_by > v_own.turn)
    order by c.turn desc limit p_rows;
end
$$;

-- Errors: those of lock_lease, 22023 max_rows.
create or replace function devart.conversation_history(
    task_id uuid, lease_token uuid, before bigint default null, max_rows int default 50
)
returns table (
    turn bigint, id uuid, title text, description text, payload jsonb, result jsonb, files jsonb
)
language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_variable
declare
    v_turn record;
begin
    perform devart_private.lock_lease(task_id, lease_token);
    perform devart_private.check_max_rows(max_rows);
    update devart_private.conversation_turns c set history_at = clock_timestamp()
    where c.task_id = task_id and c.history_at is null;
    for v_turn in select e.* from devart_private.earlier_turns(task_id, before, max_rows) e loop
        perform devart_private.mark_external(array[task_id], t.repository)
        from devart.tasks t where t.id = v_turn.task_id and t.trust = 'external';
        return query select v_turn.turn, v_turn.task_id, v_turn.title, v_turn.description,
            v_turn.payload, v_turn.result, v_turn.files;
    end loop;
end
$$;
