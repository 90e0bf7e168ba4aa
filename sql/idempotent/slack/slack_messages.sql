-- Messages to Slack. New ones have their channel as the outbox key, so they stay in order while
-- Slack rate-limits it. Updates have the approval's id, so they do not wait behind those.

create or replace function devart_private.alerts_to_slack()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.enqueue('notify.slack', c.channel, jsonb_build_object(
        'channel', c.channel) || case new.kind
        when 'approval_requested' then jsonb_build_object('approval', new.payload -> 'approval_id')
        else jsonb_build_object('alert', jsonb_build_object(
            'project', p.name, 'payload', jsonb_build_object('kind', new.kind) || new.payload)) end)
    from devart_private.slack_channels c join devart.projects p on p.id = c.project_id
    where c.project_id = new.project_id;
    return null;
end
$$;

create or replace trigger alerts_to_slack after insert on devart.alerts
    for each row execute function devart_private.alerts_to_slack();

create or replace function devart_private.refresh_slack_messages(p_approval_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.enqueue('notify.slack', m.approval_id::text, jsonb_build_object(
        'channel', m.channel, 'approval', m.approval_id))
    from devart_private.slack_messages m where m.approval_id = p_approval_id;
end
$$;

create or replace function devart_private.approvals_to_slack()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.refresh_slack_messages(new.id);
    return null;
end
$$;

create or replace trigger approvals_to_slack after update of status, last_vote_at
    on devart.approvals
    for each row when (
        (old.status, old.last_vote_at) is distinct from (new.status, new.last_vote_at)
    )
    execute function devart_private.approvals_to_slack();

-- Returns the current content of an approval request for a channel, and the ts of the message to
-- update, if there is one. No row if there is nothing to send. Errors: 42501.
create or replace function devart_private.slack_request(p_approval_id uuid, p_channel text)
returns table (question jsonb, digest text, state text, ts text)
language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_bridge_of('notify.slack');
    return query
    select w.words || jsonb_build_object('question_id', a.id, 'voter_names', (
            select string_agg(coalesce(u.email, 'an operator'), ', ')
            from jsonb_array_elements_text(w.words -> 'voters') as v (id)
            left join auth.users u on u.id = v.id::uuid)),
        encode(a.digest, 'hex'), w.words ->> 'state', m.ts
    from devart.approvals a
    cross join lateral devart_private.approval_in_words(a) as w (words)
    left join devart_private.slack_messages m on m.approval_id = a.id and m.channel = p_channel
    where a.id = p_approval_id
      and coalesce(m.shown <> w.words ->> 'state', (w.words ->> 'is_open')::boolean);
end
$$;

-- Records the state that a message shows. The approval is locked, so either this sees a concurrent
-- vote, or that vote's trigger sees the message. Errors: 42501.
create or replace function devart_private.slack_request_shown(
    p_approval_id uuid, p_channel text, p_ts text, p_state text
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval devart.approvals;
    v_words jsonb;
begin
    perform devart_private.require_bridge_of('notify.slack');
    select a.* into v_approval from devart.approvals a where a.id = p_approval_id for share;
    if not found then
        return;
    end if;
    insert into devart_private.slack_messages (approval_id, channel, ts, shown)
    values (p_approval_id, p_channel, p_ts, p_state)
    on conflict (approval_id, channel) do update set ts = excluded.ts, shown = excluded.shown;
    v_words := devart_private.approval_in_words(v_approval);
    if v_words ->> 'state' <> p_state then
        perform devart_private.refresh_slack_messages(p_approval_id);
    elsif not (v_words ->> 'is_open')::boolean then
        delete from devart_private.slack_messages m
        where m.approval_id = p_approval_id and m.channel = p_channel;
    end if;
end
$$;
