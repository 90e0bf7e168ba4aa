-- Listing users for supervisors, and managing them for admins. These wrap the functions that
-- operators use on the server (accounts.sql).

-- Raises an error unless the caller is an installation admin or operator, and p_user_id is not
-- their own account. Admins therefore cannot lock themselves out, and one admin always remains.
-- Errors: 42501, 55000.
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

-- Returns the email address of an account or an invitation. Errors: P0002 neither has this id.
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

-- Returns the keys that a user issued and that should be replaced, as a JSON array (see
-- keys_given_out_by).
create or replace function devart_private.keys_to_replace(p_email text)
returns jsonb language sql
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_agg(to_jsonb(k)), '[]') from devart_private.keys_given_out_by(p_email) k
$$;

-- Lists users. Installation admins see every account and invitation, and the linked identities. A
-- project's admins see its members, and its supervisors see its supervisors and admins. Service
-- accounts are refused.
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
    -- Start from the members, because Supabase Auth may also hold every customer's account.
    return query
    select u.id, coalesce(nullif(u.email::text, ''), u.id::text), r.role, null::timestamptz,
           null::timestamptz, '{}'::text[]
    from devart_private.members_of(devart.current_project()) r
    join auth.users u on u.id = r.user_id
    -- The enum begins with the highest role.
    where r.role <= 'supervisor' or (select devart.get_my_role()) = 'admin'
    order by 2;
end
$$;

-- Returns up to three admins whom a user without a role can ask for access. Returns none where
-- anyone can have an account: with open sign-up, or with Supabase Auth.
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

-- Invites a user with this role, for seven days. The link is emailed and never returned: an admin
-- who had it could sign in as the invited user and approve their own requests.
-- Errors: 22023, 23505 there is an account with this address, 42501.
create or replace function devart.invite_user(email text, role devart.app_role)
returns table (id uuid, invited_until timestamptz)
language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_admin_of(null);
    perform devart_private.check_email(invite_user.email);
    if invite_user.role is null and not exists (
        select from devart_private.pending_roles(invite_user.email) m
        where m.project_id <> devart.default_project()
    ) then
        perform devart_private.refuse_argument('role', 'must be given');
    end if;
    perform devart_private.invite_user(invite_user.email, invite_user.role);
    return query
    select i.id, i.expires_at from devart_private.invitations i
    where i.email = lower(invite_user.email);
end
$$;

-- Withdraws a user's invitations and the pending roles that they chose, except where the user is
-- still an admin.
create or replace function devart_private.withdraw_invitations_of(p_user_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.withdraw_invitation(i.email)
    from devart_private.invitations i
    where i.invited_by = p_user_id
      and devart_private.role_in(devart.default_project(), p_user_id) is distinct from 'admin'
    for update;
    select devart_private.remove_pending_role(m.project_id, m.email)
    from devart_private.pending_members m
    where m.added_by = p_user_id
      and devart_private.role_in(m.project_id, p_user_id) is distinct from 'admin';
$$;

-- Withdraws the invitations and pending roles of a user who loses an admin role. Otherwise they
-- could regain it through a second address.
create or replace function devart_private.withdraw_invitations()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.withdraw_invitations_of(old.user_id);
    return null;
end
$$;
create or replace trigger admin_changed after update of role on devart.user_roles
    for each row when (old.role = 'admin' and new.role <> 'admin')
    execute function devart_private.withdraw_invitations();
create or replace trigger admin_removed after delete on devart.user_roles
    for each row when (old.role = 'admin')
    execute function devart_private.withdraw_invitations();
create or replace trigger admin_changed after update of role on devart.project_members
    for each row when (old.role = 'admin' and new.role <> 'admin')
    execute function devart_private.withdraw_invitations();
create or replace trigger admin_removed after delete on devart.project_members
    for each row when (old.role = 'admin')
    execute function devart_private.withdraw_invitations();

-- Sets the role of an account or an invitation. A null role removes an account's role. Returns the
-- keys that the user issued.
-- Errors: P0002, 22023 an invitation without a role, 42501, 55000 the caller's own account.
create or replace function devart.set_user_role(user_id uuid, role devart.app_role)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_email text;
begin
    perform devart_private.require_admin_of(set_user_role.user_id);
    v_email := devart_private.address_of(set_user_role.user_id);
    -- Also reject an invitation to the caller's own address.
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

-- Deletes an account with its sessions, or an invitation. Returns the keys that the user issued.
-- Errors: P0002 neither exists, or Supabase Auth manages the accounts, 42501, 55000 the caller's
-- own account.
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
    -- List the keys first, because deleting the user removes the link to them.
    v_keys := devart_private.keys_to_replace(v_email);
    perform devart_private.remove_user(v_email);
    return v_keys;
end
$$;
