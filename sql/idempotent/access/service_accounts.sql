-- Service accounts and their keys. Only users create accounts and issue keys. devart.may_write
-- (identity.sql) decides what an account can change.

-- Each call checks its key against a per-backend cache (pg_devart/src/caller/agent_status.rs),
-- which this trigger invalidates. ENABLE ALWAYS makes it fire for replicated changes too.
create or replace trigger service_account_keys_forget_cached after insert or update or delete
    on devart_private.service_account_keys
    for each statement execute function devart_private.forget_cached();
alter table devart_private.service_account_keys
    enable always trigger service_account_keys_forget_cached;

-- Raises an error if the caller's role is lower than p_role, so that users cannot grant more access
-- than they have. Errors: 42501.
create or replace function devart_private.require_role_of_account(p_role devart.app_role)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_supervisor('people');
    -- The enum begins with the highest role.
    if devart_private.is_api_caller() and devart.get_my_role() > p_role then
        raise exception 'only %s may manage a service account with that role', p_role
            using errcode = '42501';
    end if;
end
$$;

-- Locks and returns an account, if the caller can manage it. Errors: P0002, 42501.
create or replace function devart_private.account_to_manage(p_account_id uuid)
returns devart.service_accounts language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_account devart.service_accounts;
begin
    perform devart_private.require_supervisor('people');
    select a.* into v_account from devart.service_accounts a
    where a.id = p_account_id and devart_private.in_project(a.project_id) for update;
    if not found then
        perform devart_private.refuse_argument(
            'account_id', format('No service account has the id %s.', p_account_id), 'P0002');
    end if;
    perform devart_private.require_role_of_account(v_account.role);
    return v_account;
end
$$;

-- Creates a key for an account, which the caller has locked, and stores its hash. Records the
-- issuer in people_behind_scripts as responsible for the account's actions. An account can have two
-- active keys, so that one can be rotated in while the other still works. Returns key_id, api_key
-- (shown only once) and expires_at.
-- Errors: 22023 invalid expires_at, 55000 the account already has two active keys.
create or replace function devart_private.issue_service_key(
    p_account_id uuid, p_expires_at timestamptz
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_issuer uuid := devart.my_user_id();
    v_key text := devart.generate_service_key();
    v_key_id text := split_part(v_key, '_', 2);
begin
    perform devart_private.check_moment('expires_at', p_expires_at);
    if jsonb_array_length(devart_private.live_keys_of_account(p_account_id)) >= 2 then
        perform devart_private.refuse_argument(
            'account_id',
            'The service account already has two active keys. Revoke one first.', '55000');
    end if;
    insert into devart_private.service_account_keys (
        key_id, account_id, key_sha256, issued_by, expires_at
    ) values (
        v_key_id, p_account_id, devart.hash_api_key(v_key), v_issuer, p_expires_at);
    insert into devart_private.people_behind_scripts (account_id, user_id)
    select p_account_id, v_issuer where v_issuer is not null
    on conflict do nothing;
    return jsonb_build_object('key_id', v_key_id, 'api_key', v_key, 'expires_at', p_expires_at);
end
$$;

-- Returns an account's active keys as a JSON array of key_id, created_at and expires_at.
create or replace function devart_private.live_keys_of_account(p_account_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce(
        jsonb_agg(
            jsonb_build_object(
                'key_id', k.key_id, 'created_at', k.created_at, 'expires_at', k.expires_at)
            order by k.created_at, k.key_id),
        '[]')
    from devart_private.service_account_keys k
    where k.account_id = p_account_id and k.revoked_at is null
      and coalesce(k.expires_at > now(), true)
$$;

-- Like live_keys_of_account, but returns null unless the caller can read the project.
create or replace function devart.service_account_keys(account_id uuid)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.sees_project(devart.current_project()) then
        return devart_private.live_keys_of_account((
            select a.id from devart.service_accounts a
            where a.id = service_account_keys.account_id
              and devart_private.in_project(a.project_id)));
    end if;
    return null;
end
$$;

-- Why an account or one of its keys does not work, or null.
create or replace function devart.service_account_problem(account_id uuid)
returns text language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select case
        when count(k.key_id) = 0 then 'broken: no active key; run `devart service-account rotate`'
        when bool_or(k.issued_by is not null
            and (devart_private.role_in(a.project_id, k.issued_by) <= a.role) is not true)
            then 'broken: a key''s issuer lost the role; run `devart service-account adopt`' end
    from devart.service_accounts a
    left join devart_private.service_account_keys k
        on k.account_id = a.id and k.revoked_at is null and coalesce(k.expires_at > now(), true)
    where a.id = service_account_problem.account_id and devart_private.sees_project(a.project_id)
    group by a.id
$$;

-- Creates a service account with a role no higher than the caller's. scopes lists the areas that it
-- can change, within its role, and must be empty for a viewer. Returns its row and its first key,
-- which is shown only once. The caller must be a user with the role supervisor or admin.
-- Errors: 23505 the name is taken, 22023 invalid argument, 42501.
create or replace function devart.create_service_account(
    name text, role devart.app_role, scopes devart.area[] default '{}',
    expires_at timestamptz default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_scopes devart.area[] := array(
        select distinct s from unnest(create_service_account.scopes) s
        where s is not null order by s);
    v_account devart.service_accounts;
begin
    perform devart_private.lock_own_account();
    perform devart_private.require_role_of_account(create_service_account.role);
    if create_service_account.name is null then
        perform devart_private.refuse_argument('name', 'must be given');
    elsif create_service_account.role is null then
        perform devart_private.refuse_argument('role', 'must be given');
    elsif 'people' = any (v_scopes) then
        perform devart_private.refuse_argument(
            'scopes', 'must not include `people`: that scope is for users, not service accounts');
    elsif create_service_account.role = 'viewer' and v_scopes <> '{}' then
        perform devart_private.refuse_argument(
            'scopes', 'must be empty for a viewer, which is a read-only role');
    elsif 'config' = any (v_scopes) and (create_service_account.role <> 'admin'
          or devart.current_project() <> devart.default_project()) then
        perform devart_private.refuse_argument(
            'scopes', 'The scope config needs the role admin in the project "default".');
    end if;
    perform devart_private.check_length('name', create_service_account.name, 200);
    insert into devart.service_accounts as a (name, role, scopes, created_by)
    values (create_service_account.name, create_service_account.role, v_scopes, devart.my_id())
    returning a.* into v_account;
    return to_jsonb(v_account)
        || devart_private.issue_service_key(v_account.id, create_service_account.expires_at);
end
$$;

-- Issues a second key for an account. The older key works until it is revoked.
-- Errors: P0002, 22023 expires_at, 55000 the account already has two active keys, 42501.
create or replace function devart.rotate_service_key(
    account_id uuid, expires_at timestamptz default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_own_account();
    perform devart_private.account_to_manage(rotate_service_key.account_id);
    return devart_private.issue_service_key(
        rotate_service_key.account_id, rotate_service_key.expires_at);
end
$$;

-- Makes the caller the issuer of the account's active keys. Errors: P0002, 42501.
create or replace function devart.adopt_service_account(account_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_own_account();
    perform devart_private.require_admin();
    perform devart_private.account_to_manage(adopt_service_account.account_id);
    update devart_private.service_account_keys k set issued_by = devart.my_user_id()
    where k.account_id = adopt_service_account.account_id and k.revoked_at is null
      and coalesce(k.expires_at > now(), true);
    insert into devart_private.people_behind_scripts (account_id, user_id)
    select adopt_service_account.account_id, u.id from devart.my_user_id() u (id)
    where u.id is not null
    on conflict do nothing;
end
$$;

-- Revokes a key immediately. Errors: P0002 no such account or active key, 42501.
create or replace function devart.revoke_service_key(account_id uuid, key_id text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.account_to_manage(revoke_service_key.account_id);
    update devart_private.service_account_keys k set revoked_at = now()
    where k.account_id = revoke_service_key.account_id and k.key_id = revoke_service_key.key_id
      and k.revoked_at is null;
    if not found then
        perform devart_private.refuse_argument(
            'key_id', 'The service account has no active key with this id.', 'P0002');
    end if;
end
$$;

-- Deletes an account and its keys. Histories keep its id, and the audit log keeps its name.
-- Errors: P0002, 42501.
create or replace function devart.delete_service_account(account_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.account_to_manage(delete_service_account.account_id);
    delete from devart.service_accounts a where a.id = delete_service_account.account_id;
end
$$;

-- The account that presents this key, or null when the key is unknown, wrong, expired or revoked.
create or replace function devart_private.authenticate_service_key(key_id text, key_sha256 bytea)
returns uuid language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select k.account_id from devart_private.service_account_keys k
    where k.key_id = authenticate_service_key.key_id
      and devart.constant_time_equals(k.key_sha256, authenticate_service_key.key_sha256)
      and k.revoked_at is null
      and coalesce(k.expires_at > now(), true)
$$;
