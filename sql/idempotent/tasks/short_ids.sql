-- Short ids: the last 8 characters of an id, which the console displays.

-- The tasks with this short or full id; none for any other text.
create or replace function devart_private.tasks_with_id(p_text text)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
declare
    v_id text := lower(btrim(p_text));
    v_indexed_to uuid;
begin
    if v_id ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
        return array(select t.id from devart.tasks t where t.id = v_id::uuid);
    elsif v_id ~ '^[0-9a-f]{8}$' then
        select p.indexed_to into v_indexed_to from devart_private.task_title_progress p;
        return array(
            select s.task_id from devart_private.task_titles s
            where right(s.task_id::text, 8) = v_id
            union
            select t.id from devart.tasks t
            where t.id > v_indexed_to and right(t.id::text, 8) = v_id);
    end if;
    return '{}';
end
$$;

-- Everything in the project with this short id, for callers with a role. kind: task, run,
-- approval, agent, service, sandbox or document. Errors: 22023 short_id.
create or replace function devart.find_by_short_id(short_id text)
returns table (kind text, id uuid) language plpgsql stable security definer rows 1
set search_path = pg_catalog, pg_temp set jit = off as $$
#variable_conflict use_column
declare
    v_bytes bytea;
    v_project_id uuid := devart.current_project();
begin
    if short_id is null or short_id !~* '^[0-9a-f]{8}$' then
        perform devart_private.refuse_argument(
            'short_id', 'must be the last 8 hexadecimal characters of an id');
    end if;
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    v_bytes := decode(short_id, 'hex');
    return query
    select 'task', i from unnest(devart_private.tasks_with_id(short_id)) i
    where (select t.project_id from devart.tasks t where t.id = i) = v_project_id
    union all
    select o.kind, o.id from (
        select 'run' as kind, r.id, r.project_id from devart.workflow_runs r
        union all select 'approval', a.id, a.project_id from devart.approvals a
        union all select 'agent', a.id, a.project_id from devart.agents a
        union all select 'service', s.id, v_project_id from devart.service_registry s
            where devart_private.service_usable(s.id, v_project_id)
        union all select 'sandbox', s.id, s.project_id from devart.agent_sandboxes s
        union all select 'document', k.id, k.project_id from devart.knowledge_base k
            where k.chunk_of is null
    ) o
    where substr(uuid_send(o.id), 13) = v_bytes and o.project_id = v_project_id;
end
$$;
