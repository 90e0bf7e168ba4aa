-- Two weeks of work for a new installation: made by the functions that people and agents call, and
-- then moved to its time, as if the clock had been set. Run in one transaction, so that nobody sees
-- it before it is where it belongs.

-- Does all that waits for the agent, each task for about so much of a usual call's cost, and moves
-- what was made since p_first to p_at.
create function pg_temp.work_off(
    p_agent_id uuid, p_service_id uuid, p_first uuid, p_at timestamptz, p_size float8
)
returns void language plpgsql as $$
declare
    v_task record;
    v_usage jsonb;
    v_hold jsonb;
begin
    loop
        select c.* into v_task from devart.claim_next_task(p_agent_id) c;
        if not found then
            -- All of this is one statement, in which runs leave what comes later to maintain().
            exit when devart_private.go_on_with_runs(100) = 0;
            continue;
        end if;
        v_usage := jsonb_build_object(
            'input_token', round(p_size * (12000 + 6000 * random())),
            'output_token', round(p_size * (1000 + 800 * random())));
        v_hold := devart.reserve_charge(
            p_service_id, usage => v_usage, task_id => v_task.task_id,
            lease_token => v_task.lease_token);
        perform devart.settle_charge((v_hold ->> 'hold_id')::uuid, usage => v_usage);
        if random() < 0.06 then
            perform devart.report_task_failure(
                v_task.task_id, v_task.lease_token, 'the model did not answer in time');
            -- The time until it is tried again is over at once.
            update devart.tasks t set run_at = now() where t.id = v_task.task_id;
            perform devart_private.promote_tasks(array[v_task.task_id]);
        else
            perform devart.complete_task(v_task.task_id, v_task.lease_token, '{"done": true}');
        end if;
    end loop;
    perform pg_temp.move_to(p_first, p_at, make_interval(secs => 60 + 240 * random()));
end
$$;

-- Moves what was made since p_first to p_at, as if it had taken p_took.
create function pg_temp.move_to(p_first uuid, p_at timestamptz, p_took interval)
returns void language plpgsql as $$
declare
    v_wait constant interval := p_took * 0.1;
begin
    update devart.task_events e
    set at = p_at + p_took * (n.place - 1) / greatest(n.events - 1, 1)
    from (
        select o.task_id, o.id, row_number() over (partition by o.task_id order by o.id) as place,
               count(*) over (partition by o.task_id) as events
        from devart.task_events o where o.task_id > p_first
    ) n
    where e.task_id = n.task_id and e.id = n.id;
    update devart.charges c set created_at = p_at + p_took * 0.5 where c.id > p_first;
    update devart.holds h set created_at = p_at + v_wait, closed_at = p_at + p_took * 0.5
    where h.id > p_first;
    update devart.workflow_runs r set started_at = p_at, finished_at = p_at + p_took
    where r.id > p_first;
    update devart.tasks t
    set created_at = p_at, ready_at = p_at, claimed_at = p_at + v_wait, finished_at = p_at + p_took,
        run_at = case when t.run_at is not null then p_at + p_took * 0.5 end
    where t.id > p_first;
end
$$;

do $$
declare
    v_reviewer uuid := devart.register_agent('demo-reviewer', '{code-review}') ->> 'id';
    v_writer uuid := devart.register_agent('demo-writer', '{research,writing}') ->> 'id';
    v_month constant timestamptz := date_trunc('month', now(), 'UTC');
    v_service_id uuid;
    v_workflow_id uuid;
    v_day timestamptz;
    v_is_workday boolean;
    v_first uuid;
begin
    -- Every installation gets the same.
    perform setseed(0.4711);
    insert into devart.service_registry (name, description, budget_usd, period)
    values ('openai-gpt', 'Example of a metered model service', 100, 'month')
    returning id into v_service_id;
    perform devart.set_service_price(v_service_id, 'input_token', 0.0000025),
            devart.set_service_price(v_service_id, 'output_token', 0.00001);
    select w.id into v_workflow_id
    from devart.create_workflow(jsonb_build_object(
        'name', 'release-notes', 'description', 'Collects what has changed, and tells it.',
        'templates', jsonb_build_array(
            jsonb_build_object(
                'key', 'collect', 'title_template', 'Collect what has changed',
                'required_capabilities', array['research']),
            jsonb_build_object(
                'key', 'write', 'title_template', 'Write the release notes',
                'required_capabilities', array['writing'], 'depends_on', array['collect'])))) w;
    for v_back in reverse 14 .. 1 loop
        v_day := date_trunc('day', now(), 'UTC') - v_back * interval '1 day';
        v_is_workday := extract(isodow from v_day at time zone 'UTC') <= 5;
        -- The first charge of a month opens its window.
        if v_day = v_month then
            update devart.service_registry s set window_end = clock_timestamp() - interval '1 us'
            where s.id = v_service_id;
        end if;
        for v_number in 1 .. case when v_is_workday then 24 else 5 end loop
            v_first := devart.uuid_v7();
            perform devart.create_task(
                format('Code Review: %s %s',
                    (array['Fix', 'Test', 'Rename', 'Speed up', 'Document'])[1 + v_number % 5],
                    (array['the login page', 'invoices', 'the search', 'exports', 'old reports',
                           'the parser', 'sign-ups'])[1 + (v_number + v_back) % 7]),
                required_capabilities => '{code-review}');
            -- One of all was far larger than others.
            perform pg_temp.work_off(
                v_reviewer, v_service_id, v_first,
                v_day + interval '7 hours' + 11 * random() * interval '1 hour',
                case when v_back = 3 and v_number = 4 then 40 else 1 end);
        end loop;
        v_first := devart.uuid_v7();
        perform devart.trigger_workflow(v_workflow_id);
        perform pg_temp.work_off(
            v_writer, v_service_id, v_first, v_day + interval '19 hours', 2.5);
    end loop;
    update devart.budget_windows w
    set window_start = v_month - interval '1 month', window_end = v_month
    where w.scope_id = v_service_id;
    update devart.agents a set last_heartbeat_at = v_day + interval '20 hours'
    where a.id in (v_reviewer, v_writer);
    -- Nobody needs to be invited to what is done.
    delete from devart_private.outbox o where o.topic = 'rabbitmq.task';
    perform devart.flag_costly_tasks();
    -- What ended on the last day is counted by the hour, which was done before it was there.
    delete from devart_private.task_hours;
    update devart_private.maintenance m
    set ended_tasks_counted_to = now() - interval '1 day' where m.only_row;
end
$$;
drop function pg_temp.work_off(uuid, uuid, uuid, timestamptz, float8);
drop function pg_temp.move_to(uuid, timestamptz, interval);
