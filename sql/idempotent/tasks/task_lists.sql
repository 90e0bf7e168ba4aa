-- Task lists: finds the matching ids, newest first, with an index for each filter.
--
-- Under row level security, a filter can use an index only if its operator is leakproof. The enum
-- and text operators here are not, so a list would scan all tasks. Instead, a definer function
-- finds the ids and applies the policies on tasks itself (privileges/policies.sql). The caller then
-- reads the rows.

-- Returns the exclusive upper bound for a page before this id, or for the first page if it is null.
-- Ids are compared as bytes, which is how the list indexes are ordered.
create or replace function devart_private.place_before(p_id uuid)
returns bytea language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select coalesce(uuid_send(p_id), decode(repeat('ff', 17), 'hex'))
$$;

-- Returns a LIKE pattern that matches any text containing p_words, with wildcards escaped.
create or replace function devart_private.like_pattern(p_words text)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select '%' || regexp_replace(p_words, '([\\%_])', '\\\1', 'g') || '%'
$$;

-- Builds a query for the newest p_rows task ids that match the condition. p_before can be null.
create or replace function devart_private.newest_tasks(
    p_condition text, p_before uuid, p_rows int
)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select format(
        '(select t.id from devart.tasks t where %s%s order by t.id desc limit %s)',
        p_condition, ' and t.id < ' || quote_literal(p_before), p_rows)
$$;

-- Like newest_tasks, filtered by status, priority and trust, each of which can be null. It scans
-- once per combination, using an index on the column in p_whose, those three, and the id.
create or replace function devart_private.newest_tasks_by_state(
    p_whose text, p_status devart.task_status, p_priority devart.task_priority,
    p_trust devart.task_trust, p_condition text, p_before uuid, p_rows int
)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select format(
        '(select l.id
          from unnest(%L::devart.task_status[]) s (status)
          cross join unnest(%L::devart.task_priority[]) p (priority)
          cross join unnest(%L::devart.task_trust[]) r (trust)
          cross join lateral (
              select t.id from devart.tasks t
              where %s and t.status = s.status and t.priority = p.priority and t.trust = r.trust
                and %s and uuid_send(t.id) < %L
              order by uuid_send(t.id) desc limit %s) l)',
        case when p_status is null then enum_range(null::devart.task_status)
            else array[p_status] end,
        case when p_priority is null then enum_range(null::devart.task_priority)
            else array[p_priority] end,
        case when p_trust is null then enum_range(null::devart.task_trust)
            else array[p_trust] end,
        p_whose, p_condition, devart_private.place_before(p_before), p_rows)
$$;

-- Like newest_tasks_by_state, for a project's or an agent's tasks (p_whose). Running tasks have a
-- separate index, and are few enough to sort.
create or replace function devart_private.newest_tasks_of(
    p_whose text, p_status devart.task_status, p_priority devart.task_priority,
    p_trust devart.task_trust, p_condition text, p_before uuid, p_rows int
)
returns text[] language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select array_remove(array[
        case when coalesce(p_status, 'IN_PROGRESS') = 'IN_PROGRESS' then format(
            '(select t.id from devart.tasks t
              where %s and t.status = ''IN_PROGRESS'' and %s and uuid_send(t.id) < %L
              order by uuid_send(t.id) desc limit %s)',
            p_whose, p_condition, devart_private.place_before(p_before), p_rows) end,
        case when p_status is distinct from 'IN_PROGRESS' then devart_private.newest_tasks_by_state(
            p_whose || ' and t.status <> ''IN_PROGRESS''', p_status, p_priority, p_trust,
            p_condition, p_before, p_rows) end
    ], null)
$$;

-- Returns the planner's row estimate for a query.
create or replace function devart_private.expected_rows(p_query text)
returns float8 language plpgsql volatile
set search_path = pg_catalog, pg_temp as $$
declare
    v_plan json;
begin
    execute 'explain (format json) ' || p_query into v_plan;
    return v_plan -> 0 -> 'Plan' ->> 'Plan Rows';
end
$$;

-- Returns the planner's estimate of how many titles contain these words.
create or replace function devart_private.expected_titles(p_words text)
returns float8 language sql volatile
set search_path = pg_catalog, pg_temp as $$
    select devart_private.expected_rows(format(
        'select from devart_private.task_titles s where s.title ilike %L',
        devart_private.like_pattern(p_words)))
$$;

-- Builds queries for the newest tasks whose title contains the words: one scans the tasks that are
-- not indexed yet, and one uses the title index (task_titles.sql). For a rare word, all matches are
-- fetched before sorting (offset 0), because they may be the oldest tasks. p_is_filtered says
-- whether p_condition filters anything.
create or replace function devart_private.newest_tasks_with_title(
    p_words text, p_condition text, p_is_filtered boolean, p_before uuid, p_rows int
)
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array[
        devart_private.newest_tasks(
            format('t.id > %L and t.title ilike %L and %s', p.indexed_to, l.pattern, p_condition),
            p_before, p_rows),
        format(
            '(select s.task_id
              from (select s.task_id from devart_private.task_titles s
                    where s.title ilike %L and s.task_id <= %L%s %s) s %s
              where %s order by s.task_id desc limit %s)',
            l.pattern, p.indexed_to, ' and s.task_id < ' || quote_literal(p_before),
            case when devart_private.expected_titles(p_words) < 20000 then 'offset 0' end,
            case when p_is_filtered then 'join devart.tasks t on t.id = s.task_id' end,
            p_condition, p_rows)]
    from devart_private.task_title_progress p,
        (select devart_private.like_pattern(p_words) as pattern) l
$$;

-- Like newest_tasks_of, for an agent's tasks and the children that it created.
create or replace function devart_private.newest_tasks_for(
    p_agent_id uuid, p_status devart.task_status, p_priority devart.task_priority,
    p_trust devart.task_trust, p_condition text, p_before uuid, p_rows int
)
returns text[] language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select devart_private.newest_tasks_of(
            format('t.agent_id = %L', p_agent_id), p_status, p_priority, p_trust, p_condition,
            p_before, p_rows)
        || devart_private.newest_tasks_by_state(
            format('t.parent_task_id is not null and t.created_by = %1$L
                    and t.agent_id is distinct from %1$L', p_agent_id),
            p_status, p_priority, p_trust, p_condition, p_before, p_rows)
$$;

-- Returns all candidate tasks for these filters if an index finds at most 250, and otherwise null.
-- Comparing that few titles is faster than searching the title index. p_agent_id is the searching
-- agent, or null for a caller who sees all tasks.
create or replace function devart_private.few_tasks(
    p_agent_id uuid, p_status devart.task_status, p_priority devart.task_priority,
    p_trust devart.task_trust, p_before uuid
)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_queries text[] := case
        when p_agent_id is not null then devart_private.newest_tasks_for(
            p_agent_id, p_status, p_priority, p_trust, 'true', p_before, 251)
        when p_priority is not null then devart_private.newest_tasks_of(
            format('t.project_id = %L', devart.current_project()), p_status, p_priority, p_trust,
            'true', p_before, 251) end;
    v_ids uuid[];
begin
    if v_queries is not null then
        execute format('select array(select f.id from (%s) f (id) limit 251)',
            array_to_string(v_queries, ' union all ')) into v_ids;
    end if;
    return case when cardinality(v_ids) <= 250 then v_ids end;
end
$$;

-- Builds the queries for tasks whose title contains p_words, or for any title if that is null.
-- p_few, if not null, is the complete list of candidates from few_tasks.
create or replace function devart_private.newest_tasks_with_words(
    p_words text, p_condition text, p_is_filtered boolean, p_few uuid[], p_before uuid, p_rows int
)
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when p_words is null then array[
            devart_private.newest_tasks(p_condition, p_before, p_rows)]
        when p_few is null then devart_private.newest_tasks_with_title(
            p_words, p_condition, p_is_filtered, p_before, p_rows)
        else array[devart_private.newest_tasks(
            format('t.id = any (%L) and t.title ilike %L and %s',
                p_few, devart_private.like_pattern(p_words), p_condition),
            p_before, p_rows)]
    end
$$;

-- Returns whether the planner expects more titles to match the words than tasks to match the
-- condition. If so, it is faster to apply the condition first.
create or replace function devart_private.is_common(p_words text, p_condition text)
returns boolean language sql volatile
set search_path = pg_catalog, pg_temp as $$
    select devart_private.expected_titles(p_words)
        > devart_private.expected_rows('select from devart.tasks t where ' || p_condition)
$$;

-- The condition that a task was created, finished or charged (p_event) from p_since up to, but not
-- including, p_until. Null without a bound. Errors: 22023 an unknown event.
create or replace function devart_private.task_time_condition(
    p_event text, p_since timestamptz, p_until timestamptz
)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_template text := case coalesce(p_event, 'created')
        when 'created' then 't.created_at >= %s and t.created_at < %s'
        when 'finished' then 't.finished_at >= %s and t.finished_at < %s'
        when 'charged' then 'exists (
            select from devart.charges c
            where c.task_id = t.id and c.kind in (''settle'', ''overage'', ''adjustment'')
              and c.created_at >= %s and c.created_at < %s)' end;
begin
    if v_template is null then
        perform devart_private.refuse_argument('event', 'must be created, finished or charged');
    end if;
    -- Ends a scan by id at the start of the range. The hour allows for a clock that was set back.
    if coalesce(p_event, 'created') = 'created' and p_since between '2000-01-01' and '3000-01-01'
    then
        v_template := v_template || format(
            ' and t.id >= %L', devart_private.first_id_at(p_since - interval '1 hour'));
    end if;
    return case when num_nonnulls(p_since, p_until) > 0 then format(
        v_template, coalesce(quote_literal(to_json(p_since) #>> '{}'), '''-infinity'''),
        coalesce(quote_literal(to_json(p_until) #>> '{}'), '''infinity''')) end;
end
$$;

-- Returns up to max_rows (1 to 1000) ids below `before` of the tasks that the caller can see and
-- that match all non-null filters, newest first. q matches words in the title or, except for
-- agents, a task's short or full id. Operators see the whole current project. since and until bound
-- the time when the task was created, finished or charged, depending on event.
-- Errors: 22023 max_rows out of range, an unknown event.
create or replace function devart.find_tasks(
    q text default null,
    status devart.task_status default null,
    priority devart.task_priority default null,
    agent_id uuid default null,
    workflow_run_id uuid default null,
    flagged boolean default null,
    before uuid default null,
    max_rows int default 50,
    trust devart.task_trust default null,
    since timestamptz default null,
    until timestamptz default null,
    event text default 'created',
    customer text default null,
    conversation text default null
)
returns setof uuid language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set enable_hashjoin = off set enable_mergejoin = off
set jit = off as $$
declare
    v_me uuid := devart.my_agent_id();
    v_only_task uuid := devart.my_task_id();
    v_project_id uuid := devart.current_project();
    v_in_project text := format('t.project_id = %L', v_project_id);
    -- An agent's tasks are all in its project.
    v_needs_project boolean :=
        coalesce(v_me, v_only_task) is null and not devart_private.has_one_project();
    v_filters text[] := array_remove(array[
        case when v_needs_project then v_in_project end,
        't.status = ' || quote_literal(find_tasks.status),
        't.priority = ' || quote_literal(find_tasks.priority),
        't.agent_id = ' || quote_literal(find_tasks.agent_id),
        't.workflow_run_id = ' || quote_literal(find_tasks.workflow_run_id),
        't.trust = ' || quote_literal(find_tasks.trust),
        't.customer = ' || quote_literal(find_tasks.customer),
        't.conversation = ' || quote_literal(find_tasks.conversation),
        devart_private.task_time_condition(find_tasks.event, find_tasks.since, find_tasks.until),
        case find_tasks.flagged when true then 't.is_flagged' when false then 'not t.is_flagged' end
    ], null);
    v_own text := '(t.agent_id = ' || quote_literal(v_me)
        || ' or t.parent_task_id is not null and t.created_by = ' || quote_literal(v_me) || ')';
    v_by_customer boolean := num_nonnulls(find_tasks.customer, find_tasks.conversation) > 0;
    v_condition text;
    v_words text := find_tasks.q;
    v_queries text[];
begin
    perform devart_private.check_max_rows(find_tasks.max_rows);
    if coalesce(v_me, v_only_task) is null and not devart_private.sees_project(v_project_id) then
        return;
    end if;
    -- No title is this long, and comparing every title with a megabyte of text takes a minute.
    if char_length(find_tasks.q) > 500 then
        return;
    end if;
    v_condition := coalesce(nullif(array_to_string(v_filters, ' and '), ''), 'true');
    if v_only_task is not null or v_by_customer
       or v_words is not null and (v_me is not null or v_filters <> '{}')
           and devart_private.is_common(v_words, concat_ws(' and ', v_own, v_condition)) then
        v_condition := v_condition || coalesce(' and t.title ilike ' || quote_literal(
            devart_private.like_pattern(v_words)), '');
        v_words := null;
    end if;
    if v_only_task is not null then
        v_queries := array[
            devart_private.newest_tasks(
                format('t.id = %L and %s', v_only_task, v_condition),
                find_tasks.before, find_tasks.max_rows),
            devart_private.newest_tasks(
                format('t.parent_task_id = %L and %s', v_only_task, v_condition),
                find_tasks.before, find_tasks.max_rows)];
    elsif v_by_customer then
        v_queries := array[devart_private.newest_tasks_of_customer(
            find_tasks.customer, find_tasks.conversation, concat_ws(' and ', v_own, v_condition),
            find_tasks.before, find_tasks.max_rows)];
    elsif v_me is not null and v_words is null and find_tasks.flagged is not true then
        v_queries := devart_private.newest_tasks_for(
            v_me, find_tasks.status, find_tasks.priority, find_tasks.trust, v_condition,
            find_tasks.before, find_tasks.max_rows);
    elsif v_me is not null or v_words is not null then
        v_condition := concat_ws(' and ', v_own, v_condition);
        v_queries := devart_private.newest_tasks_with_words(
            v_words, v_condition, cardinality(v_filters) > 0 or v_me is not null,
            case when v_words is not null then devart_private.few_tasks(
                v_me, find_tasks.status, find_tasks.priority, find_tasks.trust, find_tasks.before)
            end,
            find_tasks.before, find_tasks.max_rows);
    elsif find_tasks.workflow_run_id is null and find_tasks.flagged is not true
        and (num_nonnulls(
                find_tasks.status, find_tasks.priority, find_tasks.trust, find_tasks.agent_id) > 0
            -- With words or times, each scan can read a whole status, which is too slow in a large
            -- project.
            or v_needs_project and (
                num_nonnulls(find_tasks.q, find_tasks.since, find_tasks.until) = 0
                or 10 * devart_private.expected_rows(
                    'select from devart.tasks t where ' || v_in_project)
                    < devart_private.expected_rows('select from devart.tasks'))) then
        v_queries := devart_private.newest_tasks_of(
            coalesce('t.agent_id = ' || quote_literal(find_tasks.agent_id), v_in_project),
            find_tasks.status, find_tasks.priority, find_tasks.trust, v_condition,
            find_tasks.before, find_tasks.max_rows);
    else
        v_queries := array[devart_private.newest_tasks(
            v_condition, find_tasks.before, find_tasks.max_rows)];
    end if;
    if find_tasks.q is not null and coalesce(v_me, v_only_task) is null then
        v_queries := v_queries || array(
            select devart_private.newest_tasks(
                array_to_string(v_filters || format('t.id = %L', i), ' and '), find_tasks.before, 1)
            from unnest(devart_private.tasks_with_id(find_tasks.q)) i);
    end if;
    return query execute format(
        'select distinct f.id from (%s) f (id) order by f.id desc limit %s',
        array_to_string(v_queries, ' union all '), find_tasks.max_rows);
end
$$;
