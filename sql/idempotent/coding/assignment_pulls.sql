-- The pull request of an assignment. The bridge asks GitHub about it at intervals, because there
-- may be no webhook, or one may be lost.

create or replace function devart_private.pull_request_json(
    p_issue devart_private.coding_conversations
)
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'number', p_issue.pull_number, 'url', p_issue.pull_url, 'state', p_issue.pull_state)
    where p_issue.is_published
$$;

-- Whether devart hears of comments and all reviews. A webhook can exist without an App.
create or replace function devart_private.gets_webhooks(p_issue devart_private.coding_conversations)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (select from devart_private.github_bridge b where b.credential = 'app')
        or exists (
            select from devart_private.pull_requests p where p.repository = p_issue.repository)
$$;

-- Whether a user has closed the conversation through devart, and has not retried it since.
create or replace function devart_private.is_abandoned(p_issue_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (select from devart_private.abandoned_issues a where a.issue_id = p_issue_id)
        and devart_private.has_assignment_ended(p_issue_id)
$$;

-- Tells an open pull request that its assignment was cancelled, or was retried after that.
create or replace function devart_private.report_assignment(
    p_issue devart_private.coding_conversations, p_is_cancelled boolean
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.message_about_issue('github.comment', p_issue, jsonb_build_object(
        'kind', 'devart/assignment', 'body', case when p_is_cancelled then concat(
            'The assignment was cancelled, so devart no longer works on this pull request.',
            case when devart_private.gets_webhooks(p_issue)
                then ' A user with write access can still comment `/devart` to ask for a change.'
            end)
            else 'The assignment was cancelled, and has been resumed.' end))
    where p_issue.pull_state = 'open' and not devart_private.is_abandoned(p_issue.id)
$$;

create or replace function devart_private.note_pull_state()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart_private.changed_assignments
    select a.task_id from devart_private.assignments a where a.issue_id = new.id;
    return null;
end
$$;
create or replace trigger issues_note_pull_state after update of pull_state, is_archived
    on devart_private.coding_conversations
    for each row when (new.number is null
        and (new.pull_state, new.is_archived) is distinct from (old.pull_state, old.is_archived))
    execute function devart_private.note_pull_state();

-- For the bridge: the pull requests that it has not asked about for this many seconds. A closed one
-- can be reopened, so it is included for 30 days, and after the first day 30 times less often. A
-- merged one is included while devart's own merge of it is watched.
create or replace function devart_private.pulls_to_check(seconds float8, max_rows int)
returns table (
    id uuid, repository text, repository_key text, installation_id bigint, pull_number int
)
language sql security definer
set search_path = pg_catalog, pg_temp as $$
    update devart_private.coding_conversations i set pull_checked_at = now()
    where i.id = any (array(
        select o.id from devart_private.coding_conversations o
        where o.number is null and o.pull_number is not null and (o.pull_state = 'open'
            or o.pull_state = 'closed' and o.pull_closed_at > now() - interval '30 days'
                and exists (select from devart_private.assignments a where a.issue_id = o.id)
            or o.pull_state = 'merged' and o.id = any (array(
                select a.issue_id from devart_private.pull_actions a
                where a.is_watched and a.created_at > now() - interval '30 days')))
          and coalesce(o.pull_checked_at, '-infinity') <= now() - make_interval(secs => seconds
              * case when o.pull_closed_at < now() - interval '1 day' then 30 else 1 end)
        order by o.pull_checked_at nulls first limit max_rows for no key update skip locked))
    returning i.id, i.name, i.repository, devart_private.installation_of_issue(i), i.pull_number
$$;

-- For the bridge. state is open, closed, merged, archived if it is open in an archived repository,
-- or missing if GitHub does not show it.
create or replace function devart_private.report_pull(id uuid, state text, updated_at timestamptz)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_state constant text := case when state = 'archived' then 'open'
        when state in ('open', 'closed', 'merged') then state end;
begin
    perform devart_private.cancel_turns(array(
        select u.task_id from devart_private.open_turns(id) u), 'The repository was archived.')
    where state = 'archived';
    perform devart_private.set_pull_state(id, v_state, updated_at)
    from devart_private.coding_conversations i
    where i.id = id and i.number is null and i.pull_state is distinct from 'merged'
      and (v_state = 'merged' or v_state <> i.pull_state
          and (i.pull_updated_at > updated_at) is not true);
    update devart_private.coding_conversations i
    set is_pull_missing = state is not distinct from 'missing',
        is_archived = case when v_state is null then i.is_archived else state = 'archived' end
    where i.id = id and i.number is null;
end
$$;
