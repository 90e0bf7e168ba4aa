-- Standing grants (subject grant; see approvals.sql). A grant allows one kind of action up to a
-- number of uses, an amount in US dollars and an expiry time. Once approved, it approves matching
-- requests of agents without a vote (approval_action.sql).

-- Converts a pattern to a regular expression that matches the whole action. ** matches anything. *
-- matches one word of letters, digits and _.- that begins with a letter, a digit or _. So it cannot
-- match a space, a slash, an option, a second command, or a character with a meaning inside a word,
-- such as the colon in "git push origin mine:main".
create or replace function devart_private.pattern_as_regexp(p_pattern text)
returns text language sql immutable parallel safe
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
    select '^' || string_agg(
        case m[1]
            when '**' then '.*'
            when '*' then '[A-Za-z0-9_][A-Za-z0-9_.-]*'
            else regexp_replace(m[1], '([].^$|()?+{}[\\])', '\\\1', 'g') end, ''
        order by place) || '$'
    from regexp_matches(p_pattern, '[*]{2}|[*]|[^*]+', 'g') with ordinality as t (m, place)
$$;

-- Decodes bytes as UTF-8. Returns null if they are not valid text.
create or replace function devart_private.as_text(p_bytes bytea)
returns text language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
begin
    return convert_from(p_bytes, 'UTF8');
exception when character_not_in_repertoire or untranslatable_character then
    return null;
end
$$;

-- The text of a grant that approvers see and that the digest covers.
create or replace function devart_private.terms_of_grant(p_grant devart.approval_grants)
returns bytea language sql stable
set search_path = pg_catalog, pg_temp as $$
    select convert_to(concat_ws(E'\n',
        format('Without asking again, actions of kind %s that are like this:', p_grant.subject),
        p_grant.pattern,
        format('up to %s times', p_grant.max_uses),
        'up to ' || p_grant.max_usd || ' USD in all',
        format('until %s UTC', to_char(p_grant.expires_at at time zone 'UTC',
                                       'YYYY-MM-DD HH24:MI:SS')),
        'by ' || coalesce('agent ' || p_grant.agent_id, 'any agent')), 'UTF8')
$$;

-- Requests a standing grant, as a supervisor. It takes effect when it is approved.
-- - subject: sandbox, publish or command.
-- - pattern: the text of the action, where * is one word and ** is anything.
-- - max_usd: limits the sum of the requests' cost_usd. With it, a request without a cost is not
--   covered.
-- - agent_id: restricts the grant to this agent.
--
-- Errors: 22023 invalid argument, P0002 no such agent, 42501.
create or replace function devart.request_grant(
    subject devart.approval_subject, pattern text, max_uses int, expires_at timestamptz,
    max_usd numeric default null, agent_id uuid default null, reason text default null
)
returns devart.approval_grants language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_grant devart.approval_grants;
    v_project_id uuid := devart.current_project();
begin
    perform devart_private.require_supervisor('people');
    if request_grant.subject is null or devart_private.has_own_handlers(request_grant.subject) then
        perform devart_private.refuse_argument(
            'subject', 'must be sandbox, publish or command');
    end if;
    if request_grant.pattern is null or regexp_count(request_grant.pattern, '[*]+') > 20 then
        perform devart_private.refuse_argument(
            'pattern', 'must be given, with at most 20 wildcards (*)');
    end if;
    perform devart_private.check_length('pattern', request_grant.pattern, 2000);
    if coalesce(request_grant.max_uses, 0) not between 1 and 1000000 then
        perform devart_private.refuse_argument('max_uses', 'must be from 1 to 1000000');
    end if;
    if request_grant.max_usd not between 0 and 1e9 then
        perform devart_private.refuse_argument('max_usd', 'must be from 0 to 1000000000');
    end if;
    if request_grant.expires_at is null or request_grant.expires_at <= now()
       or request_grant.expires_at > now() + interval '366 days' then
        perform devart_private.refuse_argument('expires_at', 'must be within a year from now');
    end if;
    perform devart_private.check_length('reason', request_grant.reason, 1000);
    if request_grant.agent_id is not null then
        perform devart_private.require_agent(request_grant.agent_id);
        v_project_id := a.project_id from devart.agents a where a.id = request_grant.agent_id;
    end if;
    perform devart_private.require_active_project(v_project_id);
    insert into devart.approval_grants as g (
        subject, pattern, max_uses, expires_at, max_usd, agent_id, reason, requested_by, project_id
    ) values (
        request_grant.subject, request_grant.pattern, request_grant.max_uses,
        request_grant.expires_at, devart.round_up_usd(request_grant.max_usd),
        request_grant.agent_id, request_grant.reason, devart.my_id(), v_project_id
    )
    returning g.* into v_grant;
    perform devart_private.ask_for_grant(v_grant);
    return v_grant;
end
$$;

create or replace function devart_private.ask_for_grant(p_grant devart.approval_grants)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.approvals (
        subject, subject_id, digest, action, summary, quorum, requested_by, expires_at
    )
    select 'grant', p_grant.id, sha256(t.terms), t.terms,
        left(coalesce(p_grant.reason, 'a standing grant'), 500),
        devart_private.setting_number('approval_quorum')::int, p_grant.requested_by,
        least(p_grant.expires_at, now() + make_interval(
            secs => devart_private.setting_number('approval_expiry_seconds')::float8))
    from devart_private.terms_of_grant(p_grant) as t (terms)
$$;

-- Ends a standing grant or withdraws the request for one, as a supervisor. Unused approvals that it
-- gave become invalid. Returns false if it had already ended.
-- Errors: P0002 no such grant, 42501.
create or replace function devart.end_grant(grant_id uuid)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_is_open boolean;
begin
    perform devart_private.require_supervisor('people');
    -- Lock the approval first, in the same order as decide_approval.
    perform a.id from devart.approvals a
    where a.subject = 'grant' and a.subject_id = end_grant.grant_id
      and devart_private.in_project(a.project_id) for update;
    select g.ended_at is null into v_is_open from devart.approval_grants g
    where g.id = end_grant.grant_id
      and devart_private.in_project(g.project_id) for update;
    if not found then
        perform devart_private.refuse_argument(
            'grant_id', format('No grant has the id %s.', end_grant.grant_id), 'P0002');
    end if;
    update devart.approvals a set status = 'EXPIRED', decided_at = now()
    where a.subject = 'grant' and a.subject_id = end_grant.grant_id and a.status = 'PENDING';
    update devart.approval_grants g set ended_at = now(), ended_by = devart_private.actor()
    where g.id = end_grant.grant_id and v_is_open;
    return v_is_open;
end
$$;

-- Whether the grant was approved with exactly these terms, and has not ended or expired.
create or replace function devart_private.grant_is_in_force(p_grant_id uuid)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.approval_grants g
        join devart.approvals a on a.subject = 'grant' and a.subject_id = g.id
        where g.id = p_grant_id and g.granted_at is not null and g.ended_at is null
          and g.expires_at > clock_timestamp() and a.status = 'APPROVED'
          and a.digest = sha256(devart_private.terms_of_grant(g)) and devart_private.has_votes(a))
$$;

-- Whether this task's requests may contain untrusted input: the task is external, or its agent may
-- have read another task that is.
create or replace function devart_private.may_have_untrusted_input(p_task devart.tasks)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select r.task_ids is not null
    from devart_private.reached_from_outside(array[p_task.id], p_task.agent_id) r
$$;

-- Counts one use of the matching standing grant that expires first, and returns its id. Returns
-- null if no grant covers the request.
create or replace function devart_private.use_grant(
    p_question devart.approvals, p_agent_id uuid
)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_text text := devart_private.as_text(p_question.action);
    v_grant_id uuid;
begin
    for v_grant_id in
        select g.id from devart.approval_grants g
        where g.subject = p_question.subject and g.expires_at > now()
          and g.granted_at is not null and g.ended_at is null and g.uses < g.max_uses
          and (g.agent_id is null or g.agent_id = p_agent_id)
          and g.project_id = (
              select t.project_id from devart.tasks t where t.id = p_question.subject_id)
          and v_text ~ devart_private.pattern_as_regexp(g.pattern)
        order by g.expires_at
        limit 20
    loop
        update devart.approval_grants g
        set uses = g.uses + 1, used_usd = g.used_usd + coalesce(p_question.cost_usd, 0)
        where g.id = v_grant_id and g.uses < g.max_uses
          and (g.max_usd is null or g.used_usd + p_question.cost_usd <= g.max_usd)
          and devart_private.grant_is_in_force(g.id);
        if found then
            return v_grant_id;
        end if;
    end loop;
    return null;
end
$$;

-- Approves the request by a standing grant, or returns null if it needs a vote. A vote is always
-- needed if the request may contain untrusted input, if it names approvers or a higher quorum than
-- the default, or if the task was restored from a backup.
create or replace function devart_private.answer_by_grant(p_question devart.approvals)
returns devart.approvals language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_task devart.tasks;
    v_grant_id uuid;
begin
    select t.* into v_task from devart.tasks t where t.id = p_question.subject_id;
    if devart_private.may_have_untrusted_input(v_task) or p_question.eligible_people is not null
       or p_question.eligible_role is not null
       or devart_private.restored_at(v_task.id) is not null
       or p_question.quorum > devart_private.setting_number('approval_quorum') then
        return null;
    end if;
    v_grant_id := devart_private.use_grant(p_question, v_task.agent_id);
    if v_grant_id is null then
        return null;
    end if;
    insert into devart.approvals as a (
        subject, subject_id, digest, action, key, summary, cost_usd, preconditions, quorum,
        requested_by, on_expiry, status, decision, decided_at, usable_until, grant_id
    ) values (
        p_question.subject, p_question.subject_id, p_question.digest, p_question.action,
        p_question.key, p_question.summary, p_question.cost_usd, p_question.preconditions,
        p_question.quorum, coalesce(p_question.requested_by, devart.my_id()),
        p_question.on_expiry, 'APPROVED', 'approve', now(),
        now() + interval '1 hour', v_grant_id
    )
    returning a.* into p_question;
    return p_question;
end
$$;

create or replace function devart_private.approval_decisions_grant()
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '{approve,reject,revise}'::text[]
$$;

create or replace function devart_private.approval_is_current_grant(p_approval devart.approvals)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.approval_grants g
        where g.id = p_approval.subject_id and g.ended_at is null
          and sha256(devart_private.terms_of_grant(g)) = p_approval.digest)
$$;

-- The owners of the grant's agent would be approving for themselves.
create or replace function devart_private.approval_involved_grant(p_approval devart.approvals)
returns table (id uuid, acted_at timestamptz) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select o, p_approval.created_at
    from devart.approval_grants g cross join lateral devart_private.owners_of_agent(g.agent_id) o
    where g.id = p_approval.subject_id
$$;

create or replace function devart_private.approval_granted_grant(
    p_approval devart.approvals, p_substitute uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.approval_grants g set granted_at = now() where g.id = p_approval.subject_id;
    perform devart_private.release_tasks_of_grant(p_approval.subject_id);
end
$$;

create or replace function devart_private.approval_rejected_grant(
    p_approval devart.approvals, p_why text
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart.approval_grants g set ended_at = now(), ended_by = devart_private.actor()
    where g.id = p_approval.subject_id and g.ended_at is null
$$;
