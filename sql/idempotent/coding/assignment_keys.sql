-- The key of a run's assignment, which keeps runs from proposing the same change twice.

-- Gives these assignments of runs their repository's id, their rule's base and their key, if the
-- bridge lists the repository and a rule allows it. Each key is computed once. It is the same
-- whether or not the default branch is named as the base.
create or replace function devart_private.identify_assignments(p_task_ids uuid[])
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    with identified as (
        update devart_private.issues i
        set repository = g.id, name = g.name, installation_id = g.installation_id,
            base = coalesce(i.base, r.base)
        from devart_private.assignments a, devart_private.github_repositories g,
            devart_private.rule_of_repository(g.name, 'work') r
        where a.task_id = any (p_task_ids) and a.work is not null and a.key is null
          and i.id = a.issue_id and lower(g.name) = lower(i.name)
          and r.project_id = i.project_id and r.assignable
        returning a.task_id, i.repository, nullif(i.base, g.default_branch) as base
    )
    update devart_private.assignments a
    set key = sha256(a.work || convert_to(concat(d.repository, ' ', d.base), 'UTF8'))
    from identified d where a.task_id = d.task_id
$$;

-- The core's TakenKey for an assignment that has not started, and the reason for users. An older
-- assignment holds the key even while it waits for its place, so a later run cannot exceed
-- max_parallel.
create or replace function devart_private.taken_key(
    p_assignment devart_private.assignments, out kind text, out reason text
)
language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select 'open', case when i.pull_state = 'open'
        then format('Pull request #%s is already open for this work.', i.pull_number)
        else format('Assignment %s is already open for this work.', o.task_id) end
    from devart_private.assignments o join devart.tasks t on t.id = o.task_id
    join devart_private.issues i on i.id = o.issue_id
    where o.key = p_assignment.key and o.issue_id <> p_assignment.issue_id
      and (i.pull_state = 'open' or t.status <> all (devart_private.finished_statuses())
          and (o.is_started or o.task_id < p_assignment.task_id))
    union all
    select 'declined', d.reason || ' To propose it again, retry this assignment.'
    from devart_private.declined_keys d where d.key = p_assignment.key
    limit 1
$$;

-- Serializes the decisions about a project's keys. False if another transaction makes one.
create or replace function devart_private.try_lock_key(p_task_id uuid)
returns boolean language sql
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select devart_private.try_lock(hashtextextended('devart assignments ' || t.project_id, 0))
        from devart_private.assignments a join devart.tasks t on t.id = a.task_id
        where a.task_id = p_task_id and a.work is not null and not a.is_started), true)
$$;

create or replace function devart_private.decline_key(p_key bytea, p_reason text)
returns void language sql strict
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.declined_keys values (p_key, p_reason) on conflict do nothing
$$;

-- Called with the rejection, because the assignment may be cancelled before maintenance ends it.
create or replace function devart_private.decline_key_of_turn(p_task_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.decline_key(a.key, 'An earlier change for this work was rejected.')
    from devart_private.issue_of_task(p_task_id) i
    join devart_private.assignments a on a.issue_id = i.id where i.pull_number is null
$$;

-- A closed pull request declines its work, also after its assignment was cancelled.
create or replace function devart_private.follow_pull_with_key()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if new.pull_state = 'closed' then
        perform devart_private.decline_key(
            a.key, format('Pull request #%s for this work was closed.', new.pull_number))
        from devart_private.assignments a where a.issue_id = new.id;
    else
        delete from devart_private.declined_keys d using devart_private.assignments a
        where a.issue_id = new.id and d.key = a.key;
    end if;
    return null;
end
$$;
create or replace trigger issues_follow_pull_with_key after update of pull_state
    on devart_private.issues
    for each row when (new.number is null and new.pull_state is distinct from old.pull_state)
    execute function devart_private.follow_pull_with_key();

-- devart no longer follows the pull request of a deleted assignment, so it must assume that it
-- stays open.
create or replace function devart_private.keep_key_of_open_pull()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.decline_key(old.key, format(
        'Pull request #%s for this work was open when its assignment was deleted.', i.pull_number))
    from devart_private.issues i where i.id = old.issue_id and i.pull_state = 'open';
    return old;
end
$$;
create or replace trigger assignments_keep_key before delete on devart_private.assignments
    for each row when (old.key is not null) execute function devart_private.keep_key_of_open_pull();
