-- User sessions with the embedded token issuer: starting, refreshing and ending them.
--
-- An access token names its session and is refused once that has ended
-- (pg_devart/src/caller/session.rs). A refresh token is exchanged once, for the next one. Tokens
-- are never stored in plain text. A refusal is returned as {"refused": code}, with the codes of
-- Supabase Auth. Raising an error would roll back the refusal's effects, such as ending a session.

-- Returns an account as JSON, in Supabase Auth's format.
create or replace function devart_private.account_document(p_user_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    with identity as (
        select 'email' as provider, u.id::text as provider_id, u.created_at, u.last_sign_in_at,
            jsonb_build_object('sub', u.id, 'email', u.email) as data
        from auth.users u where u.id = p_user_id and u.encrypted_password is not null
        union all
        select i.provider, i.provider_id, i.created_at, i.last_sign_in_at, i.identity_data
        from devart_private.identities i where i.user_id = p_user_id
    ), known as (
        select coalesce(jsonb_agg(i.provider order by i.created_at), '["email"]') as providers,
            coalesce(jsonb_agg(jsonb_build_object(
                'identity_id', md5(i.provider || ' ' || i.provider_id)::uuid,
                'id', i.provider_id, 'user_id', p_user_id, 'provider', i.provider,
                'identity_data', i.data, 'created_at', i.created_at,
                'updated_at', i.last_sign_in_at, 'last_sign_in_at', i.last_sign_in_at
            ) order by i.created_at), '[]') as identities
        from identity i
    )
    select jsonb_build_object(
        'id', u.id, 'aud', 'authenticated', 'role', 'authenticated', 'email', u.email,
        'phone', '', 'is_anonymous', false,
        'email_confirmed_at', u.email_confirmed_at, 'last_sign_in_at', u.last_sign_in_at,
        'created_at', u.created_at, 'updated_at', u.updated_at,
        'app_metadata', jsonb_build_object('provider', k.providers -> 0, 'providers', k.providers),
        'user_metadata', coalesce(u.raw_user_meta_data, '{}'), 'identities', k.identities,
        'new_email', (
            select coalesce(l.new_email, l.email) from devart_private.mailed_links l
            where l.user_id = u.id and l.purpose = 'email_change' and l.expires_at > now()
            order by l.created_at desc limit 1))
    from auth.users u, known k where u.id = p_user_id
$$;

-- Returns the session data that is sent to the client.
create or replace function devart_private.session_document(p_session_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'session_id', s.id, 'method', s.method,
        'signed_in_at', floor(extract(epoch from s.created_at))::bigint,
        'user', devart_private.account_document(s.user_id))
    from devart_private.sessions s where s.id = p_session_id
$$;

-- Starts a session for an authenticated user. p_address is the client's network address.
create or replace function devart_private.begin_session(
    p_user_id uuid, p_method text, p_refresh_sha256 bytea, p_address text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_session_id uuid;
begin
    perform devart_private.lock_user(p_user_id);
    if devart_private.is_suspended(p_user_id) then
        return '{"refused": "user_banned"}';
    end if;
    update auth.users u set last_sign_in_at = now() where u.id = p_user_id;
    if not found then
        return '{"refused": "user_not_found"}';
    end if;
    insert into devart_private.sessions (user_id, method) values (p_user_id, p_method)
    returning id into v_session_id;
    insert into devart_private.refresh_tokens (token_sha256, session_id)
    values (p_refresh_sha256, v_session_id);
    insert into devart_private.known_addresses (user_id, address) values (p_user_id, p_address)
    on conflict on constraint known_addresses_pkey do update set last_used_at = now();
    return devart_private.session_document(v_session_id);
end
$$;

-- Returns the account and password hash for an email address, and whether the user has signed in
-- from this network address before.
create or replace function devart_private.authenticate_password_hash(
    email text, address text default null
)
returns table (
    user_id uuid, email_address text, encrypted_password text, is_known_address boolean
)
language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select u.id, u.email::text, u.encrypted_password::text, exists (
        select from devart_private.known_addresses k
        where k.user_id = u.id and k.address = authenticate_password_hash.address)
    from auth.users u
    where u.id = devart_private.user_of(authenticate_password_hash.email)
$$;

-- Starts a session after the API has checked the password against encrypted_password. Refuses if
-- the password has changed since, so that a sign-in cannot race a password change.
create or replace function devart_private.sign_in_by_password(
    user_id uuid, encrypted_password text, refresh_sha256 bytea, address text
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform from auth.users u
    where u.id = sign_in_by_password.user_id
      and u.encrypted_password = sign_in_by_password.encrypted_password
    for no key update;
    if not found then
        return '{"refused": "invalid_credentials"}';
    end if;
    if not devart_private.passwords_are_on() and not exists (
        select from devart_private.password_recoveries r
        where r.user_id = sign_in_by_password.user_id and r.expires_at > now()
          and devart_private.role_in(devart.default_project(), r.user_id) = 'admin'
    ) then
        return '{"refused": "email_provider_disabled"}';
    end if;
    return devart_private.begin_session(user_id, 'password', refresh_sha256, address);
end
$$;

-- Sessions that began before this time have reached their maximum age.
create or replace function devart_private.session_cutoff()
returns timestamptz language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(
        now() - nullif(devart_private.setting_number('session_max_hours'), 0) * interval '1 hour',
        '-infinity');
end
$$;

-- Locks the session of a refresh token, which serializes concurrent refreshes. Sets refused to an
-- error code if the session cannot be refreshed.
create or replace function devart_private.session_to_refresh(
    p_token_sha256 bytea, out session_id uuid, out user_id uuid, out refused text
)
language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_idle interval := make_interval(
        secs => devart_private.setting_number('session_idle_seconds')::float8);
    v_session devart_private.sessions;
begin
    select s.* into v_session from devart_private.sessions s
    where s.id = (
        select t.session_id from devart_private.refresh_tokens t
        where t.token_sha256 = p_token_sha256)
    for no key update;
    session_id := v_session.id;
    user_id := v_session.user_id;
    if session_id is null then
        refused := 'refresh_token_not_found';
    elsif v_session.ended_at is not null then
        refused := 'session_not_found';
    elsif v_session.refreshed_at < now() - v_idle
          or v_session.created_at < devart_private.session_cutoff() then
        perform devart_private.end_sessions(user_id, session_id, 'local');
        refused := 'session_expired';
    end if;
end
$$;

-- Stores a session's next refresh token and marks the previous one as used.
create or replace function devart_private.add_refresh_token(
    p_session_id uuid, p_token_sha256 bytea, p_next_sha256 bytea, p_next_sealed bytea
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart_private.refresh_tokens t set used_at = clock_timestamp()
    where t.token_sha256 = p_token_sha256 and t.used_at is null;
    insert into devart_private.refresh_tokens (token_sha256, session_id, parent_sha256, sealed)
    values (p_next_sha256, p_session_id, p_token_sha256, p_next_sealed);
    update devart_private.sessions s set refreshed_at = clock_timestamp()
    where s.id = p_session_id;
end
$$;

-- Returns the successors of a refresh token as a JSON array, each encrypted with its predecessor.
create or replace function devart_private.sealed_successors(p_token_sha256 bytea)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive successor as (
        select t.token_sha256, t.sealed, 1 as place
        from devart_private.refresh_tokens t where t.parent_sha256 = p_token_sha256
        union all
        select t.token_sha256, t.sealed, s.place + 1
        from successor s
        join devart_private.refresh_tokens t on t.parent_sha256 = s.token_sha256
    )
    select jsonb_agg(encode(s.sealed, 'hex') order by s.place) from successor s
$$;

-- Replaces a refresh token with the next one. The caller passes the new token's hash, and the new
-- token encrypted ("sealed") with the old one.
--
-- Each token has one successor, so a session has one valid token. If the token was already used:
-- - and its successor was not, the response was lost or two tabs refreshed at once. The sealed
--   successor is returned again.
-- - less than ten seconds ago, all of its successors are returned, sealed.
-- - otherwise, it is presumed stolen, and the session ends for every holder.
create or replace function devart_private.refresh_session(
    token_sha256 bytea, next_sha256 bytea, next_sealed bytea
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_session record;
    v_used_at timestamptz;
begin
    select * into v_session from devart_private.session_to_refresh(refresh_session.token_sha256);
    if v_session.refused is not null then
        return jsonb_build_object('refused', v_session.refused);
    end if;
    select t.used_at into v_used_at from devart_private.refresh_tokens t
    where t.token_sha256 = refresh_session.token_sha256;
    if v_used_at < clock_timestamp() - interval '10 seconds' and exists (
        select from devart_private.refresh_tokens t
        where t.parent_sha256 = refresh_session.token_sha256 and t.used_at is not null
    ) then
        perform devart_private.end_sessions(v_session.user_id, v_session.session_id, 'local');
        return '{"refused": "refresh_token_already_used"}';
    elsif v_used_at is not null then
        return devart_private.session_document(v_session.session_id) || jsonb_build_object(
            'sealed', devart_private.sealed_successors(refresh_session.token_sha256));
    end if;
    perform devart_private.add_refresh_token(
        v_session.session_id, refresh_session.token_sha256, next_sha256, next_sealed);
    return devart_private.session_document(v_session.session_id);
end
$$;

-- Ends a user's sessions: this one (local), all but this one (others), or all (global).
create or replace function devart_private.end_sessions(
    user_id uuid, session_id uuid, scope text
)
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    update devart_private.sessions s set ended_at = clock_timestamp()
    where s.id = any (array(
        select o.id from devart_private.sessions o
        where o.user_id = end_sessions.user_id and o.ended_at is null
          and case end_sessions.scope
                when 'local' then o.id = end_sessions.session_id
                when 'others' then o.id is distinct from end_sessions.session_id
                else true
              end
        order by o.id for no key update))
$$;

-- Deleting an account ends its sessions.
create or replace function devart_private.end_session_of_deleted_user()
returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    new.ended_at := coalesce(new.ended_at, clock_timestamp());
    return new;
end
$$;
create or replace trigger sessions_user_deleted before update of user_id on devart_private.sessions
    for each row when (new.user_id is null)
    execute function devart_private.end_session_of_deleted_user();

-- Invalidates the backends' cache of ended sessions. ENABLE ALWAYS makes the trigger fire for
-- replicated changes too.
create or replace trigger sessions_forget_cached after update of ended_at, user_id
    on devart_private.sessions
    for each row when (old.ended_at is null and new.ended_at is not null)
    execute function devart_private.forget_cached();
alter table devart_private.sessions enable always trigger sessions_forget_cached;

-- Returns the Supabase Auth error code for an invalid user token, or null if the token is valid.
-- p_session_id is null for tokens that were created without a session (devart token).
create or replace function devart_private.session_problem(p_user_id uuid, p_session_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when exists (
            select from devart_private.sessions s
            where s.id = p_session_id and s.ended_at is not null) then 'session_not_found'
        when not exists (select from auth.users u where u.id = p_user_id) then 'user_not_found'
        when devart_private.is_suspended(p_user_id) then 'user_banned'
    end
$$;

-- Locks the calling user's account. Call it before any other check in a function that grants access
-- outside the session, such as a key or an invitation. A concurrent sign-out or role change then
-- either sees the new grant or makes this call fail. The session is checked again because
-- my_user_id's cache can be stale after the wait.
-- Errors: 28000 the session has ended, 40001 the role has changed since the transaction's snapshot.
create or replace function devart_private.lock_own_account()
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart.my_user_id();
begin
    if v_user_id is null then
        return;
    end if;
    perform devart_private.lock_user(v_user_id);
    -- Repeatable read would keep seeing the old role, so two admins could demote each other.
    perform from devart.user_roles r where r.user_id = v_user_id for share;
    if devart_private.session_problem(
        v_user_id, (current_setting('request.jwt.claims')::jsonb ->> 'session_id')::uuid
    ) = 'session_not_found' then
        perform devart_private.refuse_argument(
            'session_id', 'The session has ended. Sign in again.', '28000');
    end if;
end
$$;

-- Returns the account of an access token, or a refusal.
create or replace function devart_private.signed_in_user(user_id uuid, session_id uuid)
returns jsonb language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select case
        when p is null then devart_private.account_document(user_id)
        else jsonb_build_object('refused', p)
    end
    from devart_private.session_problem(user_id, session_id) p
$$;
