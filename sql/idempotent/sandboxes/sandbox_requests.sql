-- Sandbox requests: their validation, authorization, approval and quotas.

-- Refuses an invalid image name, or an image that the settings do not allow. "host", the local
-- runner's machine, needs no digest. Errors: 22023.
create or replace function devart_private.check_sandbox_image(p_image text)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_allowed jsonb := devart_private.setting('sandbox_images');
begin
    if p_image is null then
        perform devart_private.refuse_argument(
            'image', 'is required because the setting sandbox_image is empty');
    elsif p_image !~ '^[A-Za-z0-9][A-Za-z0-9._/:@+-]*$' or char_length(p_image) > 500 then
        perform devart_private.refuse_argument(
            'image', 'must be the name of an image, of at most 500 characters');
    elsif p_image <> 'host' and p_image !~ '@sha256:[0-9a-f]{64}$'
          and devart_private.setting('sandbox_digests') = 'true' then
        perform devart_private.refuse_argument(
            'image', 'must name a digest, as in name@sha256:..., since sandbox_digests is set');
    elsif v_allowed <> '[]' and not exists (
        select from jsonb_path_query(v_allowed, '$[*]') a
        where p_image like devart_private.star_to_like(a #>> '{}')) then
        perform devart_private.refuse_argument(
            'image', 'is not allowed by the setting sandbox_images');
    end if;
end
$$;

-- Returns the requested amount of one resource rounded to p_decimals, or its default p_usual.
-- Errors: 22023.
create or replace function devart_private.sandbox_resource(
    p_resources jsonb, p_name text, p_usual numeric, p_least numeric, p_decimals int
)
returns numeric language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_most numeric := devart_private.setting_number('sandbox_max_' || p_name);
    v_asked jsonb := p_resources -> p_name;
begin
    if coalesce(v_asked, 'null') = 'null' then
        return least(p_usual, v_most);
    end if;
    if jsonb_typeof(v_asked) <> 'number'
       or (v_asked #>> '{}')::numeric not between p_least and v_most then
        perform devart_private.refuse_argument(
            'resources.' || p_name,
            format('must be a number from %s to %s (the setting sandbox_max_%s)',
                   p_least, v_most, p_name));
    end if;
    return round((v_asked #>> '{}')::numeric, p_decimals);
end
$$;

-- Returns all resources of a sandbox, with defaults for those omitted. Errors: 22023.
create or replace function devart_private.sandbox_resources(p_resources jsonb)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_unknown text;
begin
    if jsonb_typeof(p_resources) not in ('object', 'null') then
        perform devart_private.refuse_argument('resources', 'must be an object');
    end if;
    if jsonb_typeof(p_resources) = 'object' then
        select k into v_unknown from jsonb_object_keys(p_resources) k
        where k not in ('cpu', 'memory_mib', 'disk_mib') limit 1;
        if found then
            perform devart_private.refuse_argument(
                'resources', 'must contain only cpu, memory_mib and disk_mib');
        end if;
    end if;
    return jsonb_build_object(
        'cpu', devart_private.sandbox_resource(p_resources, 'cpu', 1, 0.01, 3),
        'memory_mib', devart_private.sandbox_resource(p_resources, 'memory_mib', 1024, 16, 0),
        'disk_mib', devart_private.sandbox_resource(p_resources, 'disk_mib', 4096, 1, 0));
end
$$;

-- Parses an address or a network. Returns null if the text is invalid.
create or replace function devart_private.as_network(p_text text)
returns inet language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return case when p_text ~ '/' then p_text::cidr else p_text::inet end;
exception when invalid_text_representation then
    return null;
end
$$;

-- Maps a NAT64 address or network to its IPv4 form. Returns any other unchanged.
create or replace function devart_private.behind_gateway(p_address inet)
returns inet language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case when p_address <<= '64:ff9b::/96'
        then set_masklen(
            '0.0.0.0'::inet + (host(p_address)::inet - '64:ff9b::'::inet), masklen(p_address) - 96)
        else p_address end
$$;

-- Whether the text is an address or network other than the host itself and the cloud metadata
-- services, which hand out its credentials. Runners also check each connection, since a host name
-- or a wider network may lead there. services/kit/src/sandbox/network.rs has the same list, and a
-- test compares them (tests/sandboxes/egress.rs).
create or replace function devart_private.is_beyond_machine(p_text text)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select a.address is not null and not exists (
        select from unnest(
            '{0.0.0.0/8,127.0.0.0/8,169.254.0.0/16,255.255.255.255,::/127,::ffff:0:0/96,fe80::/10,
              168.63.129.16,100.100.100.200,fd00:ec2::254,fd20:ce::254}'::inet[]) n
        where a.address <<= n)
    from (select devart_private.behind_gateway(devart_private.as_network(p_text))) as a (address)
$$;

-- Returns the canonical form of an egress target: lowercase, with networks in full (10/8 becomes
-- 10.0.0.0/8) and IPv6 addresses compressed. Other text is only lowercased.
create or replace function devart_private.canonical_target(p_target text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select lower(coalesce(
        case when p_target ~ '/' then devart_private.as_network(p_target)::text
            else '[' || host(devart_private.as_network(v6.parts[1])) || ']:' || v6.parts[2] end,
        p_target))
    from (select regexp_match(p_target, '^\[([0-9A-Fa-f:.]+)\]:([0-9]+)$')) as v6 (parts)
$$;

-- Whether a canonical target is valid: host:port, [IPv6]:port, or a network (10.0.0.0/8). Approvers
-- rely on what they read, so ambiguous numbers are refused: many programs read 0200.1.1.1 as
-- 128.1.1.1.
create or replace function devart_private.is_egress(p_target text)
returns boolean language plpgsql immutable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
declare
    v_parts text[] := regexp_match(p_target, '^(.+):([1-9][0-9]{0,4})$');
    v_host text := v_parts[1];
    v_address inet;
begin
    if p_target ~ '/' then
        return devart_private.is_beyond_machine(p_target);
    elsif v_parts is null or v_parts[2]::int > 65535 then
        return false;
    elsif v_host ~ '^\[' or v_host ~ '^[0-9.]+$' then
        v_address := devart_private.as_network(btrim(v_host, '[]'));
        return devart_private.is_beyond_machine(host(v_address)) and v_host = case
            when family(v_address) = 6 then '[' || host(v_address) || ']' else host(v_address) end;
    end if;
    -- The last label must begin with a letter, because 0x7f000001 would resolve as an address.
    return char_length(v_host) <= 253 and v_host not in ('localhost', 'localhost.localdomain')
        and v_host ~ '^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z]([a-z0-9-]{0,61}[a-z0-9])?$';
end
$$;

-- Returns the egress list in the form that approvers and runners see: canonical, deduplicated and
-- sorted by bytes. Errors: 22023.
create or replace function devart_private.canonical_egress(p_egress text[])
returns text[] language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
declare
    v_egress text[];
    v_wrong text;
begin
    if array_ndims(p_egress) > 1 or cardinality(p_egress) > 100 then
        perform devart_private.refuse_argument(
            'egress', 'must be a list of at most 100 destinations');
    end if;
    v_egress := array(
        select distinct devart_private.canonical_target(e) collate "C"
        from unnest(p_egress) e order by 1);
    select coalesce(e, 'null') into v_wrong from unnest(v_egress) e
    where not coalesce(devart_private.is_egress(e), false) limit 1;
    if found then
        perform devart_private.refuse_argument(
            'egress',
            format('must contain only hosts with a port (host:443) or networks (10.1.0.0/16), and '
                   'no local addresses: %s', left(v_wrong, 100)));
    end if;
    return v_egress;
end
$$;

-- Returns the action (subject sandbox) that must be approved before a sandbox of a task with
-- untrusted input gets network access. Errors: 22023.
create or replace function devart.sandbox_action(
    image text, egress text[], runtime_class text default null
)
returns text language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
begin
    return format('sandbox %s reaches %s', sandbox_action.image, array_to_string(
            devart_private.canonical_egress(sandbox_action.egress), ', '))
        || coalesce(' by ' || sandbox_action.runtime_class, '');
end
$$;

-- Returns the task's valid approval for a sandbox like this one, unless another live sandbox uses
-- it.
create or replace function devart_private.approval_of_sandbox(p_sandbox devart.agent_sandboxes)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.id from devart.approvals a
    where a.subject_id = p_sandbox.task_id and a.subject = 'sandbox' and a.status = 'APPROVED'
      and a.digest = sha256(convert_to(devart.sandbox_action(
          p_sandbox.image, p_sandbox.egress, p_sandbox.runtime_class), 'UTF8'))
      and devart_private.still_counts(a) and devart_private.failed_precondition(a) is null
      and not exists (
          select from devart.agent_sandboxes o
          where o.task_id = p_sandbox.task_id and o.approval_id = a.id
            and o.ended_at is null and o.status <> 'TERMINATING')
    order by a.id desc limit 1
$$;

-- Whether the caller can grant network access without an approval. Supervisors and database
-- operators can. Agents and service accounts cannot.
create or replace function devart_private.may_open_network()
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return devart.is_supervisor() or not devart_private.is_api_caller();
end
$$;

-- Authorizes a sandbox's egress, and returns the approval if one is needed. Callers that
-- may_open_network need none. Others must name a task, and need an approval if it has untrusted
-- input. Errors: 55000, with the action to approve in DETAIL.
create or replace function devart_private.approval_for_egress(p_sandbox devart.agent_sandboxes)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_approval_id uuid;
    v_action text;
begin
    if p_sandbox.egress = '{}' or p_sandbox.is_opened_by_people then
        return null;
    end if;
    if p_sandbox.task_id is null then
        perform devart_private.refuse_argument(
            'task_id', 'must be given: only users can open the network for a sandbox without a '
            'task', '55000');
    end if;
    if 'egress' <> all (devart.acts_to_approve(p_sandbox.task_id)) then
        return null;
    end if;
    v_approval_id := devart_private.approval_of_sandbox(p_sandbox);
    if v_approval_id is null then
        v_action := devart.sandbox_action(
            p_sandbox.image, p_sandbox.egress, p_sandbox.runtime_class);
        raise exception 'egress needs an approval, because the task has untrusted '
            'input: approve "%"',
            v_action
            using errcode = '55000',
            detail = jsonb_build_object('field', 'egress', 'action', v_action)::text;
    end if;
    -- The first sandbox consumes it. A later attempt of the task can reuse it for an identical one.
    update devart.approvals a
    set consumed_at = clock_timestamp(), consumed_by = devart_private.actor()
    where a.id = v_approval_id and a.consumed_at is null;
    return v_approval_id;
end
$$;

-- Returns the runner for new sandboxes, preferring a cluster to the local machine.
-- Errors: 55000 no runner is online, or it cannot create sandboxes.
create or replace function devart_private.runner_at_work()
returns devart_private.sandbox_runners language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_runner devart_private.sandbox_runners;
begin
    select r.* into v_runner from devart_private.sandbox_runners r
    where r.seen_at > clock_timestamp() - interval '1 minute'
    order by r.trouble is not null, r.runner limit 1;
    if not found then
        perform devart_private.refuse_argument(
            'image', 'cannot be run: no sandbox runner is online', '55000');
    elsif v_runner.trouble is not null then
        perform devart_private.refuse_argument(
            'image', format('cannot be run: %s', v_runner.trouble), '55000');
    end if;
    return v_runner;
end
$$;

-- Enforces the per-agent and global sandbox limits. Every request writes the same row, which
-- serializes them: a transaction with an outdated snapshot fails with 40001.
-- Errors: 53400, 40001.
create or replace function devart_private.check_sandbox_quota(p_agent_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_most int := devart_private.setting_number('max_sandboxes');
    v_most_of_agent int := devart_private.setting_number('max_sandboxes_per_agent');
begin
    insert into devart_private.sandbox_requests (is_the_only_row, requested_at)
    values (true, clock_timestamp())
    on conflict (is_the_only_row) do update set requested_at = excluded.requested_at;
    if v_most_of_agent <= (
        select count(*) from devart.agent_sandboxes s
        where s.agent_id = p_agent_id and s.ended_at is null) then
        perform devart_private.refuse_argument(
            'agent_id',
            format('The agent has reached its limit of %s sandboxes (the setting '
                   'max_sandboxes_per_agent).', v_most_of_agent), '53400');
    elsif v_most <= (
        select count(*) from devart.agent_sandboxes s where s.ended_at is null) then
        perform devart_private.refuse_argument(
            'agent_id',
            format('The limit of %s sandboxes has been reached (the setting max_sandboxes).',
                   v_most), '53400');
    end if;
end
$$;

-- Returns the agent that a sandbox is for: the calling agent, or the one that a supervisor names.
-- Task tokens are refused, or code in a sandbox without network access could request one with it.
-- Errors: 42501, P0002, 22023, 55000.
create or replace function devart_private.agent_of_sandbox(p_agent_id uuid)
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_me uuid := devart.my_agent_id();
begin
    if v_me is not null then
        if p_agent_id <> v_me then
            raise exception 'an agent asks for its own sandboxes only' using errcode = '42501';
        end if;
        return v_me;
    end if;
    perform devart_private.require_supervisor('agents');
    if p_agent_id is null then
        perform devart_private.refuse_argument(
            'agent_id', 'must be given by callers who are not agents');
    end if;
    perform devart_private.require_agent(p_agent_id);
    if exists (
        select from devart.agents a where a.id = p_agent_id and a.status = 'DEACTIVATED') then
        perform devart_private.refuse_argument('agent_id', 'The agent is deactivated.', '55000');
    end if;
    return p_agent_id;
end
$$;

-- Locks and returns the task of a sandbox. This agent must hold its lease, and p_lease_token must
-- match if given. Errors: P0002, 55P03, 22023.
create or replace function devart_private.task_of_sandbox(
    p_task_id uuid, p_lease_token uuid, p_agent_id uuid
)
returns devart.tasks language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
begin
    if p_task_id is null then
        if p_lease_token is not null then
            perform devart_private.refuse_argument('task_id', 'must be given with lease_token');
        end if;
        return null;
    end if;
    select t.* into v_task from devart.tasks t
    where t.id = p_task_id and devart_private.in_project(t.project_id) for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'task_id', format('No task has the id %s.', p_task_id), 'P0002');
    elsif not coalesce(
        v_task.status = 'IN_PROGRESS' and v_task.agent_id = p_agent_id
        and v_task.lease_expires_at > clock_timestamp()
        and (p_lease_token is null
             or v_task.lease_token = devart_private.seal_lease_token(p_lease_token)), false) then
        perform devart_private.refuse_argument(
            'lease_token', 'is not the current lease of a task that the agent has claimed',
            '55P03');
    end if;
    return v_task;
end
$$;

-- A task's sandbox has a token that acts as its agent (sandbox_tokens.sql). Any other caller that
-- runs code in it, or reads its files or logs, can obtain that token, and must therefore be allowed
-- to issue agent keys. Errors: 42501.
create or replace function devart_private.require_right_to_token(p_task_id uuid)
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_task_id is not null and devart.my_agent_id() is null then
        perform devart_private.require_giver_of_agent_keys();
    end if;
end
$$;

-- Requests a sandbox, in which an agent runs untrusted code. A runner creates it asynchronously
-- (status RUNNING). It lasts for ttl_seconds unless extended, and a task's sandbox ends with the
-- task's current lease.
--
-- - agent_id: null for the calling agent.
-- - image: defaults to the setting sandbox_image.
-- - resources: cpu (cores), memory_mib and disk_mib, each with a default.
-- - egress: the reachable destinations, as host:port or networks, and none by default. A task with
--   untrusted input needs an approval for them (sandbox_action).
-- - runtime_class: a runtime class of the cluster.
--
-- For the agent itself and for supervisors. For a task's sandbox, a supervisor must also be allowed
-- to issue agent keys.
-- Errors: 22023 naming an argument; P0002 no such agent or task; 55P03 not the current lease; 53400
-- too many sandboxes, or over budget; 55000 no runner is available, egress is not approved, or the
-- work is stopped; 42501.
create or replace function devart.request_sandbox(
    agent_id uuid, image text, task_id uuid default null, resources jsonb default null,
    egress text[] default '{}', ttl_seconds int default 3600, runtime_class text default null,
    lease_token uuid default null
)
returns devart.agent_sandboxes language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_most_seconds int := devart_private.setting_number('sandbox_max_seconds');
    v_sandbox devart.agent_sandboxes;
    v_task devart.tasks;
    v_runner devart_private.sandbox_runners;
begin
    v_sandbox.agent_id := devart_private.agent_of_sandbox(request_sandbox.agent_id);
    perform devart_private.require_right_to_token(request_sandbox.task_id);
    v_sandbox.project_id := a.project_id from devart.agents a where a.id = v_sandbox.agent_id;
    if request_sandbox.task_id is null then
        perform devart_private.require_active_project(v_sandbox.project_id);
    end if;
    v_runner := devart_private.runner_at_work();
    v_sandbox.image := coalesce(
        request_sandbox.image, nullif(devart_private.setting('sandbox_image') #>> '{}', ''),
        case when v_runner.runner = 'local' then 'host' end);
    perform devart_private.check_sandbox_image(v_sandbox.image);
    if request_sandbox.ttl_seconds is null
       or request_sandbox.ttl_seconds not between 1 and v_most_seconds then
        perform devart_private.refuse_argument(
            'ttl_seconds',
            format('must be from 1 to %s (the setting sandbox_max_seconds)', v_most_seconds));
    end if;
    if request_sandbox.runtime_class !~ '^[a-z0-9]([a-z0-9.-]{0,98}[a-z0-9])?$' then
        perform devart_private.refuse_argument(
            'runtime_class', 'must be the name of a runtime class, such as gvisor');
    end if;
    v_sandbox.resources := devart_private.sandbox_resources(request_sandbox.resources);
    v_sandbox.egress := devart_private.canonical_egress(request_sandbox.egress);
    v_task := devart_private.task_of_sandbox(
        request_sandbox.task_id, request_sandbox.lease_token, v_sandbox.agent_id);
    v_sandbox.task_id := v_task.id;
    v_sandbox.runtime_class := request_sandbox.runtime_class;
    v_sandbox.is_opened_by_people := v_sandbox.egress <> '{}' and devart_private.may_open_network();
    v_sandbox.approval_id := devart_private.approval_for_egress(v_sandbox);
    perform devart_private.check_sandbox_quota(v_sandbox.agent_id);
    insert into devart.agent_sandboxes as s (
        agent_id, task_id, image, resources, egress, runtime_class, ttl_seconds, expires_at,
        idle_seconds, runner, enforced, requested_by, is_opened_by_people, approval_id, service_id,
        project_id
    ) values (
        v_sandbox.agent_id, v_sandbox.task_id, v_sandbox.image, v_sandbox.resources,
        v_sandbox.egress, v_sandbox.runtime_class, request_sandbox.ttl_seconds,
        clock_timestamp() + make_interval(secs => request_sandbox.ttl_seconds),
        devart_private.setting_number('sandbox_idle_seconds')::int, v_runner.runner,
        v_runner.enforced, devart.my_id(), v_sandbox.is_opened_by_people, v_sandbox.approval_id,
        devart_private.service_of_sandboxes(), v_sandbox.project_id
    )
    returning s.* into v_sandbox;
    if v_task.id is not null then
        insert into devart_private.sandbox_identities (sandbox_id, lease_token, attempt, key_id)
        values (v_sandbox.id, v_task.lease_token, v_task.attempt, devart_private.my_key_id());
    end if;
    return devart_private.begin_sandbox(v_sandbox);
end
$$;

-- Returns the id of the API key behind the calling agent's token, or null for other callers.
create or replace function devart_private.my_key_id()
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select nullif(current_setting('request.jwt.claims', true), '')::jsonb ->> 'key_id'
    where devart.my_agent_id() is not null
$$;

-- Reserves money for a new sandbox and wakes its runner.
-- Errors: 53400 the reservation is refused, 55000 the work is stopped or its service is
-- unavailable.
create or replace function devart_private.begin_sandbox(p_sandbox devart.agent_sandboxes)
returns devart.agent_sandboxes language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_answer jsonb;
begin
    perform devart_private.begin_work(
        p_sandbox.agent_id, p_sandbox.service_id, null, p_sandbox.task_id);
    if p_sandbox.service_id is not null then
        v_answer := devart_private.hold_for_sandbox(p_sandbox);
        if not (v_answer ->> 'admitted')::boolean then
            raise exception 'cannot reserve budget for a sandbox: %', v_answer ->> 'reason'
                using errcode = '53400', detail = jsonb_build_object('refusal', v_answer)::text;
        end if;
        update devart.agent_sandboxes s
        set charge_id = (v_answer ->> 'hold_id')::uuid,
            pay_at = devart_private.next_sandbox_payment()
        where s.id = p_sandbox.id
        returning s.* into p_sandbox;
    end if;
    perform devart_private.wake('sandboxes');
    perform devart_private.note_management(p_sandbox, 'request');
    return p_sandbox;
end
$$;

-- Writes an audit log entry for an action on a sandbox, unless the caller is an agent.
create or replace function devart_private.note_management(
    p_sandbox devart.agent_sandboxes, p_action text, p_detail jsonb default null
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.audit_log (actor, action, table_name, row_id, after, project_id)
    select devart_private.actor(), p_action, 'agent_sandboxes', p_sandbox.id::text,
        coalesce(p_detail, jsonb_build_object(
            'agent_id', p_sandbox.agent_id, 'image', p_sandbox.image, 'egress', p_sandbox.egress,
            'expires_at', p_sandbox.expires_at, 'reason', p_sandbox.reason)),
        p_sandbox.project_id
    where devart.my_agent_id() is null
$$;
