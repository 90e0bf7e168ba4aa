-- People, as those see them who supervise, and what admins do about them: the same as operators do
-- on the server (accounts.sql), by the same functions.

-- Refuses all but admins, and what would be about themselves: so nobody locks themselves out, and
-- one admin is always left. Errors: 42501, 55000.
create or replace function devart_private.require_admin_of(p_user_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_own_account();
    perform devart_private.require_installation_admin();
    if p_user_id = devart.my_user_id() then
        perform devart_private.refuse_argument(
            'user_id', 'You cannot do this to your own account. Ask another admin.', '55000');
    end if;
end
$$;

-- The address of an account or an invitation. Errors: P0002 there is neither.
create or replace function devart_private.address_of(p_user_id uuid)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_email text;
begin
    select a.email into v_email
    from (
        select u.id, u.email::text as email from auth.users u
        union all
        select i.id, i.email from devart_private.invitations i where i.expires_at > now()
    ) a
    where a.id = p_user_id;
    if not found then
        perform devart_private.refuse_argument(
            'user_id', format('No user or invitation has the id %s.', p_user_id), 'P0002');
    end if;
    return v_email;
end
$$;

-- What somebody has given out and others should replace, as a JSON array (keys_given_out_by).
create or replace function devart_private.keys_to_replace(p_email text)
returns jsonb language sql
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_agg(to_jsonb(k)), '[]') from devart_private.keys_given_out_by(p_email) k
$$;

-- Installation admins see every account and invitation, and the linked identities. A project's
-- admins see its members, and its supervisors see those who supervise. Not for service accounts.
-- Errors: 42501.
create or replace function devart.users()
returns table (
    id uuid, email text, role devart.app_role, last_sign_in_at timestamptz,
    invited_until timestamptz, known_at text[]
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_supervisor();
    if not devart_private.is_api_caller() or devart.installation_role() = 'admin' then
        return query select l.* from devart_private.list_users() l;
        return;
    end if;
    -- Beginning with roles: Supabase Auth may have the accounts of all customers as well.
    return query
    select u.id, coalesce(nullif(u.email::text, ''), u.id::text), r.role, null::timestamptz,
           null::timestamptz, '{}'::text[]
    from devart_private.members_of(devart.current_project()) r
    join auth.users u on u.id = r.user_id
    -- The enum begins with who may do the most.
    where r.role <= 'supervisor' or (select devart.get_my_role()) = 'admin'
    order by 2;
end
$$;

-- Empty where anyone may have an account: with open sign-up, or with Supabase Auth.
create or replace function devart.admins_to_ask()
returns text[] language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if devart.my_user_id() is null or devart.get_my_role() is not null
       or devart_private.sign_up_is_open() or not devart_private.keeps_accounts() then
        return '{}';
    end if;
    return array(
        select u.email::text
        from devart_private.members_of(devart.default_project()) m
        join auth.users u on u.id = m.user_id
        where m.role = 'admin' and u.email <> ''
        order by u.last_sign_in_at desc nulls last, u.email limit 3);
end
$$;

-- Lets somebody come with this role, for seven days. Whoever serves people mails the link: an admin
-- who had it could come in somebody else's name, and approve what is their own.
-- Errors: 22023, 23505 there is an account with this address, 42501.
create or replace function devart.invite_user(email text, role devart.app_role)
returns table (id uuid, invited_until timestamptz)
language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_admin_of(null);
    perform devart_private.check_email(invite_user.email);
    if invite_user.role is null and not exists (
        select from devart_private.pending_members m where m.email = lower(invite_user.email)
    ) then
        perform devart_private.refuse_argument('role', 'must be given');
    end if;
    perform devart_private.invite_user(invite_user.email, invite_user.role);
    return query
    select i.id, i.expires_at from devart_private.invitations i
    where i.email = lower(invite_user.email);
end
$$;

-- Whoever is an admin no more lets nobody come either: else they could come back by an invitation
-- to another address of theirs.
create or replace function devart_private.withdraw_invitations()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    with withdrawn as (
        delete from devart_private.invitations i where i.invited_by = old.user_id
        returning i.email
    )
    delete from devart_private.mailed_links l using withdrawn w
    where l.email = w.email and l.purpose = 'invite';
    return null;
end
$$;
create or replace trigger admin_changed after update of role on devart.user_roles
    for each row when (old.role = 'admin' and new.role <> 'admin')
    execute function devart_private.withdraw_invitations();
create or replace trigger admin_removed after delete on devart.user_roles
    for each row when (old.role = 'admin')
    execute function devart_private.withdraw_invitations();

-- What somebody may do from now on, who has an account or is invited; null: nothing. Returns the
-- keys that they have given out.
-- Errors: P0002, 22023 an invitation without a role, 42501, 55000 oneself.
create or replace function devart.set_user_role(user_id uuid, role devart.app_role)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_email text;
begin
    perform devart_private.require_admin_of(set_user_role.user_id);
    v_email := devart_private.address_of(set_user_role.user_id);
    -- An invitation to one's own address, too.
    perform devart_private.require_admin_of(devart_private.user_of(v_email));
    if exists (select from auth.users u where u.id = set_user_role.user_id) then
        perform devart_private.give_role(set_user_role.user_id, set_user_role.role);
    elsif set_user_role.role is null then
        perform devart_private.refuse_argument(
            'role', 'An invitation must have a role. To remove access, withdraw the invitation.');
    else
        perform devart_private.set_user_role(v_email, set_user_role.role);
    end if;
    return devart_private.keys_to_replace(v_email);
end
$$;

-- Removes an account with its sessions, or an invitation. Returns the keys that they have given
-- out. Errors: P0002 there is neither, or Supabase Auth keeps the accounts, 42501, 55000 oneself.
create or replace function devart.remove_user(user_id uuid)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_email text;
    v_keys jsonb;
begin
    perform devart_private.require_admin_of(remove_user.user_id);
    v_email := devart_private.address_of(remove_user.user_id);
    perform devart_private.require_admin_of(devart_private.user_of(v_email));
    -- Before: afterwards nobody knows whose they were.
    v_keys := devart_private.keys_to_replace(v_email);
    perform devart_private.remove_user(v_email);
    return v_keys;
end
$$;
