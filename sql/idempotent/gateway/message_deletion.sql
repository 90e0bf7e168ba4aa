-- Deletes the stored requests and responses of deleted tasks and of old calls.

-- Every part that these calls use, including groups.
create or replace function devart_private.messages_of_calls(p_call_ids uuid[])
returns table (day date, owner_id uuid, digest uuid) language plpgsql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
begin
    return query
    with recursive used (day, owner_id, digest) as (
        select r.day, r.owner_id, unnest(r.members || r.messages)
        from devart_private.stored_requests r where r.call_id = any (p_call_ids)
        union
        select u.day, u.owner_id, unnest((
            select m.parts from devart_private.model_messages m
            where m.day = u.day and m.owner_id = u.owner_id and m.digest = u.digest))
        from used u where u.digest is not null
    )
    select u.day, u.owner_id, u.digest from used u where u.digest is not null;
end
$$;

-- Deletes the stored requests and responses of deleted tasks. Their calls and charges stay.
create or replace function devart_private.forget_bodies_of_tasks()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    with gone as (
        delete from devart_private.model_bodies b
        using devart.model_calls c
        where c.task_id = any (array(select o.id from old_tasks o)) and b.call_id = c.id
        returning b.day, c.task_id, b.conversation_id
    ),
    shared as (
        insert into devart_private.message_sweeps
        select g.conversation_id, g.day, g.task_id from gone g where g.conversation_id is not null
        on conflict do nothing
    )
    delete from devart_private.model_messages m
    where (m.day, m.owner_id) in (select g.day, g.task_id from gone g);
    return null;
end
$$;

create or replace trigger tasks_forget_model_bodies after delete on devart.tasks
    referencing old table as old_tasks
    for each statement execute function devart_private.forget_bodies_of_tasks();

-- Deletes the messages that only deleted tasks of a conversation used. A transaction that stores
-- messages either locks the conversation's rows of message_sweeps, or began before they existed, in
-- which case this function waits for it. Returns the number of message_sweeps rows that it tried.
create or replace function devart_private.sweep_messages(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set lock_timeout = '100ms' as $$
declare
    v_rows tid[] := array(
        select s.ctid from devart_private.message_sweeps s
        order by s.conversation_id, s.day limit p_limit);
    v_id uuid;
    v_day date;
begin
    if v_rows = '{}' then
        return 0;
    end if;
    perform devart_private.await_message_writers();
    for v_id, v_day in
        with done as (
            delete from devart_private.message_sweeps s where s.ctid = any (array(
                select o.ctid from devart_private.message_sweeps o where o.ctid = any (v_rows)
                for update skip locked))
            returning s.conversation_id, s.day
        )
        select distinct * from done
    loop
        delete from devart_private.model_messages m
        where m.day = v_day and m.owner_id = v_id and m.digest not in (
            select u.digest from devart_private.messages_of_calls(array(
                select b.call_id from devart_private.model_bodies b
                where b.conversation_id = v_id and b.day = v_day)) u);
    end loop;
    return cardinality(v_rows);
exception when lock_not_available then
    return 0;
end
$$;

-- Deletes up to p_limit rows each of bodies older than retention_days_model_bodies, of their
-- messages, of calls older than retention_days_tasks, and of expired pins. Returns how many.
create or replace function devart_private.forget_old_model_calls(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_calls_from timestamptz;
    v_day date;
    v_bodies int;
    v_messages int := 0;
    v_calls int;
begin
    if not devart_private.clock_is_steady() then
        return 0;
    end if;
    v_calls_from := devart_private.retention_begin('retention_days_tasks');
    v_day := (greatest(v_calls_from, devart_private.retention_begin('retention_days_model_bodies'),
        'epoch') at time zone 'UTC')::date;
    delete from devart_private.model_bodies b where b.call_id = any (array(
        select o.call_id from devart_private.model_bodies o
        where o.call_id < devart_private.first_id_at(v_day::timestamp at time zone 'UTC')
        order by o.call_id limit p_limit));
    get diagnostics v_bodies = row_count;
    -- Messages are deleted only after all old bodies, which refer to them.
    if v_bodies < p_limit then
        delete from devart_private.model_messages m where m.ctid = any (array(
            select o.ctid from devart_private.model_messages o
            where o.day < v_day order by o.day limit p_limit));
        get diagnostics v_messages = row_count;
    end if;
    delete from devart.model_calls c where c.id = any (array(
        select o.id from devart.model_calls o
        where o.id < devart_private.first_id_at(greatest(v_calls_from, 'epoch'))
        order by o.id limit p_limit));
    get diagnostics v_calls = row_count;
    return v_bodies + v_messages + v_calls + devart_private.forget_deployment_pins(p_limit)
        + devart_private.forget_provider_objects(p_limit);
end
$$;
