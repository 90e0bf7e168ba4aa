-- Plays the GitHub bridge and a runner for a campaign, in the schema `stage`.

create schema stage;

-- Lists the repositories acme/NAME, and allows assignments and merges in them.
create function stage.allow(p_names text[]) returns void language plpgsql as $$
begin
    perform devart_private.enable_topic('github.' || t)
    from unnest('{checkout,inspect,publish,pull,comment}'::text[]) t;
    perform devart.set_setting('lease_seconds', '3600');
    perform devart_private.report_github_bridge('token', false, false, null);
    perform devart_private.report_repositories(jsonb_agg(jsonb_build_object(
        'id', 500 + n.place, 'name', 'acme/' || n.name, 'default_branch', 'main')))
    from unnest(p_names) with ordinality n (name, place);
    perform devart.set_github_rule('acme/*', event => 'work', required_capabilities => '{staged}',
        assignable => true, mergeable => true);
    perform devart.register_agent('stage', '{staged}');
end
$$;

-- p_assign adds to the template's assign.
create function stage.start(
    p_name text, p_max_parallel int default null, p_assign jsonb default '{}')
returns uuid language sql as $$
    select devart.trigger_workflow((devart.create_workflow(jsonb_build_object(
        'name', p_name, 'budget_usd', 20, 'templates', jsonb_build_array(jsonb_build_object(
            'key', 'change', 'max_parallel', p_max_parallel, 'assign', jsonb '{
                "repositories": {"match": ["acme/*"]}, "prompt": "Replace io/ioutil",
                "environment": {"verify": [{"name": "tests", "command": "go test ./..."}]}}'
                || p_assign))
    ))).id)
$$;

-- The last conversation in a repository that has a turn.
create function stage.issue(p_name text) returns devart_private.coding_conversations
    language sql as $$
    select i.* from devart_private.coding_conversations i
    join devart_private.coding_turns u on u.issue_id = i.id
    where i.name = 'acme/' || p_name order by i.id desc limit 1
$$;

-- A patch that replaces one line, below the line p_context.
create function stage.patch(p_line text, p_context text default 'import (', p_at int default 3)
returns text language sql as $$
    select format(e'@@ -%s,2 +%1$s,2 @@\n %s\n-\t"io/ioutil"\n+\t%s\n', p_at, p_context, p_line)
$$;

-- Runs the repository's open turn. With a null p_exit_code, nothing verifies the change.
create function stage.propose(
    p_name text, p_patch text default stage.patch('"os"'), p_body text default 'It uses os now.',
    p_exit_code int default 0, p_tests jsonb default null, p_usd numeric default null
) returns void language plpgsql as $$
declare
    v_issue constant devart_private.coding_conversations := stage.issue(p_name);
    v_task constant uuid := (select u.task_id from devart_private.open_turns(v_issue.id) u);
    v_file constant jsonb := jsonb_build_object(
        'path', 'main.go', 'mode', '100644', 'blob', repeat('c', 40));
    v_runs constant jsonb := jsonb_build_array(jsonb_build_object(
        'stage', 'verify', 'name', 'tests', 'command', 'go test ./...', 'exit_code', p_exit_code,
        'seconds', 2, 'output', '', 'tests', p_tests));
    v_lease uuid;
    v_id uuid;
begin
    select s.lease_token into strict v_lease
    from devart.agents a, devart.start_task(v_task, a.id) s where a.name = 'stage';
    perform devart_private.set_turn_commit(v_task, repeat('a', 40), 'main', false, null, false,
        repository_id => g.id, repository_name => g.name)
    from devart_private.github_repositories g where g.name = v_issue.name;
    if p_usd is not null then
        insert into devart.service_registry (name, budget_usd) values (p_name, p_usd);
        perform devart.charge_service(s.id, p_usd, v_task) from devart.service_registry s
        where s.name = p_name;
    end if;
    perform devart.upload_file('proposal.blobs', '', null, v_task, v_lease);
    v_id := devart.propose_change(v_task, v_lease, repeat('a', 40), repeat('b', 40),
        jsonb_build_array(v_file), 'Stop using io/ioutil', p_body,
        case when p_exit_code is not null then jsonb_build_object(
            'tree', repeat('b', 40), 'commands', v_runs,
            'parent_commands', case when p_tests -> 'new_failures' = '0' then v_runs
                else jsonb_set(v_runs #- '{0,tests}', '{0,exit_code}', '0') end) end
    ) ->> 'id';
    perform devart_private.store_proposal_diff(v_id, jsonb_build_array(v_file || jsonb_build_object(
        'old_mode', '100644', 'status', 'modified', 'additions', 1, 'deletions', 1,
        'patch', p_patch)));
end
$$;

-- Publishes the repository's approved change as the pull request #8.
create function stage.publish(p_name text) returns void language sql as $$
    select devart_private.finish_proposal(
        p.id, devart_private.keep_proposal_commit(p.id, repeat('d', 40)), 8,
        format('https://github.com/acme/%s/pull/8', p_name))
    from devart_private.coding_turns u join devart_private.proposals p on p.task_id = u.task_id
    where u.issue_id = (stage.issue(p_name)).id and p.state = 'publishing'
$$;

-- Reports a pull request that has been ready to merge for three hours, but for these facts.
create function stage.read_pull(p_name text, p_pull jsonb default '{}', p_checks jsonb default '{}')
returns void language plpgsql as $$
declare
    v_id constant uuid := (stage.issue(p_name)).id;
    v_pull constant jsonb := jsonb '{"state": "open", "commits": 1, "base": "main",
        "is_draft": false, "is_queued": false, "merge_state": "CLEAN", "review_decision": null,
        "reviewers": [], "objectors": [], "methods": ["squash"], "requests_for_changes": []}'
        || jsonb_build_object('head', repeat('d', 40), 'base_head', (
            select min(u.commit_id) from devart_private.coding_turns u where u.issue_id = v_id))
        || p_pull;
begin
    perform devart_private.report_pull_facts(v_id, v_pull);
    update devart_private.pull_readings r set quiet_since = now() - interval '3 hours'
    where r.issue_id = v_id;
    perform devart_private.report_pull_checks(
        v_id, v_pull ->> 'head', jsonb '{"failed": [], "running": [], "failures": []}' || p_checks);
    update devart_private.pull_readings r set state_since = now() - interval '3 hours'
    where r.issue_id = v_id;
end
$$;
