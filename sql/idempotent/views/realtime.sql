-- What pages can follow while it changes: the publication that Supabase Realtime reads, with the
-- tables that lists and boards show. What goes with their rows (history, ledger, votes) a page
-- fetches when they change. Why these, and how much of an old row there is to see:
-- docs/design/api.md.
--
-- Nothing is taken out that others put in. What would take another's rights, or make a table
-- unchangeable, is left as it is.

do $$
declare
    v_messages text := current_setting('client_min_messages');
    v_table record;
begin
    if not exists (select from pg_publication p where p.pubname = 'supabase_realtime') then
        -- It may be made before wal_level is logical, and would warn of that.
        perform set_config('client_min_messages', 'error', true);
        create publication supabase_realtime;
        perform set_config('client_min_messages', v_messages, true);
    end if;
    for v_table in
        select c.oid::regclass as name,
            c.relreplident = 'd' and c.relname <> 'tasks' and not exists (
                -- Such a publication refuses each change of a table that gives whole old rows.
                select from pg_publication_rel r where r.prrelid = c.oid and r.prattrs is not null
            ) and not exists (
                select from pg_attribute a where a.attrelid = c.oid and a.attgenerated <> ''
            ) as needs_old_rows,
            c.relreplident <> 'n' and not exists (
                select from pg_publication_tables t
                where t.pubname = 'supabase_realtime' and t.schemaname = 'devart'
                  and t.tablename = c.relname
            ) as is_missing
        from pg_class c
        where c.relnamespace = 'devart'::regnamespace and c.relkind in ('r', 'p')
          and c.relname in ('tasks', 'agents', 'service_registry', 'budgets', 'approvals', 'stops',
                            'user_roles', 'workflow_runs', 'agent_sandboxes', 'system_settings')
        order by c.relname
    loop
        begin
            if v_table.needs_old_rows then
                execute format('alter table %s replica identity full', v_table.name);
            end if;
            if v_table.is_missing then
                execute format('alter publication supabase_realtime add table %s', v_table.name);
            end if;
        exception when insufficient_privilege then
            raise notice 'the console gets no live updates for %: %', v_table.name, sqlerrm;
        end;
    end loop;
exception when insufficient_privilege then
    raise notice 'there is no publication for live updates: %', sqlerrm;
end
$$;

-- What decides who sees what, for devart-realtime: so it learns of a lost role or an ended session
-- in the order in which things happened, before it tells of what came later. Nobody subscribes to
-- this one.
do $$
declare
    v_messages text := current_setting('client_min_messages');
    v_table text;
begin
    if not exists (select from pg_publication p where p.pubname = 'devart_realtime') then
        perform set_config('client_min_messages', 'error', true);
        create publication devart_realtime for table devart.user_roles, devart_private.sessions;
        perform set_config('client_min_messages', v_messages, true);
    end if;
    for v_table in
        values ('devart.project_members'), ('devart_private.billing_users'),
            ('devart_private.suspended_users')
        except
        select t.schemaname || '.' || t.tablename from pg_publication_tables t
        where t.pubname = 'devart_realtime'
    loop
        execute format('alter publication devart_realtime add table %s', v_table);
    end loop;
exception when insufficient_privilege then
    raise notice 'there is no publication for devart-realtime: %', sqlerrm;
end
$$;
