-- An agent with capabilities can leave the tasks that require none to other agents.

set local role devart_owner;

alter table devart.agents add column takes_general_tasks boolean not null default true;

-- Their results get that column.
drop function if exists devart_private.agent_states(uuid[], uuid[]),
    devart_private.claimants_as(uuid[], text[], uuid[]);
