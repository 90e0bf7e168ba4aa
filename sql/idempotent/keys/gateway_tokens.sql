-- The tokens with which tasks call the gateway.

-- Returns the token with which a task calls the gateway. It is valid only there, and only until the
-- lease ends. Without provider_fetch, the gateway refuses its requests that ask the provider to
-- fetch a URL, search the web or call an MCP server. Returns null after it has declined a turn
-- whose goal the agent cannot run, since an SDK may call a model before it asks for the checkout.
-- Errors: 55P03 not the current lease, 42501 the caller does not work on the task.
create or replace function devart.gateway_token(
    task_id uuid, lease_token uuid, provider_fetch boolean default true
)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_sealed uuid := devart_private.seal_lease_token(gateway_token.lease_token);
    v_is_operator boolean := not devart_private.is_api_caller();
begin
    if not exists (
        select from devart.tasks t
        where t.id = gateway_token.task_id and t.lease_token = v_sealed
          and t.status = 'IN_PROGRESS' and t.lease_expires_at > clock_timestamp()
          and devart_private.in_project(t.project_id)
    ) and (v_is_operator or devart.my_agent_id() is not null) then
        perform devart_private.refuse_argument(
            'lease_token', 'is not the current lease of the task', '55P03');
    end if;
    if not v_is_operator and not (
        devart.is_my_task_in_progress(gateway_token.task_id) and exists (
            select from devart.tasks t
            where t.id = gateway_token.task_id and t.lease_token = v_sealed)
    ) then
        raise exception 'only the agent that works on the task may do this' using errcode = '42501';
    end if;
    if devart_private.decline_unless_goal_runs(task_id, lease_token) is not null then
        return null;
    end if;
    return format('dvg_%s_%s', replace(gateway_token.task_id::text, '-', ''),
        encode(case when gateway_token.provider_fetch
            then devart_private.gateway_token_secret(v_sealed)
            else devart_private.no_fetch_token_secret(v_sealed) end, 'hex'));
end
$$;
