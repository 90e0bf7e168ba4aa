-- Alerts about new approvals, and reminders of those that are still pending.

-- Sends the approval_requested alert, which goes to every topic that accepts alerts.
create or replace function devart_private.tell_of_question(p_approval devart.approvals)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.alert('approval_requested', p_approval.id::text, jsonb_build_object(
        'approval_id', p_approval.id, 'subject', p_approval.subject,
        'subject_id', p_approval.subject_id, 'requested_by', p_approval.requested_by,
        'expires_at', p_approval.expires_at), p_approval.project_id)
$$;

-- Questions about the same change of a request share an alert. If their lock is taken, a concurrent
-- transaction sends it.
create or replace function devart_private.approvals_after_insert()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_change constant text := new.detail #>> '{changed,0,grant}';
begin
    if v_change is not null then
        if not devart_private.try_lock(hashtextextended('devart ' || v_change, 0)) then
            return null;
        end if;
        perform from devart.approvals a
        where a.project_id = new.project_id and a.status = 'PENDING' and a.id <> new.id
          and a.detail #>> '{changed,0,grant}' = v_change limit 1;
        if found then
            return null;
        end if;
    end if;
    perform devart_private.tell_of_question(new);
    return null;
end
$$;

create or replace trigger approvals_after_insert after insert on devart.approvals
    for each row when (new.status = 'PENDING' and new.detail -> 'approver' is null)
    execute function devart_private.approvals_after_insert();

-- When the question that stood for others has ended, the oldest of them is due for a reminder.
create or replace function devart_private.approvals_after_shared_question()
returns trigger language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if new.status <> 'EXPIRED' or not devart_private.waits_behind(new) then
        update devart.approvals a set remind_at = now() where a.id = (
            select n.id from devart.approvals n
            where n.project_id = new.project_id and n.status = 'PENDING'
              and n.detail #>> '{changed,0,grant}' = new.detail #>> '{changed,0,grant}'
            order by n.id limit 1 for no key update skip locked);
    end if;
    return null;
end
$$;

create or replace trigger approvals_after_shared_question after update of status on devart.approvals
    for each row when (old.status = 'PENDING' and new.status <> 'PENDING'
        and new.detail #>> '{changed,0,grant}' is not null)
    execute function devart_private.approvals_after_shared_question();

-- Repeats the alert about a pending approval at half and at nine tenths of its lifetime. Returns
-- the number of reminders.
create or replace function devart_private.remind_before_expiry()
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval devart.approvals;
    v_count int := 0;
begin
    for v_approval in
        select a.* from devart.approvals a
        where a.status = 'PENDING' and a.remind_at <= now()
        order by a.remind_at limit 1000 for update skip locked
    loop
        update devart.approvals a
        set remind_at = (
            select r.at from (
                select a.created_at + (a.expires_at - a.created_at) * 0.9 as at) r
            where r.at > now())
        where a.id = v_approval.id;
        if v_approval.expires_at > now() and not devart_private.waits_behind(v_approval) then
            perform devart_private.tell_of_question(v_approval);
            v_count := v_count + 1;
        end if;
    end loop;
    return v_count;
end
$$;

-- Sends one summary alert per project whose approvals have been pending for longer than
-- approval_reminder_seconds, at most once in that interval. Returns 1 if it sent them, else 0.
create or replace function devart_private.remind_of_approvals()
returns int language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_pause interval;
    v_oldest devart.approvals;
begin
    -- Ordered by id, which is indexed and sorts by creation time.
    select a.* into v_oldest from devart.approvals a
    where a.status = 'PENDING' and a.detail -> 'approver' is null order by uuid_send(a.id) limit 1;
    if not found then
        return 0;
    end if;
    v_pause := make_interval(
        secs => devart_private.setting_number('approval_reminder_seconds')::float8);
    if v_oldest.created_at > now() - v_pause or exists (
        select from devart_private.maintenance m where m.approvals_reminded_at > now() - v_pause
    ) then
        return 0;
    end if;
    for v_oldest in
        select o.* from devart.projects p
        cross join lateral (
            select a.* from devart.approvals a where a.project_id = p.id and a.status = 'PENDING'
              and a.detail -> 'approver' is null
            order by uuid_send(a.id) limit 1) o
        where o.created_at <= now() - v_pause
    loop
        perform devart_private.alert('approvals_waiting', 'approvals', jsonb_build_object(
            'waiting', (select count(*) from (
                select from devart.approvals a
                where a.project_id = v_oldest.project_id and a.status = 'PENDING'
                  and a.detail -> 'approver' is null limit 1000) w),
            'oldest_at', v_oldest.created_at, 'subject', v_oldest.subject,
            'title', (select t.title from devart.tasks t where t.id = v_oldest.subject_id),
            'is_from_outside', devart.approval_trust(v_oldest) = 'external'), v_oldest.project_id);
    end loop;
    update devart_private.maintenance m set approvals_reminded_at = now() where m.only_row;
    return 1;
end
$$;
