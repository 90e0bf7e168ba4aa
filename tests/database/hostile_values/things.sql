-- Many of each kind of thing that requests and calls can name: some are used up on the way. Secrets
-- are made from whose they are, so that named.sql can tell them.
select devart_private.enable_topic('github.redelivery');
insert into devart.service_registry (name, budget_usd)
select 'named ' || n, 1000 from generate_series(1, 10) n;
select devart.set_service_price(s.id, u.unit, 0.01)
from devart.service_registry s cross join (values ('request'), ('other'), ('more')) u (unit);
select devart.charge_service(s.id, 0.01) from devart.service_registry s, generate_series(1, 5);
insert into devart.budgets (scope, scope_id, budget_usd)
select 'user', gen_random_uuid(), 5 from generate_series(1, 40);

select devart.register_agent('named ' || n) from generate_series(1, 25) n;
select devart.create_service_account('named ' || n, 'viewer') from generate_series(1, 30) n;

select devart.create_task('victim ' || n, max_retries => 100) from generate_series(1, 200) n;
select devart.create_task('asking ' || n, needs_approval => true) from generate_series(1, 40) n;
select devart.cancel_task((devart.create_task('cancelled ' || n)).id) from generate_series(1, 20) n;
select (devart.create_task('failed ' || n)).id from generate_series(1, 20) n;
update devart.tasks t set status = 'FAILED', finished_at = now() where t.title like 'failed %';

-- What the agent has in hand
select devart.begin_step(t.id, devart_private.unseal_lease_token(t.lease_token), 'saved')
from devart.tasks t where t.status = 'IN_PROGRESS';
select devart.append_task_logs(t.id, devart_private.unseal_lease_token(t.lease_token), '{line}')
from devart.tasks t where t.status = 'IN_PROGRESS';
select devart.upload_file('a', 'xyz', null, t.id, devart_private.unseal_lease_token(t.lease_token)),
    devart_private.keep_outcome(t.id, 'answered', '{"reason": "answer"}')
from devart.tasks t where t.status = 'IN_PROGRESS';
select devart.open_workspace(t.id, l, 'w'), devart.save_workspace(
    t.id, l, 'w', devart.upload_workspace_archive(t.id, l, 'w', 'xyz'),
    '[{"path": "a", "status": "added"}]', step => 'saved')
from devart.tasks t, devart_private.unseal_lease_token(t.lease_token) l
where t.status = 'IN_PROGRESS';
select devart.ask_question(s.task_id, s.lease_token, 'Which?', '{}')
from devart.agents a, devart.create_task('turn', customer => 'text', conversation => a.name) t,
    devart.start_task(t.id, a.id) s
where a.name like 'named 1%';
insert into devart.task_steps (task_id, key, effect, status, attempt)
select t.id, 'asked', 'once', 'ASKED', t.attempt
from devart.tasks t where t.status = 'IN_PROGRESS';
with approved as (
    insert into devart.approvals
        (subject, subject_id, digest, action, key, status, decision, usable_until)
    select 'command', t.id, sha256('ls'), 'ls', 'approval', 'APPROVED', 'approve',
        now() + interval '1 hour'
    from devart.tasks t where t.status = 'IN_PROGRESS'
    returning id
)
insert into devart.approval_votes (approval_id, voter, approve)
select a.id, '00000000-0000-0000-0000-000000000000', true from approved a;
insert into devart.approvals
    (subject, subject_id, digest, action, key, status, decision, usable_until, consumed_at)
select 'command', t.id, sha256('ls'), 'ls', 'used', 'APPROVED', 'approve', now(), now()
from devart.tasks t where t.status = 'IN_PROGRESS';
insert into devart.approval_grants (subject, pattern, max_uses, expires_at)
select 'command', 'ls ' || n, 1, now() + interval '1 day' from generate_series(1, 40) n;
select devart.emit_event('told');
select devart.emit_event('told', '{}', 'key ' || n) from generate_series(1, 40) n;

-- What the agent has that runs for no task, and who makes it
select devart.set_setting('max_sandboxes_per_agent', '100000'),
    devart.set_setting('max_sandboxes', '100000');
insert into devart_private.sandbox_runners (runner, holder, seen_at)
values ('kubernetes', gen_random_uuid(), '2100-01-01');
insert into devart.agent_sandboxes (
    agent_id, status, image, resources, ttl_seconds, expires_at, runner)
select t.agent_id, 'RUNNING', 'host', '{"cpu": 1, "memory_mib": 64, "disk_mib": 64}', 3600,
    now() + interval '1 hour', 'kubernetes'
from devart.tasks t where t.status = 'IN_PROGRESS';

select devart.create_workflow(jsonb_build_object(
    'name', 'named ' || n,
    'templates', '[{"key": "a", "title_template": "of a run"}]'::jsonb))
from generate_series(1, 10) n;
select devart.trigger_workflow(w.id) from devart.workflows w, generate_series(1, 4);
select devart.cancel_run(r.id) from (select id from devart.workflow_runs limit 15) r;
select devart.create_schedule('named ' || n, 'named 1', '@yearly') from generate_series(1, 30) n;

insert into devart.task_flags (
    task_id, kind, cost_usd, tasks, method, deviations, usual_usd, spread_usd, most_usd)
select t.id, 'victim', 9, 20, 'mean', 2, 1, 1, 3
from devart.tasks t where t.title like 'victim %' limit 20;
update devart.tasks t set is_flagged = true
where t.id in (select f.task_id from devart.task_flags f);
select devart.add_knowledge('document ' || n, 'text ' || n) from generate_series(1, 40) n;
select devart.publish_item(
    'acme/flow-' || n, '1.0.0', 'WORKFLOW',
    '{"name": "n", "templates": [{"key": "a", "title_template": "A"}]}')
from generate_series(1, 40) n;

select devart.publish_item(
    'acme/agent-' || n, '1.0.0', 'AGENT', jsonb_build_object(
        'capabilities', '[]'::jsonb, 'image', 'a@sha256:' || repeat('0', 64)))
from generate_series(1, 5) n;

-- What the tasks in hand are about, and rules for others
with known as (
    insert into devart_private.pull_requests (
        repository, number, head_sha, updated_at, name, pull_number)
    values ('1', '7', repeat('a', 40), now(), 'octocat/hello-world', 7)
    returning id, head_sha
)
insert into devart_private.github_links (pull_request_id, task_id, head_sha)
select k.id, t.id, k.head_sha from known k, devart.tasks t where t.status = 'IN_PROGRESS';
insert into devart.github_rules (repository, required_capabilities)
select 'acme/app-' || n, '{code-review}' from generate_series(1, 40) n;

-- What was given up, and who is invited
insert into devart_private.outbox (topic, payload, buried_at)
select 'telegram.alert', '{}', now() from generate_series(1, 40) n;
select devart_private.invite_user('guest' || n || '@example.org', 'viewer')
from generate_series(1, 60) n;

-- Sandboxes for its tasks, whose programs have not shown yet who they are
with made as (
    insert into devart.agent_sandboxes (
        agent_id, task_id, status, image, resources, ttl_seconds, expires_at, runner)
    select t.agent_id, t.id, 'RUNNING', 'host', '{}', 3600, now() + interval '1 hour', 'kubernetes'
    from devart.tasks t where t.status = 'IN_PROGRESS'
    returning id, task_id)
insert into devart_private.sandbox_identities (sandbox_id, lease_token, attempt, token_sha256)
select m.id, t.lease_token, t.attempt, sha256(convert_to('inside ' || m.id, 'UTF8'))
from made m join devart.tasks t on t.id = m.task_id;

-- People who sign in
do $$
declare
    v_id uuid;
begin
    for n in 1 .. 25 loop
        v_id := devart_private.put_user(
            'named' || n || '@example.org', '{password_hash}', 'supervisor');
        perform devart_private.begin_session(
            v_id, 'password', sha256(sha256(convert_to('refresh ' || v_id, 'UTF8'))), '127.0.0.1');
        perform devart_private.ask_for_recovery(
            v_id, sha256(sha256(convert_to('link ' || v_id, 'UTF8'))), null);
        insert into devart_private.sign_in_codes (code_sha256, user_id, code_challenge, expires_at)
        values (
            sha256(sha256(convert_to('code ' || v_id, 'UTF8'))), v_id,
            translate(encode(sha256(convert_to(v_id::text, 'UTF8')), 'base64'), '+/=', '-_'),
            now() + interval '1 hour');
    end loop;
end
$$;

select devart.erase('nobody');

-- Webhooks
select devart.test_webhook_endpoint((e ->> 'id')::uuid)
from generate_series(1, 30) n,
    devart.create_webhook_endpoint('http://hook.invalid/' || n, '{run.failed}') e;

-- Tools, and requests for budget
select devart.set_rate_limit('agent', a.id, 1000) from devart.agents a where a.name like 'named %';
select devart.set_tool_rule('server/tool' || n, 'ask') from generate_series(1, 30) n;
insert into devart.tool_servers select id, name from devart.service_registry;
insert into devart_private.tool_connections (project_id, server_id, customer)
select devart.current_project(), s.id, 'text' || n
from (select id from devart.tool_servers order by id limit 1) s, generate_series(1, 30) n
union all select devart.current_project(), min(id::text)::uuid, 'text' from devart.tool_servers;
insert into devart_private.tool_authorizations (connection_id, actor, stage, state)
select id, 'role:x', 'open', 'text' from devart_private.tool_connections where customer = 'text';
insert into devart.server_tools select id, 't', null, 'once' from devart.tool_servers;
-- Only the policy `text` covers tools that are called.
select devart.set_policy(n, jsonb_build_object(
    'tools', case n when 'text' then '{finished,t}' else '{refund}'::text[] end,
    'new_tools', case n when 'text' then '{t}' else '{}'::text[] end,
    'total', jsonb_build_object('per', '''text''', 'max', 1000000), 'else', 'ask'))
from (select 'text' union all select 'named' || n from generate_series(1, 30) n) p (n);
insert into devart_private.policy_counts (project_id, policy, per_digest, window_end, basis, used)
select project_id, name, left(encode(sha256('text'), 'hex'), 32)::uuid, 'infinity',
    devart_private.basis_of_total(definition -> 'total'), 1
from devart.policies;
-- Finished, since no task can wait while a call runs.
select devart.finish_tool_call(t.id, l.token, c.call_id)
from devart.tasks t join devart.task_steps s on s.task_id = t.id and s.key = 'saved',
    devart_private.unseal_lease_token(t.lease_token) l (token),
    devart.begin_tool_call(t.id, l.token, 'finished') c
where t.status = 'IN_PROGRESS';
select devart_private.park_task((devart.create_task('over budget')).id, null,
    jsonb_build_object('service_id', s.id, 'scope_id', s.id, 'needed_usd', 0.001), false)
from devart.service_registry s where s.name like 'named %';
update devart_private.budget_waits set only_people = true where not only_people;

-- Terminals that wait for a login
insert into devart_private.device_logins (device_sha256, user_code, address, expires_at)
select sha256(sha256(convert_to('CODE' || n, 'UTF8'))), 'CODE' || n, '127.0.0.1',
    now() + interval '1 hour'
from generate_series(1, 30) n;

-- An account to suspend, whose sessions and links no other request needs
insert into auth.users (email, email_confirmed_at) values ('leaver@example.org', now());

-- Unfinished tests of policies, one for each user who has signed in
insert into devart_private.policy_tests (
    id, project_id, actor, policies, after_id, before_id, recorded)
select user_id, devart.current_project(), 'user:' || user_id, jsonb_build_array(jsonb_build_object(
        'name', p.name, 'definition', p.definition, 'reads', p.reads, 'patterns', p.patterns)),
    p.id, devart.uuid_v7(), 1
from (select distinct user_id from devart_private.sessions) s, devart.policies p
where p.name = 'text';

-- Gateway keys
select devart.create_gateway_key('named ' || n, true) from generate_series(1, 30) n;
select devart.set_member_budget(1000);

-- Models, and calls of them
select devart.add_model('model ' || n, upstream => 'gpt-4o') from generate_series(1, 30) n;
select devart.add_model_deployment(m.id, 'second') from devart.models m;
insert into devart.model_calls (
    task_id, agent_id, service_id, model_asked, model_used, route, streamed, outcome)
select t.id, t.agent_id, t.id, 'm', 'm', 'chat', false, 'refused'
from devart.tasks t where t.status = 'IN_PROGRESS';
with calls as (
    insert into devart.model_calls (
        task_id, attempt, model_asked, model_used, route, streamed, outcome)
    select t.id, t.attempt, 'm', 'm', 'chat', false, 'succeeded'
    from devart.tasks t where t.status = 'IN_PROGRESS' returning id
)
insert into devart_private.model_bodies (call_id, day, known_messages, response)
select c.id, current_date, 0, '{}' from calls c;
