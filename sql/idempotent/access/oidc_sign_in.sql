-- Sign-in with OpenID Connect, after the API has verified the ID token.

-- Stores the code that the user's browser exchanges for a session, or returns an error code.
-- email is null unless it is verified or trusted, and only the first sign-in uses it. groups is
-- null if the provider left them out, which changes no role.
create or replace function devart_private.sign_in_by_oidc(
    issuer text, subject text, email text, groups text[], code_sha256 bytea, code_challenge text
)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_identity constant text := issuer || ' ' || subject;
    v_user_id uuid;
begin
    -- A reset may unlink the identity during the wait, so it is read again.
    perform devart_private.lock_user(i.user_id)
    from devart_private.identities i where i.provider = 'oidc' and i.provider_id = v_identity;
    select i.user_id into v_user_id
    from devart_private.identities i where i.provider = 'oidc' and i.provider_id = v_identity;
    if not found then
        if email is null then
            return 'oidc_email_not_verified';
        end if;
        v_user_id := coalesce(
            devart_private.user_of(email), devart_private.make_user(null, email, null, null));
        perform devart_private.lock_user(v_user_id);
        -- A new employee who gets a former one's address must not get their account.
        if exists (
            select from devart_private.identities i
            where i.user_id = v_user_id and i.provider = 'oidc'
              and i.identity_data ->> 'iss' = issuer and i.provider_id <> v_identity
        ) then
            return 'identity_already_exists';
        end if;
    end if;
    if devart_private.is_suspended(v_user_id) then
        return 'user_banned';
    end if;
    insert into devart_private.identities (provider, provider_id, user_id, identity_data)
    values ('oidc', v_identity, v_user_id,
            jsonb_build_object('iss', issuer, 'sub', subject, 'groups_omitted', groups is null))
    on conflict on constraint identities_pkey do update
        set identity_data = excluded.identity_data, last_sign_in_at = now();
    if groups is not null then
        perform devart_private.apply_groups(v_user_id, groups);
    end if;
    insert into devart_private.sign_in_codes (code_sha256, user_id, code_challenge, expires_at)
    values (sign_in_by_oidc.code_sha256, v_user_id, sign_in_by_oidc.code_challenge,
            now() + interval '5 minutes');
    return null;
end
$$;
