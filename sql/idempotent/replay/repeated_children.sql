-- A child task without a key that may repeat one of an earlier attempt needs a user's approval.

-- The children without a key that earlier attempts created after a response which this attempt has
-- neither replayed nor gone past, although it has asked the model again.
create or replace function devart_private.unexplained_children(p_parent devart.tasks)
returns setof devart.tasks language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_received uuid[];
begin
    if p_parent.attempt < 2 or not exists (
        select from devart.model_calls m
        where m.task_id = p_parent.id and m.attempt = p_parent.attempt and not m.replayed
          and m.route <> 'embeddings'
    ) then
        return;
    end if;
    v_received := devart_private.resumed_responses(p_parent.id, p_parent.attempt) || array(
        select m.replay_of from devart.model_calls m
        where m.task_id = p_parent.id and m.attempt = p_parent.attempt and m.replayed);
    return query
    select c.* from devart.tasks c, lateral (
        select coalesce(m.replay_of, m.id) as id, m.attempt, m.created_at from devart.model_calls m
        where m.task_id = p_parent.id and m.created_at < c.created_at and m.route <> 'embeddings'
          and m.outcome in ('running', 'succeeded')
        order by m.created_at desc limit 1) r
    where c.parent_task_id = p_parent.id and c.created_at < p_parent.claimed_at
      and strpos(c.idempotency_key, 'devart:child:') > 0 and c.status <> 'CANCELLED'
      and r.id <> all (v_received) and not exists (
          select from devart.task_steps s
          where s.task_id = p_parent.id and s.status = 'DONE' and s.attempt = r.attempt
            and r.created_at between s.started_at and s.finished_at);
end
$$;

-- The earlier child that a new one may repeat: one with its title, or else the one in its place.
create or replace function devart_private.repeated_child(p_parent_task_id uuid, p_title text)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_parent constant devart.tasks := (select t from devart.tasks t where t.id = p_parent_task_id);
begin
    return (
        select e.id from (
            select c.id, c.title, row_number() over (order by c.id) as place
            from devart_private.unexplained_children(v_parent) c) e
        where e.title = p_title or e.place > (
            select count(*) from devart.tasks n
            where n.parent_task_id = p_parent_task_id and n.created_at < now()
              and n.created_at >= v_parent.claimed_at
              and strpos(n.idempotency_key, 'devart:child:') > 0)
        order by e.title <> p_title, e.place limit 1);
end
$$;

-- Whether a new child with this title may repeat one from an earlier attempt. Always false unless
-- the caller is running the parent.
create or replace function devart.may_repeat_child(p_parent_task_id uuid, p_title text)
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return devart.is_my_task_in_progress(p_parent_task_id)
        and devart_private.repeated_child(p_parent_task_id, p_title) is not null;
end
$$;

-- The summary of a new child's approval, or null.
create or replace function devart_private.repeated_child_in_words(p_task_id uuid)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select 'This may repeat the task '
            || devart_private.repeated_child(t.parent_task_id, t.title)
            || ', which an earlier attempt created. Approve to run this one too.'
        from devart.tasks t
        where t.id = p_task_id and t.created_at = now()
          and strpos(t.idempotency_key, 'devart:child:') > 0);
end
$$;
