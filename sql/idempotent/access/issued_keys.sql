-- The keys that users have seen, and which of them should be rotated.

-- The active keys that a user may know because they issued them, directly or through a service
-- account. A null p_user_id stands for all users. least_role is the role needed to issue the key.
-- keeps_working is false for a key that the user's role caps.
create or replace function devart_private.issued_keys(p_user_id uuid)
returns table (
    user_id uuid, project_id uuid, kind text, holder text, key_id text,
    least_role devart.app_role, keeps_working boolean
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    with service_keys as (
        select i.user_id, k.account_id, k.key_id, k.issued_by,
            coalesce(least(k.revoked_at, k.expires_at), 'infinity') as ends_at
        from devart_private.service_account_keys k, lateral (
            select k.issued_by
            union
            -- The issuers from before an adoption.
            select (l.before ->> 'issued_by')::uuid from devart.audit_log l
            where l.table_name = 'service_account_keys' and l.row_id = k.key_id
        ) i (user_id)
        where i.user_id is not null
    ), other_keys as (
        select a.project_id, 'agent' as kind, a.name::text as holder, k.key_id,
            'supervisor'::devart.app_role as least_role, l.actor, l.at
        from devart_private.agent_api_keys k join devart.agents a on a.id = k.agent_id
        join devart.audit_log l
            on l.table_name = 'agent_api_keys' and l.row_id = k.key_id and l.action = 'insert'
        where k.revoked_at is null and coalesce(k.expires_at > now(), true)
        union all
        select k.project_id, 'application', k.name, k.prefix, 'admin', l.actor, l.at
        from devart.gateway_keys k
        -- Find the audit entry of the creation or rotation that revealed the current secret.
        join devart.audit_log l on l.table_name = 'gateway_keys' and l.row_id = k.id::text
            and l.after ->> 'prefix' = k.prefix
            and (l.before ->> 'prefix') is distinct from k.prefix
        where k.user_id is null and k.revoked_at is null and coalesce(k.expires_at > now(), true)
    ), actors as (
        select distinct k.actor, substr(k.actor, 6)::uuid as user_id,
            'infinity'::timestamptz as ends_at
        from other_keys k where k.actor ^@ 'user:'
        union all
        -- A user can act as a service account until the keys that they have seen end. Those of a
        -- deleted account are unknown.
        select 'service:' || b.account_id, b.user_id, coalesce(max(k.ends_at), 'infinity')
        from devart_private.people_behind_scripts b
        left join service_keys k on k.account_id = b.account_id and k.user_id = b.user_id
        group by b.account_id, b.user_id
    )
    select * from (
        -- The enum begins with the highest role.
        select k.user_id, a.project_id, 'service_account', a.name::text, k.key_id,
            least(a.role, 'supervisor'), k.issued_by is distinct from k.user_id
        from service_keys k join devart.service_accounts a on a.id = k.account_id
        where k.ends_at > now()
        union all
        select a.user_id, k.project_id, k.kind, k.holder, k.key_id, k.least_role, true
        from other_keys k join actors a on a.actor = k.actor and k.at <= a.ends_at
    ) issued
    where p_user_id is null or issued.user_id = p_user_id
$$;

-- Lists the keys that the user with this address may know (see issued_keys). Locks the user, who
-- cannot issue more keys until the transaction ends. holder is the name of the service account,
-- agent or application. is_agents is true for any key that keeps working.
create or replace function devart_private.keys_given_out_by(email text)
returns table (is_agents boolean, holder text, key_id text)
language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart_private.user_of(keys_given_out_by.email);
begin
    perform devart_private.lock_user(v_user_id);
    return query
    select k.keeps_working, concat(k.holder, case
        when k.kind = 'application' then ' in ' || nullif(p.name, 'default') end), k.key_id
    from devart_private.issued_keys(v_user_id) k join devart.projects p on p.id = k.project_id
    where v_user_id is not null
    order by 1, 2, 3;
end
$$;

-- Lists the active keys whose issuer has lost the role needed to issue them. It stores nothing, so
-- it covers every way to lose a role, and a key stays listed until it is rotated or revoked. Admins
-- of the installation get all projects, and a project's admins the current one.
-- Errors: 42501.
create or replace function devart.keys_to_rotate()
returns table (project text, kind text, holder text, key_id text, user_id uuid, issued_by text)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
begin
    perform devart_private.require_admin('people');
    return query
    select p.name::text, k.kind, k.holder, k.key_id, k.user_id,
        devart_private.audit_label('user', k.user_id::text)
    from devart_private.issued_keys(null) k join devart.projects p on p.id = k.project_id
    where ((select not devart_private.is_api_caller() or devart.may_administer())
           or p.id = (select devart.current_project()))
      and (devart_private.role_in(k.project_id, k.user_id) <= k.least_role) is not true
    order by 1, 2, 3, 4, 5;
end
$$;
