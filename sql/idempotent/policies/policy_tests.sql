-- Tests policies on recorded calls, in batches that lock nothing but the test's own rows.

-- An expression can reveal any value of a call, so a test is no less than reading the prompts.
-- Errors: 42501.
create or replace function devart_private.require_policy_tester()
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_member();
    if not devart.reads_prompts() then
        raise exception 'testing policies requires the right to read prompts'
            using errcode = '42501';
    end if;
end
$$;

-- Whether a recorded call had untrusted input. If no policy read that then, it is estimated: a task
-- that has called an untrusted tool is taken to have been trusted until that call.
create or replace function devart_private.was_untrusted(p_call devart.tool_calls)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce(p_call.had_untrusted_input, exists (
        select from devart.tasks t where t.id = p_call.task_id and t.trust = 'external'
    ) and coalesce((
        select min(c.finished_at) <= p_call.created_at from devart.tool_calls c
        where c.task_id = p_call.task_id and c.untrusted), true));
end
$$;

-- The facts of the latest call in the last 30 days of a tool that matches this pattern, or null.
-- results has only the latest result of each tool, and none over 16 KiB. Errors: 42501.
create or replace function devart.policy_facts(tool text)
returns jsonb language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_pattern constant text := devart_private.policy_pattern(left(policy_facts.tool, 200));
    v_call devart.tool_calls;
    v_known record;
begin
    perform devart_private.require_policy_tester();
    select c.* into v_call from devart.tool_calls c
    where c.project_id = devart.current_project() and octet_length(c.arguments) <= 65536
      and c.id >= (select devart_private.first_id_at(now() - interval '30 days'))
      and coalesce('s ' || c.server || '/', 'f ') || c.tool like v_pattern
    order by c.id desc limit 1;
    if not found then
        return null;
    end if;
    v_call.had_untrusted_input := devart_private.was_untrusted(v_call);
    v_known := devart_private.facts_of_call(
        v_call, '["task", "agent", "results"]', v_call.created_at);
    return devart.readable_json(v_known.facts || jsonb_build_object(
        'args', devart_private.jsonb_or_null(coalesce(v_call.full_arguments, v_call.arguments)),
        'results', (
            select coalesce(jsonb_object_agg(l.tool, jsonb_build_array(coalesce(
                case when octet_length(l.result) <= 16384
                    then devart_private.result_for_policies(l.tool, l.result)::jsonb end,
                '"(too large to show)"'))), '{}')
            from (
                select distinct on (r.tool) r.tool, r.result
                from devart_private.earlier_calls(v_known.task_ids, null, v_call.created_at) e,
                    unnest(e.tools, e.results) with ordinality r (tool, result, place)
                where e.outcomes[r.place] = 'succeeded'
                order by r.tool, r.place desc limit 20) l)));
end
$$;

-- Evaluates a recorded call, and adds it to the test's counts if it would have run. A call that
-- policies would ask about is taken to have run if it did. Returns the verdicts.
create or replace function devart_private.test_tool_call(
    p_test_id uuid, p_call devart.tool_calls, p_policies jsonb
)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
declare
    v_verdicts jsonb;
    v_verdict jsonb;
    v_count devart_private.policy_test_counts;
    v_counts devart_private.policy_test_counts[] := '{}';
begin
    if p_policies @> '[{"reads": {"facts": ["untrusted"]}}]' then
        p_call.had_untrusted_input := devart_private.was_untrusted(p_call);
    end if;
    v_verdicts := devart_private.policy_verdicts(p_call, p_policies, p_call.created_at);
    for v_index in 0..jsonb_array_length(v_verdicts) - 1 loop
        v_verdict := v_verdicts -> v_index;
        if v_verdict ? 'count' then
            v_count := row(p_test_id, v_verdict ->> 'name', v_verdict #>> '{count,digest}',
                devart_private.end_of_total(v_verdict #> '{definition,total}', p_call.created_at),
                v_verdict #>> '{count,amount}');
            v_counts := v_counts || v_count;
            v_verdict := devart_private.with_count(v_verdict, coalesce((
                select c.used from devart_private.policy_test_counts c
                where (c.test_id, c.policy, c.per_digest, c.window_end)
                    = (p_test_id, v_count.policy, v_count.per_digest, v_count.window_end)), 0));
        end if;
        if p_call.task_id is null then
            v_verdict := v_verdict || '{"action": "deny"}';
        end if;
        v_verdicts[v_index] := v_verdict;
    end loop;
    if v_counts <> '{}' and p_call.outcome <> 'waiting' and p_call.had_no_effect is not true
       and not v_verdicts @? '$[*] ? (exists (@.reason) && @.action == "deny")'
       and not (p_call.denied is true and v_verdicts @? '$[*].reason') then
        insert into devart_private.policy_test_counts as c select n.* from unnest(v_counts) n
        on conflict on constraint policy_test_counts_pkey
            do update set used = c.used + excluded.used;
    end if;
    return v_verdicts;
end
$$;

-- Whether a recorded call follows a run of the same call inside which its task was suspended.
create or replace function devart_private.continues_suspended_run(p_call devart.tool_calls)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return coalesce((
        select devart_private.was_suspended(o) from devart.tool_calls o
        where o.task_id = p_call.task_id and o.digest = p_call.digest
          and o.occurrence = p_call.occurrence and o.id < p_call.id
          and o.outcome in ('running', 'succeeded', 'failed', 'unknown')
        order by o.id desc limit 1), false);
end
$$;

-- How users decided a call that waited: approved, rejected, or null.
create or replace function devart_private.decision_of_users(p_call devart.tool_calls)
returns text language plpgsql stable
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan as $$
begin
    return (
        select lower(a.status::text)
        from devart.tool_calls w join devart.approvals a on a.id = w.approval_id
        where w.task_id = p_call.task_id and w.digest = p_call.digest
          and w.occurrence = p_call.occurrence and w.outcome = 'waiting' and w.id >= p_call.id
          and a.subject = 'command' and not a.detail ?| '{approver,repeats}'
          and a.status in ('APPROVED', 'REJECTED')
        order by w.id desc limit 1);
end
$$;

-- The names of the counters that a call's verdicts add one to. Those of a policy begin with its
-- name and a space.
create or replace function devart_private.counters_of_verdicts(p_verdicts jsonb, p_decision text)
returns text[] language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
declare
    v_verdict jsonb;
    v_prefix text;
    v_counters text[] := array[case
        when p_verdicts @? '$[*] ? (exists (@.reason) && @.action == "deny")' then 'denied'
        when p_verdicts @? '$[*].reason' then 'asked' else 'allowed' end];
begin
    for v_index in 0..jsonb_array_length(p_verdicts) - 1 loop
        v_verdict := p_verdicts -> v_index;
        v_prefix := (v_verdict ->> 'name') || ' ';
        v_counters := v_counters || array[
            v_prefix || 'matched',
            v_prefix || case when v_verdict ? 'reason' then
                case v_verdict ->> 'action' when 'ask' then 'asked' else 'denied' end end,
            v_prefix || case when v_verdict -> 'is_error' = 'true' then 'errors' end,
            v_prefix || case when v_verdict ? 'reason' then '' else 'passed_' end || p_decision];
    end loop;
    return array_remove(v_counters, null);
end
$$;

-- Tests calls for about a second, and returns the test's new state. At the end, after_id is
-- before_id. A call is reported as it was first made, and counted when it ran.
create or replace function devart_private.test_next_calls(p_test devart_private.policy_tests)
returns devart_private.policy_tests language plpgsql
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_bitmapscan = off
set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_until constant timestamptz := clock_timestamp() + interval '1 second';
    v_call devart.tool_calls;
    v_by_tool jsonb := '{}';
    v_subject text;
    v_verdicts jsonb;
    v_verdict jsonb;
    v_counters text[] := '{}';
    v_read int := 0;
begin
    for v_call in
        select c.* from devart.tool_calls c
        where c.project_id = p_test.project_id
          and c.id > p_test.after_id and c.id < p_test.before_id
        order by c.id
    loop
        exit when v_read > 0 and clock_timestamp() > v_until;
        v_read := v_read + 1;
        p_test.after_id := v_call.id;
        continue when v_call.replay_of is not null or v_call.attempt = 0
            or v_call.outcome in ('rejected', 'refused') and v_call.denied is not true;
        v_subject := devart_private.policy_subject(v_call.server, v_call.tool);
        if not v_by_tool ? v_subject then
            v_by_tool[v_subject] := (
                select coalesce(jsonb_agg(p), '[]') from jsonb_array_elements(p_test.policies) p
                where v_subject like any (
                    array(select jsonb_array_elements_text(p -> 'patterns'))));
        end if;
        continue when v_by_tool -> v_subject = '[]';
        continue when v_call.attempt > 1 and devart_private.continues_suspended_run(v_call);
        if v_call.arguments is null then
            v_counters := v_counters || text 'skipped';
            continue;
        end if;
        v_verdicts := devart_private.test_tool_call(p_test.id, v_call, v_by_tool -> v_subject);
        continue when (v_call.attempt > 1 or v_call.approval_id is not null or v_call.denied
                or v_call.outcome = 'waiting') and (
            select o.outcome = 'waiting' from devart.tool_calls o
            where o.task_id = v_call.task_id and o.digest = v_call.digest
              and o.occurrence = v_call.occurrence and o.id < v_call.id and o.outcome <> 'refused'
            order by o.id desc limit 1);
        v_counters := v_counters || devart_private.counters_of_verdicts(v_verdicts,
            case when v_call.outcome = 'waiting' then devart_private.decision_of_users(v_call) end);
        continue when not v_verdicts @? '$[*].reason';
        for v_verdict in select jsonb_path_query(v_verdicts, '$[*] ? (exists (@.reason))') loop
            if jsonb_array_length(jsonb_path_query_array(
                p_test.examples, '$[*] ? (@.policy == $name)', v_verdict)) < 5 then
                p_test.examples := p_test.examples || jsonb_build_object(
                    'policy', v_verdict -> 'name', 'call_id', v_call.id,
                    'reason', v_verdict -> 'reason');
            end if;
        end loop;
    end loop;
    if v_call.id is null or v_call.id = p_test.after_id then
        p_test.after_id := p_test.before_id;
    end if;
    select jsonb_object_agg(s.name, s.calls) into p_test.counters
    from (
        select n.name, sum(n.calls) as calls
        from (
            select e.key, e.value::bigint from jsonb_each(p_test.counters) e
            union all
            select c, 1 from unnest(v_counters) c
            union all
            select 'read', v_read) n (name, calls)
        group by n.name) s;
    return p_test;
end
$$;

create or replace function devart_private.policy_test_report(p_test devart_private.policy_tests)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp set jit = off as $$
    select jsonb_build_object(
        'id', p_test.id, 'done', p_test.after_id = p_test.before_id, 'recorded', p_test.recorded,
        'policies', (
            select jsonb_agg(jsonb_build_object('name', p -> 'name', 'examples', (
                    select coalesce(jsonb_agg(jsonb_build_object(
                        'call_id', c.id, 'task_id', c.task_id, 'tool', devart_private.tool_name(c),
                        'arguments', left(coalesce(c.full_arguments, c.arguments), 500),
                        'at', c.created_at,
                        'reason', e -> 'reason') order by c.id), '[]')
                    from jsonb_array_elements(p_test.examples) e
                    join devart.tool_calls c on c.id = (e ->> 'call_id')::uuid
                    where e -> 'policy' = p -> 'name')
                ) || (
                    select jsonb_object_agg(
                        k, coalesce(p_test.counters -> concat(p ->> 'name', ' ', k), '0'))
                    from unnest('{matched, asked, denied, errors, approved, rejected,
                        passed_approved, passed_rejected}'::text[]) k))
            from jsonb_array_elements(p_test.policies) p),
        'warnings', case when p_test.after_id <> p_test.before_id then '[]' else (
            select coalesce(jsonb_agg(to_jsonb(w)), '[]')
            from devart_private.warnings_of_policies(p_test.project_id, (
                select jsonb_object_agg(p ->> 'name', p -> 'definition')
                from jsonb_array_elements(p_test.policies) p)) w) end
    ) || (
        select jsonb_object_agg(k, coalesce(p_test.counters -> k, '0'))
        from unnest('{read, skipped, allowed, asked, denied}'::text[]) k)
$$;

-- Tests the next batch of calls, and returns the report so far. The last batch deletes the test.
-- Errors: P0002 the caller has no such test, 42501.
create or replace function devart.continue_policy_test(test_id uuid)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_test devart_private.policy_tests;
begin
    perform devart_private.require_policy_tester();
    select t.* into v_test from devart_private.policy_tests t
    where t.id = continue_policy_test.test_id and t.project_id = devart.current_project()
      and t.actor = devart_private.actor()
    for update;
    if not found then
        perform devart_private.refuse_argument(
            'test_id', 'This test has ended. Start it again.', 'P0002');
    end if;
    v_test := devart_private.test_next_calls(v_test);
    if v_test.after_id = v_test.before_id then
        delete from devart_private.policy_tests t where t.id = v_test.id;
    else
        update devart_private.policy_tests t
        set after_id = v_test.after_id, counters = v_test.counters, examples = v_test.examples
        where t.id = v_test.id;
    end if;
    return devart_private.policy_test_report(v_test);
end
$$;

-- Starts a test of policies, an object that maps names to definitions, on the project's calls since
-- a time. Returns as continue_policy_test does. A caller keeps only their ten latest tests.
-- Errors: 22023, 42501.
create or replace function devart.test_policies(policies jsonb, since timestamptz default null)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_test devart_private.policy_tests;
begin
    perform devart_private.require_policy_tester();
    since := coalesce(since, now() - interval '30 days');
    if since not between 'epoch' and now() then
        perform devart_private.refuse_argument('since', 'must be from 1970 to now');
    end if;
    select jsonb_agg(jsonb_build_object(
            'name', p.name, 'definition', p.definition, 'reads', p.reads, 'patterns', p.patterns)
        order by p.name collate "C")
    into v_test.policies from devart_private.checked_policies(test_policies.policies) p;
    v_test.project_id := devart.current_project();
    v_test.actor := devart_private.actor();
    v_test.after_id := devart_private.first_id_at(since);
    v_test.before_id := devart.uuid_v7();
    delete from devart_private.policy_tests t where t.id in (
        select o.id from devart_private.policy_tests o
        where o.project_id = v_test.project_id and o.actor = v_test.actor
        order by o.created_at desc offset 9);
    insert into devart_private.policy_tests as t (
        project_id, actor, policies, after_id, before_id, recorded)
    select v_test.project_id, v_test.actor, v_test.policies, v_test.after_id, v_test.before_id,
        count(*)
    from devart.tool_calls c
    where c.project_id = v_test.project_id and c.id > v_test.after_id and c.id < v_test.before_id
    returning t.id into v_test.id;
    return devart.continue_policy_test(v_test.id);
end
$$;
