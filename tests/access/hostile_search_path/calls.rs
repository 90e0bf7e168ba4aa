//! Calls of everything that acts with the owner's rights, in an order in which each finds what it needs.

/// Who calls, and what. Roles; `second` and `third` are other people than `authenticated`. `{service}`,
/// `{substitute}`, `{agent}`: of the world that the test makes; `{message}`: the task "by message".
pub const CALLS: &[(&str, &str)] = &[
    // settings, so that there are messages about tasks
    ("authenticated", "select devart.set_setting('outbox_topics', '[\"rabbitmq.task\", \"telegram.alert\",
        \"github.check\", \"github.comment\", \"github.diff\", \"github.redelivery\"]')"),
    ("authenticated", "select devart.get_my_role(), devart.is_supervisor(), devart.may_write('tasks')"),
    ("service_role", "select devart_private.setting('lease_seconds')"),
    ("service_role", "select devart_private.setting_number('lease_seconds')"),
    ("devart_owner", "update devart_private.setting_defaults set value = value"),
    ("devart_owner", "update devart_private.setting_defaults set value = '11' where key operator(pg_catalog.=) 'max_rescues'"),
    ("authenticated", "select devart.reset_setting('max_rescues')"),
    ("authenticated", "select devart.settings()"),
    // webhooks; the second endpoint stays, so that later calls write events
    ("authenticated", "select devart.create_webhook_endpoint('http://hook.invalid')"),
    ("authenticated", "select devart.update_webhook_endpoint((e operator(pg_catalog.->>) 'id')::pg_catalog.uuid)
        from devart.webhook_endpoints() e"),
    ("authenticated", "select devart.rotate_webhook_secret((e operator(pg_catalog.->>) 'id')::pg_catalog.uuid)
        from devart.webhook_endpoints() e"),
    ("authenticated", "select devart.test_webhook_endpoint((e operator(pg_catalog.->>) 'id')::pg_catalog.uuid)
        from devart.webhook_endpoints() e"),
    ("authenticated", "select devart.webhook_messages((e operator(pg_catalog.->>) 'id')::pg_catalog.uuid)
        from devart.webhook_endpoints() e"),
    ("service_role", "select devart_private.record_webhooks(e, c.lease_token, '[]')
        from devart_private.due_webhook_endpoints() e, devart_private.claim_webhooks(e) c"),
    ("authenticated", "select devart.delete_webhook_endpoint((e operator(pg_catalog.->>) 'id')::pg_catalog.uuid)
        from devart.webhook_endpoints() e"),
    ("authenticated", "select devart.create_webhook_endpoint('http://hook.invalid')"),
    // the marketplace
    ("authenticated", "select devart.publish_item('acme/flow', '1.0.0', 'WORKFLOW',
        '{\"name\": \"n\", \"templates\": [{\"key\": \"a\", \"title_template\": \"A\"}]}', tags => '{b,a}')"),
    ("authenticated", "select devart.publish_item('acme/agent', '1.0.0', 'AGENT',
        '{\"capabilities\": [\"go\"], \"image\": \"a@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\"}')"),
    ("authenticated", "select devart.install_item('acme/flow')"),
    ("authenticated", "select devart.install_item('acme/agent', '1.0.0', 'installed')"),
    ("authenticated", "select devart.item_figures('acme/flow')"),
    ("authenticated", "select devart.search_marketplace('acme', by_use => true)"),
    ("authenticated", "select devart.set_item_status('acme/flow', '1.0.0', 'yanked', 'why')"),
    ("authenticated", "select devart.set_setting('marketplace_approval', 'true')"),
    ("authenticated", "select devart.publish_item('acme/agent', '1.1.0', 'AGENT',
        '{\"capabilities\": [], \"image\": \"a@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\"}')"),
    ("second", "select devart.decide_approval(a.id, 'approve') from devart.approvals a
        where a.subject = 'item' and a.status = 'PENDING'"),
    // accounts
    ("service_role", "select devart_private.put_user('new@example.org', null, 'viewer')"),
    ("service_role", "select devart_private.put_user('admin@example.org', null, 'admin')"),
    ("service_role", "select devart_private.reset_password('new@example.org', 'h')"),
    ("service_role", "select devart_private.invite_user('invited@example.org', 'viewer', '\\x01')"),
    ("service_role", "select devart_private.set_user_role('invited@example.org', 'supervisor')"),
    ("service_role", "select devart_private.set_user_role('new@example.org', 'admin'),
        devart_private.set_user_role('new@example.org', 'viewer')"),
    ("service_role", "select * from devart_private.list_users()"),
    ("service_role", "select devart_private.custom_access_token_hook(
        '{\"user_id\": \"{person}\", \"claims\": {}}')"),
    ("authenticator", "select devart_private.sign_in_by_password(a.user_id, 'h', '\\x02', '::1')
        from devart_private.authenticate_password_hash('new@example.org') a"),
    ("authenticator", "select devart_private.repeated_completion('{}', '{message}')"),
    ("authenticator", "select devart_private.attempt_under('{agent}', '{message}', '{token}')"),
    ("authenticator", "select devart_private.authenticate_task_token('{message}', 'k',
        (select devart_private.issue_task_token('{agent}', 'k', '{message}', '{token}')))"),
    ("authenticator", "select devart_private.refresh_session('\\x02', '\\x03', '\\x04')"),
    ("authenticator", "select devart_private.signed_in_user(a.user_id, null),
            devart_private.end_sessions(a.user_id, null, 'global')
        from devart_private.authenticate_password_hash('new@example.org') a"),
    ("service_role", "select devart_private.ask_for_recovery(a.user_id, '\\x05', 'c')
        from devart_private.authenticate_password_hash('new@example.org') a"),
    ("authenticator", "select devart_private.open_link('\\x05', '\\x06')"),
    ("authenticator", "select devart_private.sign_in_by_code('\\x06', 'v', '\\x07', '::1')"),
    ("authenticator", "select devart_private.sign_in_by_link('\\x01', 'invite', null, '\\x09', '::1', null)"),
    ("authenticator", "select devart_private.sign_up_is_open(),
        devart_private.ask_for_sign_up(
            gen_random_uuid(), 'a@example.org', 'h', '{}', null, 'https://example.org')"),
    ("authenticator", "select devart_private.post_letter(
        'recovery', 'new@example.org', 'https://example.org')"),
    ("authenticator", "select devart_private.write_letter(c.id, sha256(c.id::text::bytea))
        from devart_private.claim_outbox('api.letter', 10, '1 minute') c"),
    ("authenticator", "select devart_private.change_account(
            a.user_id, null, true, 'g', '{\"a\": 1}', 'next@example.org', 'https://example.org')
        from devart_private.authenticate_password_hash('new@example.org') a"),
    ("authenticator", "select devart_private.leave_for_github('\\x0d', '\\x0e', 'u', 'c')"),
    ("authenticator", "select devart_private.return_from_github('\\x0d', '\\x0e')"),
    ("authenticator", "select devart_private.sign_in_by_github('1', 'new@example.org', '{}', '\\x0f', 'c')"),
    ("authenticated", "select devart.set_group_role('staff', 'default', 'viewer'), devart.group_roles()"),
    ("authenticator", "select devart_private.sign_in_by_oidc('i', 's', 'new@example.org', '{staff}', '\\x20', 'c')"),
    ("authenticator", "select devart_private.confirm_device_login(null, devart_private.begin_device_login('\\x21', 'a'), null)"),
    ("authenticator", "select devart_private.sign_in_by_device('\\x21', '\\x22')"),
    ("authenticated", "select devart.set_user_suspended(u.id, true) from devart.users() u where u.email = 'new@example.org'"),
    ("authenticated", "select devart.suspended_users()"),
    ("authenticated", "select devart.keys_to_rotate()"),
    ("authenticated", "select devart.user_projects(); select devart.admins_to_ask()"),
    ("service_role", "select devart_private.remove_user('new@example.org')"),
    ("authenticated", "select devart.create_service_account('script', 'supervisor', '{tasks}')"),
    ("authenticated", "select devart.revoke_service_key(a.id, k ->> 'key_id')
        from devart.service_accounts a, devart.rotate_service_key(a.id) k"),
    ("authenticated", "select devart.service_account_keys(a.id) from devart.service_accounts a"),
    ("authenticated", "select devart.adopt_service_account(a.id), devart.service_account_problem(a.id) from devart.service_accounts a"),
    ("authenticated", "select devart.delete_service_account(a.id) from devart.service_accounts a"),
    ("authenticator", "select devart_private.authenticate_service_key('none', '\\x00')"),
    // tasks
    ("authenticated", "insert into devart.tasks (title) values ('by insert')"),
    ("authenticated", "insert into devart.tasks (title, required_capabilities, parent_task_id)
        select 'child by insert', '{sql,rust}', id from devart.tasks limit 1"),
    ("authenticated", "select devart.create_task('open')"),
    ("authenticated", "select devart.create_task('dependent', depends_on => array(
        select id from devart.tasks where title = 'open'))"),
    ("authenticated", "select devart.create_task('asking', needs_approval => true)"),
    ("authenticated", "select devart.create_task('refused', needs_approval => true)"),
    ("authenticated", "select devart.create_tasks('[{\"title\": \"a\"}, {\"title\": \"b\"}, {\"title\": \"c\"}]')"),
    ("authenticated", "insert into devart.task_dependencies (task_id, depends_on)
        select b.id, a.id from devart.tasks a, devart.tasks b where a.title = 'a' and b.title = 'b'"),
    ("authenticated", "update devart.tasks set priority = 'HIGH' where title = 'c'"),
    ("authenticated", "update devart.tasks set required_capabilities = '{go}' where title = 'c'"),
    ("authenticated", "update devart.tasks set payload = '{\"a\": 1}' where title = 'c'"),
    ("authenticated", "select devart.update_task(id, '{\"title\": \"edited\", \"run_at\": \"2100-01-01\"}')
        from devart.tasks where title = 'c'"),
    ("authenticated", "select devart.cancel_task(id) from devart.tasks where title = 'a'"),
    ("authenticated", "select devart.retry_task(id) from devart.tasks where title = 'a'"),
    ("authenticated", "select devart.delete_task(id) from devart.tasks where title = 'edited'"),
    ("authenticated", "delete from devart.tasks where title = 'child by insert'"),
    ("authenticated", "update devart.tasks set description = 'edited' where title = 'refused'"),
    ("service_role", "select devart_private.task_in_state(id, '{TODO}', 'seen') from devart.tasks where title = 'open'"),
    ("second", "select devart.decide_approval(a.id, 'approve') from devart.approvals a
        join devart.tasks t on t.id = a.subject_id where t.title = 'asking'"),
    ("authenticated", "select devart.decide_approval(a.id, 'reject', 'no') from devart.approvals a
        join devart.tasks t on t.id = a.subject_id
        where t.title = 'refused' and a.status = 'PENDING'"),
    ("authenticated", "select devart.create_task('forgotten', needs_approval => true)"),
    ("service_role", "delete from devart.approvals a using devart.tasks t
        where t.id = a.subject_id and t.title = 'forgotten';
        select devart.cancel_task(t.id) from devart.tasks t where t.title = 'forgotten'"),
    // work from outside
    ("service_role", "insert into devart.tasks (title, trust) values ('from outside', 'external')"),
    ("authenticated", "select devart.create_task('reads it', depends_on => array(
        select id from devart.tasks where title = 'from outside'))"),
    ("authenticated", "select devart.acts_to_approve(t.id), devart.trust_task(t.id, 'why')
        from devart.tasks t where t.title = 'from outside'"),
    // pages
    ("authenticated", "select devart.overview(), devart.health(), devart.task_counts(), devart.webhook_deliveries()"),
    ("authenticated", "select devart.agent_activity(array['{agent}']::uuid[]), devart.agent_keys('{agent}')"),
    ("authenticated", "select devart.snooze('{agent}', now() + interval '1 hour')"),
    ("authenticated", "select devart.delete_view(devart.save_view('tasks', 'mine', '')), devart.saved_views()"),
    ("authenticated", "select devart.audit_entries(), devart.audit_report(), devart.outbox_rows(), devart.replay_outbox('t'), devart.purge_outbox('t')"),
    ("authenticated", "select devart.waits_for(t.id), devart.is_replaced(t.id), devart.replay_task(t.id) from devart.tasks t where t.title = 'open'"),
    ("authenticated", "select devart.task_messages(t.id) from devart.tasks t where t.title = 'open'"),
    ("authenticated", "select devart.change_tasks(array[t.id], 'cancel') from devart.tasks t where t.replay_of is not null"),
    ("authenticated", "select devart.invite_user('guest@example.org', 'viewer')"),
    ("service_role", "select devart_private.add_invitation_link('guest@example.org', '\\x10')"),
    ("authenticated", "select devart.set_user_role(u.id, 'supervisor'), devart.remove_user(u.id)
        from devart.users() u where u.email = 'guest@example.org'"),
    // projects
    ("authenticated", "select devart.create_project('team'), devart.update_project('team', '{}')"),
    ("service_role", "insert into devart.service_registry (name, project_id)
        select 'theirs', p.id from devart.create_project('busy') p"),
    ("authenticated", "select devart.delete_project(p.name) from devart.create_project('empty') p"),
    ("authenticated", "select devart.config_schema(), devart.apply_config(devart.export_config()
        operator(pg_catalog.||) '{\"budget\": {\"usd\": 5}}'::pg_catalog.jsonb, false, true)"),
    ("authenticated", "select devart.set_project_member('team', 'member@example.org', 'viewer')"),
    ("service_role", "select devart_private.put_user('member@example.org', null, 'viewer')"),
    ("authenticated", "select devart.set_billing_user('member@example.org', true)"),
    ("authenticated", "select devart.list_project_members('team'), devart.billing_users(), devart.my_projects()"),
    ("authenticated", "select devart.reads_prompts(), devart.reads_all_costs()"),
    ("service_role", "insert into devart.tasks (project_id, title)
        select id, 'of the team' from devart.projects where name = 'team'"),
    ("service_role", "update devart.tasks set project_id = project_id where title = 'of the team'"),
    ("service_role", "update devart.agents set project_id = project_id where id = '{agent}'"),
    ("devart_owner", "select devart_private.check_task_service(devart.default_project(), '{service}')"),
    ("service_role", "select devart_private.enter_project(devart.default_project())"),
    ("authenticated", "set local devart.project = 'team'; select devart.create_task('of the team');
        select devart.delete_task(t.id) from devart.tasks t"),
    // agents
    ("authenticated", "select devart.register_agent('new', '{go,c}')"),
    ("authenticated", "select devart.revoke_agent_key(a.id, k ->> 'key_id')
        from devart.agents a, devart.rotate_agent_key(a.id) k where a.name = 'new'"),
    ("authenticated", "select devart.set_agent_activation(id, false) from devart.agents where name = 'new'"),
    ("authenticator", "select devart_private.authenticate_agent_key('none', '\\x00')"),
    ("authenticator", "select devart_private.agent_may_listen(gen_random_uuid()),
        devart_private.agent_may_take_from(gen_random_uuid(), 'tasks.todo')"),
    // work
    ("devart_agent", "select devart.agent_heartbeat()"),
    ("devart_agent", "select devart.is_my_task(c.task_id), devart.is_my_task_in_progress(c.task_id),
            devart.extend_lease(c.task_id, c.lease_token), devart.complete_task(c.task_id, c.lease_token)
        from devart.claim_next_task() c"),
    ("devart_agent", "select devart.complete_tasks(array[c.task_id], array[c.lease_token], '[{}]')
        from devart.claim_tasks(max_tasks => 1, claim_key => gen_random_uuid()) c"),
    ("devart_agent", "select devart.release_task(c.task_id, c.lease_token)
        from devart.claim_tasks(max_tasks => 1) c"),
    ("devart_agent", "select devart.report_task_failure(c.task_id, c.lease_token, 'broken', true)
        from devart.claim_tasks(max_tasks => 1) c"),
    ("devart_agent", "select devart.report_task_failure(c.task_id, c.lease_token, 'broken', false)
        from devart.claim_tasks(max_tasks => 1) c"),
    ("authenticated", "select devart.acknowledge_failure(t.id) from devart.tasks t where t.status = 'FAILED'"),
    ("authenticated", "select devart.create_task('unknown')"),
    ("devart_agent", "select devart.decline_task(c.task_id, c.lease_token, 'unknown')
        from devart.claim_tasks(max_tasks => 1) c
        where not devart.free_slot(c.task_id, c.lease_token)"),
    ("authenticated", "select devart.cancel_task(t.id) from devart.tasks t where t.title = 'unknown'"),
    ("authenticated", "select devart.create_task('by message')"),
    ("devart_agent", "select devart.start_task('{message}')"),
    ("devart_agent", "insert into devart.tasks (title, parent_task_id) values ('child', '{message}')"),
    ("devart_agent", "select devart.create_task(
        'keyed child', parent_task_id => '{message}', idempotency_key => 'k')
        from devart.my_tasks_in_progress()"),
    ("devart_agent", "select devart.create_task(
        'child without a key', parent_task_id => '{message}', idempotency_key => 'devart:child:a@1')"),
    // money
    ("authenticated", "insert into devart.service_registry (name, budget_usd, period, time_zone)
        values ('third', 10, 'day', 'UTC')"),
    ("authenticated", "update devart.service_registry set substitute_service_id = '{substitute}',
        hard_limit = true, alert_thresholds = '{10,50}' where id = '{service}'"),
    ("authenticated", "select devart.update_service('{substitute}', '{\"budget_usd\": 60}')"),
    ("authenticated", "select devart.set_service_price('{service}', 'request', 0.01)"),
    ("authenticated", "select devart.set_service_price('{service}', 'token', 0.01, above_units => 9, usd_per_unit_above => 1)"),
    ("authenticated", "select devart.defer_service('{service}', now() + interval '1 hour', 'why')"),
    ("authenticated", "select devart.defer_service('{service}', now())"),
    ("authenticated", "insert into devart.budgets (scope, scope_id, budget_usd) values ('agent', '{agent}', 1000)"),
    ("authenticated", "insert into devart.budgets (scope, scope_id, budget_usd) values ('user', '{agent}', 5)"),
    ("authenticated", "update devart.budgets set budget_usd = 900 where scope = 'agent'"),
    ("authenticated", "select devart.update_budget(id, '{\"budget_usd\": 950}') from devart.budgets where scope = 'agent'"),
    ("authenticated", "select devart.delete_budget(id) from devart.budgets where scope = 'user'"),
    ("devart_agent", "select devart.charge_service('{service}', 1)"),
    ("devart_agent", "select devart.charge_service('{service}', 10, '{message}')"),
    ("devart_agent", "select devart.settle_charge((h ->> 'hold_id')::uuid, 0.5)
        from devart.reserve_charge('{service}', 1, null, '{message}') h"),
    ("devart_agent", "select devart.release_charge((h ->> 'hold_id')::uuid)
        from devart.reserve_charge('{service}', null, '{\"request\": 10}', idempotency_key => 'once') h"),
    ("devart_agent", "select devart.mark_dispatched((h ->> 'hold_id')::uuid),
            devart.extend_charge((h ->> 'hold_id')::uuid, 1, ttl_seconds => 60, idempotency_key => 'more'),
            devart.settle_charge((h ->> 'hold_id')::uuid, 0.25)
        from devart.reserve_charge('{service}', 1, dispatched => false) h"),
    ("devart_agent", "select devart.dispatch_task('{service}', 1)"),
    ("authenticated", "select devart.correct_charge(c.id, 0.5, 'wrong') from devart.charges c
        where c.kind = 'settle' and c.amount_usd = 0.25"),
    ("authenticated", "select devart.set_service_price('{substitute}', 'request', 0.01)"),
    ("authenticated", "select devart.correct_service_price(p.id, 0.02) from devart.service_prices p
        where p.service_id = '{substitute}'"),
    ("authenticated", "select devart.end_service_price(p.id) from devart.service_prices p
        where p.service_id = '{substitute}'"),
    ("devart_agent", "select devart.charge_service('{service}', 95, spent => false)"),
    ("devart_agent", "select devart.charge_service('{service}', 1000, spent => false)"),
    ("devart_agent", "select devart.charge_service('{service}', 1, '{message}')"),
    ("authenticated", "select devart.increase_budget('{service}', 100)"),
    ("authenticated", "select devart.create_task('costly', service_id => '{service}', estimated_cost_usd => 2)"),
    ("authenticated", "select devart.create_task('too costly', service_id => '{service}', estimated_cost_usd => 5000)"),
    ("devart_agent", "select devart.complete_task(c.task_id, c.lease_token) from devart.claim_tasks(max_tasks => 10) c"),
    ("authenticated", "update devart.tasks set estimated_cost_usd = 4000 where title = 'too costly'"),
    ("devart_agent", "select devart.claim_next_task()"),
    ("second", "select devart.decide_approval(a.id, 'approve') from devart.approvals a
        join devart.tasks t on t.id = a.subject_id where t.title = 'too costly' and a.status = 'PENDING'"),
    ("authenticated", "select devart.cancel_task(id) from devart.tasks where title = 'too costly'"),
    ("authenticated", "select devart.retry_task(id) from devart.tasks where title = 'too costly'"),
    ("service_role", "select devart_private.end_budget_wait(id) from devart.tasks where title = 'too costly'"),
    ("authenticated", "delete from devart.budgets"),
    // stops
    ("authenticated", "select devart.emergency_stop('why')"),
    ("devart_agent", "select devart.agent_heartbeat()"),
    ("devart_agent", "select devart.charge_service('{service}', 1)"),
    ("authenticated", "select devart.resume_work()"),
    ("authenticated", "select devart.pause('task', '{message}')"),
    ("devart_agent", "select devart.agent_heartbeat()"),
    ("devart_agent", "select devart.claim_next_task()"),
    ("devart_agent", "select devart.reserve_charge('{service}', 1)"),
    ("authenticated", "select devart.resume('task', '{message}')"),
    // outbox
    ("service_role", "select devart_private.enqueue('telegram.alert', 'key ' || n, '{}') from generate_series(1, 6) n"),
    ("service_role", "select devart_private.require_bridge_of('telegram.alert')"),
    ("service_role", "select devart_private.acknowledge_outbox('telegram.alert', array[c.id], array[c.lease_token])
        from devart_private.claim_outbox('telegram.alert', 1, '1 minute') c"),
    ("service_role", "select devart_private.fail_outbox('telegram.alert', array[c.id], array[c.lease_token], '{no}', '{1}', 1)
        from devart_private.claim_outbox('telegram.alert', 1, '1 minute') c"),
    ("service_role", "select devart_private.extend_outbox('telegram.alert', array[c.id], array[c.lease_token], '1 minute'),
            devart_private.return_outbox('telegram.alert', array[c.id], array[c.lease_token])
        from devart_private.claim_outbox('telegram.alert', 1, '1 minute') c"),
    ("service_role", "select devart_private.outbox_depth('telegram.alert')"),
    ("service_role", "select devart_private.register_topic('telegram.alert')"),
    ("service_role", "select devart_private.outbox_topics()"),
    ("service_role", "select devart_private.buried_outbox_ids('telegram.alert')"),
    ("service_role", "select devart_private.replay_outbox('telegram.alert', array[r.id])
        from devart_private.outbox_rows('telegram.alert', true, 1) r"),
    ("service_role", "select devart_private.purge_outbox('telegram.alert', array[r.id])
        from devart_private.outbox_rows('telegram.alert', false, 1) r"),
    ("service_role", "select devart_private.task_messages_wanted()"),
    ("service_role", "select devart_private.send_task_messages('invite', array['{message}']::uuid[])"),
    ("service_role", "select devart_private.task_lanes(0)"),
    ("service_role", "select devart_private.invite_waiting_tasks()"),
    ("service_role", "select devart_private.retired_lanes()"),
    // Its trigger is for each statement.
    ("devart_owner", "delete from devart_private.lanes l where l.id operator(pg_catalog.=) -1"),
    ("service_role", "select devart_private.forget_retired_lanes('{todo}')"),
    // knowledge
    ("authenticated", "select devart.set_setting('outbox_topics', '[\"openai.embedding\"]')"),
    ("authenticated", "select devart.add_knowledge('long', repeat('words of a text ', 200), '{\"a\": 1}', 's')"),
    ("authenticated", "select devart.add_knowledge('t', 'a text of strangers', trust => 'external')"),
    ("devart_agent", "select devart.works_outside()"),
    ("service_role", "select devart_private.use_embedder('m', null, '{free}', 'embeddings', 0.0000001)"),
    ("devart_owner", "select devart_private.renew_vectors(200)"),
    ("service_role", "select devart_private.maintain()"),
    ("service_role", "select devart_private.store_embeddings(
            c ->> 'model', array(select pg_catalog.decode(i ->> 'digest', 'hex')
                from pg_catalog.jsonb_array_elements(c -> 'inputs') i),
            pg_catalog.array_fill(0.1::pg_catalog.float4, array[1536 operator(pg_catalog.*)
                pg_catalog.jsonb_array_length(c -> 'inputs')]),
            (c ->> 'hold_id')::pg_catalog.uuid, 1)
        from devart_private.claim_embeddings(false, 100, '1 minute') c"),
    ("authenticated", "select devart.search_knowledge('words'), devart.prepare_search('words')"),
    ("service_role", "select devart_private.return_embeddings(
            'm', array[pg_catalog.sha256('words')], 'why', true, 1, true)"),
    ("devart_agent", "select devart.search_knowledge('words', 1), devart.query_embeddings('words')"),
    ("authenticated", "select devart.add_knowledge('long', 'short', source => 's')"),
    ("authenticated", "select devart.delete_knowledge(id) from devart.knowledge_base"),
    ("authenticated", "select devart.set_setting('outbox_topics', '[\"rabbitmq.task\", \"telegram.alert\",
        \"github.redelivery\"]')"),
    // Telegram
    ("authenticated", "select devart.unlink_telegram(), devart.has_telegram_link()"),
    ("service_role", "select devart_private.take_telegram_update(
        1, 1, 42, 42, 'link', jsonb_build_object('code', c.code)) from devart.create_telegram_link_code('{person}') c"),
    ("service_role", "select devart_private.take_telegram_update(1, 2, 42, 42, 'status', '{}')"),
    ("service_role", "select devart_private.take_telegram_update(1, 3, 42, 42, 'inbox', '{}')"),
    ("service_role", "select devart_private.take_telegram_turn(1, gen_random_uuid(), 1)"),
    ("authenticated", "select devart.create_task('asked in a chat', needs_approval => true)"),
    ("service_role", "select devart_private.telegram_question_shown(-1, 1, w)
        from devart.approvals a join devart.tasks t on t.id = a.subject_id,
            devart_private.ask_by_telegram(a.id, 1, '-1', false) w
        where t.title = 'asked in a chat'"),
    ("second", "select devart.decide_approval(a.id, 'approve') from devart.approvals a
        join devart.tasks t on t.id = a.subject_id where t.title = 'asked in a chat'"),
    ("service_role", "select devart_private.outdated_telegram_questions(a.id) from devart.approvals a"),
    // Slack and traces
    ("authenticated", "select devart.set_slack_channel('C0123456789'), devart.slack_status()"),
    ("authenticated", "select devart.create_slack_link_code(), devart.unlink_slack()"),
    ("service_role", "select devart_private.link_slack_user('T1/U1', 'code'), devart_private.unlink_slack_user('T1/U1')"),
    ("service_role", "select devart_private.slack_request_shown(a.id, 'C1', '1.1', '') from devart.approvals a"),
    ("service_role", "select devart_private.slack_request(a.id, 'C1') from devart.approvals a"),
    ("service_role", "select devart_private.decide_by_slack('T1/U1', gen_random_uuid(), '', 'approve', null)"),
    ("service_role", "select devart_private.trace_spans('task', t.id, 0, true) from devart.tasks t"),
    ("service_role", "select devart_private.unregister_topic('notify.trace')"),
    // exact actions and standing grants
    ("authenticated", "select devart.request_grant('command', 'ls *', 5, now() + interval '1 day', 1, '{agent}', 'why')"),
    ("second", "select devart.decide_approval(a.id, 'approve') from devart.approvals a
        where a.subject = 'grant' and a.status = 'PENDING'"),
    ("devart_agent", "select devart.consume_approval(a.id, a.digest) from devart.tasks t,
        devart.request_approval(t.id, '{token}', 'ls x', key => 'granted', cost_usd => 0.1) a
        where t.id = '{message}'"),
    ("devart_agent", "select devart.request_approval(
            t.id, '{token}', 'ls', preconditions => array['task.priority == ''MEDIUM'''])
        from devart.tasks t where t.id = '{message}'"),
    ("second", "select devart.inbox()"),
    ("second", "select devart.decide_approval(a.id, 'delegate', delegate_to => '{third}')
        from devart.approvals a where a.subject = 'command' and a.status = 'PENDING'"),
    ("third", "select devart.decide_approval(a.id, 'approve') from devart.approvals a
        where a.subject = 'command' and a.status = 'PENDING'"),
    ("devart_agent", "select devart.start_task('{message}')"),
    ("devart_agent", "select devart.consume_approval(a.id, a.digest) from devart.tasks t,
        devart.request_approval(
            t.id, '{token}', 'ls', preconditions => array['task.priority == ''MEDIUM''']) a
        where t.id = '{message}'"),
    ("devart_agent", "select devart.finish_approval(a.id) from devart.tasks t,
        devart.request_approval(
            t.id, '{token}', 'ls', preconditions => array['task.priority == ''MEDIUM''']) a
        where t.id = '{message}'"),
    ("authenticated", "select devart.end_grant(g.id) from devart.approval_grants g"),
    // steps and waits
    ("devart_agent", "select devart.begin_step(t.id, '{token}', 'read')
        from devart.tasks t where t.id = '{message}'"),
    ("devart_agent", "select devart.complete_step(t.id, '{token}', 'read', '1')
        from devart.tasks t where t.id = '{message}'"),
    ("devart_agent", "select devart.complete_step_json(t.id, '{token}', 'read', ' 1')
        from devart.tasks t where t.id = '{message}'"),
    ("devart_agent", "select devart.begin_step(t.id, '{token}', 'mail', 'once')
        from devart.tasks t where t.id = '{message}'"),
    ("authenticated", "select devart.set_member_budget(50), devart.share_service('{service}')"),
    ("authenticated", "select devart.preview_erasure('nobody'), devart.erase('nobody'), devart.erasures()"),
    ("authenticated", "select devart.set_project_retention(pg_catalog.jsonb_build_object('task_days', 30)), devart.project_retention()"),
    ("authenticated", "select devart.update_budget_defaults(pg_catalog.jsonb_build_object('customer_budget_usd', 5))"),
    ("devart_owner", "select devart_private.release_unsent_calls('{}', 1)"),
    ("authenticated", "select devart.cost_report('{user,key,month,tag:a}'), devart.cost_report_project('{user}')"),
    ("authenticated", "select devart.reads_shared_costs(), devart.shared_services()"),
    ("devart_agent", "select devart.my_budgets()"),
    // policies; this one stays, so that later calls of tools are counted
    ("authenticated", "select devart.set_policy('p', '{\"tools\": [\"*\"], \"require\": \"not results.other\",
        \"total\": {\"per\": \"tool\", \"max\": 100}, \"else\": \"ask\"}')"),
    ("devart_agent", "select devart.use_unique_names('{message}', '{token}')"),
    ("devart_agent", "select devart.save_steps('{{message}}', '{{token}}', '{new}', '{pure}', '{1}', '{0}'), devart.read_steps('{message}', '{token}')"),
    ("devart_agent", "select devart.yield_tool_call('{message}', '{token}', c.call_id), devart.finish_tool_call('{message}', '{token}', c.call_id, '1')
        from devart.begin_tool_call('{message}', '{token}', 't') c"),
    ("authenticated", "select devart.policy_totals(), devart.policy_warnings(), devart.tool_activity(),
        devart.policy_facts('*'), devart.approval_policies('{message}'), devart.policy_evidence('{message}')"),
    ("authenticated", "select devart.test_policies(pg_catalog.jsonb_object_agg(p.name, p.definition)) from devart.policies p"),
    ("authenticated", "select devart.reset_policy_counts('p', 't')"),
    ("authenticated", "select devart.delete_policy((devart.set_policy('q', p.definition)).name) from devart.policies p"),
    ("devart_agent", "select devart.append_task_logs('{message}', '{token}', array['line'])"),
    ("devart_agent", "select devart.fail_step(t.id, '{token}', 'mail', 'e')
        from devart.tasks t where t.id = '{message}'"),
    ("devart_agent", "select devart.begin_step(t.id, '{token}', 'mail', 'once')
        from devart.tasks t where t.id = '{message}'"),
    ("second", "select devart.why('{message}'), devart.stuck_tasks()"),
    ("second", "select devart.confirm_step('{message}', 'mail', '1')"),
    ("devart_agent", "select devart.start_task('{message}')"),
    ("devart_agent", "select devart.write_streams('[{\"task_id\": \"{message}\", \"lease_token\": \"{token}\", \"offset\": 0, \"items\": [{\"chunk\": \"1\"}]}]')"),
    ("devart_agent", "select devart.upload_file('a', 'x', null, '{message}', '{token}'), devart.conversation_history('{message}', '{token}')"),
    ("authenticator", "select devart_private.has_streamed('{message}', 's'), devart_private.poll_streams('{{message}}', '{0}', '{0}', '{a}')"),
    ("devart_agent", "select devart.earlier_transcripts('{message}', '{token}')"),
    ("devart_agent", "select devart.model_history('{message}', '{token}')"),
    ("authenticated", "select devart.conversation_transcripts('c')"),
    ("authenticated", "select devart.task_output('{message}'), devart.task_files('{message}'), devart.check_content_access('{message}')"),
    ("devart_owner", "select devart.read_task_file(f.task_id, f.id), devart_private.read_file_by_token(f.task_id, f.id, 0, a.token),
        devart_private.check_access_token(f.task_id, a.token), devart_private.output_by_token(f.task_id, a.token)
        from devart.create_access_token('{message}') a, devart_private.files f"),
    ("devart_agent", "select devart.open_workspace('{message}', '{token}', 'runner'), devart.report_lost_state('{message}', '{token}')"),
    ("devart_agent", "select devart.save_workspace('{message}', '{token}', 'runner', a) from devart.upload_workspace_archive('{message}', '{token}', 'runner', 'x') a"),
    ("authenticated", "select devart.read_workspace_archive('{message}', (w #>> '{0,changes,0}')::uuid) from devart.task_workspaces('{message}') w"),
    ("devart_agent", "select devart.ask_question('{message}', '{token}', 'One?', '{}')"),
    ("authenticated", "select devart.answer_question(w.task_id, w.question_id, '1') from devart.task_waits w where w.question_id is not null"),
    ("devart_agent", "select devart.start_task('{message}')"),
    ("devart_agent", "select devart.ask_question('{message}', '{token}', 'Two?', '{}')"),
    ("devart_owner", "select devart_private.answer_by_token(w.task_id, w.question_id, '1', a.token)
        from devart.create_access_token('{message}') a, devart.task_waits w where w.question_id is not null"),
    ("devart_agent", "select devart.start_task('{message}')"),
    ("devart_owner", "select devart.equip_new_task(t.id, null, null), devart_private.cancel_by_token(t.id, a.token)
        from devart.create_task('turn', customer => 'a', conversation => 'c', idempotency_key => 'turn') t, devart.create_access_token(t.id) a"),
    ("service_role", "update devart.tasks t set customer = t.customer where t.title operator(pg_catalog.=) 'turn'"),
    ("devart_agent", "select devart.sleep_until(t.id, '{token}', now()),
            devart.await_children(t.id, '{token}')
        from devart.tasks t where t.id = '{message}'"),
    ("devart_agent", "select devart.await_event(t.id, '{token}', 'e')
        from devart.tasks t where t.id = '{message}'"),
    ("authenticated", "select devart.emit_event('e')"),
    // sandboxes
    ("service_role", "select devart_private.lead_sandboxes('kubernetes', '00000000-0000-7000-8000-00000000000a', null, 'by words')"),
    ("devart_agent", "select devart.request_sandbox(null, 'host')"),
    ("devart_agent", "select devart.sandbox_action('host', '{B:443,10.0.0.0/8}'), devart.find_sandboxes()"),
    ("service_role", "select devart_private.report_sandboxes('kubernetes', l, pg_catalog.jsonb_build_array(
            pg_catalog.jsonb_build_object('id', d.id, 'phase', 'RUNNING')))
        from devart_private.lead_sandboxes('kubernetes', '00000000-0000-7000-8000-00000000000a', null, 'by words') l,
            devart_private.desired_sandboxes('kubernetes', l) d"),
    ("devart_agent", "select devart.use_sandbox(s.id, 'logs'), devart.extend_sandbox(s.id, 60)
        from devart.agent_sandboxes s"),
    ("service_role", "select devart_private.sandbox_token(s.id, l) from devart.agent_sandboxes s,
        devart_private.lead_sandboxes('kubernetes', '00000000-0000-7000-8000-00000000000a', null, 'by words') l"),
    ("authenticator", "select devart_private.exchange_sandbox_token('none')"),
    ("devart_agent", "select devart.terminate_sandbox(s.id) from devart.agent_sandboxes s"),
    // workflows
    ("authenticated", "select devart.create_workflow('{\"name\": \"w\", \"templates\": [
        {\"key\": \"a\", \"title_template\": \"A\", \"condition\": \"1 == 1\"}]}')"),
    ("authenticated", "select devart.trigger_workflow(w.id) from devart.workflows w"),
    ("authenticated", "select devart.run_cost(r.id) from devart.workflow_runs r"),
    ("authenticated", "select devart.pause('run', r.id) from devart.workflow_runs r, devart.find_runs()"),
    ("authenticated", "select devart.resume('run', r.id) from devart.workflow_runs r"),
    ("authenticated", "select devart.cancel_run(r.id) from devart.workflow_runs r"),
    ("authenticated", "select devart.retry_run(r.id) from devart.workflow_runs r"),
    ("authenticated", "select devart.fork_run(r.id, 'a') from devart.workflow_runs r"),
    ("authenticated", "select devart.delete_task(t.id) from devart.tasks t where t.title = 'A'"),
    ("authenticated", "select devart.trigger_workflow(w.id) from devart.workflows w"),
    ("authenticated", "select devart.cancel_run(r.id) from devart.workflow_runs r where r.status = 'RUNNING'"),
    ("authenticated", "select devart.delete_task(t.id) from devart.tasks t where t.title = 'A'"),
    ("service_role", "delete from devart.workflow_runs r where r.status = 'CANCELLED'"),
    ("authenticated", "select devart.create_schedule('s', 'w', '@daily')"),
    ("authenticated", "select devart.update_schedule(s.id, '{\"cron\": \"@hourly\"}'), devart.next_starts(s.id)
        from devart.schedules s"),
    ("authenticated", "select devart.schedule_problem(s.id) from devart.schedules s"),
    ("authenticated", "select devart.delete_schedule(s.id) from devart.schedules s"),
    ("authenticated", "select devart.set_workflow_activation(w.id, false) from devart.workflows w"),
    // costs
    ("authenticated", "select devart.usage_by('{day,unit}'), devart.costs_by_kind(),
        devart.task_costs('{message}'), devart.task_presumed_cost('{message}'),
        devart.flag_costly_tasks()"),
    ("service_role", "update devart.tasks set is_flagged = true where title = 'open'"),
    ("authenticated", "select devart.unflag_task(t.id, 'why') from devart.tasks t where t.title = 'open'"),
    ("service_role", "delete from devart.service_registry where name = 'third'"),
    // tools
    ("authenticated", "select devart.set_rate_limit('project', null, 1000)"),
    ("authenticated", "select count(*) from devart.rate_limits()"),
    ("authenticated", "select devart.delete_tool_rule((devart.set_tool_rule('s/*', 'ask')).id)"),
    ("devart_owner", "select devart_private.report_tool_server('s', false, true, '[{\"name\": \"t\", \"effect\": \"pure\"}]', null)"),
    ("devart_owner", "select devart_private.finish_server_call(a.call_id, 'succeeded', '{}', null, false),
            devart_private.gateway_tools(null, k.key_id, k.key_sha256, 's')
        from devart_private.agent_api_keys k, devart_private.begin_server_call(
            null, k.key_id, k.key_sha256, 's', 't', '{}', '{\"connected\": true, \"hold_seconds\": 60}') b,
            pg_catalog.jsonb_to_record(b) a (call_id pg_catalog.uuid)
        where k.agent_id operator(pg_catalog.=) '{agent}' and k.revoked_at is null"),
    ("devart_owner", "select devart_private.withdraw_server_call(a.call_id, 'no token'),
            devart_private.report_tool_server('s', false, true, '[]', null, 'shared'),
            devart_private.report_gateway('{agent}', '{}', '{\"tool_servers\": [\"s\"]}'),
            devart_private.gateway_tool_connection(null, k.key_id, k.key_sha256, 's', '{\"account\": \"shared\"}')
        from devart_private.agent_api_keys k, devart_private.begin_server_call(
            null, k.key_id, k.key_sha256, 's', 't', '{}', '{\"connected\": true, \"hold_seconds\": 60}') b,
            pg_catalog.jsonb_to_record(b) a (call_id pg_catalog.uuid)
        where k.agent_id operator(pg_catalog.=) '{agent}' and k.revoked_at is null"),
    ("authenticated", "select devart.authorize_tool('s')"),
    ("devart_owner", "select devart_private.advance_tool_authorization(a.id, null, 'a', 'http://a.invalid', 'state'),
            devart_private.tool_authorization(a.id), devart_private.tool_callback_target('s', 'state')
        from devart_private.take_tool_authorizations('s') a"),
    ("authenticated", "select devart.confirm_tool_consent('state', 'code')"),
    ("devart_owner", "select devart_private.advance_tool_authorization(a.id, null, 'a', null, null)
        from devart_private.take_tool_authorizations('s') a"),
    ("devart_owner", "select devart_private.lock_tool_grant(g.grant_id, devart_private.read_tool_grant(g.grant_id)),
            devart_private.save_tool_grant(g.grant_id, g.sealed, 'b')
        from devart_private.outdated_tool_grants('b', '00000000-0000-0000-0000-000000000000') g"),
    ("devart_owner", "select devart_private.note_tool_grant_use(g.grant_id, false),
            devart_private.pin_tool_issuer('s', 'c', 'http://a.invalid', true),
            devart_private.save_tool_client('s', 'b'), devart_private.read_tool_client('s'),
            devart_private.report_tool_server('s', false, true, null, null, 'shared', 'digest')
        from devart_private.newest_tool_grants('s') g"),
    ("authenticated", "select devart.disconnect_tool(c.id) from devart.list_tool_connections() c"),
    ("devart_owner", "select devart.approve_budget(devart_private.park_task(t.id, null, pg_catalog.jsonb_build_object(
            'service_id', s.id, 'scope_id', s.id, 'needed_usd', 1), false), 2)
        from devart.tool_servers s, devart.create_task('over budget') t"),
    ("service_role", "select devart.cancel_task(t.id) from devart.tasks t where t.title = 'over budget'"),
    // gateway keys
    ("authenticated", "select devart.create_gateway_key('k', budget_usd => 1, models => '{*}', tools => '{s/t}')"),
    ("authenticated", "select devart.update_gateway_key(k.id, '{\"budget_usd\": 2}'), devart.rotate_gateway_key(k.id)
        from devart.list_gateway_keys() k"),
    ("devart_owner", "select devart_private.gateway_tool_servers(null, s.prefix, s.key_sha256, '{s}')
        from devart_private.gateway_key_secrets s"),
    ("authenticated", "select devart.revoke_gateway_key(k.id) from devart.gateway_keys k"),
    ("authenticated", "select devart.set_member_budget(1000), devart.store_personal_prompts(true)"),
    ("authenticated", "select devart.request_allowance(1, 'why'); select devart.my_allowance()"),
    ("second", "select devart.decide_approval(a.id, 'approve') from devart.approvals a where a.subject = 'allowance'"),
    // models
    ("authenticated", "select devart.add_model('gpt-4o'), devart.model_call_bodies('{agent}')"),
    ("service_role", "select devart.create_task('calls a model')"),
    ("service_role", "select devart.start_task(t.id, '{agent}') from devart.tasks t where t.title = 'calls a model'"),
    ("devart_owner", "select devart_private.missing_request_parts('{agent}', array['{agent}'::uuid], array[1])"),
    ("devart_owner", "select devart_private.finish_model_calls(array[c.id], array['{\"input_token\": 1, \"other\": 1}'::jsonb],
            array['{\"outcome\": \"succeeded\", \"estimated\": false, \"cut_by_cap\": false}'::jsonb],
            '{1, 1}', array[c.id], '{1}', array['{}'], '{null}', '{null}', '{false}', '{1}', '{null}', '{null}'), devart_private.renew_model_calls(array[c.id], 60),
            devart_private.gateway_models(null, k.key_id, k.key_sha256)
        from devart_private.agent_api_keys k, devart_private.begin_model_call(
            null, k.key_id, k.key_sha256, 'gpt-4o', 'chat', false, null, 'input_token', 1, 1, 1, 1,
            '{\"openai\": 1}', '{}', false, 60) b,
            pg_catalog.jsonb_to_record(b) a (call_id pg_catalog.uuid), lateral (select a.call_id as id) c
        where k.agent_id operator(pg_catalog.=) '{agent}' and k.revoked_at is null"),
    ("devart_owner", "select devart_private.begin_model_calls(pg_catalog.jsonb_build_array(pg_catalog.jsonb_build_object(
            'key_id', k.key_id, 'secret', k.key_sha256, 'model', 'gpt-4o', 'route', 'chat', 'streamed', false,
            'input_unit', 'input_token', 'input_tokens', 1, 'most_output', 1, 'choices', 1)), '{\"openai\": 1}', 60)
        from devart_private.agent_api_keys k
        where k.agent_id operator(pg_catalog.=) '{agent}' and k.revoked_at is null"),
    ("service_role", "select devart.gateway_token(t.id, devart_private.unseal_lease_token(t.lease_token))
        from devart.tasks t where t.title = 'calls a model'"),
    ("devart_owner", "update devart.model_calls c set task_id = t.id, attempt = 1
        from devart.tasks t where t.title = 'calls a model' and c.outcome = 'succeeded'"),
    ("authenticated", "select devart.export_task('{message}'), devart.call_numbers(t.id), devart.fork_task(t.id, 1)
        from devart.tasks t where t.title = 'calls a model'"),
    ("service_role", "select devart.cancel_task(t.id) from devart.tasks t where t.title = 'calls a model'"),
    ("authenticated", "select devart.test_model(m.id), devart.update_model_prices() from devart.models m"),
    ("devart_owner", "select devart_private.report_gateway(m.id, '{}'), devart_private.note_client_left(m.id),
            devart_private.model_price_warning(m.id), devart_private.withhold_cut_reply(m.id),
            devart_private.model_retirement(m.id), devart_private.is_customers_task(m.id),
            devart_private.finish_model_test(m.id, null, null),
            devart_private.use_provider_objects(null, k.key_id, k.key_sha256, '[]', m.id),
            devart_private.record_refused_call(null, k.key_id, k.key_sha256, 'm', 'chat', false, 404, 'e')
        from (select id from devart.models limit 1) m, devart_private.agent_api_keys k"),
    ("authenticated", "select devart.remove_model_deployment(devart.add_model_deployment(m.id, 'other')) from devart.models m"),
    ("authenticated", "select devart.remove_model(m.id) from devart.models m"),
    ("service_role", "insert into devart.budgets (scope, budget_usd) values ('total', 1000000)"),
    // the API and time
    ("authenticator", "select devart_private.begin_idempotent('p', 'k', '\\x00')"),
    ("authenticator", "select devart_private.finish_idempotent('p', 'k', 200, '{}')"),
    ("authenticated", "select devart.delete_github_rule(r.id)
        from devart.set_github_rule('a/*', required_capabilities => '{go}') r"),
    ("authenticator", "select devart_private.receive_github_delivery('1', 'pull_request', '{pull_request}')"),
    ("service_role", "select devart_private.store_github_files('a/b', 1, 'f', '[]', false, null),
        devart_private.github_missed('{\"a\": 1}'), devart_private.begin_redelivery('a'),
        devart_private.record_github_grants('{}'),
        devart_private.report_github_bridge('app', false, true, null),
        devart_private.report_repositories('[{\"id\": 9, \"name\": \"a/z\"}]'),
        devart_private.github_deliveries_to_read('[{\"guid\": \"b\", \"event\": \"push\"}]'),
        devart_private.receive_polled_delivery('c', 'ping', '{}', null, false),
        devart_private.answer_for_asker('1', 'a', 'write')"),
    ("authenticated", "select devart.task_pull_request(t.id), devart.github_feedback(
            'a/b', 1, '{\"body\": \"b\"}', '{\"conclusion\": \"success\"}', null, t.id)
        from devart.tasks t where t.title = 'Code Review: a/b#1 t'"),
    ("authenticated", "select devart.redeliver_github('1')"),
    ("authenticated", "select devart.set_github_rule('a/*', 'work', null, '{}')"),
    ("service_role", r#"select devart_private.start_issue_turn('{"id": "1", "kind": "label", "issue": {},
        "repository": "a/b", "repository_key": "1", "issue_number": 2}', 't', 'm', null)"#),
    ("devart_owner", "select devart_private.set_turn_commit(u.task_id, 'c', 'main', false, null, false)
        from devart_private.coding_turns u"),
    ("authenticated", "select devart.list_issues(), devart.issue_totals(), devart.turn_texts('{turn}'),
        devart.task_activity('{turn}')"),
    ("devart_agent", "select devart.start_task('{turn}')"),
    ("devart_agent", "select devart.git_ticket('{turn}')"),
    ("devart_owner", r#"select devart.task_checkout(t.id, l), devart.upload_file('proposal.blobs', '', null, t.id, l),
        devart.propose_change(t.id, l, 'c', pg_catalog.repeat('a', 40), '[{"path": "a"}]')
        from devart.tasks t, devart_private.unseal_lease_token(t.lease_token) l
        where t.id operator(pg_catalog.=) '{turn}'"#),
    ("devart_owner", "select devart.task_issue(p.task_id), devart.proposal(p.id), devart_private.git_source('t'),
        (select 1 from devart_private.proposal_for_bridge(p.id)), devart_private.store_proposal_diff(p.id, '[]'),
        devart.edit_proposal(p.id, p.digest),
        devart_private.keep_proposal_commit(p.id, 'c'), devart_private.finish_proposal(p.id, 'c', 1, 'u'),
        devart_private.confirm_repository(p.id, 1, 'a/b'), devart_private.record_pull(p.id, 'b', 1, 'u', 'open'),
        devart_private.abandon_proposal(p.id, 'closed', null, false) from devart_private.proposals p"),
    ("service_role", "select devart_private.report_github_bridge('token', false, false, null)"),
    ("devart_owner", "select devart_private.enable_topic('github.checkout')"),
    ("authenticated", "select devart.set_github_rule('a/c', 'work', null, '{assigned}', assignable => true)"),
    ("authenticated", "select devart.assign('p', 'a/c', environment => '{}'), devart.assignment_problems('a/c')"),
    ("authenticated", "select devart.continue_assignment(i.assignment_id, 'm'), devart.assignment(i.assignment_id)
        from devart.list_issues('a/c', with_assignments => true) i"),
    ("devart_owner", "select devart_private.pulls_to_check(0, 1)"),
    ("devart_owner", "select devart_private.report_pull(i.id, 'merged', null), devart_private.report_pull_facts(i.id, '{}'),
        devart_private.report_pull_checks(i.id, 'c', '{}'), devart_private.pull_action_for_bridge(i.id),
        devart_private.begin_pull_action(i.id, '{}', '{}'), devart_private.finish_pull_action(i.id, 'done', null)
        from devart_private.coding_conversations i"),
    ("authenticated", "select devart.act_on_assignment(i.assignment_id, 'merge') from devart.list_issues('a/c', with_assignments => true) i"),
    ("authenticated", "select devart.cancel_task(i.assignment_id) from devart.list_issues('a/c', with_assignments => true) i"),
    ("authenticated", "select devart.set_github_rule('a/z', 'work', null, '{}', assignable => true)"),
    ("authenticated", "select devart.match_repositories('{\"match\": [\"*\"]}'), devart.trigger_workflow(
        (devart.create_workflow('{\"name\": \"c\", \"templates\": [{\"key\": \"k\",
            \"assign\": {\"repository\": \"a/z\", \"prompt\": \"p\", \"goal\": \"g\"}}]}')).id, budget_usd => 1)"),
    ("authenticated", r#"select devart.order_merges('c'), devart.revise_campaign('c', '{"note": "n"}')"#),
    ("devart_owner", "update devart_private.merge_orders set ended_at = pg_catalog.now(), reason = 'r'"),
    ("authenticated", "select devart.redo_assignment(i.assignment_id) from devart.list_issues('a/c', with_assignments => true) i"),
    ("authenticated", "select devart.create_workflow('{\"name\": \"closed\", \"templates\": [{\"key\": \"k\",
            \"assign\": {\"repository\": \"a/z\", \"prompt\": \"p\"}}]}')"),
    ("authenticated", "select devart.close_campaign('closed')"),
    ("devart_owner", "select devart_private.enable_topic('git.check'), devart_private.enable_topic('git.checkout')"),
    ("authenticated", "select devart.add_repository('/f'), devart.add_repository('/g'), devart.repository_at('/f')"),
    ("devart_owner", "select devart_private.report_git_repository(check_id, 'main', null) from devart_private.git_repositories"),
    ("authenticated", "select devart.list_repositories()"),
    ("authenticated", "select devart.remove_repository('local/g'),
        devart.set_github_rule('local/f', 'work', null, '{assigned}', assignable => true)"),
    ("authenticated", "select devart.assign('p', 'local/f')"),
    ("devart_owner", "update devart_private.coding_conversations set pull_state = 'open' where host OPERATOR(pg_catalog.=) 'git'"),
    ("devart_owner", "select devart_private.branches_to_check(0, 1)"),
    ("devart_owner", "select devart_private.report_branch(i.id, 'h', '{}'), devart_private.note_obstacle(i.id, 'o')
        from devart_private.coding_conversations i"),
    ("authenticated", "select devart.settle_assignment(i.assignment_id, 'merged') from devart.list_issues('local/f', with_assignments => true) i"),
    ("devart_owner", "select devart_private.advance_changed_assignments(100)"),
    ("devart_owner", "select devart_private.set_turn_commit(t.id, 'c', 'main', false, null, false,
            repository_id => 9, repository_name => 'a/z')
        from devart.tasks t where t.repository operator(pg_catalog.=) 'a/z'"),
    ("devart_owner", r#"select devart.report_goal(s.task_id, s.lease_token,
            '{"stage": "goal", "name": "goal", "command": "g", "exit_code": 1, "seconds": 1}')
        from devart.tasks t, devart.start_task(t.id, '{agent}') s
        where t.repository operator(pg_catalog.=) 'a/z'"#),
    ("authenticated", "select devart.campaign_status(c.name), devart.campaign_changes(c.name),
        (select count(*) from devart.waiting_pull_requests()) from devart.list_campaigns() c"),
    ("authenticated", "select devart.campaign(r.id), devart.cancel_run(r.id) from devart.workflow_runs r
        where r.initial_budget_usd = 1"),
    ("authenticated", "select devart.delete_task(t.id) from devart.tasks t where t.title = 'a/z: p'
        and t.template_id is not null"),
    ("devart_owner", "insert into devart_private.github_changed_runs (run_id) values (gen_random_uuid())"),
    ("devart_owner", "insert into devart.approvals (subject, subject_id, digest, action, key, quorum, detail)
        values ('command', '{agent}', pg_catalog.sha256('x'), 'x', 'deploy', 1, '{\"changed\": [{\"grant\": \"g\"}]}');
        update devart.approvals set status = 'EXPIRED', decided_at = pg_catalog.now() where key = 'deploy'"),
    ("authenticator", "select devart_private.is_ready()"),
    ("authenticator", "select devart_private.can_grow()"),
    ("authenticator", "select devart_private.ready_lanes()"),
    ("devart_agent", r#"select devart.agent_heartbeat(detail => '{"takes_general_tasks": false}')"#),
    ("authenticator", "select devart_private.agent_states(array['{agent}'::pg_catalog.uuid], null)"),
    ("authenticator", "select devart_private.repeat_heartbeats(array['{agent}'::pg_catalog.uuid], null)"),
    ("authenticator", "select devart_private.is_passed_over('{agent}')"),
    ("authenticated", "select devart.find_tasks('task')"),
    ("authenticated", "select devart.search_tasks('task', array(select devart.find_tasks())), devart.gateway_key_owner('{agent}')"),
    ("authenticated", "select devart.search_model_calls('a', array(select devart.find_model_calls()))"),
    ("service_role", "select devart.backlog('{sql}')"),
    ("authenticated", "select devart.find_by_short_id('0123abcd'), devart.search_terms('退款')"),
    ("authenticated", "select devart.find_approvals('PENDING')"),
    ("authenticated", "select devart.find_agents('IDLE')"),
    ("authenticated", "select devart.find_budgets('task'), devart.name_of_budget('task', '{agent}')"),
    ("authenticated", "select devart.find_charges('{agent}')"),
    ("authenticated", "select devart.preview_starts('@daily')"),
    ("devart_agent", "select devart.room_for_tasks()"),
    ("authenticator", "select devart_private.maintain()"),
    ("authenticator", "select devart_private.extend_after_outage(1)"),
    ("service_role", "select devart_private.keys_given_out_by('x@example.org')"),
];
