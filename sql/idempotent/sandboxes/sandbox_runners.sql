-- Who makes sandboxes: a cluster (devart-kubernetes) or this machine (devart-sandbox). Both log in
-- as devart_bridge_kubernetes, and look at all that is wanted again and again, so that nothing
-- depends on a message (services/kit/src/sandbox).

drop function if exists devart_private.lead_sandboxes(text, uuid, text, text);
drop function if exists devart_private.desired_sandboxes(text, uuid);
drop function if exists devart_private.desired_sandboxes(text, uuid, uuid);
drop function if exists devart_private.report_sandboxes(text, jsonb);

-- A process of a runner says that it lives; p_trouble: why it can make no sandbox, in words for
-- people, null when it can; p_enforced: how it isolates. Gives the one that acts its lease token,
-- which it shows with all that it asks and says, and others null. Another one acts when that was
-- silent for 15 seconds, or can make none while the other can. (Drawn by lot, not counted: a number
-- would come again after a fail-over that has lost who acted last.)
create function devart_private.lead_sandboxes(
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

-- Refuses a process of a runner that does not act, or not any more: it may have been paused while
-- another one took over, and knows of nothing since. Nobody takes over until the caller is done.
-- Errors: 55P03.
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

-- What is wanted of this runner: all sandboxes that are not at their end, up to 1000 behind
-- p_after, by id. A sandbox that is REQUESTED or PROVISIONING is to be made, one that is SUSPENDED
-- to be stopped with its files kept, and one that is TERMINATING to be removed within
-- grace_seconds. What is seen of a generation before begun_generation is what is left of an earlier
-- life. image: once one has run, by the digest of then. is_missed: its runner said that it is not
-- there, maybe another process of it. Errors: 55P03 another process acts.
create function devart_private.desired_sandboxes(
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
    -- Whose row is there again was none to be removed, and has all its time should it go again.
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

-- The status of a sandbox after its runner has seen this. Missing for 30 seconds is lost: a cluster
-- may be slow to show what it has.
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

-- Of these, which a runner has and no row knows, those that it has shown for a minute. A database
-- that is being restored has their rows a moment later, and whoever gave a runner the wrong one has
-- time to stop it.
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

-- A runner says what it sees: a JSON array of {id, phase, reason, generation, started_at,
-- exit_code, namespace, pod_name, node, image_digest}, of all that it has or only of what is new.
-- phase: PROVISIONING, RUNNING, SUSPENDED, TERMINATING, TERMINATED, FAILED, or MISSING for one that
-- ran and is not there. reason: for people. Gives the ids of those that nobody wants: it removes
-- them. Sandboxes that somebody has locked stay as they are, for the next time. Errors: 55P03
-- another process acts: nothing of this counts.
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
