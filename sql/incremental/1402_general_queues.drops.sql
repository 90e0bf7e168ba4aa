-- queues_of knows whether the agent takes general tasks.

drop function if exists devart_private.queues_of(uuid, text[]);
