-- Names for the ids in the audit log. They are looked up when it is read, so that the permanent
-- log does not collect personal data.

-- Whether the caller may read the titles in this project's audit entries. An installation admin
-- reads the log of all projects, but a service account can read only its own project's tasks and
-- documents.
create or replace function devart_private.reads_titles_of(p_project_id uuid)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return devart.my_account_id() is null or p_project_id = devart.current_project();
end
$$;

-- Returns the entry, with its title replaced by the row's id if the caller may not read the title.
create or replace function devart_private.readable_entry(p_entry devart.audit_log)
returns devart.audit_log language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.reads_titles_of(p_entry.project_id) then
        p_entry.before := jsonb_set(p_entry.before, '{title}', to_jsonb(p_entry.row_id), false);
        p_entry.after := jsonb_set(p_entry.after, '{title}', to_jsonb(p_entry.row_id), false);
    end if;
    return p_entry;
end
$$;

-- Returns the name of the resource with this id, or null. A deleted resource keeps the name in its
-- last entry. It ignores projects: pass only ids that devart has checked.
create or replace function devart_private.audit_name_of(p_id text)
returns text language plpgsql stable strict
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
declare
    v_id uuid;
begin
    if p_id !~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
        return null;
    end if;
    v_id := p_id;
    return coalesce(
        (select coalesce(nullif(u.email::text, ''), 'user ' || right(p_id, 8))
         from auth.users u where u.id = v_id),
        (select p.name::text from devart.projects p where p.id = v_id),
        (select a.name::text from devart.agents a where a.id = v_id),
        (select a.name::text from devart.service_accounts a where a.id = v_id),
        (select s.name::text from devart.service_registry s where s.id = v_id),
        (select k.name::text from devart.gateway_keys k where k.id = v_id),
        (select d.provider || '/' || d.upstream from devart.model_deployments d where d.id = v_id),
        (select case when devart_private.reads_titles_of(t.project_id) then t.title else p_id end
         from devart.tasks t where t.id = v_id),
        (select w.name || ' ' || right(p_id, 8)
         from devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id
         where r.id = v_id),
        (select coalesce(l.after, l.before) ->> 'name' from devart.audit_log l
         where l.row_id = p_id and coalesce(l.after, l.before) ? 'name'
         order by l.id desc limit 1));
end
$$;

-- Returns a label such as "agent triage" or "deleted agent 5f3a9c1e". A user's label is just the
-- email address.
create or replace function devart_private.audit_label(p_kind text, p_id text)
returns text language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(
        case p_kind when 'user' then '' else p_kind || ' ' end
            || devart_private.audit_name_of(p_id),
        format('deleted %s %s', p_kind, right(p_id, 8)));
end
$$;

-- The name of an actor as devart_private.actor() writes it.
create or replace function devart_private.actor_name(p_actor text)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_kind constant text := split_part(p_actor, ':', 1);
    v_id constant text := substr(p_actor, length(v_kind) + 2);
begin
    return case
        when v_kind = 'service' then devart_private.audit_label('service account', v_id)
        when v_kind <> 'role' then devart_private.audit_label(v_kind, v_id)
        when v_id = 'authenticator' then 'the scheduler'
        when v_id = 'supabase_auth_admin' then 'Supabase Auth'
        when v_id = 'devart_owner' then 'devart'
        when v_id = 'devart_gateway' then 'the gateway'
        when v_id ^@ 'devart_bridge_' then format('the %s service', substr(v_id, 15))
        else 'database user ' || v_id end;
end
$$;

-- Returns the name of the actor that made a change. Sign-in and the scheduler share a database
-- role, and users link their chat accounts through a bridge's role, so the entry's subject
-- distinguishes them.
create or replace function devart_private.audit_actor_name(p_entry devart.audit_log)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_row constant jsonb := coalesce(p_entry.after, p_entry.before);
begin
    if p_entry.actor ~ '^role:(authenticator$|devart_bridge_)' then
        if p_entry.table_name in ('slack_links', 'telegram_links') then
            return devart_private.actor_name('user:' || coalesce(v_row ->> 'user_id', ''));
        elsif p_entry.table_name = 'pending_members' and exists (
            -- The role ended with its invitation, whose entry comes just before.
            select from devart.audit_log l
            where l.at between p_entry.at - interval '10 seconds' and p_entry.at
              and l.table_name = 'invitations' and l.before ->> 'email' = p_entry.row_id
              and l.actor = p_entry.actor and (l.before ->> 'expires_at')::timestamptz <= l.at
        ) then
            return devart_private.actor_name(p_entry.actor);
        elsif p_entry.table_name in ('user_roles', 'project_members', 'pending_members')
           or p_entry.table_name = 'invitations'
              and (v_row ->> 'expires_at')::timestamptz > p_entry.at then
            return case when v_row -> 'from_group' = 'true' then 'single sign-on'
                else 'sign-in' end;
        end if;
    end if;
    return devart_private.actor_name(p_entry.actor);
end
$$;

-- The names of the ids that the rows of an entry refer to, by id.
create or replace function devart_private.audit_names(p_entry devart.audit_log)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_strip_nulls(coalesce(jsonb_object_agg(i.id, case
        when i.id ~ '^(user|agent|service|role):' then devart_private.actor_name(i.id)
        else devart_private.audit_name_of(i.id) end), '{}'))
    from (
        select distinct f.value
        from (values (p_entry.before), (p_entry.after)) r (fields), jsonb_each_text(r.fields) f
        where f.key ~ '_(id|by)$' and f.key <> 'window_id' and f.value is not null
        union
        select s.id #>> '{}'
        from (values (p_entry.before), (p_entry.after)) r (fields),
            jsonb_path_query(r.fields, '$.shared_with[*] ? (@ != null)') s (id)
    ) i (id)
$$;

-- The name of the resource that an entry is about.
create or replace function devart_private.audit_subject(p_entry devart.audit_log)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_table constant text := p_entry.table_name;
    v_row constant jsonb := coalesce(p_entry.after, p_entry.before);
begin
    return coalesce(case
        when v_table in ('budgets', 'rate_limits', 'stops') then 'for ' || case v_row ->> 'scope'
            when 'total' then 'all spending'
            when 'all' then 'all work'
            when 'customer' then concat_ws(' ', 'customer', v_row ->> 'customer')
            else devart_private.audit_label(
                replace(v_row ->> 'scope', '_', ' '),
                -- Outside the default project, a member's scope_id is not the user's id.
                coalesce(v_row ->> 'user_id', v_row ->> 'scope_id', p_entry.row_id))
            end
        when v_table in ('agent_api_keys', 'agent_sandboxes')
            then 'of ' || devart_private.audit_label('agent', coalesce(v_row ->> 'agent_id', (
                select s.agent_id::text from devart.agent_sandboxes s
                where s.id = case v_table when 'agent_sandboxes' then p_entry.row_id end::uuid)))
        when v_table = 'service_account_keys'
            then 'of ' || devart_private.audit_label('service account', v_row ->> 'account_id')
        when v_table = 'service_prices' then format(
            'of %s per %s', devart_private.audit_name_of(v_row ->> 'service_id'),
            replace(v_row ->> 'unit', '_', ' '))
        when v_table = 'model_deployments' then format(
            '%s/%s of %s', v_row ->> 'provider', v_row ->> 'upstream',
            devart_private.audit_label('model', v_row ->> 'model_id'))
        when v_table = 'erasures' then coalesce(case v_row ->> 'kind'
            when 'user' then devart_private.audit_label('user', v_row ->> 'subject_id')
            else (v_row ->> 'kind') || ' ' || right(v_row ->> 'subject_id', 8)
            end, 'a ' || (v_row ->> 'kind'))
            || case when v_row -> 'matched' = 'false' then ', but nothing matched' else '' end
        when v_table = 'github_rules' then v_row ->> 'repository'
        when v_table = 'knowledge_base' then v_row ->> 'title'
        else coalesce(
            v_row ->> 'name', v_row ->> 'email', v_row ->> 'key', v_row ->> 'pattern',
            v_row ->> 'group_name', v_row ->> 'channel', v_row ->> 'url',
            devart_private.audit_name_of(p_entry.row_id),
            devart_private.audit_label('user', v_row ->> 'user_id'))
    end, right(p_entry.row_id, 8));
end
$$;
