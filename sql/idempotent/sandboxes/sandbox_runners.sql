-- The interface for sandbox runners: a cluster (devart-kubernetes) or the local machine
-- (devart-sandbox). Both log in as devart_bridge_kubernetes and keep reconciling the full desired
-- state, so nothing depends on a message (services/kit/src/sandbox).

-- Heartbeat and leader election for a runner's processes. p_trouble is the user-facing reason why
-- the process cannot create sandboxes, or null. p_enforced describes its isolation. Returns the
-- lease token to the leader, which passes it in every call, and null to the others. Another process
-- takes over if the leader was silent for 15 seconds, or has trouble while that process has none.
-- The token is random, because a counter could repeat after a failover that lost the last leader.
create or replace function devart_private.lead_sandboxes(
    p_runner text, p_holder uuid, p_trouble text, p_enforced text
)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_lease_token uuid;
begin
    insert into devart_private.sandbox_runners as r (runner, holder, trouble, enforced)
    values (p_runner, p_holder, left(p_trouble, 1000), left(p_enforced, 1000))
    on conflict (runner) do update
    set holder = excluded.holder, seen_at = clock_timestamp(), trouble = excluded.trouble,
        enforced = excluded.enforced, was_told = false,
        lease_token = case when r.holder = excluded.holder
            then r.lease_token else excluded.lease_token end
    where r.holder = excluded.holder or r.seen_at < clock_timestamp() - interval '15 seconds'
       or r.trouble is not null and excluded.trouble is null
    returning r.lease_token into v_lease_token;
    return v_lease_token;
end
$$;

-- Refuses a runner process that is not the leader. It may have been paused while another took over,
-- so its view is stale. The lock blocks a takeover until the caller commits. Errors: 55P03.
create or replace function devart_private.require_sandbox_lead(p_runner text, p_lease_token uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform from devart_private.sandbox_runners r
    where r.runner = p_runner and r.lease_token = p_lease_token
    for share;
    if not found then
        perform devart_private.refuse_argument(
            'lease_token',
            'The lease has ended. Another process now runs these sandboxes.', '55P03');
    end if;
end
$$;

-- Returns a runner's desired state: up to 1000 of its sandboxes that have not ended, by id after
-- p_after. The runner creates those that are REQUESTED or PROVISIONING, stops SUSPENDED ones but
-- keeps their files, and removes TERMINATING ones within grace_seconds.
--
-- An observed generation below begun_generation is left over from before a suspension or
-- resumption. image is pinned to the digest with which it first ran. is_missed means that a process
-- of this runner reported the sandbox as missing.
-- Errors: 55P03 another process is the leader.
create or replace function devart_private.desired_sandboxes(
    p_runner text, p_lease_token uuid, p_after uuid default null
)
returns table (
    id uuid, agent_id uuid, task_id uuid, status text, image text, resources jsonb, egress text[],
    runtime_class text, generation int, begun_generation int, observed_generation int,
    phase_reason text, started_at timestamptz, expires_at timestamptz, grace_seconds int,
    is_missed boolean
)
language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_sandbox_lead(p_runner, p_lease_token);
    -- If a sandbox's row has reappeared, reset its grace period in case the row disappears again.
    delete from devart_private.unknown_sandboxes u
    where u.runner = p_runner and exists (
        select from devart.agent_sandboxes s where s.id = u.id);
    return query
    select s.id, s.agent_id, s.task_id, s.status::text,
        case when s.image ~ '@' then s.image else concat_ws('@', s.image, s.image_digest) end,
        s.resources, s.egress, s.runtime_class, s.generation, s.begun_generation,
        s.observed_generation, s.phase_reason, s.started_at, s.expires_at,
        case when s.is_fenced then 0 else 10 end, s.missing_since is not null
    from devart.agent_sandboxes s
    where s.ended_at is null and s.runner = p_runner and (p_after is null or s.id > p_after)
    order by s.id limit 1000;
end
$$;

-- Returns a sandbox's new status, given the phase that its runner observed. It is LOST only after
-- being missing for 30 seconds, since a cluster may be slow to list it.
create or replace function devart_private.status_as_seen(
    p_sandbox devart.agent_sandboxes, p_phase text, p_generation int
)
returns devart.sandbox_status language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_sandbox.status = 'TERMINATING' then
            case when p_phase in ('TERMINATED', 'MISSING') then 'TERMINATED' else 'TERMINATING' end
        when p_generation < p_sandbox.begun_generation then p_sandbox.status::text
        when p_phase in ('TERMINATED', 'FAILED') then p_phase
        when p_phase = 'MISSING' and p_sandbox.status in ('RUNNING', 'SUSPENDED')
             and p_sandbox.missing_since <= clock_timestamp() - interval '30 seconds' then 'LOST'
        when p_phase = 'PROVISIONING' and p_sandbox.status = 'REQUESTED'
             or p_phase = 'RUNNING' and p_sandbox.status in ('REQUESTED', 'PROVISIONING')
            then p_phase
        else p_sandbox.status::text end::devart.sandbox_status
$$;

-- Of these sandboxes, which a runner has but the database does not, returns those first reported
-- over a minute ago. The delay lets a restore bring back their rows, and lets an operator stop a
-- runner that is connected to the wrong database.
create or replace function devart_private.forgotten_sandboxes(p_runner text, p_ids uuid[])
returns setof uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_ids = '{}' then
        return;
    end if;
    delete from devart_private.unknown_sandboxes u
    where u.runner = p_runner and u.seen_at < clock_timestamp() - interval '1 day';
    insert into devart_private.unknown_sandboxes (runner, id)
    select p_runner, i from unnest(p_ids) i
    on conflict do nothing;
    return query
    select u.id from devart_private.unknown_sandboxes u
    where u.runner = p_runner and u.id = any (p_ids)
      and u.seen_at <= clock_timestamp() - interval '1 minute';
end
$$;

-- Records a runner's observations: a JSON array of {id, phase, reason, generation, started_at,
-- exit_code, namespace, pod_name, node, image_digest}, for all its sandboxes or only changed ones.
-- phase is PROVISIONING, RUNNING, SUSPENDED, TERMINATING, TERMINATED, FAILED, or MISSING for one
-- that ran and has disappeared. reason is shown to users. Locked sandboxes are skipped until the
-- next report. Returns the ids of the sandboxes that the runner must remove.
-- Errors: 55P03 another process is the leader, and nothing is recorded.
create or replace function devart_private.report_sandboxes(
    p_runner text, p_lease_token uuid, p_observed jsonb
)
returns setof uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids uuid[];
    v_lost uuid[];
    v_unwanted uuid[];
begin
    perform devart_private.require_sandbox_lead(p_runner, p_lease_token);
    v_ids := array(
        select s.id from devart.agent_sandboxes s
        where s.ended_at is null and s.runner = p_runner
          and s.id in (
              select o.id from jsonb_to_recordset(p_observed) as o (id uuid))
        order by s.id for no key update skip locked);
    with seen as (
        select o.*, devart_private.status_as_seen(s, o.phase, o.generation) as status
        from jsonb_to_recordset(p_observed) as o (
            id uuid, phase text, reason text, generation int, started_at timestamptz, exit_code int,
            namespace text, pod_name text, node text, image_digest text)
        join devart.agent_sandboxes s on s.id = o.id
        where s.id = any (v_ids)
    ), changed as (
        update devart.agent_sandboxes s
        set status = o.status, phase_reason = left(o.reason, 1000),
            observed_generation = coalesce(o.generation, s.observed_generation),
            started_at = case when o.status = 'RUNNING' and s.status <> 'RUNNING'
                then o.started_at else s.started_at end,
            exit_code = coalesce(o.exit_code, s.exit_code),
            namespace = coalesce(left(o.namespace, 253), s.namespace),
            pod_name = coalesce(left(o.pod_name, 253), s.pod_name),
            node = coalesce(left(o.node, 253), s.node),
            image_digest = coalesce(
                s.image_digest, substring(o.image_digest from '^sha256:[0-9a-f]{64}$')),
            missing_since = case when o.phase = 'MISSING'
                then coalesce(s.missing_since, clock_timestamp()) end,
            reason = case when o.status = 'LOST' then 'its runner cannot find it any more'
                else s.reason end
        from seen o
        where s.id = o.id
        returning s.id, s.status
    )
    select array_agg(c.id) filter (where c.status = 'LOST') into v_lost from changed c;
    perform devart_private.alert_sandbox('sandbox_lost', l) from unnest(v_lost) l;
    v_unwanted := array(
        select o.id from jsonb_to_recordset(p_observed) as o (id uuid)
        where o.id is not null and not exists (
            select from devart.agent_sandboxes s
            where s.id = o.id and s.runner = p_runner and s.ended_at is null));
    return query
    select s.id from devart.agent_sandboxes s where s.id = any (v_unwanted)
    union all
    select f from devart_private.forgotten_sandboxes(p_runner, array(
        select u from unnest(v_unwanted) u
        where not exists (select from devart.agent_sandboxes s where s.id = u))) f;
end
$$;
