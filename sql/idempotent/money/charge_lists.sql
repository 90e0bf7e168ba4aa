-- Lists the ledger through an index (tasks/task_lists.sql explains why it is a function).

-- Returns the ids of a service's charges in the current project that the caller may see, newest
-- first. It returns at most max_rows (1 to 1000), starting after the charge `before`. since, until
-- and before are optional.
-- Errors: 22023 service_id is missing, or max_rows out of range.
create or replace function devart.find_charges(
    service_id uuid, since timestamptz default null, until timestamptz default null,
    before uuid default null, max_rows int default 50
)
returns setof uuid language plpgsql stable security definer
-- A custom plan prunes the monthly partitions outside the requested dates.
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_custom_plan
set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_me uuid := devart.my_agent_id();
    v_only_task uuid := devart.my_task_id();
    v_project_id constant uuid := devart.current_project();
    v_sees_all boolean := devart_private.sees_project(v_project_id);
    -- The cursor: the list starts after this time and id.
    v_at timestamptz := coalesce(find_charges.until, 'infinity');
    v_id uuid := '00000000-0000-0000-0000-000000000000';
begin
    perform devart_private.check_max_rows(find_charges.max_rows);
    if find_charges.service_id is null then
        perform devart_private.refuse_argument('service_id', 'must be given');
    end if;
    if find_charges.before is not null then
        select p.at, p.id into v_at, v_id
        from devart.charges c, lateral (values (c.created_at, c.id), (v_at, v_id)) p (at, id)
        where c.id = find_charges.before and c.project_id = v_project_id
        order by p.at, p.id limit 1;
    end if;
    return query
    select c.id from devart.charges c
    -- The array and the full sort key force the index on the service. Ordered by time alone,
    -- Postgres would scan all charges until it has found enough for this service.
    where c.service_id = any (array[find_charges.service_id]) and c.project_id = v_project_id
      and (c.created_at, c.id) < (v_at, v_id)
      and c.created_at between coalesce(find_charges.since, '-infinity') and v_at
      and (v_sees_all or c.agent_id = v_me or c.task_id = v_only_task)
    order by c.service_id desc, c.created_at desc, c.id desc limit find_charges.max_rows;
end
$$;
