-- The failed checks that start a turn, and their logs. The bridge lists them in its event as
-- `checks`, each with a key, a text, and perhaps a log with a name and a content.

-- The keys of the reviews, and of this commit's checks, that the conversation's turns have.
create or replace function devart_private.included_in_turns(p_issue_id uuid, p_commit text)
returns text[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array(
        select unnest(u.included) from devart_private.coding_turns u
        where u.issue_id = p_issue_id and (u.checked_commit is null or u.checked_commit = p_commit))
$$;

-- A commit's further turns do not count if they were cancelled before they began, which happens
-- when its first turn publishes a fix.
create or replace function devart_private.checks_have_used_their_turns(p_issue_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select '{checks,checks,checks}' = array(
        select u.kind from devart_private.coding_turns u
        where u.issue_id = p_issue_id and u.subject is not null and not (
            u.commit_id is null
            and (select t.status from devart.tasks t where t.id = u.task_id) = 'CANCELLED'
            and exists (
                select from devart_private.coding_turns e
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
