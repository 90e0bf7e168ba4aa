-- The tasks that wait for an assignment's merge are cancelled when it is declined. They wait again
-- if its pull request is reopened.

create or replace function devart_private.why_dependent_ends(p_assignment_id uuid)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select 'depends on assignment ' || p_assignment_id::text || ', which ended without a merge'
$$;

-- The direct and indirect dependents that a declined assignment has cancelled. The error of one
-- that a user has cancelled names no dependency.
create or replace function devart_private.dependents_ended_with(p_assignment_id uuid)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
begin
    return array(
        with recursive ended (id) as (
            select t.id from devart_private.dependents(p_assignment_id) d (id)
            join devart.tasks t on t.id = d.id
            where t.status = 'CANCELLED' and t.template_id is null
              and t.last_error = devart_private.why_dependent_ends(p_assignment_id)
            union
            select t.id from ended e cross join devart_private.dependents(e.id) d (id)
            join devart.tasks t on t.id = d.id
            where t.status = 'CANCELLED' and t.template_id is null
              and t.last_error like 'depends on task %, which was cancelled'
        )
        select e.id from ended e);
end
$$;

-- Each follows its own dependencies, so one with another cancelled dependency stays cancelled. The
-- caller has locked them.
create or replace function devart_private.resume_dependents(p_assignment_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_ids constant uuid[] := devart_private.dependents_ended_with(p_assignment_id);
begin
    loop
        update devart.tasks t set status = 'TODO', finished_at = null, last_error = null
        where t.id = any (array(
            select o.id from devart.tasks o where o.id = any (v_ids) and o.status = 'CANCELLED'
              and o.last_error is not null and devart_private.cancelled_dependency(o.id) is null));
        exit when not found;
    end loop;
end
$$;
