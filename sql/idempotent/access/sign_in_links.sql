-- Emailed links, and the codes that a browser exchanges for a session.
--
-- Opening a link does not consume it, because malware scanners open links too. The target page
-- consumes it, with a code that only the requesting browser can use (PKCE) or with the link's own
-- token. Refusals are returned as in sessions.sql.
--
-- An email is written to the outbox in the transaction that causes it, and contains no secret. Its
-- link's token is generated when the API sends it (write_letter). Until then, the pending action is
-- stored under a placeholder hash that matches no token (docs/design/api.md).

-- Queues an email for the API to send. letter names a template in services/kit/src/mail/templates.
-- place is the link's final redirect target, or null if email is not configured. link is the id of
-- the pending action. The work is the same for every address: whether it has an account is checked
-- only when the email is sent.
create or replace function devart_private.post_letter(
    letter text, email text, place text, code_challenge text default null, link uuid default null
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if post_letter.place is null then
        return;
    end if;
    insert into devart_private.outbox (topic, payload)
    values ('api.letter', jsonb_strip_nulls(jsonb_build_object(
        'letter', post_letter.letter, 'email', post_letter.email, 'place', post_letter.place,
        'code_challenge', post_letter.code_challenge, 'link', post_letter.link)));
    perform devart_private.wake('api.letter');
end
$$;

-- Returns the placeholder hash for the pending link with this id. No token has this hash.
create or replace function devart_private.hash_of_no_token(p_id uuid)
returns bytea language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select uuid_send(p_id) || uuid_send(p_id)
$$;

-- Returns whether anyone can create an account.
create or replace function devart_private.sign_up_is_open()
returns boolean language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(devart_private.setting('sign_up_open') = 'true', false);
end
$$;

-- Stores a password recovery link.
create or replace function devart_private.ask_for_recovery(
    user_id uuid, token_sha256 bytea, code_challenge text
)
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    select devart_private.lock_user(ask_for_recovery.user_id);
    insert into devart_private.mailed_links
        (token_sha256, purpose, email, user_id, code_challenge, expires_at)
    select ask_for_recovery.token_sha256, 'recovery', u.email, u.id,
        ask_for_recovery.code_challenge, now() + interval '1 hour'
    from auth.users u where u.id = ask_for_recovery.user_id
$$;

-- Stores another link for an invitation. Returns false if there is no valid invitation.
create or replace function devart_private.add_invitation_link(email text, token_sha256 bytea)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.mailed_links (token_sha256, purpose, email, expires_at)
    select add_invitation_link.token_sha256, 'invite', i.email, i.expires_at
    from devart_private.invitations i
    where i.email = lower(add_invitation_link.email) and i.expires_at > now()
    -- A concurrent withdrawal either sees the new link, or commits first and hides the invitation.
    for share;
    return found;
end
$$;

-- Stores a sign-up request and queues its email. The password applies only if the requesting
-- browser also uses the link. No account exists until then, so a user cannot claim an address that
-- they do not own.
create or replace function devart_private.ask_for_sign_up(
    new_user_id uuid, email text, encrypted_password text, user_metadata jsonb,
    code_challenge text, place text
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_link uuid := gen_random_uuid();
begin
    perform devart_private.check_json(ask_for_sign_up.user_metadata, 'data', 4096);
    insert into devart_private.mailed_links
        (token_sha256, purpose, email, code_challenge, new_user_id, encrypted_password,
         user_metadata, expires_at)
    values (devart_private.hash_of_no_token(v_link), 'signup', lower(ask_for_sign_up.email),
            ask_for_sign_up.code_challenge, ask_for_sign_up.new_user_id,
            ask_for_sign_up.encrypted_password, ask_for_sign_up.user_metadata,
            now() + interval '1 day');
    perform devart_private.post_letter(
        'signup', ask_for_sign_up.email, ask_for_sign_up.place, null, v_link);
end
$$;

-- Chooses the email template for a sign-up request: account_exists if the address has an account,
-- or invite if it is invited, so that the invitation is used through its own link. Returns null (no
-- email) if sign-up is closed, or the request is gone because another link created the account.
create or replace function devart_private.sign_up_template(p_email text, p_link uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when not devart_private.sign_up_is_open() or not exists (
            select from devart_private.mailed_links l
            where l.token_sha256 = devart_private.hash_of_no_token(p_link)) then null
        when devart_private.user_of(p_email) is not null then 'account_exists'
        when exists (
            select from devart_private.invitations i
            where i.email = lower(p_email) and i.expires_at > now()) then 'invite'
        else 'signup' end
$$;

-- Creates a link with this token for a pending action. Its lifetime starts now. Returns false if
-- the action was withdrawn or has expired.
create or replace function devart_private.add_link(p_link uuid, p_token_sha256 bytea)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_link devart_private.mailed_links;
begin
    -- Without the lock, a concurrent withdraw_links would miss the new link.
    perform devart_private.lock_user(l.user_id)
    from devart_private.mailed_links l
    where l.token_sha256 = devart_private.hash_of_no_token(p_link);
    select l.* into v_link from devart_private.mailed_links l
    where l.token_sha256 = devart_private.hash_of_no_token(p_link) and l.expires_at > now();
    if not found then
        return false;
    end if;
    v_link.token_sha256 := p_token_sha256;
    v_link.expires_at := now() + case v_link.purpose
        when 'signup' then interval '1 day' else interval '1 hour' end;
    insert into devart_private.mailed_links values (v_link.*);
    return true;
end
$$;

-- Prepares an outbox email for sending, and creates its link with this token. Returns {"letter",
-- "email", "place"}, or null if the email is obsolete. After a crash the email may be sent twice,
-- and both links are valid.
create or replace function devart_private.write_letter(outbox_id bigint, token_sha256 bytea)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_row devart_private.outbox;
    v_template text;
    v_email text;
    v_link uuid;
    v_user_id uuid;
    v_is_wanted boolean;
begin
    select o.* into v_row from devart_private.outbox o
    where o.id = write_letter.outbox_id and o.topic = 'api.letter';
    v_template := v_row.payload ->> 'letter';
    v_email := v_row.payload ->> 'email';
    v_link := v_row.payload ->> 'link';
    if v_template = 'signup' then
        v_template := devart_private.sign_up_template(v_email, v_link);
    end if;
    case
    when v_template is null then
        return null;
    when v_template = 'recovery' then
        v_user_id := devart_private.user_of(v_email);
        -- Skip requests older than a day. A user who still needs the link has asked again.
        v_is_wanted := v_user_id is not null and v_row.created_at > now() - interval '1 day'
            and not devart_private.is_suspended(v_user_id);
        if v_is_wanted then
            perform devart_private.ask_for_recovery(
                v_user_id, write_letter.token_sha256, v_row.payload ->> 'code_challenge');
            -- Send to the account's stored address, not to the spelling that matched it.
            select u.email into v_email from auth.users u where u.id = v_user_id;
        end if;
    when v_template = 'invite' then
        v_is_wanted := devart_private.add_invitation_link(v_email, write_letter.token_sha256);
    when v_template in ('account_exists', 'email_changed') then
        v_is_wanted := true;
    else
        v_is_wanted := devart_private.add_link(v_link, write_letter.token_sha256);
    end case;
    return case when v_is_wanted then jsonb_build_object(
        'letter', v_template, 'email', v_email, 'place', v_row.payload -> 'place') end;
end
$$;

-- Opens a link without consuming it. If the link was requested with a PKCE challenge, stores a code
-- for the target page. Otherwise the page gets the link's token. Returns {"purpose", "has_code"},
-- or a refusal such as {"refused": "otp_expired"}.
create or replace function devart_private.open_link(token_sha256 bytea, code_sha256 bytea)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_link devart_private.mailed_links;
begin
    select l.* into v_link from devart_private.mailed_links l
    where l.token_sha256 = open_link.token_sha256 and l.expires_at > now()
    for key share;
    if not found then
        return '{"refused": "otp_expired"}';
    end if;
    if not devart_private.passwords_are_on() then
        return '{"refused": "email_provider_disabled"}';
    end if;
    if v_link.code_challenge is not null then
        insert into devart_private.sign_in_codes
            (code_sha256, link_sha256, code_challenge, expires_at)
        values (open_link.code_sha256, v_link.token_sha256, v_link.code_challenge,
                now() + interval '5 minutes');
    end if;
    return jsonb_build_object(
        'purpose', v_link.purpose, 'has_code', v_link.code_challenge is not null);
end
$$;

-- Deletes and returns a link. Returns null if it is expired or already used.
create or replace function devart_private.take_away_link(p_token_sha256 bytea)
returns devart_private.mailed_links language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_link devart_private.mailed_links;
begin
    perform devart_private.lock_user(l.user_id)
    from devart_private.mailed_links l where l.token_sha256 = p_token_sha256;
    delete from devart_private.mailed_links l
    where l.token_sha256 = p_token_sha256 and l.expires_at > now()
    returning l.* into v_link;
    return v_link;
end
$$;

-- Changes an account's email address after confirmation. Returns false if the address is taken.
create or replace function devart_private.set_email(p_user_id uuid, p_email text)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update auth.users u set email = p_email, updated_at = now()
    where u.id = p_user_id and devart_private.user_of(p_email) is null;
    if not found then
        return false;
    end if;
    -- An account's address must have no invitation, because withdrawing it would delete the
    -- account.
    delete from devart_private.invitations i where i.email = lower(p_email);
    -- This includes the links that were sent to the old address.
    perform devart_private.withdraw_links(p_user_id);
    return true;
exception when unique_violation then
    return false;
end
$$;

-- Creates an account for a confirmed address and returns its id. If a concurrent transaction
-- created the account first, returns that one.
create or replace function devart_private.make_user(
    p_user_id uuid, p_email text, p_encrypted_password text, p_user_metadata jsonb
)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into auth.users
        (id, email, encrypted_password, raw_user_meta_data, email_confirmed_at)
    values (coalesce(p_user_id, gen_random_uuid()), lower(p_email), p_encrypted_password,
            p_user_metadata, now())
    on conflict on constraint users_email_key do nothing;
    return devart_private.user_of(p_email);
end
$$;

-- Performs a link's action and starts a session for its user. p_place is passed to post_letter for
-- the follow-up email, which only an address change needs.
create or replace function devart_private.use_link(
    p_link devart_private.mailed_links, p_refresh_sha256 bytea, p_address text, p_place text
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := p_link.user_id;
    v_email text;
begin
    if not devart_private.passwords_are_on() then
        return '{"refused": "email_provider_disabled"}';
    elsif p_link.purpose = 'signup' and not devart_private.sign_up_is_open() then
        return '{"refused": "signup_disabled"}';
    elsif p_link.purpose in ('invite', 'signup') then
        v_user_id := devart_private.make_user(
            p_link.new_user_id, p_link.email, p_link.encrypted_password, p_link.user_metadata);
    elsif p_link.new_email is not null then
        -- The old address has confirmed the change. Ask the new address next.
        perform devart_private.ask_for_email_change(v_user_id, null, p_link.new_email, p_place);
    elsif p_link.purpose = 'email_change' then
        select u.email into v_email from auth.users u where u.id = v_user_id;
        if not devart_private.set_email(v_user_id, p_link.email) then
            return '{"refused": "email_exists"}';
        end if;
        perform devart_private.post_letter('email_changed', v_email, p_place);
    end if;
    return devart_private.begin_session(v_user_id, p_link.purpose, p_refresh_sha256, p_address);
end
$$;

-- Signs in with a link's own token. email, if not null, must be the link's recipient. place is
-- passed to post_letter for any follow-up email.
create or replace function devart_private.sign_in_by_link(
    token_sha256 bytea, purpose text, email text, refresh_sha256 bytea, address text, place text
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_link devart_private.mailed_links;
begin
    if exists (
        select from devart_private.mailed_links l
        where l.token_sha256 = sign_in_by_link.token_sha256 and l.purpose = sign_in_by_link.purpose
          and coalesce(lower(sign_in_by_link.email) = l.email, true)
    ) then
        v_link := devart_private.take_away_link(token_sha256);
    end if;
    if v_link.token_sha256 is null then
        return '{"refused": "otp_expired"}';
    end if;
    -- The token proves only that the user reads this mailbox. An attacker may have requested the
    -- link and chosen the password, so discard it. The user sets a new one.
    v_link.encrypted_password := null;
    v_link.user_metadata := null;
    return devart_private.use_link(v_link, refresh_sha256, address, place);
end
$$;

-- Exchanges a code for a session, once. code_verifier is the PKCE verifier (RFC 7636, S256).
create or replace function devart_private.sign_in_by_code(
    code_sha256 bytea, code_verifier text, refresh_sha256 bytea, address text
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_code devart_private.sign_in_codes;
    v_link devart_private.mailed_links;
    v_challenge text := translate(
        encode(sha256(convert_to(code_verifier, 'UTF8')), 'base64'), '+/=', '-_');
begin
    select c.* into v_code from devart_private.sign_in_codes c
    where c.code_sha256 = sign_in_by_code.code_sha256;
    if not found then
        return '{"refused": "flow_state_not_found"}';
    elsif v_code.expires_at <= now() then
        return '{"refused": "flow_state_expired"}';
    elsif v_code.code_challenge <> v_challenge then
        return '{"refused": "bad_code_verifier"}';
    end if;
    if v_code.link_sha256 is not null then
        v_link := devart_private.take_away_link(v_code.link_sha256);
        if v_link.token_sha256 is not null then
            return devart_private.use_link(v_link, refresh_sha256, address, null);
        end if;
    else
        perform devart_private.lock_user(v_code.user_id);
        delete from devart_private.sign_in_codes c
        where c.code_sha256 = sign_in_by_code.code_sha256;
        if found then
            return devart_private.begin_session(v_code.user_id, 'oauth', refresh_sha256, address);
        end if;
    end if;
    return '{"refused": "flow_state_not_found"}';
end
$$;

-- Updates a user's own account atomically. A null argument leaves that field unchanged. is_proved
-- means that the current password was given. A new password requires is_proved or a sign-in within
-- the last 15 minutes. A new address must be confirmed by email, and first by the old address
-- unless is_proved. place is passed to post_letter. Returns {"user"}, or a refusal.
create or replace function devart_private.change_account(
    user_id uuid, session_id uuid, is_proved boolean, encrypted_password text, user_metadata jsonb,
    new_email text, place text
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_problem text;
    v_email text;
begin
    perform devart_private.lock_user(change_account.user_id);
    v_problem := devart_private.session_problem(user_id, session_id);
    if v_problem is null and coalesce(encrypted_password, new_email) is not null
       and not devart_private.passwords_are_on() then
        v_problem := 'email_provider_disabled';
    end if;
    if v_problem is null and encrypted_password is not null and not is_proved and not exists (
        select from devart_private.sessions s
        where s.id = session_id and s.created_at > now() - interval '15 minutes'
    ) then
        v_problem := 'reauthentication_needed';
    end if;
    if v_problem is not null then
        return jsonb_build_object('refused', v_problem);
    end if;
    if encrypted_password is not null then
        perform devart_private.set_password(user_id, encrypted_password, session_id);
    end if;
    if user_metadata is not null then
        perform devart_private.merge_user_metadata(user_id, user_metadata);
    end if;
    select u.email into v_email from auth.users u where u.id = change_account.user_id;
    if lower(new_email) <> lower(v_email) then
        perform devart_private.ask_for_email_change(
            user_id, case when not is_proved then v_email end, lower(new_email), place);
    end if;
    return jsonb_build_object('user', devart_private.account_document(user_id));
end
$$;

-- Merges p_changes into the user's metadata. A null value removes its key. The limit is small
-- because every access token contains the metadata. Errors: 22023 too large, or rejected by
-- check_json.
create or replace function devart_private.merge_user_metadata(p_user_id uuid, p_changes jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_merged jsonb;
begin
    select coalesce(jsonb_object_agg(m.key, m.value), '{}') into v_merged
    from auth.users u, jsonb_each(coalesce(u.raw_user_meta_data, '{}') || p_changes) m
    where u.id = p_user_id and m.value <> 'null';
    perform devart_private.check_json(v_merged, 'data', 4096);
    update auth.users u set raw_user_meta_data = v_merged, updated_at = now()
    where u.id = p_user_id;
end
$$;

-- Stores an address change, replacing any pending one, and queues the confirmation email. If
-- p_old_email is not null, that address must confirm first. PKCE is not used, because supabase-js
-- discards its verifier after it updates an account.
create or replace function devart_private.ask_for_email_change(
    p_user_id uuid, p_old_email text, p_new_email text, p_place text
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_link uuid := gen_random_uuid();
begin
    delete from devart_private.mailed_links l
    where l.user_id = p_user_id and l.purpose = 'email_change';
    insert into devart_private.mailed_links
        (token_sha256, purpose, email, user_id, new_email, expires_at)
    values (devart_private.hash_of_no_token(v_link), 'email_change',
            coalesce(p_old_email, p_new_email), p_user_id,
            case when p_old_email is not null then p_new_email end, now() + interval '1 day');
    perform devart_private.post_letter(
        case when p_old_email is null then 'email_change' else 'email_leave' end,
        coalesce(p_old_email, p_new_email), p_place, null, v_link);
end
$$;
