-- Signing in with GitHub: the way there and back, and whose account it is. OpenID Connect uses the
-- same trips.

-- Notes that a browser leaves for GitHub. It has ten minutes.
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

-- Where a browser that comes back wanted to go; no row unless it is the one that left, in time and
-- for the first time.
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

-- Notes the code by which the person's page gets a session. The account is the one that this person
-- of GitHub had before, else the one with the address that GitHub has verified, else a new one, if
-- the person is invited or anybody may come. Returns why not, with a code of Supabase Auth.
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
            select from devart_private.pending_members m
            where m.email = lower(sign_in_by_github.email)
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
