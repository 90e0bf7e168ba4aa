-- Causes events of each family.
select devart.create_task('Deploy «ü»', needs_approval => true);
select devart.create_workflow(
    '{"name": "greet", "templates": [{"key": "a", "title_template": "Hello"}]}');
select devart.trigger_workflow(id) from devart.workflows;
select devart.cancel_run(id, 'Not needed') from devart.workflow_runs;
insert into devart.service_registry (name, budget_usd) values ('search', 10);
select devart.charge_service(id, 6) from devart.service_registry where name = 'search';
