-- A restored task may have continued after the backup, so its effects need a user's decision.

-- Returns the time at which the task, an ancestor or the original of its forks was restored. Null
-- if the task is new or was released. The nearest ancestor, which has the newest id, takes
-- precedence.
create or replace function devart_private.restored_at(p_task_id uuid)
returns timestamptz language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not exists (select from devart_private.restored_work) then
        return null;
    end if;
    return (
        select case when not w.is_released then w.restored_at end
        from devart_private.restored_work w
        where w.id = any ((
            select l.task_ids || l.run_ids || devart_private.root_of_forks(p_task_id)
            from devart_private.line_of_work(null, p_task_id) l)::uuid[])
        order by w.id = p_task_id desc, w.id desc limit 1);
end
$$;

create or replace function devart_private.with_restore_warning(p_text text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case when p_text ^@ w.warning then p_text
        else left(concat_ws(' ', w.warning, p_text), 500) end
    from (values ('The database was restored, so this may have happened already.')) w (warning)
$$;

-- Gives a restored task's new `once` step the status ASKED, so that begin_step asks a user.
create or replace function devart_private.doubt_restored_step(p_task_id uuid, p_key text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.restored_at(p_task_id) is not null then
        insert into devart.task_steps (task_id, key, effect, status, attempt, tries)
        select t.id, p_key, 'once', 'ASKED', t.attempt, 0 from devart.tasks t where t.id = p_task_id
        on conflict do nothing;
    end if;
end
$$;
