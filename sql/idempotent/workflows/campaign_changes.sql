-- The diffs of a campaign that wait for approval or that a dry run has kept, in groups of equal
-- changes.

-- What an approver reads besides the diff, and which can differ within a group.
create or replace function devart_private.texts_of_change(
    p_it devart_private.proposals, p_verification jsonb
)
returns table (place bigint, kind text, text text) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select t.place, t.kind, t.text
    from coalesce(p_verification) v, unnest(
        '{tests,failed_tests,failed_old_tests,missing_tests,commands,commands_from,not_covered,'
            'left_out,pull_request_title,labels,reviewers,commit_message,summary,reply}'::text[],
        array[
            concat_ws(' ', v ->> 'reason', v ->> 'summary'),
            (select string_agg(concat_ws(': ', f ->> 'name', nullif(f ->> 'message', '')), e'\n')
             from jsonb_path_query(v, '$.failed_tests[*] ? (@.is_new == true)') f),
            (select string_agg(concat_ws(': ', f ->> 'name', nullif(f ->> 'message', '')), e'\n')
             from jsonb_path_query(v, '$.failed_old_tests[*]') f),
            (select string_agg(m #>> '{}', e'\n') from jsonb_path_query(v, '$.missing_tests[*]') m),
            (select string_agg(concat(c ->> 'name', ': ', c ->> 'command'), e'\n')
             from jsonb_path_query(v, '$.commands[*] ? (@.stage == "verify")') c),
            case when v ->> 'tree' is not null then case v ->> 'commands_from'
                when 'assignment' then 'The requester chose the commands.'
                when 'inferred' then 'devart inferred the commands.' end end,
            (select string_agg(n #>> '{}', e'\n') from jsonb_path_query(v, '$.not_covered[*]') n),
            array_to_string(p_it.left_out, e'\n'),
            coalesce(
                p_it.pull_request_title, case when p_it.opens_pull_request then p_it.title end),
            (select string_agg(l, ', ') from jsonb_array_elements_text(p_it.triage -> 'labels') l),
            (select string_agg(r, ', ')
             from jsonb_array_elements_text(p_it.triage -> 'reviewers') r),
            coalesce(p_it.commit_message, p_it.title), p_it.body, nullif(p_it.reply, p_it.body)]
    ) with ordinality t (kind, text, place)
    where t.text <> ''
$$;

-- The assignments of a campaign, or the one assignment whose id stands in place of the name.
-- Errors: P0002.
create or replace function devart_private.assignments_named(p_name text)
returns uuid[] language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if p_name ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'
       and devart_private.runs_named(devart.current_project(), p_name) = '{}' then
        return array[(devart_private.visible_task(p_name::uuid)).id];
    end if;
    return devart_private.assignments_of_runs(devart_private.visible_runs_named(p_name));
end
$$;

-- A group's id is a sum over its requests, in the order of their arrival. So an id that was shown
-- earlier still finds exactly the requests that it covered, without those that have arrived since.
-- It finds nothing once one of them has been decided, edited or withdrawn.
-- Errors: P0002, 42501 as for devart.proposal.
create or replace function devart.campaign_changes(
    name text, repositories text[] default null, group_id text default null
)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
#variable_conflict use_variable
declare
    v_ids constant uuid[] := devart_private.assignments_named(name);
    v_patterns constant text[] :=
        array(select devart_private.star_to_like(lower(r)) from unnest(repositories) r);
    v_has_output constant boolean := devart.reads_prompts();
    v_groups jsonb;
begin
    with change as materialized (
        select a.task_id as assignment_id, i.name as repository, p.id, p.task_id, p.state,
            p.approval_id, p.made_by, coalesce(p.approval_id, p.id) as request,
            coalesce(devart_private.digest_of_change(p, v), p.id::text) as digest,
            (select jsonb_agg(t) from devart_private.texts_of_change(p, v) t) as texts
        from unnest(v_ids) g (id) join devart_private.assignments a on a.task_id = g.id
        join devart_private.coding_conversations i on i.id = a.issue_id
        cross join devart_private.shown_proposal(i.id) s (id)
        join devart_private.proposals p on p.id = s.id and p.state in ('pending', 'previewed')
        cross join devart_private.verification_of(p.id, v_has_output) v
        where v_patterns = '{}' or lower(i.name) like any (v_patterns)
    ), numbered as (
        select c.*, lpad(to_hex((
            sum(('x' || left(encode(sha256(uuid_send(c.request)), 'hex'), 8))::bit(32)::bigint)
                over (partition by c.digest order by c.request) % 4294967296)::bigint), 8, '0'
        ) as id_so_far
        from change c
    ), member as (
        select n.* from numbered n where group_id is null
        union all
        select n.* from numbered n join numbered l on l.digest = n.digest and l.request >= n.request
        where l.id_so_far = lower(group_id)
    ), texts as (
        select d.digest, jsonb_agg(jsonb_build_object(
            'kind', d.kind, 'text', d.text, 'repositories', d.names
        ) order by d.place, cardinality(d.names) desc, d.names[1]) as texts
        from (
            select m.digest, t.place, t.kind, t.text,
                array_agg(m.repository order by lower(m.repository)) as names
            from member m, jsonb_to_recordset(m.texts) t (place int, kind text, text text)
            group by m.digest, t.place, t.kind, t.text) d
        group by d.digest
    ), grouped as (
        select m.digest, (array_agg(m.id_so_far order by m.request desc))[1] as id,
            min(m.state) as state, min(lower(m.repository)) as first_name, jsonb_agg(
                jsonb_build_object(
                    'assignment_id', m.assignment_id, 'repository', m.repository,
                    'proposal_id', m.id, 'turn_id', m.task_id, 'approval_id', m.approval_id,
                    'made_by', m.made_by
                ) order by lower(m.repository), m.id) as members
        from member m group by m.digest
    )
    select coalesce(jsonb_agg(jsonb_build_object(
        'id', g.id, 'state', g.state, 'members', g.members, 'texts', coalesce(t.texts, '[]'),
        'changes_workflows',
            devart_private.changes_workflows((g.members #>> '{0,proposal_id}')::uuid)
    ) order by jsonb_array_length(g.members) desc, g.first_name, g.id), '[]')
    into v_groups from grouped g left join texts t on t.digest = g.digest;
    if devart_private.is_api_caller() and not devart.may_write('people') then
        perform devart.check_content_access((t #>> '{}')::uuid)
        from jsonb_path_query(v_groups, '$[*].members[*].turn_id') t;
    end if;
    if group_id is not null and jsonb_array_length(v_groups) <> 1 then
        perform devart_private.refuse_argument('group_id', format(
            'No group has the id %s. One of its diffs may have been decided or changed, or it was '
            'shown for other repositories. Read the diffs again.', to_jsonb(group_id)), 'P0002');
    end if;
    return v_groups;
end
$$;
