-- Suspended users keep their account, but have no role (role_in) and no session (begin_session).

-- Suspends or reinstates a user. Returns the keys that the user issued.
-- Errors: 22023, 42501, P0002, 55000 the caller's own account.
create or replace function devart.set_user_suspended(user_id uuid, suspended boolean)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
begin
    perform devart_private.require_admin_of(user_id);
    perform devart_private.lock_user(user_id);
    if not exists (select from auth.users u where u.id = user_id) then
        perform devart_private.refuse_argument(
            'user_id', format('No account has the id %s.', user_id), 'P0002');
    elsif suspended is null then
        perform devart_private.refuse_argument('suspended', 'must be true or false');
    elsif suspended then
        insert into devart_private.suspended_users values (user_id) on conflict do nothing;
        perform devart_private.end_sessions(user_id, null, 'global');
        perform devart_private.withdraw_links(user_id);
        -- A suspended admin must not return through an invitation to a second address.
        perform devart_private.withdraw_invitations_of(user_id);
    else
        delete from devart_private.suspended_users s where s.user_id = user_id;
    end if;
    return devart_private.keys_to_replace(devart_private.address_of(user_id));
end
$$;

-- Skip the cascade from deleting an account, which would be logged as a reinstatement.
create or replace trigger suspended_users_audit after insert or delete
    on devart_private.suspended_users
    for each row when (pg_trigger_depth() = 0) execute function devart_private.audit();

-- Returns no rows unless the caller is an operator or an admin of the installation.
create or replace function devart.suspended_users()
returns table (user_id uuid, suspended_at timestamptz) language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select s.user_id, s.suspended_at from devart_private.suspended_users s
    where (select not devart_private.is_api_caller() or devart.may_administer())
$$;
