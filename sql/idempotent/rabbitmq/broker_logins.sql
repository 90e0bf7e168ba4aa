-- Authorizes agents at RabbitMQ, which asks the API about each login, virtual host and queue
-- (docs/design/fleet.md). After the login, RabbitMQ sends only the agent's id and not its key.

-- Whether an agent may connect to the broker: it is not deactivated and has a valid API key.
create or replace function devart_private.agent_may_listen(agent_id uuid)
returns boolean language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.agents a
        where a.id = agent_may_listen.agent_id and a.status <> 'DEACTIVATED'
    ) and exists (
        select from devart_private.agent_api_keys k
        where k.agent_id = agent_may_listen.agent_id and k.revoked_at is null
          and coalesce(k.expires_at > now(), true)
    )
$$;

-- Whether an agent may consume from this queue. It must be the queue of a lane that the agent can
-- serve, as listed in heartbeat responses.
create or replace function devart_private.agent_may_take_from(agent_id uuid, queue text)
returns boolean language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select devart_private.agent_may_listen(agent_may_take_from.agent_id) and exists (
        select from devart.agents a
        join devart_private.lanes l
            on l.project_id = a.project_id and l.required_capabilities <@ a.capabilities
        where a.id = agent_may_take_from.agent_id
          and agent_may_take_from.queue
              = 'tasks.' || devart_private.lane_key(l.project_id, l.required_capabilities)
    )
$$;
