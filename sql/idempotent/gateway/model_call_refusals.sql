-- The record of calls that devart refuses, bounded so that a client in a loop cannot fill the disk.

-- Notes a refused call, and deletes all but the latest 100 of its agent or key.
create or replace function devart_private.bound_refused_calls(p_call_id uuid, p_caller_id uuid)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.refused_calls values (p_call_id, p_caller_id);
    delete from devart.model_calls c where c.id = any (array(
        select o.id from devart.model_calls o
        where o.id = any (array(
            select r.call_id from devart_private.refused_calls r
            where r.caller_id = p_caller_id order by r.call_id desc offset 100))
        for update skip locked));
$$;

-- Records a refusal that begin_model_call did not record, with the status and error that the client
-- got. The first three arguments are those of gateway_caller. Nothing is recorded for an invalid
-- key.
create or replace function devart_private.record_refused_call(
    p_task_id uuid, p_key_id text, p_secret bytea, p_model text, p_route text, p_streamed boolean,
    p_status_code int, p_error text
)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_caller record := devart_private.gateway_caller(p_task_id, p_key_id, p_secret);
    v_id uuid := devart.uuid_v7();
begin
    if v_caller.project_id is null then
        return;
    end if;
    insert into devart.model_calls (
        id, task_id, attempt, retry_count, agent_id, service_id, model_asked, model_used, route,
        streamed, outcome, cost_usd, status_code, error, project_id, key_id, user_id, customer, tags
    ) values (
        v_id, p_task_id, v_caller.attempt, v_caller.retry_count, v_caller.agent_id,
        devart_private.model_id_for(p_model, v_caller.project_id), p_model, p_model, p_route,
        p_streamed, 'refused', 0, p_status_code, left(p_error, 1000), v_caller.project_id,
        v_caller.key_id, v_caller.user_id, v_caller.customer,
        devart_private.with_customer(null, v_caller.customer)
    );
    perform devart_private.bound_refused_calls(v_id, coalesce(v_caller.agent_id, v_caller.key_id));
end
$$;
