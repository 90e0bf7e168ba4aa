-- Chooses the name of a review's check run. A commit has one check run per name, and branch
-- protection may require the default name. Anyone can open a pull request from a fork with another
-- author's commit, so its review must not count as the review of the original pull request.

-- Whether a pull request's head is outside its repository. p_about is the result of
-- github_task_payload.
create or replace function devart_private.is_from_fork(p_about jsonb)
returns boolean language sql immutable parallel safe
set search_path = pg_catalog, pg_temp as $$
    select (lower(p_about ->> 'head_repository') = lower(p_about ->> 'repository')) is not true
$$;

-- A transaction that may start a review or change a head takes this lock before locking any pull
-- request, because a check name depends on all pull requests of the repository.
create or replace function devart_private.lock_check_names(p_repository text)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    select devart_private.take_lock(hashtextextended(concat('devart checks ', p_repository), 0))
$$;

-- Returns the pull requests from other head repositories that have the same head commit, or had it
-- reviewed. Drafts and closed ones are included, since they can be opened at any time.
create or replace function devart_private.rivals_of(p_pull_request devart_private.pull_requests)
returns setof devart_private.pull_requests language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p.* from devart_private.pull_requests p
    where p.repository = p_pull_request.repository and p.id <> p_pull_request.id
      and (lower(p.about ->> 'head_repository')
           = lower(p_pull_request.about ->> 'head_repository')) is not true
      and (p.head_sha = p_pull_request.head_sha or exists (
          select from devart_private.github_links l
          where l.pull_request_id = p.id and l.head_sha = p_pull_request.head_sha))
$$;

-- Whether this pull request's review of the head used the default check name.
create or replace function devart_private.has_usual_name(p_pull_request_id bigint, p_head text)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart_private.github_links l
        where l.pull_request_id = p_pull_request_id and l.head_sha = p_head
          and l.kind = 'devart/code-review')
$$;

-- Returns the check name. A branch of the repository gets the default name. A fork gets it only if
-- it was the first with its head commit and no such branch has that commit. Otherwise the pull
-- request number is appended.
create or replace function devart_private.name_of_check(
    p_pull_request devart_private.pull_requests, p_about jsonb
)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select 'devart/code-review' || case
        when devart_private.is_from_fork(p_about) and exists (
            select from devart_private.rivals_of(p_pull_request) r
            where not devart_private.is_from_fork(r.about)
               or devart_private.has_usual_name(r.id, p_pull_request.head_sha)
               or not devart_private.has_usual_name(p_pull_request.id, p_pull_request.head_sha)
                  and (r.changed_at, r.id) < (p_pull_request.changed_at, p_pull_request.id))
        then '/' || p_pull_request.pull_number else '' end
$$;

-- Reports all check runs of a link as cancelled. The caller has locked the link.
create or replace function devart_private.withdraw_checks(
    p_link devart_private.github_links, p_to devart_private.pull_requests
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.say_on_github(
        p_link, p_to, 'check', devart_private.check_of_state('cancelled') || jsonb_build_object(
            'kind', s.name, 'head_sha', p_link.head_sha,
            'external_id', coalesce(p_link.task_id, p_link.run_id)))
    from devart_private.github_said s
    where s.link_id = p_link.id and s.what = 'check' and s.outcome <> 'cancelled';
end
$$;

-- Takes the default check name from forks that had the same head first, and cancels their check
-- runs and running reviews of that head. Called before the review of a branch of the repository
-- starts.
create or replace function devart_private.take_name_from_forks(
    p_pull_request devart_private.pull_requests
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_fork devart_private.pull_requests;
    v_link devart_private.github_links;
begin
    for v_fork in
        select r.* from devart_private.rivals_of(p_pull_request) r
        where devart_private.is_from_fork(r.about)
          and devart_private.has_usual_name(r.id, p_pull_request.head_sha)
        order by r.id
    loop
        perform devart_private.cancel_reviews(
            array[v_fork.id], format('its head is reviewed for #%s', p_pull_request.pull_number))
        where v_fork.head_sha = p_pull_request.head_sha;
        for v_link in
            update devart_private.github_links l set kind = l.kind || '/' || v_fork.pull_number
            where l.pull_request_id = v_fork.id and l.head_sha = p_pull_request.head_sha
              and l.kind = 'devart/code-review'
            returning l.*
        loop
            perform devart_private.withdraw_checks(v_link, v_fork);
        end loop;
    end loop;
end
$$;
