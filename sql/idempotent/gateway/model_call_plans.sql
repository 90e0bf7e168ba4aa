-- The admission steps that single model calls and batches share.

-- Fills in p_call from its caller (a row of gateway_caller) and its request. The plan's verdict is
-- a refusal if the caller may not name that customer or those stored objects, and otherwise null.
create or replace function devart_private.plan_call(
    p_call devart.model_calls, p_caller record, p_task_id uuid, p_model text, p_route text,
    p_streamed boolean, p_digest uuid, p_turn jsonb, p_ticket uuid, p_tags jsonb,
    p_named_customer jsonb, p_objects jsonb
)
returns devart_private.planned_call language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_customer constant text := case when p_caller.customer_from_request
        then p_named_customer ->> 'id' else p_caller.customer end;
    v_reason text;
    v_plan devart_private.planned_call;
begin
    p_call.project_id := p_caller.project_id;
    p_call.key_id := p_caller.key_id;
    p_call.user_id := p_caller.user_id;
    p_call.agent_id := p_caller.agent_id;
    p_call.attempt := p_caller.attempt;
    p_call.retry_count := p_caller.retry_count;
    p_call.task_id := p_task_id;
    p_call.model_asked := p_model;
    p_call.route := p_route;
    p_call.streamed := p_streamed;
    p_call.request_digest := p_digest;
    p_call.turn := nullif(p_turn, 'null');
    p_call.ticket := p_ticket;
    p_call.tags := devart_private.with_customer(p_tags, v_customer);
    p_call.customer := p_call.tags ->> 'devart:customer';
    v_plan.call := p_call;

    if p_call.customer is not null then
        v_reason := devart_private.customer_refusal(
            p_tags, v_customer, p_call.key_id, p_call.user_id);
    end if;
    if v_reason is not null then
        v_plan.verdict := jsonb_build_object(
            'verdict', 'refused', 'code', 'customer_not_allowed', 'reason', v_reason);
    elsif p_caller.customer_from_request and p_named_customer ? 'invalid' then
        v_plan.verdict := jsonb_build_object(
            'verdict', 'refused', 'code', 'invalid_customer',
            'reason', p_named_customer ->> 'invalid');
    elsif p_objects <> '[]' and devart_private.has_foreign_object(p_call, p_objects) then
        v_plan.verdict := jsonb_build_object(
            'verdict', 'refused', 'code', 'object_not_allowed', 'reason',
            'the request refers to a response, conversation, container, file or store of another '
            'project or user. To share it, an admin adds its id to the setting '
            'shared_provider_objects');
    end if;
    return v_plan;
end
$$;

-- Records calls whose money is held.
create or replace function devart_private.record_admitted_calls(p_calls devart.model_calls[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    insert into devart.model_calls (
        id, task_id, attempt, retry_count, agent_id, service_id, model_asked, model_used, route,
        streamed, request_digest, output_cap, project_id, key_id, user_id, tags, deployment_id,
        provider, turn, customer, ticket, budget_cap)
    select c.id, c.task_id, c.attempt, c.retry_count, c.agent_id, c.service_id, c.model_asked,
        c.model_used, c.route, c.streamed, c.request_digest, c.output_cap, c.project_id, c.key_id,
        c.user_id, c.tags, c.deployment_id, c.provider, c.turn, c.customer, c.ticket, c.budget_cap
    from unnest(p_calls) c;
end
$$;
