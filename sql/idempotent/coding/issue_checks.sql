-- The failed checks that start a turn, and their logs. The bridge lists them in its event as
-- `checks`, each with a key, a text, and perhaps a log with a name and a content.

-- The keys of the reviews, and of this commit's checks, that the conversation's turns have.
create or replace function devart_private.included_in_turns(p_issue_id uuid, p_commit text)
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array(
        select unnest(u.included) from devart_private.issue_turns u
        where u.issue_id = p_issue_id and (u.checked_commit is null or u.checked_commit = p_commit))
$$;

-- A commit's further turns do not count if they were cancelled before they began, which happens
-- when its first turn publishes a fix.
create or replace function devart_private.checks_have_used_their_turns(p_issue_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select '{checks,checks,checks}' = array(
        select u.kind from devart_private.issue_turns u
        where u.issue_id = p_issue_id and u.subject is not null and not (
            u.commit_id is null
            and (select t.status from devart.tasks t where t.id = u.task_id) = 'CANCELLED'
            and exists (
                select from devart_private.issue_turns e
                where e.issue_id = p_issue_id and e.checked_commit = u.checked_commit
                  and e.created_at < u.created_at))
        order by u.created_at desc limit 3)
$$;

-- The subject, message, keys and logs of a turn for the checks that no turn has, or null without
-- any. Events that were queued together list the same checks.
create or replace function devart_private.turn_for_checks(p_issue_id uuid, p_event jsonb)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'subject', devart_private.github_name(
            concat_ws(' ', p_event ->> 'id', min(c.value ->> 'key'))),
        'message', string_agg(c.value ->> 'text', e'\n\n' order by c.ordinality),
        'included', jsonb_agg(c.value -> 'key'),
        'logs', jsonb_agg(c.value -> 'log') filter (where c.value -> 'log' <> 'null'))
    from jsonb_array_elements(p_event -> 'checks') with ordinality c,
        devart_private.included_in_turns(p_issue_id, p_event ->> 'head_sha') k (keys)
    where c.value ->> 'key' <> all (k.keys)
    having count(*) > 0
$$;

create or replace function devart_private.attach_log(p_task devart.tasks, p_log jsonb)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_content constant bytea := convert_to(p_log ->> 'content', 'UTF8');
    v_upload_id constant uuid := devart_private.begin_upload(null, p_log ->> 'name', 'text/plain');
begin
    update devart_private.files f
    set task_id = p_task.id, project_id = p_task.project_id, size = octet_length(v_content),
        id = left(encode(sha256(uuid_send(f.id) || sha256(v_content)), 'hex'), 32)::uuid,
        is_complete = true
    where f.upload_id = v_upload_id;
    insert into devart_private.file_parts (upload_id, start, content)
    select v_upload_id, 0, v_content where v_content <> '';
end
$$;

-- Gives a new turn the logs of the turn before it, unless that one is done.
create or replace function devart_private.inherit_logs(p_turn devart_private.issue_turns)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.copy_file(f, p_turn.task_id)
    from devart.tasks t join devart_private.files f on f.task_id = t.id and f.kind = 'input'
    where t.status <> 'DONE' and t.id = (
        select u.task_id from devart_private.issue_turns u
        where u.issue_id = p_turn.issue_id and u.created_at < p_turn.created_at
          and u.subject is not null
        order by u.created_at desc limit 1)
$$;
