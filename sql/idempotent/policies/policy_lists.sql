-- What members see of policies: the counts of totals, the policies of a request, and the activity
-- of tools. Values of `per`, and amounts that depend on results, need the right to read prompts.

-- Errors: 42501.
create or replace function devart_private.require_member()
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if not devart_private.sees_project(devart.current_project()) then
        raise exception 'you do not have access to this project' using errcode = '42501';
    end if;
end
$$;

-- Lists the used counts of the current periods: of each policy, the max_rows (1 to 1000) highest.
-- policy and per are optional filters. Errors: 22023, 42501.
create or replace function devart.policy_totals(
    policy text default null, per text default null, max_rows int default 50
)
returns table (
    id uuid, policy_name text, value text, has_value boolean, used numeric, max numeric,
    resets_at timestamptz, counts bigint
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_reads_prompts constant boolean := devart.reads_prompts();
    v_digest constant uuid := left(encode(sha256(convert_to(per, 'UTF8')), 'hex'), 32);
begin
    perform devart_private.require_member();
    perform devart_private.check_max_rows(max_rows);
    if per is not null and not v_reads_prompts then
        raise exception 'finding a count by its value requires the right to read prompts'
            using errcode = '42501';
    end if;
    return query
    select c.id, c.policy,
        case when v_reads_prompts then coalesce((
            select e.per from devart_private.policy_entries e
            where e.count_id = c.id and e.per is not null limit 1), c.customer) end,
        c.basis ->> 'per' is not null,
        case when v_reads_prompts or not p.reads -> 'private' ? 'sum' then c.used end,
        case when jsonb_typeof(p.definition #> '{total,max}') = 'number'
                then (p.definition #> '{total,max}')::numeric
            when v_reads_prompts or not p.reads -> 'private' ? 'max' then c.max end,
        nullif(c.window_end, 'infinity'), c.counts
    from (
        select o.*, count(*) over (partition by o.policy) as counts,
            row_number() over (partition by o.policy order by o.used desc, o.id) as place
        from devart_private.policy_counts o
        where o.project_id = devart.current_project() and o.used > 0 and o.window_end > now()
          and (policy_totals.policy is null or o.policy = policy_totals.policy)
          and (v_digest is null or o.per_digest = v_digest)) c
    left join devart.policies p on p.project_id = c.project_id and p.name = c.policy
    where c.place <= max_rows
    order by c.policy, c.place;
end
$$;

-- The totals of these verdicts, each with the call's amount and its count as it is now.
create or replace function devart_private.shown_totals(
    p_project_id uuid, p_verdicts jsonb, p_reads_prompts boolean
)
returns table (
    name text, value text, amount numeric, used numeric, max numeric, resets_at timestamptz
)
language sql stable
set search_path = pg_catalog, pg_temp as $$
    select v ->> 'name', case when p_reads_prompts then v #>> '{count,per}' end,
        case when s.shows_sum then (v #>> '{count,amount}')::numeric end,
        case when s.shows_sum then coalesce((
            select c.used from devart_private.policy_counts c
            where (c.project_id, c.policy, c.per_digest, c.window_end)
                = (p_project_id, v ->> 'name', (v #>> '{count,digest}')::uuid, s.window_end)
        ), 0) end,
        case when p_reads_prompts or not v #> '{reads,private}' ? 'max'
            then (v #>> '{count,max}')::numeric end,
        nullif(s.window_end, 'infinity')
    from jsonb_array_elements(p_verdicts) v
    cross join lateral (
        select p_reads_prompts or not v #> '{reads,private}' ? 'sum',
            devart_private.end_of_total(v #> '{definition,total}', now())
    ) s (shows_sum, window_end)
    where v ? 'count'
$$;

-- The policies that ask in a request, each with its reason. While the request is pending, a policy
-- with a total also has the call's amount and its count as it is now. Errors: 42501.
create or replace function devart.approval_policies(approval_id uuid)
returns table (
    name text, reason text, message text, is_uncounted boolean, value text, amount numeric,
    used numeric, max numeric, resets_at timestamptz
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_reads_prompts constant boolean := devart.reads_prompts();
    v_approval devart.approvals;
    v_call devart.tool_calls;
    v_verdicts jsonb := '[]';
begin
    perform devart_private.require_member();
    select a.* into v_approval from devart.approvals a
    where a.id = approval_policies.approval_id and devart_private.in_project(a.project_id)
      and a.detail ? 'policies';
    select c.* into v_call from devart.tool_calls c
    where c.id = (v_approval.detail ->> 'tool_call_id')::uuid and v_approval.status = 'PENDING';
    if found then
        v_verdicts := devart_private.policy_verdicts(
            v_call, devart_private.policies_for(v_call), now());
    end if;
    return query
    select o ->> 'name', o ->> 'reason', o ->> 'message', o ? 'is_uncounted',
        t.value, t.amount, t.used, t.max, t.resets_at
    from jsonb_array_elements(v_approval.detail -> 'policies') o
    left join devart_private.shown_totals(v_call.project_id, v_verdicts, v_reads_prompts) t
        on t.name = o ->> 'name'
    order by 1;
end
$$;

-- The tools of the project's servers, and the function tools that were called in the last week,
-- with that week's figures. calls counts runs, and approvals and rejections the decisions of users.
-- Errors: 42501.
create or replace function devart.tool_activity()
returns table (
    server text, tool text, effect devart.step_effect, calls bigint, approvals bigint,
    rejections bigint, denials bigint, last_called_at timestamptz, policies text[]
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
#variable_conflict use_column
declare
    v_project_id constant uuid := devart.current_project();
    v_first_id constant uuid := devart_private.first_id_at(now() - interval '7 days');
begin
    perform devart_private.require_member();
    return query
    with called as (
        select c.server, c.tool,
            -- An approval makes any call `once`.
            min(c.effect) as effect,
            count(*) filter (where c.outcome in ('running', 'succeeded', 'failed', 'unknown'))
                as calls,
            count(*) filter (where d.status = 'APPROVED') as approvals,
            count(*) filter (where d.status = 'REJECTED') as rejections,
            count(*) filter (where c.denied) as denials, max(c.created_at) as last_called_at
        from devart.tool_calls c
        cross join lateral (
            select case when c.outcome = 'waiting' then (
                select a.status from devart.approvals a
                where a.id = c.approval_id and not a.detail ? 'approver') end as status offset 0) d
        where c.project_id = v_project_id and c.id >= v_first_id and c.replay_of is null
          and c.attempt is distinct from 0 and (c.outcome <> 'refused' or c.denied)
        group by c.server, c.tool
    ), offered as (
        select s.name as server, t.name as tool, t.effect
        from devart.server_tools t join devart.tool_servers s on s.id = t.server_id
        where devart_private.service_usable(s.id, v_project_id)
    )
    select n.server, n.tool, coalesce(o.effect, c.effect), coalesce(c.calls, 0),
        coalesce(c.approvals, 0), coalesce(c.rejections, 0), coalesce(c.denials, 0),
        c.last_called_at, array(
            select p.name from devart.policies p
            where p.project_id = v_project_id
              and devart_private.policy_subject(n.server, n.tool) like any (p.patterns)
            order by p.name)
    from called c full join offered o on o.server = c.server and o.tool = c.tool
    cross join lateral (select coalesce(c.server, o.server), coalesce(c.tool, o.tool))
        n (server, tool)
    order by n.server nulls first, n.tool;
end
$$;
