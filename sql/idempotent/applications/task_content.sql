-- Hooks for creating, copying and deleting a task that handle its files, turn and stream.

-- The part of create_task that needs the owner's rights. Errors: 22023, 55000, 42501.
create or replace function devart.equip_new_task(
    task_id uuid, budget_usd numeric, files uuid[], replaces uuid default null,
    on_question text default null, lease_seconds int default null, untrusted boolean default false,
    last_turn uuid default null
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not exists (
        select from devart.tasks t
        where t.id = task_id and t.created_at = now()
          and (t.created_by = devart.my_id() or not devart_private.is_api_caller())
    ) then
        raise exception 'only the transaction that creates a task may do this'
            using errcode = '42501';
    end if;
    if untrusted then
        perform devart_private.mark_external(array[task_id], null);
    end if;
    if num_nonnulls(replaces, on_question, lease_seconds, last_turn) > 0 then
        perform devart_private.equip_new_turn(
            task_id, replaces, on_question, lease_seconds, last_turn);
    end if;
    if budget_usd is not null then
        perform devart_private.give_task_budget(task_id, budget_usd);
    end if;
    if cardinality(files) > 0 then
        perform devart_private.attach_files(task_id, files);
    end if;
end
$$;

-- Copies the input files and the conversation history of a task to its fork or replay.
create or replace function devart_private.copy_task_content(p_from uuid, p_to uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_file devart_private.files;
begin
    insert into devart_private.conversation_turns (
        task_id, key_id, turn, is_copy, history_at, has_read_transcripts, history_windows)
    select p_to, c.key_id, c.turn, true, coalesce(c.history_at, clock_timestamp()),
        c.has_read_transcripts, c.history_windows
    from devart_private.conversation_turns c where c.task_id = p_from;
    insert into devart_private.history_notes (task_id, options, notes, quoted_ids)
    select p_to, n.options, n.notes, n.quoted_ids from devart_private.history_notes n
    where n.task_id = p_from;
    for v_file in
        select f.* from devart_private.files f
        where f.task_id = p_from and f.kind = 'input' for key share
    loop
        perform devart_private.copy_file(v_file, p_to);
    end loop;
end
$$;

create or replace function devart_private.delete_task_content(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.customer_tasks c where c.task_id = p_task_id;
    delete from devart_private.conversation_turns c where c.task_id = p_task_id;
    delete from devart_private.history_notes n where n.quoted_ids @> array[p_task_id];
    delete from devart_private.workspaces w where w.task_id = p_task_id;
    delete from devart_private.files f where f.task_id = p_task_id;
    perform devart_private.delete_stream(p_task_id);
end
$$;
