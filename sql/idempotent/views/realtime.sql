-- Live updates: the publication that Supabase Realtime reads, with the tables that lists and boards
-- show. A page fetches related rows (history, ledger, votes) when those tables change. For the
-- choice of tables and how much of an old row is visible, see docs/design/api.md.
--
-- Tables that others added to the publication are never removed. A change is skipped if it needs
-- privileges that the migration lacks, or would make a table reject updates.

do $$
declare
    v_messages text := current_setting('client_min_messages');
    v_table record;
begin
    if not exists (select from pg_publication p where p.pubname = 'supabase_realtime') then
        -- Suppress the warning that wal_level is not logical yet.
        perform set_config('client_min_messages', 'error', true);
        create publication supabase_realtime;
        perform set_config('client_min_messages', v_messages, true);
    end if;
    for v_table in
        select c.oid::regclass as name,
            c.relreplident = 'd' and c.relname <> 'tasks' and not exists (
                -- With a published column list, replica identity full would make every update fail.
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

-- Publishes the tables that determine access, for devart-realtime. It then learns of a lost role or
-- an ended session in commit order, before it forwards any later change. Clients do not subscribe
-- to this publication.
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
