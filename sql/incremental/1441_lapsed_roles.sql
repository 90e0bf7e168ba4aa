-- A pending role ends when the user who chose it stops being an admin of its project. Those that
-- are left would count again if that user became an admin again.

set local role devart_owner;

delete from devart_private.pending_members m
where m.added_by is not null
  and (exists (select from devart_private.suspended_users s where s.user_id = m.added_by)
       or not exists (
           select from devart.user_roles r where r.user_id = m.added_by and r.role = 'admin'
           union all
           select from devart.project_members a
           where a.project_id = m.project_id and a.user_id = m.added_by and a.role = 'admin'));
