-- The key of a run's assignment, which keeps runs from proposing the same change twice.

-- The digest of the work that a template assigns. Its prompt counts only if it has placeholders.
create or replace function devart_private.work_of_template(
    p_template devart.task_templates, p_prompt text
)
returns bytea language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select sha256(convert_to(jsonb_build_array(w.project_id, w.name, p_template.key,
            case when p_template.assign -> 'has_variable_prompt' = 'true' then p_prompt end
        )::text, 'UTF8'))
        from devart.workflows w where w.id = p_template.workflow_id);
end
$$;

-- The work of an assignment as other runs have rendered it, when its repository had another name.
-- A prompt can have the name with or without the owner.
create or replace function devart_private.work_under_other_names(p_task_id uuid, p_repository text)
returns setof bytea language plpgsql stable
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_hashjoin = off
set enable_mergejoin = off set jit = off set max_parallel_workers_per_gather = 0 as $$
begin
    return query
    select distinct devart_private.work_of_template(k, regexp_replace(t.description,
        '(?<![\w-])' || replace(n.own, '.', '\.') || '(?![\w-])', n.other, 'g'))
    from devart.tasks t join devart.task_templates k on k.id = t.template_id, lateral (
            select coalesce(f.spelling, f.name) from devart_private.former_repository_names f
            where f.repository_id = p_repository::bigint
            union
            select o.payload ->> 'repository' from devart_private.coding_conversations i
            join devart_private.assignments a on a.issue_id = i.id
            join devart.tasks o on o.id = a.task_id where i.repository = p_repository
        ) m (name), coalesce(t.payload ->> 'repository') w (name), lateral (values
            (w.name, m.name), (split_part(w.name, '/', 2), split_part(m.name, '/', 2))
        ) n (own, other)
    where t.id = p_task_id and k.assign -> 'has_variable_prompt' = 'true' and n.own <> n.other;
end
$$;

-- Of the keys that an assignment could have, one that is taken, or else one that is in use.
create or replace function devart_private.choose_key(
    p_assignment devart_private.assignments, p_repository text, p_base text
)
returns bytea language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_place constant bytea := convert_to(concat(p_repository, ' ', p_base), 'UTF8');
    v_keys constant bytea[] := sha256(p_assignment.work || v_place) || array(
        select sha256(w || v_place)
        from devart_private.work_under_other_names(p_assignment.task_id, p_repository) w);
begin
    if cardinality(v_keys) = 1 then
        return v_keys[1];
    end if;
    foreach p_assignment.key in array v_keys loop
        if (devart_private.taken_key(p_assignment)).kind is not null then
            return p_assignment.key;
        end if;
    end loop;
    return coalesce(
        (select a.key from devart_private.assignments a where a.key = any (v_keys)
         order by a.task_id desc limit 1), v_keys[1]);
end
$$;

-- Gives these assignments of runs their repository's id, their rule's base and their key, if the
-- bridge lists the repository and a rule allows it. Each key is computed once. It is the same
-- whether or not the default branch is named as the base.
create or replace function devart_private.identify_assignments(p_task_ids uuid[])
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    with identified as (
        update devart_private.coding_conversations i
        set repository = g.id, name = g.name, installation_id = g.installation_id,
            base = coalesce(i.base, r.base)
        from devart_private.assignments a
        join devart_private.coding_conversations c on c.id = a.issue_id,
            -- The offset forces one lookup for each row. A join with the view compares all pairs.
            lateral (
                select * from devart_private.listed_repositories l
                where lower(l.name) = lower(c.name) and l.host = c.host offset 0) g,
            devart_private.rule_of_repository(g.name, 'work') r
        where a.task_id = any (p_task_ids) and a.work is not null and a.key is null
          and i.id = c.id and r.project_id = i.project_id and r.assignable
        returning a.task_id, i.repository, nullif(i.base, g.default_branch) as base
    )
    update devart_private.assignments a
    set key = devart_private.choose_key(a, d.repository, d.base)
    from identified d where a.task_id = d.task_id
$$;

-- Whether an assignment would blindly do again what a conversation has done. A schedule means to.
create or replace function devart_private.repeats_work(
    p_assignment devart_private.assignments, p_done_id uuid
)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return exists (
        select from devart.tasks t join devart.workflow_runs r on r.id = t.workflow_run_id,
            devart_private.instructions_of(p_assignment.issue_id, null) n,
            devart_private.instructions_of(p_done_id, devart_private.revision_of_work(p_done_id)) o
        where t.id = p_assignment.task_id and r.schedule_id is null
          and not n ?| '{goal,only_if}'
          and (n -> 'prompt', n -> 'script', n -> 'variables')
              is not distinct from (o -> 'prompt', o -> 'script', o -> 'variables'));
end
$$;

-- The core's TakenKey, and the reason for users. An older assignment holds the key even while it
-- waits for its place, so a later run cannot exceed max_parallel. One that has started yields only
-- to a pull request.
create or replace function devart_private.taken_key(
    p_assignment devart_private.assignments, out kind text, out reason text
)
language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select 'open', case when i.pull_state = 'open'
        then devart_private.name_of_pull(i) || ' is already open for this work.'
        else format('Assignment %s is already open for this work.', o.task_id) end
    from devart_private.assignments o join devart.tasks t on t.id = o.task_id
    join devart_private.coding_conversations i on i.id = o.issue_id
    where o.key = p_assignment.key and o.issue_id <> p_assignment.issue_id
      and (i.pull_state = 'open' or not p_assignment.is_started
          and t.status <> all (devart_private.finished_statuses())
          and (o.is_started or o.task_id < p_assignment.task_id))
    union all
    select 'declined', d.reason || ' To propose it again, retry this assignment.'
    from devart_private.declined_keys d where d.key = p_assignment.key
    union all
    select 'merged', format('%s has already made this change, and no goal shows '
        'whether it is needed again. To make it again, retry this assignment, or give the '
        'campaign another name.', devart_private.name_of_pull(i))
    from devart_private.assignments o
    join devart_private.coding_conversations i on i.id = o.issue_id
    where o.key = p_assignment.key and o.issue_id <> p_assignment.issue_id
      and i.pull_state = 'merged' and not p_assignment.is_started and not p_assignment.is_forced
      and devart_private.repeats_work(p_assignment, i.id)
    limit 1
$$;

-- Why a turn must not open a pull request, or null. Its key was free when its assignment started.
create or replace function devart_private.why_key_was_taken(p_task_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select (devart_private.taken_key(a)).reason from devart.tasks t
    join devart_private.assignments a on a.task_id = t.parent_task_id
    join devart_private.coding_conversations i on i.id = a.issue_id
    where t.id = p_task_id and a.key is not null and not i.is_published
$$;

-- The proposals of other assignments with this one's key whose commits may be on GitHub, with a
-- pull request that devart does not know.
create or replace function devart_private.rival_proposals(p_task_id uuid)
returns table (id uuid, branch text) language sql stable
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
set max_parallel_workers_per_gather = 0 as $$
    select p.id, i.branch from devart_private.assignments a
    join devart_private.assignments o on o.key = a.key and o.issue_id <> a.issue_id
    join devart_private.coding_conversations i on i.id = o.issue_id
    join devart_private.coding_turns u on u.issue_id = i.id
    join devart_private.proposals p on p.task_id = u.task_id
    where a.task_id = p_task_id and not i.is_published and p.commit_id is not null
$$;

-- Whether an assignment must wait with its start, because the bridge has yet to say whether a
-- cancelled one has opened its pull request.
create or replace function devart_private.is_key_in_doubt(p_task_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart_private.assignments a, devart_private.rival_proposals(a.task_id) r
        where a.task_id = p_task_id and not a.is_started
          and (devart_private.taken_key(a)).kind is null and exists (
              select from devart_private.outbox o
              where o.topic in ('github.publish', 'git.publish') and o.buried_at is null
                and o.payload ->> 'id' = r.id::text))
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
    join devart_private.assignments a on a.issue_id = i.id where not i.is_published
$$;

-- A closed pull request declines its work, also after its assignment was cancelled.
create or replace function devart_private.follow_pull_with_key()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    if new.pull_state = 'closed' then
        perform devart_private.decline_key(
            a.key, concat(devart_private.name_of_pull(new), ' for this work was ',
                case new.host when 'git' then 'deleted.' else 'closed.' end))
        from devart_private.assignments a
        where a.issue_id = new.id and not devart_private.is_abandoned(new.id);
    else
        delete from devart_private.declined_keys d using devart_private.assignments a
        where a.issue_id = new.id and d.key = a.key;
    end if;
    return null;
end
$$;
create or replace trigger issues_follow_pull_with_key after update of pull_state
    on devart_private.coding_conversations
    for each row when (new.number is null and new.pull_state is distinct from old.pull_state)
    execute function devart_private.follow_pull_with_key();

-- devart no longer follows the pull request of a deleted assignment, so it must assume that it
-- stays open.
create or replace function devart_private.keep_key_of_open_pull()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.decline_key(old.key, format(
        '%s for this work was open when its assignment was deleted.',
        devart_private.name_of_pull(i)))
    from devart_private.coding_conversations i where i.id = old.issue_id and i.pull_state = 'open';
    return old;
end
$$;
create or replace trigger assignments_keep_key before delete on devart_private.assignments
    for each row when (old.key is not null) execute function devart_private.keep_key_of_open_pull();
