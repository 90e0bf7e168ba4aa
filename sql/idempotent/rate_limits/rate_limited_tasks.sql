-- Tasks that hit a rate limit. The attempt keeps its lease, so that its client can retry. If it
-- reports a failure instead, the task is requeued and uses no retry. Callers have locked the task.

-- Records that a task's request was rate-limited. Does nothing for a call without a task.
create or replace function devart_private.note_rate_limited(
    p_task_id uuid, p_attempt int, p_digest uuid, p_refusal jsonb
)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.rate_limited_requests (task_id, attempt, digest, reason, retry_at)
    values (p_task_id, p_attempt, p_digest, p_refusal ->> 'reason',
            clock_timestamp() + make_interval(secs => (p_refusal ->> 'retry_after')::int))
    on conflict (task_id, attempt, digest) do update
        set reason = excluded.reason, retry_at = excluded.retry_at;
    delete from devart_private.rate_limited_requests r where r.ctid = any (array(
        select o.ctid from devart_private.rate_limited_requests o
        where o.refused_at < now() - interval '7 days'
        order by o.refused_at limit 10 for update skip locked));
end
$$;

create or replace function devart_private.forget_rate_limited(
    p_task_id uuid, p_attempt int, p_digest uuid
)
returns void language plpgsql strict
set search_path = pg_catalog, pg_temp as $$
begin
    delete from devart_private.rate_limited_requests r
    where r.task_id = p_task_id and r.attempt = p_attempt and r.digest = p_digest;
end
$$;

-- For report_task_failure (pg_devart/src/tasks/fail.rs). If a request of the current attempt is
-- still refused, schedules the task for when there is room and returns it. After 20 such attempts
-- a failure is an ordinary one, so the task uses its retries and then appears in the inbox.
create or replace function devart_private.requeue_rate_limited(p_task_id uuid)
returns setof devart.tasks language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_request devart_private.rate_limited_requests;
begin
    select r.* into v_request from devart_private.rate_limited_requests r
    where r.task_id = p_task_id
      and r.attempt = (select t.attempt from devart.tasks t where t.id = p_task_id)
    order by r.retry_at desc limit 1;
    if not found then
        return;
    elsif (
        select count(distinct r.attempt) > 20 from devart_private.rate_limited_requests r
        where r.task_id = p_task_id
          and devart_private.has_not_finished_since(p_task_id, r.refused_at)
    ) then
        return;
    end if;
    -- A direct change to SCHEDULED would be recorded as a failed attempt.
    update devart.tasks t
    set status = 'TODO', agent_id = null, lease_token = null, lease_expires_at = null,
        last_error = 'Rate-limited: ' || v_request.reason
    where t.id = p_task_id;
    -- The jitter grows, so that tasks which share a limit do not all return at once.
    update devart.tasks t
    set status = 'SCHEDULED', run_at = greatest(v_request.retry_at, clock_timestamp())
        + make_interval(secs => 1 + random() * 2 ^ least(t.attempt, 8))
    where t.id = p_task_id and t.status = 'TODO';
    perform devart_private.pass_turn_on(p_task_id);
    return query select t.* from devart.tasks t where t.id = p_task_id;
end
$$;
