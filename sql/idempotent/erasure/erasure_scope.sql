-- Finds the tasks, runs and calls that an erasure covers (docs/design/stored-messages.md).

-- Adds ids to an erasure, and returns how many of them are new.
create or replace function devart_private.note_erased(
    p_erasure_id uuid, p_kind text, p_ids uuid[], p_stage text default 'found'
)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    insert into devart_private.erased_ids (erasure_id, id, kind, stage)
    select p_erasure_id, n.id, p_kind, p_stage from unnest(p_ids) n (id) where n.id is not null
    on conflict do nothing;
    get diagnostics v_count = row_count;
    if v_count > 0 then
        update devart_private.erasures e
        set counts = e.counts
            || jsonb_build_object(p_kind, coalesce((e.counts -> p_kind)::bigint, 0) + v_count)
        where e.id = p_erasure_id;
    end if;
    return v_count;
end
$$;

create or replace function devart_private.is_erased(p_erasure_id uuid, p_id uuid)
returns boolean language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart_private.erased_ids i where i.erasure_id = p_erasure_id and i.id = p_id);
end
$$;

create or replace function devart_private.mentions_erased(p_erasure_id uuid, p_json jsonb)
returns boolean language plpgsql stable strict
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from jsonb_path_query(
            p_json, 'strict $.** ? (@ like_regex "^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$")') m
        where devart_private.is_erased(p_erasure_id, (m #>> '{}')::uuid));
end
$$;

-- Whether a saved view's query string has the subject, or an erased id, as a value.
create or replace function devart_private.view_shows_erased(
    p_erasure devart_private.erasures, p_query text
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from regexp_matches(p_query, '(?:^|[?&])(?:customer|tag|text|q)=([^&]+)', 'g')
            v (parts), lateral (
            select string_agg(case when m.parts[1] ^@ '%' then decode(substr(m.parts[1], 2), 'hex')
                else convert_to(replace(m.parts[1], '+', ' '), 'UTF8') end, '' order by m.n)
            from regexp_matches(v.parts[1], '%[0-9A-Fa-f]{2}|[^%]+', 'g')
                with ordinality m (parts, n)) d (value), jsonb_each_text(p_erasure.tag) t
        where d.value = convert_to(
            case t.key when 'devart:customer' then '' else t.key || '=' end || t.value, 'UTF8')
    ) or devart_private.mentions_erased(p_erasure.id, to_jsonb(
        regexp_split_to_array(replace(p_query, '%3A', ':'), '[=&:]')))
$$;

create or replace function devart_private.next_erased(
    p_erasure_id uuid, p_kind text, p_stage text, p_limit int
)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select array_agg(n.id) from (
            select i.id from devart_private.erased_ids i
            where i.stage = p_stage and i.stage <> 'erased' and i.kind = p_kind
              and i.erasure_id = p_erasure_id
            order by i.id desc limit p_limit) n);
end
$$;

create or replace function devart_private.advance_erased(
    p_erasure_id uuid, p_ids uuid[], p_stage text
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart_private.erased_ids i set stage = p_stage
    where i.erasure_id = p_erasure_id and i.id = any (p_ids)
$$;

-- Adds the records that belong to these tasks. Returns how many of them need further work.
create or replace function devart_private.note_task_records(p_erasure_id uuid, p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.note_erased(p_erasure_id, 'approvals', array(
        select a.id from devart.approvals a where a.subject_id = any (p_ids)), 'erased');
    perform devart_private.note_erased(p_erasure_id, 'files', array(
        select f.upload_id from devart_private.files f where f.task_id = any (p_ids)), 'erased');
    return devart_private.note_erased(p_erasure_id, 'model_calls', array(
            select c.id from devart.model_calls c
            where c.task_id = any (p_ids) and c.erased_at is null))
        + devart_private.note_erased(p_erasure_id, 'tool_calls', array(
            select c.id from devart.tool_calls c where c.task_id = any (p_ids)))
        + devart_private.note_erased(p_erasure_id, 'sandboxes', array(
            select s.id from devart.agent_sandboxes s where s.task_id = any (p_ids)));
end
$$;

-- Identifies an event by its name and key. Null for an event without a key, which is meant for any
-- task.
create or replace function devart_private.event_digest(p_name text, p_key text)
returns uuid language sql stable
set search_path = pg_catalog, pg_temp as $$
    select left(encode(sha256(convert_to(p_name || ' ' || nullif(p_key, ''), 'UTF8')), 'hex'), 32)
        ::uuid
$$;

create or replace function devart_private.events_of_tasks(p_ids uuid[])
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return array_remove(array(
        select devart_private.event_digest(w.event_name, w.event_key) from devart.task_waits w
        where w.task_id = any (p_ids)
        union
        select devart_private.event_digest(s.result ->> 'name', s.result ->> 'key')
        from devart.task_steps s where s.task_id = any (p_ids) and s.effect = 'wait'
        union
        select c.id from devart_private.task_copies c
        where c.original_id = any (p_ids) and c.kind = 'events'), null);
end
$$;

-- Adds everything that may hold a copy of these tasks' content: children, forks, later turns of
-- their conversations, their runs, and an assignment that has a turn's prompt or error. Returns how
-- many ids are new.
create or replace function devart_private.follow_tasks(p_erasure_id uuid, p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.note_erased(
        p_erasure_id, 'events', devart_private.events_of_tasks(p_ids), 'erased');
    return devart_private.note_task_records(p_erasure_id, p_ids)
        + devart_private.note_erased(p_erasure_id, 'tasks', array(
            select t.id from devart.tasks t where t.parent_task_id = any (p_ids)
            union all
            select p.id from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id
            join devart_private.assignments a on a.task_id = t.parent_task_id
            join devart.tasks p on p.id = a.task_id
            where u.task_id = any (p_ids) and (p.last_error = t.last_error
                or strpos(coalesce(u.withheld_message, t.description), p.description) > 0)
            union all
            select c.id from devart_private.task_copies c
            where c.original_id = any (p_ids) and c.kind = 'tasks'
            union all
            select later.task_id from (
                select c.key_id, min(c.turn) as turn from devart_private.conversation_turns c
                where c.task_id = any (p_ids) and not c.is_copy group by c.key_id) earliest
            join devart_private.conversation_turns later
                on later.key_id = earliest.key_id and later.turn > earliest.turn
                and not later.is_copy))
        + devart_private.note_erased(p_erasure_id, 'runs', array(
            select t.workflow_run_id from devart.tasks t where t.id = any (p_ids)));
end
$$;

create or replace function devart_private.follow_runs(p_erasure_id uuid, p_ids uuid[])
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    return devart_private.note_erased(p_erasure_id, 'tasks', array(
            select t.id from devart.tasks t where t.workflow_run_id = any (p_ids)))
        + devart_private.note_erased(p_erasure_id, 'runs', array(
            select r.id from devart.workflow_runs r where r.forked_from = any (p_ids)));
end
$$;

-- Adds the copies and records of one batch of tasks and runs. Returns whether nothing was left.
create or replace function devart_private.follow_erased(p_erasure_id uuid)
returns boolean language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_tasks uuid[] := devart_private.next_erased(p_erasure_id, 'tasks', 'found', 100);
    v_runs uuid[] := devart_private.next_erased(p_erasure_id, 'runs', 'found', 20);
begin
    if v_tasks || v_runs is null then
        return true;
    end if;
    perform devart_private.follow_tasks(p_erasure_id, v_tasks);
    perform devart_private.follow_runs(p_erasure_id, v_runs);
    perform devart_private.advance_erased(p_erasure_id, v_tasks || v_runs, 'followed');
    return false;
end
$$;
