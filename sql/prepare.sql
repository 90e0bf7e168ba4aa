-- Runs in every migration, before the first file. Creates the record of applied files and, if
-- Supabase Auth manages the accounts, lets devart_owner read some of their columns.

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
    -- 0003_identity.sql runs "create table if not exists", which needs CREATE even if the table
    -- exists. privileges/ownership.sql revokes it afterwards.
    grant usage, create on schema auth to devart_owner;
    -- Excludes passwords and tokens.
    grant select (id, email, email_confirmed_at, last_sign_in_at), references (id) on auth.users
        to devart_owner;
    -- auth.users has row level security, which hides all rows from a role without a policy.
    create policy devart_sees_accounts on auth.users for select to devart_owner using (true);
end
$$;
