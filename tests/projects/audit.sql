-- Changes, each followed by its audit entries: project, actor (unless it is this session's
-- database user), summary and changes.
select devart.create_project('support'), devart.set_group_role('helpdesk', 'support', 'viewer');
--> support | Added project support
--> support | Added group mapping helpdesk | role viewer

set role authenticator;
select devart_private.sign_in_by_oidc(
    'https://sso.invalid', '1', 'ada@example.org', '{helpdesk}', sha256('a'), 'challenge');
reset role;
--> support | single sign-on | Added member ada@example.org | role viewer

select devart.set_project_member('support', 'ada@example.org', 'admin'),
    devart.set_setting('lease_seconds', '77');
--> support | Changed member ada@example.org | from group true → false, role viewer → admin
--> default | Changed setting lease_seconds | value 60 → 77

-- The same again is no change.
select devart.set_project_member('support', 'ada@example.org', 'admin'),
    devart.set_setting('lease_seconds', '77'),
    devart.set_group_role('helpdesk', 'support', 'viewer');

select devart.set_service_price(devart_private.shared_service('smart'), 'input_token', 0.001);
select devart.share_service(id, projects => '{support}')
from devart.service_registry where name = 'smart';
--> default | Added service smart
--> default | Added price of smart per input token | usd per unit 0.001
--> default | Changed service smart | shared with empty → support

set devart.project = 'support';
select set_config('request.jwt.claims', jsonb_build_object(
    'role', 'authenticated', 'sub', devart_private.user_of('ada@example.org'))::text, false);
set role authenticated;
select devart.register_agent('triage', '{}');
select devart.set_rate_limit('agent', id, 60), devart.pause('agent', id, 'Loops') from devart.agents;
--> support | ada@example.org | Added agent triage
--> support | ada@example.org | Added key of agent triage
--> support | ada@example.org | Added rate limit for agent triage | requests per minute 60
--> support | ada@example.org | Added stop or pause for agent triage | reason Loops

select devart.create_service_account('ci', 'viewer');
select devart.delete_service_account(id) from devart.service_accounts;
reset role;
reset request.jwt.claims;
--> support | ada@example.org | Added service account ci | role viewer
--> support | ada@example.org | Added key of service account ci
--> support | ada@example.org | Deleted service account ci | role viewer
--> support | ada@example.org | Deleted key of service account ci

select devart.set_user_suspended(devart_private.user_of('ada@example.org'), true);
--> default | Suspended ada@example.org

insert into devart.tasks (id, title) values ('01900000-0000-7000-8000-00005f3a9c1e', 'Private');
select devart.cancel_task(id) from devart.tasks;
delete from devart.tasks;
select devart.erase(user_email => 'ada@example.org'), devart.erase(customer => 'acme');
--> support | Deleted task 5f3a9c1e | status CANCELLED
--> support | Erased the data of ada@example.org
--> support | Erased the data of a customer

-- Removing a suspended user does not reinstate them.
insert into auth.users (id, email) values ('01900000-0000-7000-8000-00000000b0b0', 'bo@example.org');
select devart.set_user_suspended(devart_private.user_of('bo@example.org'), true);
select devart_private.remove_user('bo@example.org');
--> default | Suspended deleted user 0000b0b0

select devart.create_project('trial'), devart.set_group_role('leads', 'trial', 'admin');
select devart.delete_project('trial');
--> default | Added project trial
--> default | Added group mapping leads in the deleted project trial | role admin
--> default | Deleted group mapping leads in the deleted project trial | role admin
--> default | Deleted project trial

-- Tokens stay out of the log, and a first secret is no change.
select devart.apply_config(format('{"version": 1, "projects": {"support": {"webhooks": {
    "crm": {"url": "http://127.0.0.1/%s", "secret": "whsec_%s"}}}}}', path, repeat('a', 32))::jsonb)
from unnest('{hook?token=1,hook/T0ken}'::text[]) path;
--> support | Added webhook endpoint http://127.0.0.1/… | events *
--> default | Changed setting outbox_topics | value empty → notify.webhook
--> support | Changed webhook endpoint http://127.0.0.1/… (new) | url http://127.0.0.1/… → http://127.0.0.1/… (new)
