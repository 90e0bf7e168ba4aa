-- A deleted user's sessions stay as ended ones, so that their access tokens are refused.

set local role devart_owner;

alter table devart_private.sessions
    alter column user_id drop not null,
    drop constraint sessions_user_id_fkey,
    add constraint sessions_user_id_fkey foreign key (user_id) references auth.users (id)
        on delete set null;

-- The preview of an erasure can name customers, and is not stored.
delete from devart_private.idempotency where body ?& '{suggestions,is_complete,counts}';
