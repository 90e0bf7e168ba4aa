-- Descriptions: Steps and waits.

comment on function devart.begin_step is
    'Starts a step. Returns RUNNING if the agent should run it, DONE with the saved result, or '
    'ASKED if the task now awaits approval. effect is pure, idempotent or once.';
comment on function devart.read_steps is
    'Returns a page of the task''s steps, by key. An attempt may use the result of one that '
    'is_replayable without begin_step.';
comment on function devart.save_steps is
    'Saves pure and idempotent steps that read_steps does not list, without begin_step. Returns '
    'for each whether it was saved. Begin and complete the others.';
comment on function devart.use_unique_names is
    'For SDKs, before an attempt''s first step or tool call. Returns unique if the task names '
    'steps within their enclosing work, numbered if an older SDK began it, or waiting if a user '
    'must first see what ran before a name was repeated. repeated reports such a name.';
comment on function devart.complete_step is
    'Saves a step''s result (up to 1 MiB), settles its hold if one is given, and extends the '
    'lease, in one transaction.';
comment on function devart.complete_step_json is
    'Works like complete_step, and also keeps the order of the result''s keys, in '
    'task_steps.result_json.';
comment on function devart.fail_step is
    'Records a step''s error. The step can run again; one with the effect once needs approval '
    'first.';
comment on function devart.task_activity is
    'Lists the model calls of a task, oldest first, each with its new messages and its response as '
    'JSON texts. messages is null if they are not stored. Requires the right to read prompts.';
comment on function devart.append_task_logs is
    'Appends up to 1,000 lines to a task''s log. A task keeps 50,000 lines and 8 MiB; at that '
    'limit a last line marks the cut, and later lines are dropped.';
comment on function devart.confirm_step is
    'Confirms that an interrupted once step did happen, so that its task continues with this '
    'result. For supervisors.';
comment on function devart.await_event is
    'Waits for an event with this name and key. Returns the outcome, or null if the task is now '
    'WAITING and its lease has ended. otherwise is the payload on timeout.';
comment on function devart.await_children is
    'Waits until all children of the task have ended. Returns up to 1,000 of them with up to 1 MiB '
    'of results, and is_truncated if there is more. Returns null if the task is now WAITING.';
comment on function devart.sleep_until is
    'Waits until a time. Returns the outcome, or null if the task is now WAITING.';
comment on function devart.emit_event is
    'Emits an event and wakes the tasks that wait for it. Only the first event with a name and '
    'key counts; it is kept for 30 days. Without a key, a task gets the first one after its '
    'creation.';
