-- Descriptions: Helpers for policies and other functions.

comment on function devart.my_id is
    'Returns the id of the calling user, service account or agent, or null.';
comment on function devart.my_user_id is
    'Returns the id of the calling user, or null. Raises 28000 if the session has ended.';
comment on function devart.my_account_id is
    'Returns the id of the calling service account, or null.';
comment on function devart.my_agent_id is
    'Returns the id of the calling agent. Null for other callers, deactivated agents and task '
    'tokens.';
comment on function devart.my_task_id is
    'Returns the task of the caller''s task token while its lease lasts, or null.';
comment on function devart.my_tasks_in_progress is
    'Returns the ids of the tasks that the calling agent is working on.';
comment on function devart.get_my_role is
    'Returns the role of the calling user or service account, or null.';
comment on function devart.may_write is
    'Returns whether the caller has at least this role and, for a service account, the scope of '
    'this area.';
comment on function devart.is_supervisor is
    'Returns whether the caller is a user with the role supervisor or admin.';
comment on function devart.is_my_task is
    'Returns whether the calling agent created the task, or works on it or its parent.';
comment on function devart.is_my_task_in_progress is
    'Returns whether the calling agent is working on the task now.';
comment on function devart.works_outside is
    'Returns whether the calling agent is working on a task with untrusted input.';
comment on function devart.child_of_earlier_attempt is
    'Returns the child that an earlier attempt created under an idempotency key. Used by '
    'create_task.';
comment on function devart.may_repeat_child is
    'Returns whether a new child without a key may repeat one of an earlier attempt. Used by '
    'create_task.';
comment on function devart.task_request_digest is
    'Returns the SHA-256 by which create_task recognizes a repeated request.';
comment on function devart.query_embeddings is
    'Returns the stored embeddings of a search query. Used by search_knowledge.';
comment on function devart.readable_json is
    'Returns a JSON value, or {"unreadable": "<reason>"} if clients could not parse it.';
comment on function devart.uuid_v7 is
    'Returns a new time-ordered UUID (version 7), strictly increasing within a session.';
comment on function devart.generate_api_key is
    'Generates an agent API key (dva_...) without storing it.';
comment on function devart.generate_service_key is
    'Generates a service account key (dvs_...) without storing it.';
comment on function devart.hash_api_key is
    'Returns the SHA-256 of an API key, the only form in which keys are stored.';
comment on function devart.constant_time_equals is
    'Compares two byte strings in constant time.';
