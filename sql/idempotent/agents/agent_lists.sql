-- Lists agents by status, using an index. tasks/task_lists.sql explains why this is a function.

-- Returns up to max_rows (1 to 1000) ids below `before` of the agents with this status, newest
-- first. An agent sees only itself. Other callers see the current project's agents if they can read
-- it.
-- Errors: 22023 max_rows out of range.
create or replace function devart.find_agents(
    status devart.agent_status, before uuid default null, max_rows int default 50
)
returns setof uuid language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_project_id uuid := devart.current_project();
    v_me uuid := devart.my_agent_id();
    v_before bytea := devart_private.place_before(find_agents.before);
begin
    perform devart_private.check_max_rows(find_agents.max_rows);
    if v_me is null and not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    select a.id from devart.agents a
    where a.status = find_agents.status and (v_me is null or a.id = v_me)
      and a.project_id = v_project_id and uuid_send(a.id) < v_before
    order by uuid_send(a.id) desc limit find_agents.max_rows;
end
$$;
