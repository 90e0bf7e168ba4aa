-- Members of projects, and billing users.

-- A null role removes the member. Returns whether the membership is pending, because no confirmed
-- account has the address yet. Errors: 22023, 42501, P0002, 55000 the caller's own membership,
-- 23505 the member has another role and overwrite is false.
create or replace function devart.set_project_member(
    project text, email text, role devart.app_role, overwrite boolean default true
)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_project_id uuid;
    v_user_id uuid;
begin
    perform devart_private.lock_own_account();
    v_project_id := devart_private.project_to_manage(project, 'admin');
    perform devart_private.check_email(email);
    perform devart_private.lock_pending_user(email);
    select u.id into v_user_id from auth.users u
    where u.id = (select devart_private.user_of(email)) and u.email_confirmed_at is not null;
    if v_user_id = devart.my_user_id() then
        perform devart_private.refuse_argument(
            'email', 'You cannot change your own role. Ask another admin.', '55000');
    end if;
    perform devart_private.lock_user(v_user_id);
    if not overwrite then
        perform devart_private.refuse_argument(
            'email', format('The project already has the member %s, as %s.', m.email, m.role),
            '23505')
        from devart.list_project_members(project) m
        where lower(m.email) = lower(email) and m.role <> role;
    end if;
    if role is not null and v_user_id is not null then
        perform devart_private.put_member(v_project_id, v_user_id, role);
        return false;
    elsif role is not null then
        perform devart_private.put_pending_role(v_project_id, email, role);
        return true;
    elsif v_user_id is null then
        perform where devart_private.remove_pending_role(v_project_id, email);
    elsif v_project_id = devart.default_project() then
        delete from devart.user_roles r where r.user_id = v_user_id;
    else
        delete from devart.project_members m
        where m.project_id = v_project_id and m.user_id = v_user_id;
    end if;
    if not found then
        perform devart_private.refuse_argument(
            'email', format('The project "%s" has no member %s.', project, email), 'P0002');
    end if;
    return false;
end
$$;

-- Grants a role directly (from_group = false), so that group synchronization does not remove it.
create or replace function devart_private.put_member(
    p_project_id uuid, p_user_id uuid, p_role devart.app_role
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_project_id = devart.default_project() then
        insert into devart.user_roles (user_id, role) values (p_user_id, p_role)
        on conflict (user_id) do update set role = excluded.role, from_group = false;
    else
        insert into devart.project_members (project_id, user_id, role)
        values (p_project_id, p_user_id, p_role)
        on conflict (project_id, user_id) do update set role = excluded.role, from_group = false;
    end if;
end
$$;

-- Turns the pending roles of a confirmed address into memberships, and deletes its invitation.
create or replace function devart_private.admit_pending_member()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_pending devart_private.pending_members;
begin
    perform devart_private.lock_pending_user(new.email);
    for v_pending in
        delete from devart_private.pending_members m where m.email = lower(new.email) returning m.*
    loop
        perform devart_private.put_member(v_pending.project_id, new.id, v_pending.role);
    end loop;
    delete from devart_private.invitations i where i.email = lower(new.email);
    return null;
end
$$;
create or replace trigger admit_new_member after insert on auth.users
    for each row when (new.email_confirmed_at is not null)
    execute function devart_private.admit_pending_member();
create or replace trigger admit_confirmed_member after update of email_confirmed_at on auth.users
    for each row when (old.email_confirmed_at is null and new.email_confirmed_at is not null)
    execute function devart_private.admit_pending_member();

-- user_id is null for a pending membership. Errors: 42501.
create or replace function devart.list_project_members(project text)
returns table (user_id uuid, email text, role devart.app_role, from_group boolean)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart_private.project_to_manage(project, 'admin');
begin
    return query
    select u.id, coalesce(nullif(u.email::text, ''), u.id::text), a.role, a.from_group
    from (
        select r.user_id, r.role, r.from_group from devart.user_roles r
        where v_project_id = devart.default_project()
        union all
        select m.user_id, m.role, m.from_group from devart.project_members m
        where m.project_id = v_project_id
    ) a join auth.users u on u.id = a.user_id
    union all
    select null, m.email, m.role, false from devart_private.pending_roles() m
    where m.project_id = v_project_id
    order by 2;
end
$$;

-- Errors: 22023, 42501, P0002 no such account.
create or replace function devart.set_billing_user(email text, enabled boolean)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart_private.user_of(set_billing_user.email);
begin
    perform devart_private.require_installation_admin();
    if v_user_id is null then
        perform devart_private.refuse_argument(
            'email', 'No account has this email address.', 'P0002');
    elsif enabled is null then
        perform devart_private.refuse_argument('enabled', 'must be true or false');
    elsif enabled then
        insert into devart_private.billing_users values (v_user_id) on conflict do nothing;
    else
        delete from devart_private.billing_users b where b.user_id = v_user_id;
    end if;
end
$$;

-- Errors: 42501.
create or replace function devart.billing_users()
returns table (user_id uuid, email text) language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_installation_admin();
    return query
    select u.id, u.email::text
    from devart_private.billing_users b join auth.users u on u.id = b.user_id
    order by 2;
end
$$;
