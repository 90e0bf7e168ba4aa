-- What there is to name, by kind: each thing with the members by which a request or a call names
-- it.
with named (kind, thing) as (
    select 'service', jsonb_build_object('id', s.id, 'price_id', p.id)
    from devart.service_registry s join devart.service_prices p on p.service_id = s.id
    where p.unit in ('other', 'more')
    union all
    select 'model', jsonb_build_object('id', m.id) from devart.models m
    union all
    select 'deployment', jsonb_build_object('id', d.id) from devart.model_deployments d
    where d.provider = 'second'
    union all
    select 'model call', jsonb_build_object('id', c.id) from devart.model_calls c
    union all
    select 'device', jsonb_build_object(
        'user_code', l.user_code,
        'device_code', encode(sha256(convert_to(l.user_code, 'UTF8')), 'hex'))
    from devart_private.device_logins l
    union all
    select 'member', jsonb_build_object('name', 'default', 'email', u.email)
    from auth.users u where u.email like 'named%'
    union all
    select 'leaver', jsonb_build_object('id', devart_private.user_of('leaver@example.org'))
    union all
    select 'gateway key', jsonb_build_object('id', k.id) from devart.gateway_keys k
    union all
    select 'erasure', jsonb_build_object('id', e.id, 'user_email', gen_random_uuid())
    from devart.erasures() e
    union all
    select 'webhook', jsonb_build_object('id', e -> 'id') from devart.webhook_endpoints() e
    union all
    select 'webhook message', jsonb_build_object('id', m -> 'id')
    from devart.webhook_endpoints() e, devart.webhook_messages((e ->> 'id')::uuid) m
    union all
    select 'rate limit', jsonb_build_object('scope', l.scope, 'scope_id', l.id)
    from devart_private.rate_limits l
    union all
    select 'file', jsonb_build_object('id', f.task_id, 'file_id', f.id) from devart_private.files f
    where f.kind <> 'workspace' and f.name <> 'proposal.blobs'
    union all
    select 'workspace', jsonb_build_object(
        'id', t.id, 'name', f.name, 'file_id', f.id, 'step', 'saved',
        'call_id', (select c.id from devart.tool_calls c where c.task_id = t.id limit 1),
        'replayed', array[f.id], 'full', false, 'last', false,
        'lease_token', devart_private.unseal_lease_token(t.lease_token))
    from devart_private.files f join devart.tasks t on t.id = f.task_id where f.kind = 'workspace'
    union all
    select 'proposal', jsonb_build_object('id', p.id, 'digest', p.digest)
    from devart_private.proposals p
    union all
    select 'question', jsonb_build_object('id', w.task_id, 'question_id', w.question_id)
    from devart.task_waits w where w.question_id is not null
    union all
    select 'tool rule', jsonb_build_object('id', r.id) from devart.tool_rules r
    union all
    select 'policy', jsonb_build_object('id', p.id, 'name', p.name, 'count_id', c.id)
    from devart.policies p join devart_private.policy_counts c on c.policy = p.name
    union all
    select 'policy test', jsonb_build_object('id', t.id) from devart_private.policy_tests t
    union all
    select 'tool connection', jsonb_build_object('id', c.id) from devart_private.tool_connections c
    union all
    select 'tool callback', jsonb_build_object('name', s.name, 'state', a.state)
    from devart_private.tool_authorizations a
    join devart_private.tool_connections c on c.id = a.connection_id
    join devart.tool_servers s on s.id = c.server_id
    union all
    select 'tool call', jsonb_build_object('id', c.id) from devart.tool_calls c
    union all
    select 'task with a tool call', jsonb_build_object(
        'id', t.id, 'call_id', c.id,
        'lease_token', devart_private.unseal_lease_token(t.lease_token))
    from devart.tool_calls c join devart.tasks t on t.id = c.task_id
    union all
    select 'charge', jsonb_build_object('charge_id', c.id)
    from devart.charges c where c.kind = 'settle'
    union all
    select 'hold', jsonb_build_object(
        'hold_id', h.id, 'task_id', t.id,
        'lease_token', devart_private.unseal_lease_token(t.lease_token))
    from devart.holds h left join devart.tasks t on t.id = h.task_id
    union all
    select 'budget', jsonb_build_object('id', b.id) from devart.budgets b
    union all
    select 'agent', jsonb_build_object('id', a.id, 'key_id', k.key_id)
    from devart.agents a join devart_private.agent_api_keys k on k.agent_id = a.id
    where a.name like 'named %'
    union all
    select 'sandbox token', jsonb_build_object('token', 'inside ' || i.sandbox_id)
    from devart_private.sandbox_identities i
    union all
    select 'account', jsonb_build_object('id', a.id, 'key_id', k.key_id)
    from devart.service_accounts a join devart_private.service_account_keys k on k.account_id = a.id
    where a.name like 'named %'
    union all
    select case when t.title like 'cancelled %' then 'cancelled task' else 'task' end,
        jsonb_build_object('id', t.id, 'short_id', right(t.id::text, 8))
    from devart.tasks t where t.title like any (array['victim %', 'cancelled %'])
    union all
    select 'leased task', jsonb_build_object(
        'id', t.id, 'task_id', t.id, 'agent_id', t.agent_id,
        'lease_token', devart_private.unseal_lease_token(t.lease_token))
    from devart.tasks t where t.status = 'IN_PROGRESS'
    union all
    select case s.status when 'ASKED' then 'asked step' else 'step' end,
        jsonb_build_object(
            'id', s.task_id, 'key', s.key, 'hold_id', h.id,
            'lease_token', devart_private.unseal_lease_token(t.lease_token))
    from devart.task_steps s
    join devart.tasks t on t.id = s.task_id
    left join devart.holds h on h.task_id = t.id
    where s.effect <> 'wait'
    union all
    select case when a.subject = 'budget' then 'budget request'
        when a.consumed_at is not null then 'used approval'
        when a.status = 'PENDING' then 'approval' else 'approved action' end,
        jsonb_build_object(
            'id', a.id, 'digest', encode(a.digest, 'hex'), 'key', a.key, 'task_id', t.id,
            'lease_token', devart_private.unseal_lease_token(t.lease_token),
            'action', convert_from(a.action, 'UTF8'))
    from devart.approvals a join devart.tasks t on t.id = a.subject_id
    union all
    select 'sandbox', jsonb_build_object('id', s.id) from devart.agent_sandboxes s
    union all
    select 'grant', jsonb_build_object('id', g.id) from devart.approval_grants g
    union all
    select 'event', jsonb_build_object('name', e.name, 'event', e.name, 'key', e.key)
    from devart.events e
    union all
    select 'workflow', jsonb_build_object('id', w.id, 'workflow', w.name) from devart.workflows w
    where not devart_private.is_campaign(w.id)
    union all
    select case when r.finished_at is null then 'run' else 'ended run' end,
        jsonb_build_object('id', r.id, 'from_key', 'a')
    from devart.workflow_runs r where not devart_private.is_campaign(r.workflow_id)
    union all
    select 'schedule', jsonb_build_object('id', s.id) from devart.schedules s
    union all
    select 'document', jsonb_build_object('id', k.id)
    from devart.knowledge_base k where k.chunk_of is null
    union all
    select case i.type when 'AGENT' then 'agent item' else 'item' end, jsonb_build_object(
        'item', i.name, 'owner', split_part(i.name, '/', 1), 'name', split_part(i.name, '/', 2),
        'version', i.version)
    from devart.marketplace_items i
    union all
    select 'github rule', jsonb_build_object('id', r.id) from devart.github_rules r
    where not r.assignable
    union all
    select case when t.workflow_run_id is null then 'assignment' else 'campaign' end,
        jsonb_build_object(
            'id', coalesce(t.workflow_run_id, t.id), 'repository', t.payload -> 'repository')
    from devart_private.assignments a join devart.tasks t on t.id = a.task_id
    where t.finished_at is null
    union all
    select 'branch', jsonb_build_object('id', (devart_private.assignment_of_issue(c.id)).id)
    from devart_private.coding_conversations c where c.host = 'git'
    union all
    select 'guest', jsonb_build_object('id', i.id, 'email', i.email)
    from devart_private.invitations i
    union all
    select 'buried row', jsonb_build_object('ids', jsonb_build_array(o.id))
    from devart_private.outbox o where o.buried_at is not null
    union all
    select 'failed task', jsonb_build_object('id', t.id)
    from devart.tasks t where t.title like 'failed %'
    union all
    select 'flagged task', jsonb_build_object('id', f.task_id) from devart.task_flags f
    union all
    select 'person', jsonb_build_object(
        'id', u.id, 'email', u.email, 'session_id', s.id,
        'refresh_token', encode(sha256(convert_to('refresh ' || u.id, 'UTF8')), 'hex'),
        'token', encode(sha256(convert_to('link ' || u.id, 'UTF8')), 'hex'),
        'token_hash', encode(sha256(convert_to('link ' || u.id, 'UTF8')), 'hex'),
        'auth_code', encode(sha256(convert_to('code ' || u.id, 'UTF8')), 'hex'),
        'code_verifier', u.id, 'code_challenge', c.code_challenge)
    from auth.users u
    join devart_private.sessions s on s.user_id = u.id
    join devart_private.sign_in_codes c on c.user_id = u.id
    union all
    -- One that harms nobody while it is odd
    select 'setting', '{"key": "retry_base_seconds", "value": 5}'
    union all
    select 'moment', jsonb_build_object('expires_at', now() + interval '1 day')
)
select * from named
-- So what belongs to the same task has the same place.
order by 1, coalesce(thing ->> 'task_id', thing ->> 'id')
