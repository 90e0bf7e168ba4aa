-- Writes markers through the public functions, and looks for them in every table.

select devart.set_setting('lease_seconds', '3600');
select devart.set_setting('outbox_topics',
    '["telegram.alert", "rabbitmq.task", "notify.trace", "notify.webhook"]');
-- Nothing sends these: devart-notify is not running.
select devart.create_webhook_endpoint('https://hook.invalid', '{*}');
select devart.update_budget_defaults('{"customer_budget_usd": 50, "task_budget_usd": 20}');
select devart.create_workflow('{"name": "w", "templates": [
    {"key": "a", "title_template": "{{variables.name}}", "max_retries": 0},
    {"key": "b", "title_template": "then {{variables.name}}", "depends_on": ["a"]}],
    "variables_schema": {"type": "object", "properties": {"name": {"type": "string"}}}}');
select devart.set_policy(key, value) from jsonb_each('{
    "customer": {"tools": ["pay"], "else": "deny",
        "total": {"sum": "args.dollars", "per": "customer", "period": "month", "max": 1000}},
    "order": {"tools": ["pay"], "else": "deny", "total": {"per": "args.order", "max": 1000}},
    "project": {"tools": ["pay"], "else": "deny", "total": {"sum": "args.dollars", "max": 1000}},
    "refund": {"tools": ["refund"], "else": "ask", "total": {"per": "customer", "max": 0}},
    "wire": {"tools": ["wire"], "else": "deny", "require": "args.order > 0"}}');

create schema probe;
create table probe.leases (task_id uuid, token uuid);

-- A row's text has compressed values in full, and bytes as hexadecimal digits. Maintenance fills
-- and empties two tables at its own pace, so their rows count only once their task or run is gone.
create function probe.find(marker text) returns jsonb language plpgsql as $$
declare
    t record;
    n bigint;
    hits jsonb := '{}';
begin
    for t in
        select c.oid::regclass as id, c.relname from pg_class c
        where c.relkind in ('r', 'p', 'm') and not c.relispartition
          and c.relnamespace::regnamespace::text not in ('pg_catalog', 'information_schema')
    loop
        execute format('select count(*) from %s r where (r.*)::text ~* $1 %s', t.id, case t.relname
            when 'ended_work' then 'and run_id not in (select id from devart.workflow_runs)'
            when 'task_titles' then 'and task_id not in (select id from devart.tasks)' end)
        into n using marker || '|' || encode(convert_to(marker, 'UTF8'), 'hex');
        hits := hits || jsonb_build_object(t.relname, nullif(n, 0));
    end loop;
    return nullif(jsonb_strip_nulls(hits), '{}');
end
$$;

create function probe.bills() returns jsonb language sql as $$
    select jsonb_build_array(
        (select jsonb_agg(r) from devart.cost_report('{project,user,key,model,day,tag:team}') r),
        (select jsonb_agg(r.spent_usd) from devart.cost_report('{customer}') r),
        (select sum(amount_usd) from devart.charges),
        (select count(*) from devart_private.audit_budgets()))
$$;

-- Computes the daily sums again, as the next day does.
create function probe.sum_up() returns void language sql as $$
    select from devart_private.ledger_progress for update;
    update devart_private.ledger_progress set indexed_to = devart.uuid_v7();
    delete from devart_private.report_days;
    insert into devart_private.report_days select * from devart_private.report_between(
        '00000000-0000-0000-0000-000000000000', devart_private.summed_up_to());
$$;

create function probe.prompts(who text) returns jsonb language sql as $$
    select jsonb_agg(b.request order by c.created_at, c.id)
    from devart.model_calls c, devart.model_call_bodies(c.id) b where c.customer = who
$$;

create function probe.claim(task uuid) returns uuid language sql as $$
    select lease_token from devart.start_task(task, (select id from devart.agents))
$$;

create function probe.start(task uuid) returns text language sql as $$
    insert into probe.leases values (task, probe.claim(task));
    select devart.gateway_token(task, token) from probe.leases where task_id = task
$$;

-- A call that three totals count, and one that a policy denies.
create function probe.pay(task uuid, lease uuid, m text) returns void language plpgsql as $$
declare
    arguments text := jsonb_build_object('dollars', 5, 'order', m);
begin
    perform devart.finish_tool_call(task, lease,
        (select call_id from devart.begin_tool_call(task, lease, 'pay', arguments)), '1');
    assert (select denied from devart.begin_tool_call(task, lease, 'wire', arguments));
end
$$;

-- The counts of each policy that are in use, each as its value and amount.
create function probe.totals() returns jsonb language sql as $$
    select jsonb_object_agg(policy_name, counts) from (
        select policy_name,
            jsonb_agg(concat_ws(' ', value, used) order by value collate "C") as counts
        from devart.policy_totals() group by policy_name) p
$$;

-- Leaves the task waiting for an approval, with a child, a fork and a repetition.
create function probe.work(task uuid, m text) returns void language plpgsql as $$
declare
    lease uuid := (select token from probe.leases where task_id = task);
    j jsonb := jsonb_build_object(m, m);
    service uuid := (select id from devart.models);
    other uuid;
begin
    perform devart.begin_step(task, lease, m), devart.complete_step(task, lease, m, j);
    perform devart.begin_step(task, lease, 'bad'), devart.fail_step(task, lease, 'bad', m);
    perform devart.append_task_logs(task, lease, array[m]);
    perform devart.finish_tool_call(task, lease,
        (select call_id from devart.begin_tool_call(task, lease, 'lookup', j::text)), j::text);
    perform probe.pay(task, lease, m);
    perform devart.charge_service(service, 0.01, task, m);
    perform devart.correct_charge(c.id, 0.009, m) from devart.charges c
    where c.task_id = task and c.amount_usd = 0.01;
    perform devart.emit_event('paid', j, m), devart.await_event(task, lease, 'paid', key => m);

    perform devart.open_workspace(task, lease, 'local', m);
    select call_id into other from devart.begin_tool_call(task, lease, 'edit', effect => 'once',
        files => jsonb_build_object('digest', m, 'changed', jsonb_build_object(m, m)));
    perform devart.save_workspace(task, lease, 'local',
        devart.upload_workspace_archive(task, lease, 'local', convert_to(m, 'UTF8')),
        jsonb_build_array(jsonb_build_object('path', m, 'status', 'added')), other);
    perform devart.finish_tool_call(task, lease, other, '1');

    select id into other from devart.create_task(m, parent_task_id => task);
    perform devart.complete_task(other, probe.claim(other), j);
    insert into devart_private.declined_tasks values (other, gen_random_uuid(), now(), 1, m);
    insert into devart_private.coding_conversations (
        id, project_id, repository, name, number, title, conversation, branch)
    values (other, devart.current_project(), '1', 'acme/app', 1, m, 'c', other);
    insert into devart_private.coding_turns (
        task_id, issue_id, kind, event_at, is_on_issue, environment, submodules)
    values (other, other, 'label', now(), true, j, jsonb_build_array(j));
    select id into other from devart.fork_task(task, 2);
    perform devart.report_task_failure(other, probe.claim(other), m, false);
    select id into other from devart.replay_task(other);
    perform devart.ask_question(other, probe.claim(other), m);

    perform devart.request_approval(task, lease, convert_to(m, 'UTF8'), summary => m);
    perform devart.decide_approval(a.id, 'reject', m) from devart.approvals a
    where a.subject_id = task;
    lease := probe.claim(task);
    perform devart.write_streams(jsonb_build_array(jsonb_build_object(
        'task_id', task, 'lease_token', lease, 'offset', 0,
        'items', jsonb_build_array(jsonb_build_object('chunk', to_jsonb(m)::text)))));
    perform devart.begin_tool_call(task, lease, 'refund', j::text, approval => true);
end
$$;

-- A run that has failed, a fork of it that is open, and a budget of the customer's own.
create function probe.run(m text) returns void language plpgsql as $$
declare
    run uuid;
begin
    select r into run from devart.workflows w,
        devart.trigger_workflow(w.id, jsonb_build_object('name', m), m, m) r;
    perform devart.report_task_failure(t.id, probe.claim(t.id), m, false)
    from devart.tasks t where t.workflow_run_id = run and t.status = 'TODO';
    set constraints all immediate;
    perform devart.fork_run(run, 'a');
    perform devart.update_budget(b.id, '{"budget_usd": 60}') from devart.budgets b
    where b.customer = m;
    perform devart_private.report_tool_server('notes', false, true, null, null, 'customer');
    insert into devart_private.tool_connections (project_id, server_id, customer, connected_at)
    select devart.current_project(), s.id, m, now() from devart.tool_servers s
    on conflict do nothing;
end
$$;

-- Runs an erasure until it has deleted the system prompt, but not yet the message after it.
create function probe.erase_halfway(who text) returns void language plpgsql as $$
declare
    erasure uuid := devart.erase(who);
begin
    for n in 1..100 loop
        perform devart_private.run_erasure(erasure, '0', false);
        exit when (select pass from devart_private.erasures) = 'messages';
    end loop;
    with gone as (
        delete from devart_private.model_messages where content like '%Be brief%' returning digest)
    delete from devart_private.erased_messages where digest in (table gone);
    assert found;
end
$$;

-- Copies the only call, each time with a message and a free charge of its own.
create function probe.multiply_call(total int) returns void language sql as $$
    with ids as (select devart.uuid_v7() as id from generate_series(2, total)),
    calls as (
        insert into devart.model_calls select n.* from devart.model_calls c, ids,
            jsonb_populate_record(c, jsonb_build_object('id', ids.id)) n),
    charges as (
        insert into devart.charges select n.* from devart.charges c, ids, jsonb_populate_record(
            c, jsonb_build_object('id', ids.id, 'hold_id', null, 'amount_usd', 0)) n
        where c.kind = 'settle'),
    messages as (
        insert into devart_private.model_messages
        select m.day, m.owner_id, ids.id, m.content
        from devart_private.model_messages m, ids where m.content like '%Zorblat%')
    insert into devart_private.model_bodies select n.* from devart_private.model_bodies b, ids,
        jsonb_populate_record(b, jsonb_build_object(
            'call_id', ids.id, 'message_parts', array[b.message_parts[1], ids.id])) n
$$;

-- Tasks that ended ten days ago or today. The first model call becomes ten days old too.
create function probe.make_old() returns void language plpgsql as $$
declare
    past timestamptz := now() - interval '10 days';
    call devart.model_calls;
    paid uuid;
    lease uuid;
begin
    perform devart.create_task(n)
    from unnest('{old done,new done,old failed,new failed}'::text[]) n;
    perform devart.create_task('child of ' || t.title, parent_task_id => t.id)
    from devart.tasks t where t.title like 'old %';
    perform devart.trigger_workflow(id, '{"name": "old of a failed run"}') from devart.workflows;
    perform devart.complete_task(id, probe.claim(id)) from devart.tasks where title ~ 'child|done';
    perform devart.report_task_failure(id, probe.claim(id), left(title, 3) || ' error', false)
    from devart.tasks where status = 'TODO';
    paid := (devart.create_task('old payment', customer => 'Xanadu')).id;
    lease := probe.claim(paid);
    perform probe.pay(paid, lease, 'Plugh');
    perform devart.open_workspace(paid, lease, 'local', 'Plugh'), devart.save_workspace(
        paid, lease, 'local', devart.upload_workspace_archive(paid, lease, 'local', 'Plugh'));
    perform devart.complete_task(paid, lease);
    set constraints all immediate;
    perform devart_private.end_runs(10);
    perform set_config('devart.project', 'other', true);
    perform devart.cancel_task(id) from devart.create_task('other project');
    update devart.tasks set finished_at = past where title not like 'new %';
    update devart.workflow_runs set finished_at = past;

    select * into call from devart.model_calls order by created_at limit 1;
    insert into devart.model_calls select * from jsonb_populate_record(
        call, jsonb_build_object('id', devart_private.first_id_at(past)));
    update devart_private.model_bodies set call_id = devart_private.first_id_at(past)
    where call_id = call.id;
end
$$;

create function probe.finish_erasures() returns void language plpgsql as $$
begin
    while devart_private.continue_erasures() > 0 loop
    end loop;
end
$$;

-- Gives the open task a call that is ten days old.
create function probe.spares_prompts_of_open_tasks(task uuid) returns void language plpgsql as $$
declare
    old_id uuid := devart_private.first_id_at(now() - interval '10 days');
    call devart.model_calls;
begin
    select * into call from devart.model_calls where task_id = task and outcome = 'succeeded';
    insert into devart.model_calls
    select * from jsonb_populate_record(call, jsonb_build_object('id', old_id));
    update devart_private.model_bodies set call_id = old_id where call_id = call.id;
    perform devart.set_project_retention('{"model_body_days": 7}'), probe.finish_erasures();
    assert exists (select from devart_private.model_bodies where call_id = old_id);
    perform devart.cancel_task(task);
    perform devart.set_project_retention('{"model_body_days": 6}'), probe.finish_erasures();
    assert not exists (select from devart_private.model_bodies where call_id = old_id);
end
$$;

-- The task's creator starts one run, and a schedule of theirs starts another.
create function probe.spares_scheduled_runs(task uuid) returns void language plpgsql as $$
declare
    who uuid := (select created_by from devart.tasks where id = task);
    schedule devart.schedules := devart.create_schedule('yearly', 'w', '0 0 1 1 *');
begin
    perform devart_private.begin_run(s.run)
    from devart.workflows w, (values ('own', null), ('scheduled', schedule.id)) v (name, id),
        devart_private.start_run(w.id, jsonb_build_object('name', v.name), null, who,
            jsonb_build_object('schedule_id', v.id)) s;
    perform devart.erase(user_email => who::text), probe.finish_erasures();
    assert array(select title::text from devart.tasks where status = 'TODO') = '{scheduled}';
    assert array(select status::text from devart.workflow_runs) = '{RUNNING}';
end
$$;

-- Requests two erasures. A batch of the first one outlasts any statement timeout.
create function probe.stall_an_erasure() returns void language plpgsql as $$
declare
    erasure uuid;
begin
    perform devart.create_task('slow', customer => 'slow');
    erasure := devart.erase('slow');
    while (select pass from devart_private.erasures where id = erasure) is distinct from 'erase'
    loop
        perform devart_private.run_erasure(erasure, '0', false);
    end loop;
    update devart_private.erasures set next_at = '-infinity' where id = erasure;
    perform devart.erase('next');
    set constraints all immediate;
    create function probe.stall() returns trigger language plpgsql
        as 'begin perform pg_sleep(60); return old; end';
    create trigger stall before delete on devart.tasks for each row execute function probe.stall();
end
$$;
