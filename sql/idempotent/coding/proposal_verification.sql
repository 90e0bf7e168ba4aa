-- A runner's record of the commands that it ran on a proposed tree, and the verdict that follows.

-- An error names a member of `changes` by itself, as check_changes does. Errors: 22023.
create or replace function devart_private.check_proposed_json(
    p_field text, p_value jsonb, p_schema jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_json(p_value, p_field, 1 << 20);
    perform devart_private.refuse_argument(
        regexp_replace(p_field || (m ->> 'path'), '^changes[.]', ''), m ->> 'problem')
    from devart_private.misfit(p_schema, p_value) m where m is not null;
end
$$;

-- The JSON Schema of one script's run.
create or replace function devart_private.schema_of_run()
returns jsonb language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select jsonb '{"type": "object", "required": ["stage", "name", "command", "seconds"],
        "additionalProperties": false, "properties": {
            "stage": {"enum": ["setup", "services", "verify", "goal", "only_if", "script"]},
            "name": {"type": "string"}, "command": {"type": "string"},
            "exit_code": {"type": "integer", "minimum": -2147483648, "maximum": 2147483647},
            "problem": {"type": "string"},
            "seconds": {"type": "number", "minimum": 0, "maximum": 1000000000},
            "output": {"type": "string", "maxLength": 16384},
            "output_file": {"type": "string", "pattern": "^proposal[.]output-[0-9a-z.-]{1,99}$"},
            "tests": {"type": "object", "additionalProperties": false, "properties": {
                "passed": {"type": "integer", "minimum": 0, "maximum": 1000000000},
                "failed": {"type": "integer", "minimum": 0, "maximum": 1000000000},
                "skipped": {"type": "integer", "minimum": 0, "maximum": 1000000000},
                "new_failures": {"type": "integer", "minimum": 0, "maximum": 1000000000},
                "missing": {"type": "integer", "minimum": 0, "maximum": 1000000000},
                "has_unnamed_passes": {"type": "boolean"}, "is_compared": {"type": "boolean"},
                "has_unnamed_failures": {"type": "boolean"},
                "missing_names": {"type": "array", "items": {"type": "string"}},
                "failures": {"type": "array", "items": {
                    "type": "object", "required": ["name", "message", "is_new"],
                    "additionalProperties": false, "properties": {
                        "name": {"type": "string"}, "message": {"type": "string"},
                        "is_new": {"type": "boolean"}}}}}}}}'
$$;

-- Returns the record to store, without its null fields. Errors: 22023, 42501 a task token.
create or replace function devart_private.checked_verification(p_record jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_runs constant jsonb :=
        jsonb_build_object('type', 'array', 'items', devart_private.schema_of_run());
    v_schema jsonb := '{"type": "object", "required": ["tree", "commands"],
        "additionalProperties": false, "properties": {
            "tree": {"type": "string", "pattern": "^[0-9a-f]{40}$"},
            "repairs": {"type": "integer", "minimum": 0, "maximum": 1000},
            "edited_tests": {"type": "array", "maxItems": 500, "items": {"type": "string"}},
            "uncovered_paths": {"type": "array", "maxItems": 500, "items": {"type": "string"}},
            "repaired_paths": {"type": "array", "maxItems": 500, "items": {"type": "string"}}}}';
begin
    if coalesce(p_record, 'null') = 'null' then
        return null;
    elsif devart.my_task_id() is not null then
        perform devart_private.refuse_argument(
            'verification', 'needs the agent''s key instead of a task token', '42501');
    end if;
    v_schema['properties']['commands'] := v_runs;
    v_schema['properties']['parent_commands'] := v_runs;
    v_schema['properties']['earlier_commands'] := v_runs;
    v_schema['properties']['old_test_commands'] := v_runs;
    p_record := jsonb_strip_nulls(p_record);
    perform devart_private.check_proposed_json('verification', p_record, v_schema)
    where p_record <> '{"skipped": "no_sandbox"}';
    return p_record;
end
$$;

-- Adds the failure of an earlier turn on the same tree to a record that has none. Otherwise a mere
-- question about a flaky change, or a redo, would verify it. The files with whole outputs are that
-- turn's.
create or replace function devart_private.with_earlier_failure(p_new devart_private.proposals)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce((
        select jsonb_build_object('earlier_commands', array(
            select r - 'output_file' from jsonb_array_elements(f.runs) r))
        from devart_private.coding_turns own
        join devart_private.coding_turns u
            on u.issue_id = own.issue_id and u.environment is not distinct from own.environment
        join devart_private.proposals e on e.task_id = u.task_id,
            coalesce(e.verification -> 'earlier_commands', e.verification -> 'commands') f (runs)
        where own.task_id = p_new.task_id and p_new.verification ? 'commands'
          and e.tree = p_new.tree and exists (
              select from jsonb_array_elements(f.runs) r
              where (r ? 'problem' or r -> 'exit_code' is distinct from '0'
                    or r #> '{tests,failed}' > '0')
                -- A missing tool or host is the runner's fault, and says nothing about the tree.
                and r ->> 'stage' <> 'setup' and r -> 'exit_code' is distinct from '127'
                and (r ->> 'stage' <> 'goal' or e.opens_pull_request
                    and r -> 'command' = p_new.verification #> '{commands,-1,command}'))
        order by e.created_at desc limit 1), '{}') || p_new.verification
$$;

-- Whose commands a turn runs: repository, assignment or inferred. Null without any.
create or replace function devart_private.commands_from(p_task_id uuid)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select case when u.not_covered is not null then 'inferred'
            when u.has_given_environment then 'assignment' else 'repository' end
        from devart_private.coding_turns u where u.task_id = p_task_id and u.environment is not null
          and (u.has_given_environment is not true
              or jsonb_strip_nulls(u.environment) not in ('{}', '{"verify": []}')));
end
$$;

-- The Judgment of pg_devart/core/src/coding/verification.rs.
create or replace function devart_private.judge_proposal(p_id uuid)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select devart_private.judge_verification(jsonb_build_object(
            'environment', u.environment, 'record', p.verification, 'tree', p.tree,
            'source', case when u.has_given_environment then 'assignment'
                when u.not_covered <> '{}' or devart_private.commands_from(u.task_id) = 'inferred'
                    then 'inferred'
                when i.base is null then 'default_branch' else 'base_branch' end,
            -- The bridge stores the diff only after it has derived the same tree from the files.
            'is_tree_confirmed', p.diff is not null,
            'changes_only_title', p.files = '[]' and p.merge_commit is null and u.kind <> 'redo',
            'has_earlier_commits', b.has_earlier_commits,
            'files', array(
                select jsonb_build_object('path', c.path, 'is_new', c.is_new,
                    'edits_test_settings', f.edits_test_settings is true)
                from devart_private.coding_turns o
                join devart_private.proposals e on e.task_id = o.task_id,
                    jsonb_to_recordset(e.diff)
                        f (path text, previous_path text, status text, edits_test_settings boolean),
                    lateral (values (f.path, f.status in ('added', 'renamed') is true),
                        (f.previous_path, false)) c (path, is_new)
                where o.issue_id = u.issue_id and c.path is not null and (e.id = p.id
                    or b.has_earlier_commits and e.state = 'published'
                        and e.created_at < p.created_at)),
            'goal', (
                select jsonb_build_object(
                    'command', g -> 'goal', 'is_required', p.opens_pull_request or u.kind = 'redo')
                from devart_private.instructions_of_turn(u) g where g ? 'goal')))
        from devart_private.proposals p join devart_private.coding_turns u on u.task_id = p.task_id
        join devart_private.coding_conversations i on i.id = u.issue_id,
            -- The diff of a merge is that of the whole branch.
            lateral (select u.is_on_branch is true and p.merge_commit is null)
                b (has_earlier_commits)
        where p.id = p_id);
end
$$;

-- The stored Judgment, which a proposal has once its diff is known.
create or replace function devart_private.verdict_of_proposal(p_id uuid)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select coalesce(p.judgment, devart_private.judge_proposal(p.id))
        from devart_private.proposals p where p.id = p_id);
end
$$;

-- The core's Check of a proposal. Without a proposal, nothing has run.
create or replace function devart_private.check_of_proposal(p_id uuid)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce((
        select jsonb_build_object(
            'verdict', v -> 'verdict', 'reason', v -> 'reason', 'is_flaky', v -> 'is_flaky',
            'missing_tests', v #> '{tests,missing}', 'goal', v #> '{goal,status}',
            'failed_old_tests', jsonb_path_query_array(
                coalesce(p.verification, '{}'), '$.old_test_commands.tests.failed'))
        from devart_private.proposals p,
            coalesce(p.judgment, devart_private.judge_proposal(p.id)) v
        where p.id = p_id
    ), '{"verdict": "not_run", "is_flaky": false, "failed_old_tests": []}');
end
$$;

create or replace function devart_private.verification_runs(
    p_runs jsonb, p_has_output boolean, p_has_goal boolean default false
)
returns jsonb language sql immutable strict
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_agg(
        r.run #- '{tests,failures}' #- '{tests,missing_names}' || jsonb_build_object(
        'exit_code', (r.run -> 'exit_code')::int, 'problem', r.run -> 'problem',
        'output', case when p_has_output then coalesce(r.run ->> 'output', '') end
    ) order by r.place), '[]')
    from jsonb_array_elements(p_runs) with ordinality r (run, place)
    where r.run ->> 'stage' <> 'goal' or p_has_goal
$$;

-- The core's GoalVerdict with the command and its run. The core has checked that it is the last.
create or replace function devart_private.goal_in_verification(
    p_task_id uuid, p_verdict jsonb, p_record jsonb, p_has_output boolean
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select p_verdict || jsonb_build_object(
            'command', devart_private.instructions_of_turn(u) -> 'goal',
            'exit_code', (r.run -> 'exit_code')::int, 'problem', r.run -> 'problem',
            'seconds', r.run -> 'seconds', 'output_file', r.run -> 'output_file', 'output',
            case when p_has_output and r.run is not null then coalesce(r.run ->> 'output', '') end)
        from devart_private.coding_turns u, lateral (
            select case when p_verdict ->> 'status' <> 'not_run'
                then p_record #> '{commands,-1}' end
        ) r (run)
        where u.task_id = p_task_id and p_verdict <> 'null');
end
$$;

-- It omits a record that does not count, whose commands could be taken for a pass.
create or replace function devart_private.verification_of(
    p_id uuid, p_has_output boolean default false
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (
        select w.verdict - 'is_required' - 'has_record' || jsonb_build_object(
            'failed_tests', jsonb_path_query_array(
                coalesce(case when p_has_output then v.record end, '{}'),
                    '$.commands.tests.failures[*]'),
            'missing_tests', jsonb_path_query_array(
                coalesce(case when p_has_output then v.record end, '{}'),
                '$.commands.tests.missing_names[*]'),
            'failed_old_tests', jsonb_path_query_array(
                coalesce(case when p_has_output then v.record end, '{}'),
                '$.old_test_commands.tests.failures[*]'),
            'uncovered_paths', coalesce(v.record -> 'uncovered_paths', '[]'),
            'not_covered', array(
                select case when p_has_output then n
                    else regexp_replace(n, e'(\n|, most often because of ).*', '') end
                from devart_private.coding_turns u, unnest(u.not_covered) n
                where u.task_id = p.task_id),
            'goal', devart_private.goal_in_verification(
                p.task_id, w.verdict -> 'goal', v.record, p_has_output),
            'tree', v.record -> 'tree', 'commands_from', devart_private.commands_from(p.task_id),
            'agent', (
                select a.name from devart.agents a
                where a.id = p.agent_id and v.record is not null),
            'commands',
                devart_private.verification_runs(
                    coalesce(v.record -> 'commands', '[]'), p_has_output),
            'parent_commands', case when w.verdict -> 'is_verified' = 'false' then
                devart_private.verification_runs(v.record -> 'parent_commands', p_has_output) end,
            'old_test_commands', devart_private.verification_runs(
                coalesce(v.record -> 'old_test_commands', '[]'), p_has_output),
            'earlier_commands', case when w.verdict -> 'is_flaky' = 'true' then
                devart_private.verification_runs(v.record -> 'earlier_commands', p_has_output, true)
                end,
            'repairs', coalesce((v.record -> 'repairs')::int, 0),
            'repaired_paths', coalesce(v.record -> 'repaired_paths', '[]'))
        from devart_private.proposals p, devart_private.verdict_of_proposal(p.id) w (verdict),
            lateral (select case when w.verdict -> 'has_record' = 'true' then p.verification end)
                v (record)
        where p.id = p_id);
end
$$;

-- The result of verification_of in one line, for chat. It has no text that the agent wrote.
create or replace function devart_private.verification_in_words(p_verification jsonb)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select concat(
        'Verdict: ', replace(p_verification ->> 'verdict', '_', ' '),
        ' (' || left(string_agg(c.run ->> 'name', ', ' order by c.place), 300) || ')', '.',
        ' ' || (p_verification ->> 'reason'),
        ' ' || (p_verification ->> 'summary'),
        case when p_verification
                @> '{"also_fails_without_change": true, "has_no_new_failures": false}'
            then ' It also fails without this change, so devart cannot tell whether the change '
                'broke more.' end,
        ' Repairs: ' || nullif(p_verification ->> 'repairs', '0') || '.',
        case when p_verification ->> 'verdict' <> 'not_run' then
            case p_verification ->> 'commands_from'
                when 'assignment' then ' The requester chose the commands.'
                when 'inferred' then ' devart inferred the commands.' end end)
        || case p_verification #>> '{goal,status}' when 'met' then ' The goal is met.'
            when 'failed' then ' The goal is not met.'
            when 'not_run' then ' The goal was not checked.' else '' end
        || concat(' Existing tests and test settings that it changes: '
            || nullif(jsonb_array_length(p_verification -> 'edited_tests'), 0) || '.')
    from jsonb_array_elements(p_verification -> 'commands') with ordinality c (run, place)
    where p_verification ->> 'status' = 'failed' and (c.run -> 'exit_code' <> '0'
       or c.run ->> 'problem' is not null or c.run #> '{tests,failed}' > '0')
$$;
