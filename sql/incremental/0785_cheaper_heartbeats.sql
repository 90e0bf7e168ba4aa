-- With an index on last_heartbeat_at, every heartbeat wrote to every index of agents.

set local role devart_owner;

drop index devart.agents_online_idx;
