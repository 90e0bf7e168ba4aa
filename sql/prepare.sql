-- What must be there before the first file: the record of files, and where Supabase Auth keeps the
-- accounts, what devart_owner may see of them. Run at each migrate.

create schema if not exists devart_private;
create table if not exists devart_private.migrations (
    name text primary key,
    sha256 text not null,
    applied_at timestamptz not null default now()
);

do $$
declare
    v_users regclass := to_regclass('auth.users');
    v_owner name;
begin
    select pg_get_userbyid(c.relowner) into v_owner from pg_class c where c.oid = v_users;
    if v_users is null or v_owner = 'devart_owner' or exists (
        select from pg_policy p where p.polrelid = v_users and p.polname = 'devart_sees_accounts'
    ) then
        return;
    end if;
    if to_regrole('devart_owner') is null then
        create role devart_owner nologin;
    end if;
    -- 0003_identity.sql makes the table where it is missing, and must be able to where it is not;
    -- privileges/ownership.sql takes this right back.
    grant usage, create on schema auth to devart_owner;
    -- No passwords and no tokens.
    grant select (id, email, email_confirmed_at, last_sign_in_at), references (id) on auth.users
        to devart_owner;
    -- Row level security is on there, and hides each row from whom no policy names.
    create policy devart_sees_accounts on auth.users for select to devart_owner using (true);
end
$$;
