-- Projects in Telegram. The chats of TELEGRAM_CHAT_ID belong to the project "default". The members
-- of other projects are notified in their private chats.

create or replace function devart_private.alerts_to_telegram_members()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.setting('outbox_topics') ? 'telegram.alert' then
        return null;
    elsif new.kind = 'approval_requested' then
        perform devart_private.ask_in_telegram((new.payload ->> 'approval_id')::uuid, m.user_id)
        from devart.project_members m
        where m.project_id = new.project_id
          and devart_private.role_in(m.project_id, m.user_id) <= 'supervisor';
        return null;
    end if;
    perform devart_private.write_to_telegram('alerts ' || l.telegram_user_id, jsonb_build_object(
        'kind', 'member_alert', 'chat', l.telegram_user_id::text, 'project', p.name,
        'alert', jsonb_build_object('kind', new.kind) || new.payload))
    from devart.projects p
    join devart.project_members m on m.project_id = p.id
    join devart_private.telegram_links l on l.user_id = m.user_id
    where p.id = new.project_id and devart_private.role_in(p.id, m.user_id) is not null;
    return null;
end
$$;

create or replace trigger alerts_to_telegram_members after insert on devart.alerts
    for each row when (new.project_id <> devart.default_project())
    execute function devart_private.alerts_to_telegram_members();

-- Chooses the project of the user's commands, unless p_name is empty, and returns its name.
-- Errors: 42501 not one of the user's projects.
create or replace function devart_private.choose_telegram_project(p_user_id uuid, p_name text)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_name <> '' then
        update devart_private.telegram_links l set chosen_project = p.name
        from devart.projects p
        where l.user_id = p_user_id and p.name = p_name
          and devart_private.role_in(p.id, p_user_id) is not null;
        if not found then
            perform devart_private.refuse_project(p_name);
        end if;
    end if;
    return (
        select jsonb_build_object('name', coalesce(l.chosen_project, p.name))
        from devart_private.telegram_links l, devart.projects p
        where l.user_id = p_user_id and p.id = devart_private.home_project(p_user_id));
end
$$;
