-- Builds the sweep's statements from the catalog, and runs each in a subtransaction.

-- Models are shared by all projects unless they are limited. These are limited to B, the only
-- project with tasks so far.
select devart.share_service(s.id, true, array(
    select p.name from devart.projects p where p.id in (select project_id from devart.tasks)))
from devart.service_registry s where s.shared;

-- The users so far are B's members.
with moved as (
    delete from devart.user_roles r using devart.tasks t
    where t.project_id <> devart.default_project()
    returning t.project_id, r.user_id, r.role
)
insert into devart.project_members (project_id, user_id, role) table moved;

-- Topics belong to the installation. The first webhook of any project enables its topic.
select devart_private.enable_topic(t)
from unnest('{github.checkout,github.redelivery,notify.webhook}'::text[]) t;

-- So does the bridge's list of repositories.
insert into devart_private.github_bridge (credential, repositories_listed_at)
values ('token', now()) on conflict (is_only) do nothing;

-- The lease of A's task must outlast the sweep, however slow the machine is.
select devart.set_setting('lease_seconds', '3600');

create schema sweep;
create table sweep.own (agent_id uuid, id uuid, lease_token uuid);
create table sweep.statements (target text, statement text, is_volatile boolean);
create table sweep.foreign_ids (id text primary key);
create table sweep.baseline (counts text[]);
create table sweep.maintenance_steps (name text);

-- These show what belongs to the installation, of which the database with B has more. Their results
-- are searched for B's ids instead of being compared.
create table sweep.shared (target text);
insert into sweep.shared select regexp_split_to_table(
    'health install_item marketplace marketplace_items search_marketplace set_item_status settings
    system_settings', '\s+');

grant usage on schema sweep to public;
grant select on all tables in schema sweep to public;

-- A project with a user of each role, and an agent that works on a task. An admin of "default"
-- administers every project, so it has none.
create function sweep.set_up(a text) returns void language plpgsql as $$
declare
    v_agent_id uuid;
begin
    perform set_config('devart.project', a, true);
    insert into auth.users (email, email_confirmed_at)
    select r || '@a.example.org', now() from unnest('{viewer,supervisor,admin}'::text[]) r
    where (a, r) <> ('default', 'admin');
    perform devart.set_project_member(a, u.email, split_part(u.email, '@', 1)::devart.app_role)
    from auth.users u where u.email like '%@a.example.org' order by u.email;
    v_agent_id := devart.register_agent('named 1') ->> 'id';
    perform devart.create_task('own');
    insert into sweep.own
    select v_agent_id, c.task_id, c.lease_token from devart.claim_next_task(v_agent_id) c;
end
$$;

-- Each function with all arguments, with the required ones, and with each optional id added. A
-- task that the caller must hold is once B's and once the caller's own.
create function sweep.list_statements(expressions jsonb) returns void language sql as $$
    with argument as (
        select p.oid, n, n <= p.pronargs - p.pronargdefaults as is_required,
            t in ('uuid'::regtype, 'uuid[]'::regtype) as is_id,
            coalesce(quote_ident(p.proargnames[n]) || ' => ', '') || case
                when t = 'uuid[]'::regtype and e !~ '<own|array' then 'array[<b>]::uuid[]'
                when t = 'uuid'::regtype and e ~ 'gen_random_uuid' then '<b>::uuid'
                else e end as text
        from pg_proc p, unnest(p.proargtypes) with ordinality u (t, n),
            jsonb_extract_path_text(expressions, concat(p.proname, '.', p.proargnames[n])) e
        where p.pronamespace = 'devart'::regnamespace
    ), call as (
        select p.proname, p.provolatile = 'v' as is_volatile,
            format('select devart.%I(%s)', p.proname, (
                select string_agg(a.text, ', ' order by a.n) from argument a
                where a.oid = p.oid and (a.is_required or v.n in (a.n, -1)))) as text
        from pg_proc p, lateral (
            values (-1), (0) union select a.n from argument a where a.oid = p.oid and a.is_id
        ) v (n)
        where p.pronamespace = 'devart'::regnamespace and p.prokind = 'f'
    )
    insert into sweep.statements
    select distinct c.proname, replace(replace(replace(c.text,
        '<own.id>', t.id), '<own.lease_token>', t.lease_token),
        '<b>', quote_literal(expressions #>> '{task,id}')), c.is_volatile
    from call c, (values
        ('(select id from sweep.own)', '(select lease_token from sweep.own)'),
        (format('%L::uuid', expressions #>> '{task,id}'),
         format('%L::uuid', expressions #>> '{task,lease_token}'))) t (id, lease_token);

    -- An erasure's subject is a text, which can be any id.
    insert into sweep.statements
    select 'erase', format('select devart.erase(%I => %L)', kind, subject), true
    from jsonb_array_elements_text(expressions -> 'subjects') subject,
        unnest('{customer,task,call,user_email}'::text[]) kind;

    -- B has the policy `text`, with a used count for the value `text`.
    insert into sweep.statements values
        ('policy_totals', 'select devart.policy_totals(per => ''text'')', false),
        ('reset_policy_counts', 'select devart.reset_policy_counts(''text'', ''text'')', true),
        ('reset_policy_counts', 'select devart.reset_policy_counts(''text'', every => true)', true),
        ('set_policy', format(
            'select devart.set_policy(''text'', %s)', expressions ->> 'set_policy.definition'), true);

    insert into sweep.statements
    select table_name, format('select %s from devart.%I',
        string_agg(quote_ident(column_name), ', ' order by column_name), table_name), false
    from information_schema.column_privileges
    where table_schema = 'devart' and privilege_type = 'SELECT'
      and grantee in ('authenticated', 'devart_agent')
    group by table_name, grantee
    union
    select table_name, format(
        'update devart.%I set %2$I = %2$I returning 1', table_name, min(column_name)), true
    from information_schema.column_privileges
    where table_schema = 'devart' and privilege_type = 'UPDATE' and grantee = 'authenticated'
    group by table_name
    union
    select table_name, format('delete from devart.%I returning 1', table_name), true
    from information_schema.table_privileges
    where table_schema = 'devart' and privilege_type = 'DELETE' and grantee = 'authenticated';
$$;

-- Defines sweep.counts(), whose result changes when a row that exists now is changed or deleted, or
-- a row is added to B. Records B's ids.
create function sweep.watch(b uuid) returns void language plpgsql as $$
declare
    v_table record;
    v_counts text[] := '{}';
    v_has_rows boolean;
begin
    for v_table in
        select c.oid::regclass as name, bool_or(a.attname = 'project_id') as has_project,
            bool_or(a.attname = 'id' and a.atttypid = 'uuid'::regtype) as has_id
        from pg_class c join pg_attribute a on a.attrelid = c.oid
        where c.relkind in ('r', 'p') and not c.relispartition
          and c.relnamespace in ('devart'::regnamespace, 'devart_private'::regnamespace)
        group by c.oid
    loop
        execute format('select exists (select from %s)', v_table.name) into v_has_rows;
        continue when not v_has_rows and not v_table.has_project;
        v_counts := v_counts || format(
            '(select concat_ws('' '', %L, count(*) filter (where xmin::text::bigint < %s),
                count(*) filter (where %s)) from %1$s)',
            v_table.name, pg_current_xact_id(),
            case when v_table.has_project then format('project_id = %L', b) else 'false' end);
        if v_table.has_project and v_table.has_id then
            execute format(
                'insert into sweep.foreign_ids select id from %s where project_id = $1
                 on conflict do nothing', v_table.name) using b;
        end if;
    end loop;
    execute format(
        'create function sweep.counts() returns text[] language plpgsql security definer as %L',
        format('begin return array[%s]; end', array_to_string(v_counts, ', ')));
    grant execute on function sweep.counts() to public;
end
$$;

create function sweep.prepare(a text, b text, expressions jsonb) returns void
language plpgsql as $$
begin
    perform sweep.watch(p.id) from devart.projects p where p.name = b;
    perform sweep.set_up(a);
    perform sweep.list_statements(expressions);
    insert into sweep.baseline values (sweep.counts());
end
$$;

-- Masks what differs between any two runs: ids, keys and times. Sequence numbers are shared by all
-- projects.
create function sweep.masked(t text) returns text language sql immutable
return regexp_replace(t,
    '[0-9a-f]{8}-[0-9a-f-]{27}|\d{4}-\d\d-\d\d[ T][\d:.+]+|\d\d:\d\d:\d\d(\.\d+)?'
    '|[0-9a-f]{32,}|"id": \d+|"(\w*key_id|api_key|code|prefix|row_id|secret)": "[^"]*"'
    '|dvb_\d+', '*', 'g');

-- An audit entry's names are keyed by ID, so their order is as random as the IDs.
create function sweep.with_sorted_names(t text) returns text language sql immutable
return coalesce((
    select replace(t, names, string_agg(member, ', ' order by member))
    from substring(t, '"names": [{]([^{}]+)[}]') names, string_to_table(names, ', ') member
    group by names), t);

create function sweep.run() returns table (target text, statement text, outcome text)
language plpgsql set jit = off as $$
declare
    v_is_volatile boolean;
    v_rows text[];
    v_detail text;
    v_changed text;
begin
    for target, statement, v_is_volatile in select * from sweep.statements s order by 1, 2 loop
        v_changed := null;
        begin
            execute format('with r as (%s) select array_agg(to_jsonb(r)::text) from r', statement)
                into v_rows;
            if v_is_volatile then
                select string_agg(split_part(c, ' ', 1), ' ') into v_changed
                from unnest(sweep.counts()) c, sweep.baseline b where c <> all (b.counts);
            end if;
            raise sqlstate 'UNDO0';
        exception when sqlstate 'UNDO0' then
            outcome := 'ok';
        when others then
            get stacked diagnostics v_detail = pg_exception_detail;
            outcome := sqlstate;
            v_rows := array[sqlerrm || v_detail];
        end;
        outcome := concat_ws(' ', 'changed ' || v_changed,
            (select 'revealed ' || min(f.id)
             from regexp_matches(v_rows::text, '[0-9a-f]{8}-[0-9a-f-]{27}', 'g') m
             join sweep.foreign_ids f on f.id = m[1] and strpos(statement, f.id) = 0),
            case when target not in (table sweep.shared) then concat_ws(' ', outcome,
                (select string_agg(m, ' ' order by m)
                 from unnest(v_rows) r, sweep.with_sorted_names(sweep.masked(r)) m))
            end);
        return next;
    end loop;
end
$$;

-- Runs the steps of maintain() in this transaction, each while it finds work.
create function sweep.maintain() returns void language plpgsql security definer as $$
declare
    v_step text;
begin
    for v_step in select name from sweep.maintenance_steps loop
        for round in 1..20 loop
            exit when coalesce(devart_private.do_step(v_step), 0) = 0;
        end loop;
    end loop;
end
$$;

-- Runs maintenance after each statement, since a call may only queue its work. Returns those that
-- change more of B than maintenance alone does. The caller rolls back.
create function sweep.run_with_maintenance(statements text[])
returns table (statement text, changed text) language plpgsql set jit = off as $$
declare
    v_baseline text[];
begin
    perform sweep.maintain();
    v_baseline := sweep.counts();
    foreach statement in array statements loop
        loop
            begin
                execute statement;
                perform sweep.maintain();
                select string_agg(split_part(c, ' ', 1), ' ') into changed
                from unnest(sweep.counts()) c
                -- Retention keeps its own position there, which belongs to no project.
                where c <> all (v_baseline) and not c ^@ 'devart_private.retention_rounds ';
                raise sqlstate 'UNDO0';
            exception when sqlstate 'UNDO0' then
                exit when changed is null;
            end;
            -- Work may have become due since the baseline: charges are summed after a minute, for
            -- example. The statement is then repeated against a new baseline.
            perform sweep.maintain();
            if sweep.counts() = v_baseline then
                return next;
                exit;
            end if;
            v_baseline := sweep.counts();
        end loop;
    end loop;
end
$$;
grant execute on all functions in schema sweep to public;
