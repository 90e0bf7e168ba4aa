-- The three refund policies of the guide, conversations under them, and a history to test them on.

select devart.set_policy(key, value) from jsonb_each($json${
    "small-refunds": {"tools": ["refund"], "require": "0 < args.dollars <= 50", "else": "ask"},
    "monthly-refunds": {"tools": ["refund"], "else": "ask",
        "total": {"sum": "args.dollars", "per": "customer", "period": "month", "max": 200}},
    "own-order": {"tools": ["refund"], "else": "deny",
        "with": {"order": "results.get_order | selectattr('id', 'eq', args.order) | last"},
        "require": "order.customer == customer",
        "total": {"sum": "args.dollars", "per": "args.order", "max": "order.total"}}}$json$);

create function public.order_json(p_id text, p_customer text) returns text language sql
return jsonb_build_object('id', p_id, 'customer', p_customer, 'total', 100, 'status', 'delivered',
    'items', '[{"name": "Lamp", "price": 40}, {"name": "Desk", "price": 60}]'::jsonb)::text;

-- A turn that looks up an order, and then calls p_tool, if any. Returns that call's milliseconds.
create function public.turn(p_agent_id uuid, p_customer text, p_order text, p_tool text)
returns float8 language plpgsql as $$
declare
    v_claim record;
    v_permit record;
    v_started timestamptz;
    v_ms float8;
begin
    perform devart.create_task('turn', customer => p_customer, conversation => p_customer);
    select * into v_claim from devart.claim_next_task(p_agent_id);
    select * into v_permit from devart.begin_tool_call(
        v_claim.task_id, v_claim.lease_token, 'get_order', format('{"id":"%s"}', p_order), 1, 'pure');
    perform devart.finish_tool_call(v_claim.task_id, v_claim.lease_token, v_permit.call_id,
        public.order_json(p_order, p_customer));
    if p_tool is not null then
        v_started := clock_timestamp();
        select * into v_permit from devart.begin_tool_call(v_claim.task_id, v_claim.lease_token,
            p_tool, format('{"dollars":1,"order":"%s"}', p_order), 1, 'once');
        assert v_permit.verdict = 'run';
        perform devart.finish_tool_call(
            v_claim.task_id, v_claim.lease_token, v_permit.call_id, 'true');
        v_ms := extract(epoch from clock_timestamp() - v_started) * 1000;
    end if;
    perform devart.complete_task(v_claim.task_id, v_claim.lease_token);
    return v_ms;
end
$$;

-- Two conversations in turns. Around turn 100, one calls refund, and the other a tool without
-- policies.
create table public.call_times (tool text, ms float8);
create procedure public.converse(p_agent_id uuid) language plpgsql as $$
declare
    v_tool text;
begin
    for v_turn in 1..130 loop
        foreach v_tool in array '{refund,credit}'::text[] loop
            insert into public.call_times select v_tool, public.turn(
                p_agent_id, v_tool, v_tool || v_turn, case when v_turn > 70 then v_tool end);
            commit;
        end loop;
    end loop;
end
$$;

-- 100,000 calls: 10,000 tasks, each with five lookups and their refunds.
create procedure public.record_history() language sql as $$
    with task as (
        insert into devart.tasks (title, customer, run_at)
        select 'past', 'customer ' || n % 2000, now() + interval '1 day'
        from generate_series(1, 10000) n returning id, customer, project_id)
    insert into devart.tool_calls (
        task_id, attempt, tool, arguments, result, digest, occurrence, effect, outcome, project_id)
    select t.id, 1, c.tool, c.arguments, c.result, md5(c.arguments)::uuid, 1, c.effect, 'succeeded',
        t.project_id
    from task t, generate_series(1, 5) n, concat(t.id, '-', n) o, lateral (values
        (1, 'get_order', format('{"id":"%s"}', o), public.order_json(o, t.customer),
            'pure'::devart.step_effect),
        (2, 'refund', format('{"dollars":%s,"order":"%s"}', n * 11, o), 'true', 'once')
    ) c (place, tool, arguments, result, effect)
    order by t.id, n, c.place
$$;
