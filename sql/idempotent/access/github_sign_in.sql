-- Sign-in with GitHub: the OAuth redirect and callback, and finding the user's account. OpenID
-- Connect uses the same redirect state (github_trips).

-- Records that a browser is being redirected to GitHub. The state expires after ten minutes.
create or replace function devart_private.leave_for_github(
    state_sha256 bytea, browser_sha256 bytea, redirect_to text, code_challenge text
)
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.github_trips
        (state_sha256, browser_sha256, redirect_to, code_challenge, expires_at)
    values (leave_for_github.state_sha256, leave_for_github.browser_sha256,
            leave_for_github.redirect_to, leave_for_github.code_challenge,
            now() + interval '10 minutes')
$$;

-- Consumes the OAuth state and returns the browser's original destination. Returns no row if the
-- state is expired, already used, or belongs to another browser.
create or replace function devart_private.return_from_github(
    state_sha256 bytea, browser_sha256 bytea
)
returns table (redirect_to text, code_challenge text) language sql security definer
set search_path = pg_catalog, pg_temp as $$
    delete from devart_private.github_trips t
    where t.state_sha256 = return_from_github.state_sha256
      and t.browser_sha256 = return_from_github.browser_sha256 and t.expires_at > now()
    returning t.redirect_to, t.code_challenge
$$;

-- Stores the code that the user's browser exchanges for a session. Uses the account already linked
-- to this GitHub user, or else the account with the address that GitHub verified. Otherwise creates
-- an account, if the user is invited or sign-up is open. Returns a Supabase Auth error code, or
-- null on success.
create or replace function devart_private.sign_in_by_github(
    github_id text, email text, profile jsonb, code_sha256 bytea, code_challenge text
)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid;
begin
    perform devart_private.lock_user(i.user_id)
    from devart_private.identities i where i.provider = 'github' and i.provider_id = github_id;
    update devart_private.identities i set last_sign_in_at = now(), identity_data = profile
    where i.provider = 'github' and i.provider_id = github_id
    returning i.user_id into v_user_id;
    if not found then
        if sign_in_by_github.email is null then
            return 'provider_email_needs_verification';
        end if;
        v_user_id := devart_private.user_of(sign_in_by_github.email);
        if v_user_id is null and not devart_private.sign_up_is_open() and not exists (
            select from devart_private.invitations i
            where i.email = lower(sign_in_by_github.email) and i.expires_at > now()
            union all
            select from devart_private.pending_roles(sign_in_by_github.email)
        ) then
            return 'signup_disabled';
        end if;
        v_user_id := coalesce(
            v_user_id, devart_private.make_user(null, sign_in_by_github.email, null, null));
        perform devart_private.lock_user(v_user_id);
        insert into devart_private.identities (provider, provider_id, user_id, identity_data)
        values ('github', github_id, v_user_id, profile)
        on conflict on constraint identities_pkey do nothing;
    end if;
    if devart_private.is_suspended(v_user_id) then
        return 'user_banned';
    end if;
    insert into devart_private.sign_in_codes (code_sha256, user_id, code_challenge, expires_at)
    values (sign_in_by_github.code_sha256, v_user_id, sign_in_by_github.code_challenge,
            now() + interval '5 minutes');
    return null;
end
$$;
