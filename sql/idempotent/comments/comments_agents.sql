-- Descriptions: Agents and leases.

comment on function devart.register_agent is
    'Registers an agent. Returns its row as JSON, with its first API key, which is shown only '
    'once.';
comment on function devart.rotate_agent_key is
    'Issues another API key for an agent. The older key works until it is revoked; at most two '
    'can be live.';
comment on function devart.revoke_agent_key is
    'Revokes an agent''s API key, and the tokens exchanged for it, at once.';
comment on function devart.agent_keys is
    'Lists the ids and expiry times of an agent''s live keys, never the keys themselves.';
comment on function devart.set_agent_activation is
    'Deactivates an agent and requeues its tasks, or activates it again.';
comment on function devart.find_agents is
    'Returns the ids of visible agents with a status, newest first.';
comment on function devart.agent_activity is
    'Summarizes the current work and spending of up to 1,000 agents.';
comment on function devart.agent_heartbeat is
    'Records that an agent is alive and extends its leases, or only those in detail.lease_tokens. '
    'Returns whether it should stop, the active stops and its RabbitMQ queues.';
comment on function devart.claim_next_task is
    'Leases the most urgent task that the agent can do, and returns it with its lease token. '
    'Returns no row if there is none.';
comment on function devart.claim_tasks is
    'Leases up to max_tasks tasks. Repeating a call with the same claim_key returns the leases '
    'that the agent still holds.';
comment on function devart.start_task is
    'Leases one specific task, as announced by a RabbitMQ message. Returns no row if it is no '
    'longer available.';
comment on function devart.room_for_tasks is
    'Returns how many more tasks the calling agent may claim under max_tasks_in_hand.';
comment on function devart.extend_lease is
    'Extends the lease on a task. Raises 55P03 if the token is not the current one.';
comment on function devart.complete_task is
    'Marks a task DONE with its result. Repeating the call under the same lease succeeds; any '
    'other token raises 55P03.';
comment on function devart.complete_tasks is
    'Completes many tasks in one statement. results is a JSON array with one element per task. '
    'Returns DONE, LEASE_LOST or RESULT_REFUSED for each.';
comment on function devart.report_task_failure is
    'Records a failed attempt. The task is retried with backoff, or fails permanently if it is '
    'not retryable or has no retries left.';
comment on function devart.release_task is
    'Requeues a claimed task at once without using a retry.';
comment on function devart.free_slot is
    'Reports that the agent has stopped working under a lease that it has lost, as after a '
    'cancellation. This frees the slot of the task''s concurrency key or conversation.';
comment on function devart.decline_task is
    'Offers a claimed task to other agents without using a retry. A task with required '
    'capabilities fails instead, unless for_now is true.';
