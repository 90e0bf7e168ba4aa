-- Handles users' commands and clicks in Slack. Each function returns a reply that only that user
-- sees.

-- A linked user must unlink first, so that another user's code cannot make them act for a different
-- account. Errors: 42501.
create or replace function devart_private.link_slack_user(p_slack_user text, p_code text)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_hash bytea := devart_private.telegram_code_hash(p_code);
    v_user_id uuid;
begin
    perform devart_private.require_bridge_of('notify.slack');
    if exists (select from devart_private.slack_links l where l.slack_user = p_slack_user) then
        return 'You are already linked. Send /devart unlink first.';
    end if;
    perform devart_private.lock_user(c.user_id) from devart_private.slack_link_codes c
    where c.code_hash = v_hash;
    delete from devart_private.slack_link_codes c
    where c.code_hash = v_hash and c.expires_at > now()
    returning c.user_id into v_user_id;
    if not found then
        return 'The code is invalid or has expired. A code works once, for ten minutes.';
    end if;
    insert into devart_private.slack_links (slack_user, user_id) values (p_slack_user, v_user_id)
    on conflict (user_id) do update set slack_user = excluded.slack_user, linked_at = now();
    return (select format('Linked to %s.', u.email) from auth.users u where u.id = v_user_id);
end
$$;

-- Errors: 42501.
create or replace function devart_private.unlink_slack_user(p_slack_user text)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_bridge_of('notify.slack');
    delete from devart_private.slack_links l where l.slack_user = p_slack_user;
    return case when found then 'Unlinked.' else 'You are not linked.' end;
end
$$;

-- Votes on the request whose message had this digest. Returns null if the vote counts, since the
-- message will show it. Errors: 42501, and transient ones.
create or replace function devart_private.decide_by_slack(
    p_slack_user text, p_approval_id uuid, p_digest text, p_decision text, p_comment text
)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid;
    v_approval devart.approvals;
begin
    perform devart_private.require_bridge_of('notify.slack');
    select l.user_id into v_user_id from devart_private.slack_links l
    where l.slack_user = p_slack_user;
    if not found then
        return 'Your Slack account is not linked. Get a code in the console or with '
            '"devart slack link", and send /devart link CODE.';
    end if;
    select a.* into v_approval from devart.approvals a
    where a.id = p_approval_id and encode(a.digest, 'hex') = p_digest and a.status = 'PENDING';
    if not found then
        return 'This request is already decided or no longer open.';
    end if;
    begin
        perform devart_private.decide_from_chat(v_user_id, v_approval, p_decision, p_comment);
        return null;
    exception when others then
        if devart_private.is_transient_error(sqlstate) then
            raise;
        end if;
        perform devart_private.refresh_slack_messages(p_approval_id);
        return 'Your vote was not counted: ' || devart_private.refusal_in_words(sqlstate, sqlerrm);
    end;
end
$$;
