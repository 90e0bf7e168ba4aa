-- One of each thing that the console shows, made by the functions that people, agents and bridges
-- call: so each page lists something, and each kind of thing has a page of its own to look at.
-- `delivery`: what GitHub sends when a pull request is opened.
select devart_private.enable_topic('telegram.alert');

insert into devart.service_registry (name, budget_usd) values ('big-model', 10);
insert into devart.service_registry (name, budget_usd, substitute_service_id)
select 'small-model', 1, s.id from devart.service_registry s where s.name = 'big-model';
select devart.set_service_price(s.id, 'input_token', 0.000002) from devart.service_registry s
where s.name = 'big-model';

-- More than the legend of a chart has room for in one line of a phone.
insert into devart.service_registry (name, budget_usd)
values ('speech-to-text', 10), ('web-search', 10), ('image-generation', 10);
select devart.charge_service(s.id, 0.2) from devart.service_registry s
where s.name in ('speech-to-text', 'web-search', 'image-generation');

select devart.register_agent('nightly', '{notes}');
insert into devart.budgets (scope, scope_id, budget_usd)
select 'agent', a.id, 5 from devart.agents a where a.name = 'nightly';

select devart.create_workflow('{
    "name": "notes", "description": "Tells what has changed.",
    "templates": [
        {"key": "collect", "title_template": "Collect notes", "required_capabilities": ["notes"]},
        {"key": "tell", "title_template": "Tell", "depends_on": ["collect"],
         "needs_approval": true}]
}');
select devart.trigger_workflow(w.id) from devart.workflows w where w.name = 'notes';
select devart.create_schedule('mondays', 'notes', '0 9 * * mon');
select devart.publish_item('acme/notes', '1.0.0', 'WORKFLOW', w.definition, tags => '{writing}')
from devart.workflows w where w.name = 'notes';
select devart.set_github_rule('acme/app', workflow => 'notes');

-- A task that has cost something, and one that asks people.
create temporary table in_hand as
select c.* from devart.agents a, devart.claim_next_task(a.id) c where a.name = 'nightly';
select devart.settle_charge((devart.reserve_charge(
    s.id, 0.5, task_id => t.task_id, lease_token => t.lease_token) ->> 'hold_id')::uuid, 0.4)
from in_hand t, devart.service_registry s where s.name = 'big-model';
select devart.add_model('smart', 'mock', input_price => 1, output_price => 4, budget_usd => 5);
insert into devart.model_calls (
    task_id, attempt, agent_id, service_id, model_asked, model_used, route, streamed, outcome, usage,
    cost_usd, duration_ms)
select t.task_id, 1, a.id, s.id, s.name, s.name, 'chat', false, 'succeeded',
       '{"input_token": 1200, "output_token": 300}', 0.0024, 840
from in_hand t, devart.agents a, devart.service_registry s
where a.name = 'nightly' and s.name = 'smart';
select devart.finish_tool_call(t.task_id, t.lease_token, c.call_id, '["Faster search"]')
from in_hand t, devart.begin_tool_call(t.task_id, t.lease_token, 'list_notes', '{"week":52}') c;
select devart.request_approval(t.task_id, t.lease_token, 'rm -r old-notes') from in_hand t;
select devart.request_grant('command', 'git push origin feature/*', max_uses => 20,
    expires_at => now() + interval '30 days', max_usd => 5);
select devart.create_task('Send the notes', payload => '{"to": "all"}', needs_approval => true);

-- Policies with a count, a denial, a warning, and a request in a second task.
select devart.set_policy('small-refunds',
    '{"tools": ["refund"], "require": "0 < args.dollars <= 500", "else": "deny"}');
select devart.set_policy('monthly-refunds', '{
    "tools": ["refund", "give_credit"], "else": "ask",
    "total": {"sum": "args.dollars", "per": "customer", "period": "month", "max": 200}}');
select devart.create_task('Refund the order', priority => 'CRITICAL', customer => 'grace');
create temporary table refunding as
select c.* from devart.agents a, devart.claim_next_task(a.id) c where a.name = 'nightly';
select devart.finish_tool_call(t.task_id, t.lease_token, c.call_id, 'true')
from refunding t,
    devart.begin_tool_call(t.task_id, t.lease_token, 'refund', '{"dollars":150}', effect => 'once') c;
select devart.begin_tool_call(t.task_id, t.lease_token, 'refund', a, effect => 'once')
from refunding t, unnest(array['{"dollars":900}', '{"dollars":120}']) a;

select devart_private.report_tool_server('github', true, true, '[
    {"name": "get_issue", "description": "Reads an issue and its comments.", "effect": "pure"},
    {"name": "create_issue", "description": "Opens an issue.", "effect": "once"},
    {"name": "delete_branch", "effect": "idempotent"}]', null);
select devart_private.report_tool_server('browser', false, false, null, 'Connection refused.');
select devart.create_webhook_endpoint('https://hooks.example.org/devart', '{task.*,approval.*}');
select devart.set_tool_rule('*/delete_*', 'deny');

select devart.add_knowledge(
    'How notes are written', E'# How notes are written\n\nShort, and in the past.',
    source => 'handbook/notes.md');
select devart.create_service_account('reports', 'viewer');
select devart_private.receive_github_delivery(
    '72d3162e-cc78-11e3-81ab-4c9367dc0958', 'pull_request', :'delivery');

-- A pause suspends the agent's sandbox, and is told to people; Telegram does not take it.
select devart_private.lead_sandboxes('kubernetes', gen_random_uuid(), null, 'gVisor');
select devart.request_sandbox(a.id, 'python:3.14', egress => '{pypi.org:443}')
from devart.agents a where a.name = 'nightly';
select devart.pause('agent', a.id, 'It writes nonsense')
from devart.agents a where a.name = 'nightly';
with sent as (
    select array_agg(c.id) as ids, array_agg(c.lease_token) as tokens, count(*)::int as messages
    from devart_private.claim_outbox('telegram.alert', 100, '1 minute') c
)
select devart_private.fail_outbox(
    'telegram.alert', s.ids, s.tokens,
    array_fill('Bad Request: chat not found'::text, array[s.messages]),
    array_fill(null::float8, array[s.messages]), 5)
from sent s;
