-- The roles that wait for an address to be confirmed. pending_members holds all of them, including
-- the role in "default". An invitation only lets the address create an account, and the roles of an
-- invited address end with its invitation. An invitation is locked before its roles.

-- The pending roles that count. The user who added a role must still be an admin, or else a removed
-- admin could return through a second address.
create or replace function devart_private.pending_roles(p_email text default null)
returns setof devart_private.pending_members language sql stable
set search_path = pg_catalog, pg_temp as $$
    select m.* from devart_private.pending_members m
    where (p_email is null or m.email = lower(p_email))
      and (m.added_by is null or devart_private.role_in(m.project_id, m.added_by) = 'admin')
      and not exists (
          select from devart_private.invitations i
          where i.email = m.email and i.expires_at <= now())
$$;

create or replace function devart_private.end_roles_of_invitation()
returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.pending_members m where m.email = old.email;
    return null;
end
$$;
create or replace trigger invitations_end_roles after delete on devart_private.invitations
    for each row execute function devart_private.end_roles_of_invitation();

-- Locks an address's invitation, and deletes what has lapsed, so that a change cannot revive it.
create or replace function devart_private.lock_pending_user(p_email text)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select from devart_private.invitations i where i.email = lower(p_email) for update;
    delete from devart_private.invitations i
    where i.email = lower(p_email) and i.expires_at <= now();
    delete from devart_private.pending_members m
    where m.email = lower(p_email)
      and m.project_id not in (select r.project_id from devart_private.pending_roles(p_email) r);
$$;

-- Deletes an address's invitation with its roles and links. Returns whether there was one.
create or replace function devart_private.withdraw_invitation(p_email text)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.invitations i where i.email = lower(p_email);
    if not found then
        return false;
    end if;
    delete from devart_private.mailed_links l
    where l.email = lower(p_email) and l.purpose = 'invite';
    return true;
end
$$;

-- Sets a pending role. The caller has called lock_pending_user.
create or replace function devart_private.put_pending_role(
    p_project_id uuid, p_email text, p_role devart.app_role
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.pending_members (project_id, email, role, added_by)
    values (p_project_id, lower(p_email), p_role, devart.my_user_id())
    on conflict (project_id, email) do update set role = excluded.role, added_by = excluded.added_by
$$;

-- Removes a pending role, and returns whether there was one. The invitation ends with its last
-- role, because its link would still create an account, which new_user_domains can give a role.
create or replace function devart_private.remove_pending_role(p_project_id uuid, p_email text)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform from devart_private.invitations i where i.email = lower(p_email) for update;
    delete from devart_private.pending_members m
    where m.project_id = p_project_id and m.email = lower(p_email);
    if not found then
        return false;
    elsif not exists (select from devart_private.pending_roles(p_email)) then
        perform devart_private.withdraw_invitation(p_email);
    end if;
    return true;
end
$$;
