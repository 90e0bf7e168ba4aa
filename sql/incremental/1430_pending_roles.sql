-- The role of an invitation moves to pending_members, which holds every role of a pending user.

set local role devart_owner;

create index pending_members_email_idx on devart_private.pending_members (email);

-- Roles end with their invitation. Only the audit log knows of the expired invitations that are
-- already deleted. With passwords off, a pending member needs no invitation.
delete from devart_private.pending_members m
using (
    select l.before ->> 'email' as email, max(l.id) as id from devart.audit_log l
    where l.table_name = 'invitations' and l.action <> 'insert'
      and (l.before ->> 'expires_at')::timestamptz <= l.at
    group by 1
) expired
where m.email = expired.email
  and not exists (
      select from devart.audit_log l
      where l.table_name = 'pending_members' and l.row_id = m.email and l.id > expired.id
        and l.project_id = m.project_id)
  -- A later invitation lists the role under Users.
  and not exists (select from devart_private.invitations i where i.email = m.email)
  and not exists (
      select from devart.system_settings s
      where s.key = 'password_sign_in' and s.value::jsonb = 'false');

-- A role that a former admin added grants nothing, and must not displace the invitation's.
delete from devart_private.pending_members m
where m.project_id = '00000000-0000-0000-0000-000000000001' and m.added_by is not null
  and not exists (
      select from devart.user_roles r
      where r.user_id = m.added_by and r.role = 'admin'
        and not exists (select from devart_private.suspended_users s where s.user_id = r.user_id));

-- Of two roles, the lower one stays. The enum begins with the highest role.
insert into devart_private.pending_members as m (project_id, email, role, added_by)
select '00000000-0000-0000-0000-000000000001', i.email, i.role, i.invited_by
from devart_private.invitations i
where i.role is not null and i.expires_at > now()
  -- The role of an unconfirmed account takes precedence over its invitation's.
  and not exists (
      select from auth.users u join devart.user_roles r on r.user_id = u.id
      where lower(u.email) = i.email)
on conflict (project_id, email) do update set role = excluded.role, added_by = excluded.added_by
    where excluded.role > m.role;

alter table devart_private.invitations drop column role;
