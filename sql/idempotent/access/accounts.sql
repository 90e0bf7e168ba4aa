-- User accounts: the role that a new account gets, and the functions that operators manage accounts
-- with. Sign-in is in sessions.sql and sign_in_links.sql.

-- Returns new_user_role if the address's domain is in new_user_domains, and otherwise null.
create or replace function devart_private.role_of_domain(p_email text)
returns devart.app_role language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    -- Split at the last @, because the local part can contain one too.
    v_domain text := lower(substring(p_email from '[^@]*$'));
begin
    -- Ignore a value that is 'admin' or not a role. A direct write to the setting could store one.
    return (
        select r from unnest(enum_range(null::devart.app_role)) r
        where r <> 'admin' and to_jsonb(r) = devart_private.setting('new_user_role')
          and devart_private.setting('new_user_domains') ? v_domain);
end
$$;

-- A pending role (admit_pending_member) takes precedence over the domain's.
create or replace function devart_private.handle_new_user()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart.user_roles (user_id, role)
    select new.id, r from devart_private.role_of_domain(new.email) r where r is not null
    on conflict do nothing;
    -- Invalidate the other links that would have created this account. A transaction that is using
    -- one of them waits for this one, so skip locked rows.
    delete from devart_private.mailed_links l where l.token_sha256 = any (array(
        select o.token_sha256 from devart_private.mailed_links o
        where o.email = lower(new.email) and o.user_id is null
        for update skip locked));
    return null;
end
$$;

-- Runs once per account, when its address is confirmed, so a revoked role is not granted again.
create or replace trigger handle_new_user after insert on auth.users
    for each row when (new.email_confirmed_at is not null)
    execute function devart_private.handle_new_user();
create or replace trigger handle_confirmed_user after update of email_confirmed_at on auth.users
    for each row when (old.email_confirmed_at is null and new.email_confirmed_at is not null)
    execute function devart_private.handle_new_user();

-- Returns the id of the account with this email address, or null.
create or replace function devart_private.user_of(p_email text)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select u.id from auth.users u where lower(u.email) = lower(p_email)
    order by u.email = lower(p_email) desc limit 1
$$;

-- Returns true if devart manages the accounts, and false if Supabase Auth does.
create or replace function devart_private.keeps_accounts()
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (select c.relowner = 'devart_owner'::regrole from pg_class c
            where c.oid = 'auth.users'::regclass);
end
$$;

-- Rejects changes to accounts that Supabase Auth manages. It has related state that devart does not
-- know about, and other applications may use the same accounts. Errors: P0002.
create or replace function devart_private.require_own_accounts()
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.keeps_accounts() then
        raise exception 'accounts are managed by Supabase Auth: make this change there'
            using errcode = 'P0002';
    end if;
end
$$;

-- Locks an account against concurrent changes and sign-ins. Lock the account before its credentials
-- (sessions, links, codes and keys). Check the permission to add a credential in a later statement,
-- because the result can change during the wait.
create or replace function devart_private.lock_user(p_user_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if devart_private.keeps_accounts() then
        perform from auth.users u where u.id = p_user_id for no key update;
    else
        -- The role is the only part of a Supabase Auth account that devart changes.
        perform from devart.user_roles r where r.user_id = p_user_id for no key update;
    end if;
end
$$;

create or replace function devart_private.is_suspended(p_user_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (select from devart_private.suspended_users s where s.user_id = p_user_id)
$$;

-- Whether users may sign in with passwords and email links.
create or replace function devart_private.passwords_are_on()
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.setting('password_sign_in') is distinct from 'false';
end
$$;

-- Invalidates all unused links and codes that were requested for an account or emailed to its
-- address.
create or replace function devart_private.withdraw_links(p_user_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    delete from devart_private.mailed_links l
    where l.user_id = p_user_id or l.user_id is null and l.email = (
        select lower(u.email) from auth.users u where u.id = p_user_id);
    delete from devart_private.sign_in_codes c where c.user_id = p_user_id;
    delete from devart_private.telegram_link_codes c where c.user_id = p_user_id;
    delete from devart_private.slack_link_codes c where c.user_id = p_user_id;
$$;

-- Sets an account's password (Argon2id in PHC format) and revokes any access gained with the old
-- one. Only the session p_session_id and the linked identities (GitHub, SSO) remain valid.
create or replace function devart_private.set_password(
    p_user_id uuid, p_encrypted_password text, p_session_id uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_own_accounts();
    -- Update first: a concurrent sign-in with the old password either waits for this lock or has
    -- already created its session, which is ended below.
    update auth.users u set encrypted_password = p_encrypted_password, updated_at = now()
    where u.id = p_user_id;
    perform devart_private.end_sessions(p_user_id, p_session_id, 'others');
    perform devart_private.withdraw_links(p_user_id);
    delete from devart_private.telegram_links l where l.user_id = p_user_id;
    delete from devart_private.slack_links l where l.user_id = p_user_id;
end
$$;

-- An operator's password reset: also ends all sessions and unlinks all identities. A GitHub user
-- with the account's address is linked again at the next sign-in. While password sign-in is off, an
-- admin can use the new password for one hour.
create or replace function devart_private.replace_password(
    p_user_id uuid, p_encrypted_password text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.set_password(p_user_id, p_encrypted_password, null);
    delete from devart_private.identities i where i.user_id = p_user_id;
    if not devart_private.passwords_are_on() then
        insert into devart_private.password_recoveries (user_id, expires_at)
        values (p_user_id, now() + interval '1 hour')
        on conflict (user_id) do update set expires_at = excluded.expires_at;
    end if;
end
$$;

-- Creates or updates an account with this role. If a password is given (Argon2id in PHC format),
-- sets it, which ends the account's sessions.
create or replace function devart_private.put_user(
    email text, encrypted_password text, app_role devart.app_role
)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart_private.user_of(put_user.email);
begin
    if v_user_id is null then
        perform devart_private.require_own_accounts();
        insert into auth.users as u (email, email_confirmed_at)
        values (lower(put_user.email), now())
        on conflict on constraint users_email_key do update set updated_at = now()
        returning u.id into v_user_id;
    end if;
    perform devart_private.lock_user(v_user_id);
    if put_user.encrypted_password is not null then
        perform devart_private.replace_password(v_user_id, put_user.encrypted_password);
    end if;
    -- app_role is null for a member of another project, whose installation role is unchanged.
    if put_user.app_role is not null then
        perform devart_private.give_role(v_user_id, put_user.app_role);
    end if;
    return v_user_id;
end
$$;

-- Invites a user with this role in "default", or with none there. Renews an invitation that is
-- still valid, which keeps its roles in other projects, and replaces any pending links for the
-- address. token_sha256 is the hash of the emailed link's token, or null for no link (Supabase Auth
-- sends its own).
-- Errors: 23505 there is an account with this address.
create or replace function devart_private.invite_user(
    email text, app_role devart.app_role, token_sha256 bytea default null
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_expires_at timestamptz := now() + interval '7 days';
begin
    perform devart_private.lock_pending_user(invite_user.email);
    if devart_private.user_of(invite_user.email) is not null then
        perform devart_private.refuse_argument(
            'email', 'An account with this email address already exists.', '23505');
    end if;
    insert into devart_private.invitations (email, expires_at, invited_by)
    values (lower(invite_user.email), v_expires_at, devart.my_user_id())
    on conflict on constraint invitations_pkey do update
        set created_at = now(), expires_at = excluded.expires_at, invited_by = excluded.invited_by;
    if invite_user.app_role is null then
        delete from devart_private.pending_members m
        where m.project_id = devart.default_project() and m.email = lower(invite_user.email);
    elsif not exists (
        -- An unchanged role still depends on the admin who chose it, not on the one who resends it.
        select from devart_private.pending_roles(invite_user.email) m
        where m.project_id = devart.default_project() and m.role = invite_user.app_role
    ) then
        perform devart_private.put_pending_role(
            devart.default_project(), invite_user.email, invite_user.app_role);
    end if;
    delete from devart_private.mailed_links l
    where l.email = lower(invite_user.email) and l.user_id is null;
    if invite_user.token_sha256 is not null then
        insert into devart_private.mailed_links (token_sha256, purpose, email, expires_at)
        values (invite_user.token_sha256, 'invite', lower(invite_user.email), v_expires_at);
    end if;
end
$$;

-- Sets an account's role. A null role removes it.
create or replace function devart_private.give_role(p_user_id uuid, p_role devart.app_role)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_user(p_user_id);
    -- The pending role of an unconfirmed account would replace this one at the confirmation.
    perform devart_private.remove_pending_role(devart.default_project(), u.email)
    from auth.users u where u.id = p_user_id;
    if p_role is null then
        delete from devart.user_roles r where r.user_id = p_user_id;
    else
        insert into devart.user_roles as r (user_id, role) values (p_user_id, p_role)
        on conflict (user_id) do update set role = excluded.role, from_group = false
            where r.role <> excluded.role or r.from_group;
    end if;
end
$$;

-- Sets the role in "default" of an account or a pending user. A null role removes it.
-- Errors: P0002 the address has no account, invitation or pending role there.
create or replace function devart_private.set_user_role(email text, app_role devart.app_role)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid;
    v_is_known boolean;
begin
    perform devart_private.lock_pending_user(set_user_role.email);
    v_user_id := devart_private.user_of(set_user_role.email);
    if v_user_id is not null then
        perform devart_private.give_role(v_user_id, set_user_role.app_role);
        return;
    end if;
    update devart_private.invitations i set invited_by = devart.my_user_id()
    where i.email = lower(set_user_role.email) and set_user_role.app_role is not null;
    v_is_known := found or exists (
        select from devart_private.pending_roles(set_user_role.email) m
        where m.project_id = devart.default_project());
    if not v_is_known then
        perform devart_private.refuse_argument(
            'email', 'No account has this email address.', 'P0002');
    elsif set_user_role.app_role is null then
        perform devart_private.remove_pending_role(devart.default_project(), set_user_role.email);
    else
        perform devart_private.put_pending_role(
            devart.default_project(), set_user_role.email, set_user_role.app_role);
    end if;
end
$$;

-- Deletes the account with this address, any invitation to the address, and the roles in projects
-- that wait for it.
-- Errors: P0002 the address has none of them.
create or replace function devart_private.remove_user(email text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart_private.user_of(remove_user.email);
    v_is_pending boolean;
begin
    if v_user_id is not null then
        perform devart_private.require_own_accounts();
        delete from auth.users u where u.id = v_user_id;
    end if;
    v_is_pending := devart_private.withdraw_invitation(remove_user.email);
    delete from devart_private.pending_members m where m.email = lower(remove_user.email);
    v_is_pending := v_is_pending or found;
    delete from devart_private.mailed_links l where l.email = lower(remove_user.email);
    if v_user_id is null and not v_is_pending then
        perform devart_private.refuse_argument(
            'email', 'No account has this email address.', 'P0002');
    end if;
end
$$;

-- Lists all accounts and invitations, ordered by email address. A Supabase Auth account without an
-- address shows its id instead. id is the account's or the invitation's. role is null for a user
-- without one. known_at lists the linked external identities that can act for the account.
create or replace function devart_private.list_users()
returns table (
    id uuid, email text, role devart.app_role, last_sign_in_at timestamptz,
    invited_until timestamptz, known_at text[]
)
language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select u.id, coalesce(nullif(u.email::text, ''), u.id::text), r.role, u.last_sign_in_at, null,
    array(
        select case
            when i.provider = 'github'
                then 'GitHub as ' || coalesce(i.identity_data ->> 'user_name', i.provider_id)
            when i.identity_data -> 'groups_omitted' = 'true' then 'SSO (groups not sent)'
            else 'SSO' end
        from devart_private.identities i where i.user_id = u.id
        union all
        select 'Slack' from devart_private.slack_links l where l.user_id = u.id
        union all
        select 'Telegram' from devart_private.telegram_links l where l.user_id = u.id)
    from auth.users u left join devart.user_roles r on r.user_id = u.id
    union all
    select i.id, i.email, m.role, null, i.expires_at, '{}'
    from devart_private.invitations i
    left join devart_private.pending_roles() m
        on m.email = i.email and m.project_id = devart.default_project()
    where i.expires_at > now()
    order by 2
$$;

-- Resets a user's password and revokes the account's other credentials.
-- Errors: P0002 no such account.
create or replace function devart_private.reset_password(email text, encrypted_password text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart_private.user_of(reset_password.email);
begin
    if v_user_id is null then
        perform devart_private.refuse_argument(
            'email', 'No account has this email address.', 'P0002');
    end if;
    perform devart_private.replace_password(v_user_id, reset_password.encrypted_password);
    -- Revoke the user's gateway keys, because an intruder may have created or rotated any of them.
    perform devart_private.end_gateway_key(k) from devart.gateway_keys k
    where k.user_id = v_user_id and k.revoked_at is null;
end
$$;
