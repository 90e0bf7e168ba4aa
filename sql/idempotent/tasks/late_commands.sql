-- Keeps a chat command that arrives late from undoing a later decision. While one runs, the setting
-- devart.sent_at has the time at which it was sent, in whole seconds.

-- Records a decision about a subject. That of a chat command dates from when it was sent, so that
-- the commands of a backlog do not refuse each other.
-- Errors: 55000 the command is older than the last decision, or than the records.
create or replace function devart_private.record_decision(p_subject text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_sent_at constant timestamptz :=
        to_timestamp(nullif(current_setting('devart.sent_at', true), '')::bigint);
begin
    if v_sent_at < now() - interval '3 days' then
        raise exception 'the command was not run, because it arrived over three days late'
            using errcode = '55000';
    end if;
    insert into devart_private.latest_decisions as d (subject, decided_at)
    values (p_subject, least(v_sent_at, clock_timestamp()))
    on conflict (subject) do update set decided_at = greatest(d.decided_at, excluded.decided_at)
        where v_sent_at is null or date_trunc('second', d.decided_at) <= v_sent_at;
    if not found then
        raise exception 'the command was not run, because it arrived late and a newer decision '
            'applies. Check /status, and send it again if you still want it'
            using errcode = '55000';
    end if;
end
$$;

-- p_id is the paused object, the stopped project, or null for the stop of all projects.
-- Errors: those of record_decision.
create or replace function devart_private.record_stop_decision(p_scope devart.stop_scope, p_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.record_decision(concat_ws(' ', 'stop', p_scope, p_id))
$$;

create or replace function devart_private.stops_after_change()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_stop constant devart.stops := coalesce(new, old);
begin
    perform devart_private.record_stop_decision(
        v_stop.scope, coalesce(v_stop.scope_id, v_stop.project_id));
    return null;
end
$$;
create or replace trigger stops_after_change after insert or update or delete on devart.stops
    for each row execute function devart_private.stops_after_change();

-- Deletes up to p_limit records that are older than any command that may run. Returns how many.
create or replace function devart_private.forget_old_decisions(p_limit int)
returns int language sql
set search_path = pg_catalog, pg_temp as $$
    with gone as (
        delete from devart_private.latest_decisions d where d.subject = any (array(
            select o.subject from devart_private.latest_decisions o
            where o.decided_at < now() - interval '3 days'
            order by o.decided_at limit p_limit for update skip locked))
        returning 1
    )
    select count(*)::int from gone
$$;
