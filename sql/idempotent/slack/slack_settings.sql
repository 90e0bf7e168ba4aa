-- Slack settings: a user's account link and a project's channel. Link codes have the same format as
-- Telegram's.

-- The calling user. Errors: 42501 for any other caller, and for a user without a role.
create or replace function devart_private.slack_link_owner()
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if devart.my_user_id() is null or devart.get_my_role() is null then
        raise exception 'only users with a role may do this' using errcode = '42501';
    end if;
    return devart.my_user_id();
end
$$;

-- Errors: 42501.
create or replace function devart.create_slack_link_code(out code text, out expires_at timestamptz)
language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.lock_own_account();
    code := devart_private.new_telegram_code();
    expires_at := now() + interval '10 minutes';
    insert into devart_private.slack_link_codes (user_id, code_hash, expires_at)
    values (devart_private.slack_link_owner(), devart_private.telegram_code_hash(code),
            create_slack_link_code.expires_at)
    on conflict (user_id) do update
        set code_hash = excluded.code_hash, expires_at = excluded.expires_at;
end
$$;

-- Errors: 42501.
create or replace function devart.unlink_slack()
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart_private.slack_link_owner();
begin
    delete from devart_private.slack_link_codes c where c.user_id = v_user_id;
    delete from devart_private.slack_links l where l.user_id = v_user_id;
    return found;
end
$$;

-- Errors: 42501, 22023.
create or replace function devart.set_slack_channel(channel text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
begin
    perform devart_private.require_admin('settings');
    if set_slack_channel.channel is null then
        delete from devart_private.slack_channels c where c.project_id = v_project_id;
        return;
    elsif set_slack_channel.channel !~ '^[CG][A-Z0-9]{6,30}$' then
        perform devart_private.refuse_argument('channel',
            'must be a channel ID such as C0123456789, which Slack shows in the channel details');
    elsif devart_private.is_api_caller() and exists (
        select from devart_private.slack_channels c
        where c.channel = set_slack_channel.channel and c.project_id <> v_project_id
          and devart_private.role_in(c.project_id, devart.my_user_id()) is distinct from 'admin'
    ) then
        perform devart_private.refuse_argument('channel',
            'Another project uses this channel. Only an admin of both projects can share it.');
    end if;
    insert into devart_private.slack_channels (project_id, channel)
    values (v_project_id, set_slack_channel.channel)
    on conflict (project_id) do update set channel = excluded.channel;
end
$$;

-- Errors: 42501.
create or replace function devart.slack_status(
    out is_enabled boolean, out channel text, out is_linked boolean
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
begin
    if not devart_private.sees_project(v_project_id) then
        raise exception 'only users with a role may do this' using errcode = '42501';
    end if;
    is_enabled := devart_private.setting('outbox_topics') ? 'notify.slack';
    channel := (
        select c.channel from devart_private.slack_channels c where c.project_id = v_project_id);
    is_linked := exists (
        select from devart_private.slack_links l where l.user_id = devart.my_user_id());
end
$$;

create or replace trigger slack_links_audit after insert or update or delete
    on devart_private.slack_links
    for each row execute function devart_private.audit();

create or replace trigger slack_channels_audit after insert or update or delete
    on devart_private.slack_channels
    for each row execute function devart_private.audit();
