-- The issues and assignments of the current project, and their totals by repository.

-- The cost of an issue's turns and their child tasks, as in task_costs, without forks and replays.
create or replace function devart_private.cost_of_issue(p_issue_id uuid)
returns numeric language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    with recursive work (id) as (
        select u.task_id from devart_private.coding_turns u
        where u.issue_id = p_issue_id and u.subject is not null
        union
        select t.id from work w join devart.tasks t on t.parent_task_id = w.id
    )
    select coalesce(sum(c.amount_usd), 0) from devart.charges c
    where c.task_id = any (array(select w.id from work w))
      and c.kind in ('settle', 'overage', 'adjustment')
$$;

-- The oldest unfinished turn, or else the last.
create or replace function devart_private.current_turn_of_issue(p_issue_id uuid)
returns table (id uuid, status devart.task_status, turns bigint, first_at timestamptz)
language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
#variable_conflict use_column
begin
    return query
    select t.id, t.status, count(*) over (), min(u.created_at) over ()
    from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id
    where u.issue_id = p_issue_id and u.subject is not null
    order by case when t.status <> all (devart_private.finished_statuses())
        then u.created_at end, u.created_at desc
    limit 1;
end
$$;

-- Whether an assignment has only checked its goal.
create or replace function devart_private.had_no_work(p_assignment devart.tasks)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select (p_assignment.payload ? 'dry_run' or p_assignment.result ->> 'outcome' = 'not_needed')
        is true
$$;

-- task_id is the current turn, or the assignment before its first turn. Assignments are listed only
-- on request, because they have no number, and those of runs only if they had work for an agent.
-- Errors: 22023 max_rows out of range.
create or replace function devart.list_issues(
    repository text default null, before uuid default null, max_rows int default 50,
    with_assignments boolean default false
)
returns table (
    id uuid, repository_name text, number int, title text, url text, state text, pull_number int,
    pull_url text, task_id uuid, turns bigint, cost_usd numeric, created_at timestamptz,
    assignment_id uuid
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_project_id constant uuid := devart.current_project();
begin
    perform devart_private.check_max_rows(max_rows);
    return query
    select i.id, i.name, i.number, i.title, i.url, devart_private.judge_conversation(
            jsonb_build_object(
                'status', a.status, 'outcome', a.result -> 'outcome', 'pull', i.pull_state,
                'turn', c.status, 'proposal', (devart_private.last_proposal(c.id)).state)),
        i.pull_number, i.pull_url, coalesce(c.id, a.id), coalesce(c.turns, 0),
        devart_private.cost_of_issue(i.id), least(c.first_at, a.created_at),
        -- A retry can move an assignment to a new conversation.
        coalesce(a.id, (select t.parent_task_id from devart.tasks t where t.id = c.id))
    from devart_private.coding_conversations i cross join devart_private.assignment_of_issue(i.id) a
    left join devart_private.current_turn_of_issue(i.id) c on true
    where i.project_id = v_project_id and devart_private.sees_project(v_project_id)
      and coalesce(c.id, a.id) is not null and (i.number is not null or with_assignments)
      and (a.template_id is null or c.id is not null and not devart_private.had_no_work(a))
      and (repository is null or lower(i.name) = lower(repository))
      and (before is null or i.id < before)
    order by i.id desc limit max_rows;
end
$$;

-- The cost for each merge includes the work that was not merged, since that was paid for too.
create or replace function devart.issue_totals(with_assignments boolean default false)
returns table (
    repository text, issues bigint, pull_requests bigint, merged bigint, merged_share float8,
    cost_usd numeric, cost_per_merge_usd numeric
)
language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select s.name, s.issues, s.pull_requests, s.merged, s.merged::float8 / s.issues, s.usd,
        round(s.usd / nullif(s.merged, 0), 6)
    from (
        select i.name, count(*) as issues,
            count(*) filter (where i.is_published) as pull_requests,
            count(*) filter (where i.pull_state = 'merged') as merged,
            sum(devart_private.cost_of_issue(i.id)) as usd
        from devart_private.coding_conversations i
        where i.project_id = (select devart.current_project())
          and (select devart_private.sees_project(devart.current_project()))
          and (i.number is not null or with_assignments) and exists (
              select from devart_private.coding_turns u
              where u.issue_id = i.id and u.subject is not null)
          and not devart_private.had_no_work(devart_private.assignment_of_issue(i.id))
        group by i.name) s
    order by lower(s.name)
$$;
