-- A campaign by its name: all runs of the workflow with that name, in any version.

create or replace function devart_private.runs_named(p_project_id uuid, p_name text)
returns uuid[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array(
        select r.id from devart.workflows w join devart.workflow_runs r on r.workflow_id = w.id
        where w.project_id = p_project_id and w.name = p_name and devart_private.is_campaign(w.id))
$$;

-- runs_named in the caller's project. Errors: P0002.
create or replace function devart_private.visible_runs_named(p_name text)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id constant uuid := (
        select p from devart.current_project() p where devart_private.sees_project(p));
    v_ids constant uuid[] := devart_private.runs_named(v_project_id, p_name);
begin
    if v_ids = '{}' then
        perform devart_private.refuse_argument('name', concat(
            format('No campaign has the name %s.', to_jsonb(p_name)),
            case when devart_private.runs_named(v_project_id, p_name || '-dry-run') <> '{}'
                then format(' Its dry run has the name %s.', to_jsonb(p_name || '-dry-run'))
                else ' To list the campaigns: devart campaign list' end), 'P0002');
    end if;
    return v_ids;
end
$$;

-- One assignment for each key: the one that holds it, as in taken_key, or else the newest that was
-- not skipped. A repository that the bridge does not list has no key, and its assignment stands for
-- it until a later one does. A dry run has no keys either. Its result stays until there is a newer
-- one, or until other instructions are being tried.
create or replace function devart_private.assignments_of_runs(p_run_ids uuid[])
returns uuid[] language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    with candidate as (
        select t.id, a.key, i.pull_state is not distinct from 'open' as has_open_pull,
            t.status <> all (devart_private.finished_statuses()) as is_open, a.is_started,
            t.status = 'SKIPPED' and not exists (
                select from devart_private.coding_turns u
                where u.issue_id = i.id and u.subject is not null) as is_skipped,
            t.status in ('DONE', 'FAILED') as has_result,
            case when t.payload ? 'dry_run' then md5(t.payload::text) end as dry_run,
            jsonb_build_array(k.key, lower(i.name), i.base, t.payload ? 'dry_run',
                case when k.assign -> 'has_variable_prompt' = 'true' then t.description end
            )::text collate "C" as place
        from devart.tasks t join devart.task_templates k on k.id = t.template_id
        join devart_private.assignments a on a.task_id = t.id
        join devart_private.coding_conversations i on i.id = a.issue_id
        where t.workflow_run_id = any (p_run_ids)
    )
    select array(
        select distinct on (c.key) c.id from candidate c where c.key is not null
        order by c.key, c.has_open_pull desc, c.is_open desc, c.is_open and c.is_started desc,
            case when c.is_open then c.id end, c.is_skipped, c.id desc
    ) || array(
        select c.id from (
            select o.*, lead(o.id) over (partition by o.place order by o.id) is null as is_last
            from candidate o where o.dry_run is null) c
        where c.key is null and (c.is_last or c.is_open)
    ) || array(
        select distinct on (c.place) c.id from (
            select o.*, bool_or(o.has_result) over (partition by o.place, o.dry_run) as is_known
            from candidate o where o.dry_run is not null) c
        order by c.place, c.has_result or c.is_open and not c.is_known desc, c.id desc)
$$;

-- The run that stands for a campaign: the oldest that is open, or else the newest.
create or replace function devart_private.leading_run(p_run_ids uuid[])
returns devart.workflow_runs language sql stable
set search_path = pg_catalog, pg_temp as $$
    select r.* from devart.workflow_runs r where r.id = any (p_run_ids)
    order by case when r.status in ('RUNNING', 'PAUSED') then r.id end, r.id desc limit 1
$$;

-- Errors: P0002.
create or replace function devart.campaign_status(name text)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_run_ids constant uuid[] := devart_private.visible_runs_named(campaign_status.name);
begin
    return devart_private.campaign_json(devart_private.leading_run(v_run_ids), v_run_ids,
        devart_private.assignments_of_runs(v_run_ids));
end
$$;

-- Open campaigns come first, and then the latest. Errors: 22023 max_rows out of range.
create or replace function devart.list_campaigns(max_rows int default 100)
returns table (
    name text, status devart.run_status, runs int, assignments bigint, waiting_diffs bigint,
    open_pull_requests bigint, merged bigint, failed bigint, cost_usd numeric,
    started_at timestamptz
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
#variable_conflict use_column
declare
    v_project_id constant uuid := devart.current_project();
begin
    perform devart_private.check_max_rows(max_rows);
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    with versions as materialized (
        select w.id, w.name from devart.workflows w
        where w.project_id = v_project_id and devart_private.is_campaign(w.id)
    ), named as (
        select w.name, array_agg(r.id) as run_ids, max(r.started_at) as started_at,
            bool_or(r.status in ('RUNNING', 'PAUSED')) as is_open,
            sum(devart_private.cost_of_run(r)) as usd
        from versions w join devart.workflow_runs r on r.workflow_id = w.id
        group by w.name order by 4 desc, 3 desc, 1 limit max_rows
    )
    select n.name, (devart_private.leading_run(n.run_ids)).status, cardinality(n.run_ids), c.*,
        n.usd, n.started_at
    from named n, lateral (
        select count(*), count(*) filter (where t.status = 'WAITING' and exists (
                select from devart_private.coding_turns u
                join devart_private.proposals p on p.task_id = u.task_id
                where u.issue_id = i.id and p.state = 'pending')),
            count(*) filter (where i.pull_state = 'open'),
            count(*) filter (where i.pull_state = 'merged'),
            count(*) filter (where t.status = 'FAILED')
        from unnest(devart_private.assignments_of_runs(n.run_ids)) g (id)
        join devart.tasks t on t.id = g.id join devart_private.assignments a on a.task_id = t.id
        join devart_private.coding_conversations i on i.id = a.issue_id) c
    order by n.is_open desc, n.started_at desc, n.name;
end
$$;
