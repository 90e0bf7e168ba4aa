-- Links Telegram users to devart accounts. The user gets a code from devart and sends it to the
-- bot. A code works once, for ten minutes, and a Telegram user gets five guesses in ten minutes.

-- Returns the SHA-256 of a normalized code. Case and punctuation are ignored, O is read as 0, and I
-- and L as 1.
create or replace function devart_private.telegram_code_hash(p_code text)
returns bytea language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select sha256(convert_to(
        translate(upper(regexp_replace(p_code, '[^0-9A-Za-z]', '', 'g')), 'OIL', '011'), 'UTF8'))
$$;

-- Returns a code such as ABCD-EFGH-JKMN: twelve base32 characters, each from five random bits of a
-- UUID.
create or replace function devart_private.new_telegram_code()
returns text language sql volatile
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select regexp_replace(string_agg(
        substr('0123456789ABCDEFGHJKMNPQRSTVWXYZ', (get_byte(r.bytes, b.place) & 31) + 1, 1), ''
        order by b.place), '(....)(....)(....)', '\1-\2-\3')
    from (select uuid_send(gen_random_uuid()) as bytes) r,
        -- Skips the bytes around the UUID's version.
        unnest('{0,1,2,3,4,5,8,9,10,11,12,13}'::int[]) as b (place)
$$;

-- Returns the user whose link is meant: the caller, or the user that an admin or operator names.
-- Errors: 42501, 22023 an operator omitted the user.
create or replace function devart_private.telegram_link_owner(p_user_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_caller uuid := devart.my_user_id();
begin
    if not devart_private.sees_project(devart.current_project())
       or devart.my_account_id() is not null then
        raise exception 'only users with a role may do this' using errcode = '42501';
    end if;
    if p_user_id is distinct from v_caller and p_user_id is not null then
        perform devart_private.require_installation_admin();
    end if;
    if coalesce(p_user_id, v_caller) is null then
        perform devart_private.refuse_argument(
            'user_id', 'must be given by callers who are not users');
    end if;
    return coalesce(p_user_id, v_caller);
end
$$;

-- Creates a link code for the caller's account, or for the account that an operator names. The
-- Telegram user who sends `/link CODE` to the bot in a private chat is linked to that account. The
-- code works once, until expires_at, and replaces an earlier one.
-- Errors: 42501 for agents and for users who name another user, P0002, 22023.
create or replace function devart.create_telegram_link_code(
    user_id uuid default null, out code text, out expires_at timestamptz
)
language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid;
begin
    perform devart_private.lock_own_account();
    v_user_id := devart_private.telegram_link_owner(create_telegram_link_code.user_id);
    -- This applies to admins too, since the code would let them act as the other user.
    if devart_private.is_api_caller() and v_user_id is distinct from devart.my_user_id() then
        raise exception 'users may link only their own account' using errcode = '42501';
    end if;
    if devart_private.role_in(devart_private.home_project(v_user_id), v_user_id) is null then
        perform devart_private.refuse_argument(
            'user_id', format('User %s does not exist or has no role.', v_user_id), 'P0002');
    end if;
    code := devart_private.new_telegram_code();
    expires_at := now() + interval '10 minutes';
    insert into devart_private.telegram_link_codes as c (user_id, code_hash, expires_at)
    values (v_user_id, devart_private.telegram_code_hash(code),
            create_telegram_link_code.expires_at)
    on conflict on constraint telegram_link_codes_pkey do update
        set code_hash = excluded.code_hash, expires_at = excluded.expires_at;
end
$$;

-- Deletes the caller's link and any unused code. Admins and operators can name another user.
-- Returns whether there was a link.
-- Errors: 42501, 22023.
create or replace function devart.unlink_telegram(user_id uuid default null)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart_private.telegram_link_owner(unlink_telegram.user_id);
begin
    delete from devart_private.telegram_link_codes c where c.user_id = v_user_id;
    delete from devart_private.telegram_links l where l.user_id = v_user_id;
    return found;
end
$$;

-- Whether the caller's account is linked to a Telegram user.
create or replace function devart.has_telegram_link()
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart_private.telegram_links l where l.user_id = devart.my_user_id());
end
$$;

create or replace trigger telegram_links_audit after insert or update or delete
    on devart_private.telegram_links
    for each row execute function devart_private.audit();

-- Counts an attempt to use a code. Errors: 55000 too many attempts.
create or replace function devart_private.check_telegram_guesses(p_telegram_user_id bigint)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_guesses int;
begin
    insert into devart_private.telegram_strangers as s (telegram_user_id, guesses)
    values (p_telegram_user_id, 1)
    on conflict (telegram_user_id) do update
        set guesses = case when s.guessing_since > now() - interval '10 minutes'
                           then least(s.guesses, 999999999) + 1 else 1 end,
            guessing_since = case when s.guessing_since > now() - interval '10 minutes'
                                  then s.guessing_since else now() end
    returning s.guesses into v_guesses;
    if v_guesses > 5 then
        raise exception 'too many invalid codes: try again in ten minutes'
            using errcode = '55000';
    end if;
end
$$;

-- Links a Telegram user to the code's account, replacing that account's previous link. Returns
-- whether the code was valid. A correct code also counts as an attempt.
-- Errors: 55000 too many attempts, or the user is already linked. Anyone can send a URL that
-- contains a code, and opening it must not switch a user to another account.
create or replace function devart_private.link_telegram(p_telegram_user_id bigint, p_code text)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid;
begin
    if exists (
        select from devart_private.telegram_links l where l.telegram_user_id = p_telegram_user_id
    ) then
        raise exception 'you are already linked: send /unlink first' using errcode = '55000';
    end if;
    perform devart_private.check_telegram_guesses(p_telegram_user_id);
    perform devart_private.lock_user(c.user_id) from devart_private.telegram_link_codes c
    where c.code_hash = devart_private.telegram_code_hash(p_code);
    delete from devart_private.telegram_link_codes c
    where c.code_hash = devart_private.telegram_code_hash(p_code) and c.expires_at > now()
    returning c.user_id into v_user_id;
    if not found then
        return false;
    end if;
    perform devart_private.record_decision('telegram link ' || v_user_id);
    delete from devart_private.telegram_links l where l.user_id = v_user_id;
    insert into devart_private.telegram_links (telegram_user_id, user_id)
    values (p_telegram_user_id, v_user_id);
    delete from devart_private.telegram_strangers s
    where s.telegram_user_id = p_telegram_user_id;
    return true;
end
$$;

-- Whether to send linking instructions to an unlinked user, which happens at most once an hour.
create or replace function devart_private.is_stranger_to_be_told(p_telegram_user_id bigint)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.telegram_strangers as s (telegram_user_id, told_at)
    values (p_telegram_user_id, now())
    on conflict (telegram_user_id) do update set told_at = excluded.told_at
        where s.told_at is null or s.told_at < now() - interval '1 hour';
    return found;
end
$$;
