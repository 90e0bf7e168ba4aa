-- The personal keys of members who have been removed are revoked, so that they stay unusable if
-- their owners rejoin.

set local role devart_owner;

with revoked as (
    update devart.gateway_keys k set revoked_at = now()
    where k.user_id is not null and k.revoked_at is null
      and not exists (
          select from devart.user_roles r
          where r.user_id = k.user_id
            and (r.role = 'admin' or k.project_id = '00000000-0000-0000-0000-000000000001'))
      and not exists (
          select from devart.project_members m
          where m.user_id = k.user_id and m.project_id = k.project_id)
    returning k.id
)
delete from devart_private.gateway_key_secrets s using revoked r where s.key_id = r.id;
