-- A runner's record of the commands that it ran on a proposed tree, and the status that follows.

-- Errors: 22023.
create or replace function devart_private.check_proposed_json(
    p_field text, p_value jsonb, p_schema jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.check_json(p_value, p_field, 1 << 20);
    perform devart_private.refuse_argument(p_field || (m ->> 'path'), m ->> 'problem')
    from devart_private.misfit(p_schema, p_value) m where m is not null;
end
$$;

-- Returns the record to store, without its null fields. Errors: 22023, 42501 a task token.
create or replace function devart_private.checked_verification(p_record jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_runs constant jsonb := '{"type": "array", "items": {
        "type": "object", "required": ["stage", "name", "command", "seconds"],
        "additionalProperties": false, "properties": {
            "stage": {"enum": ["setup", "services", "verify"]},
            "name": {"type": "string"}, "command": {"type": "string"},
            "exit_code": {"type": "integer", "minimum": -2147483648, "maximum": 2147483647},
            "problem": {"type": "string"},
            "seconds": {"type": "number", "minimum": 0, "maximum": 1000000000},
            "output": {"type": "string", "maxLength": 16384}}}}';
    v_schema jsonb := '{"type": "object", "required": ["tree", "commands"],
        "additionalProperties": false, "properties": {
            "tree": {"type": "string", "pattern": "^[0-9a-f]{40}$"},
            "repairs": {"type": "integer", "minimum": 0, "maximum": 1000},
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
    p_record := jsonb_strip_nulls(p_record);
    perform devart_private.check_proposed_json('verification', p_record, v_schema)
    where p_record <> '{"skipped": "no_sandbox"}';
    return p_record;
end
$$;

-- The [stage, name, command] of each run in a list, or of each that did not pass.
create or replace function devart_private.commands_among(p_runs jsonb, p_only_failed boolean)
returns jsonb[] language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select array(
        select jsonb_build_array(r.run -> 'stage', r.run -> 'name', r.run -> 'command')
        from jsonb_array_elements(p_runs) with ordinality r (run, place)
        where not p_only_failed or r.run -> 'exit_code' is distinct from '0' or r.run ? 'problem'
        order by r.place)
$$;

-- The same for the scripts of .github/devart.yml. It is empty if the file has no verify.
create or replace function devart_private.commands_to_verify(p_task_id uuid)
returns jsonb[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    select array(
        select c.command from devart_private.issue_turns u, lateral (
            select jsonb_build_array(s.key, s.key, u.environment -> s.key), s.place
            from (values ('setup', -1), ('services', 0)) s (key, place)
            where u.environment ->> s.key is not null
            union all
            select jsonb_build_array('verify', v.entry -> 'name', v.entry -> 'command'), v.place
            from jsonb_path_query(u.environment, '$.verify[*]') with ordinality v (entry, place)
        ) c (command, place)
        where u.task_id = p_task_id and u.environment #> '{verify,0}' is not null order by c.place)
$$;

-- Why a proposal's record does not count, or null if it does.
create or replace function devart_private.why_not_verified(p_id uuid)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select case
        when s.stored = '{}' then 'The default branch has no verify in .github/devart.yml.'
        when p.verification is null and p.files = '[]' and p.merge_commit is null
            then 'Only the title changes.'
        when p.verification is null
            then 'The change comes from an SDK or an older runner, which do not run verify.'
        when p.verification ? 'skipped' then 'The runner has no --sandbox.'
        when p.verification ->> 'tree' <> p.tree then 'The commands ran on another tree.'
        -- The bridge stores the diff only after it has derived the same tree from the files.
        when p.diff is null then 'The bridge has not confirmed the proposed tree.'
        when r.ran <> e.expected[:cardinality(r.ran)]
            then 'The commands that ran differ from those in .github/devart.yml.'
        when r.ran <> e.expected
            and devart_private.commands_among(p.verification -> 'commands', true) = '{}'
            then 'Not all commands in .github/devart.yml ran.' end
    from devart_private.proposals p, devart_private.commands_to_verify(p.task_id) s (stored),
        devart_private.commands_among(p.verification -> 'commands', false) r (ran),
        lateral (
            select case when r.ran[1] = '["setup", "--setup", ""]' and s.stored[1] ->> 0 <> 'setup'
                then r.ran[:1] end || s.stored) e (expected)
    where p.id = p_id
$$;

create or replace function devart_private.verification_runs(p_runs jsonb, p_has_output boolean)
returns jsonb language sql immutable strict
set search_path = pg_catalog, pg_temp as $$
    select coalesce(jsonb_agg(r.run || jsonb_build_object(
        'exit_code', (r.run -> 'exit_code')::int, 'problem', r.run -> 'problem',
        'output', case when p_has_output then coalesce(r.run ->> 'output', '') end
    ) order by r.place), '[]')
    from jsonb_array_elements(p_runs) with ordinality r (run, place)
$$;

-- It omits a record that does not count, whose commands could be taken for a pass.
create or replace function devart_private.verification_of(
    p_id uuid, p_has_output boolean default false
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'status', case when w.reason is not null then 'not_verified'
            when f.failed = '{}' then 'passed' else 'failed' end,
        'reason', w.reason, 'tree', v.record -> 'tree',
        'agent', (select a.name from devart.agents a where a.id = p.agent_id and w.reason is null),
        'commands',
            devart_private.verification_runs(coalesce(v.record -> 'commands', '[]'), p_has_output),
        'parent_commands',
            devart_private.verification_runs(v.record -> 'parent_commands', p_has_output),
        'also_fails_without_change', f.failed <> '{}'
            and f.failed <@ devart_private.commands_among(v.record -> 'parent_commands', true),
        'repairs', coalesce((v.record -> 'repairs')::int, 0),
        'repaired_paths', coalesce(v.record -> 'repaired_paths', '[]'))
    from devart_private.proposals p, devart_private.why_not_verified(p.id) w (reason),
        lateral (select case when w.reason is null then p.verification end) v (record),
        devart_private.commands_among(v.record -> 'commands', true) f (failed)
    where p.id = p_id
$$;

-- The result of verification_of in one line, for chat. It has no text that the agent wrote.
create or replace function devart_private.verification_in_words(p_verification jsonb)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select coalesce('Not verified. ' || (p_verification ->> 'reason'), concat(
        'Verification ', p_verification ->> 'status', ': ',
        left(string_agg(c ->> 1, ', '), 300), '.',
        case when (p_verification -> 'also_fails_without_change')::boolean
            then ' It also fails without this change.' end,
        ' Repairs: ' || nullif(p_verification ->> 'repairs', '0') || '.'))
    from unnest(devart_private.commands_among(
        jsonb_strip_nulls(p_verification -> 'commands'), p_verification ->> 'status' = 'failed')) c
$$;
