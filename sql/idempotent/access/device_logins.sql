-- `devart login`: a terminal shows a code, and its user confirms it in a signed-in browser.

-- Returns the code, such as WDJB-MJHT. It has only consonants, so that it is easy to type.
create or replace function devart_private.begin_device_login(device_sha256 bytea, address text)
returns text language sql security definer
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.device_logins (device_sha256, user_code, address, expires_at)
    values (
        begin_device_login.device_sha256,
        translate(left(gen_random_uuid()::text, 8), '0123456789abcdef', 'BCDFGHJKMNPRSTWX'),
        begin_device_login.address, now() + interval '10 minutes')
    returning overlay(user_code placing '-' from 5 for 0)
$$;

-- Returns an error code, or null. If address is given, the login must have come from there.
create or replace function devart_private.confirm_device_login(
    session_id uuid, user_code text, address text
)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_login devart_private.device_logins;
begin
    if not exists (select from devart_private.sessions s where s.id = session_id) then
        return 'session_not_found';
    end if;
    select l.* into v_login from devart_private.device_logins l
    where l.user_code = upper(translate(user_code, '- ', ''))
      and l.session_id is null and l.expires_at > now()
    for update;
    if not found then
        return 'device_code_not_found';
    elsif v_login.address <> address then
        return 'device_elsewhere';
    end if;
    update devart_private.device_logins l set session_id = session_id
    where l.device_sha256 = v_login.device_sha256;
    return null;
end
$$;

-- Exchanges a confirmed login for a session, once. The new session is as old as the one that
-- confirmed it. Otherwise a user could renew a session forever without signing in.
create or replace function devart_private.sign_in_by_device(
    device_sha256 bytea, refresh_sha256 bytea
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_login record;
    v_session_id uuid;
begin
    select l.address, s.user_id, s.created_at into v_login
    from devart_private.device_logins l left join devart_private.sessions s on s.id = l.session_id
    where l.device_sha256 = sign_in_by_device.device_sha256 and l.expires_at > now();
    if found and v_login.user_id is null then
        return '{"refused": "authorization_pending"}';
    end if;
    perform devart_private.lock_user(v_login.user_id);
    delete from devart_private.device_logins l using devart_private.sessions s
    where l.device_sha256 = sign_in_by_device.device_sha256 and s.id = l.session_id
      and s.user_id = v_login.user_id and not devart_private.is_suspended(s.user_id)
      and s.ended_at is null and s.created_at >= devart_private.session_cutoff();
    if not found then
        return '{"refused": "device_code_not_found"}';
    end if;
    v_session_id := devart_private.begin_session(
        v_login.user_id, 'device', refresh_sha256, v_login.address) ->> 'session_id';
    update devart_private.sessions s set created_at = v_login.created_at where s.id = v_session_id;
    return devart_private.session_document(v_session_id);
end
$$;
