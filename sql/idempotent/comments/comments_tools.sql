-- Descriptions: Tools.

comment on function devart.begin_tool_call is
    'Starts a call of a function tool. The verdict is run, replay (with the saved result or '
    'error), rejected, busy (call again when the other steps have finished), or waiting (the task '
    'now awaits approval). arguments is canonical JSON text, and occurrence numbers identical '
    'calls within the attempt. With wait, the verdict is pending (call again soon) for up to that '
    'many seconds before the task is suspended. With the approver customer, the customer confirms '
    'the call instead of a user. context has a digest of each field of the tool''s context: if '
    'one differs from the recorded call''s, a user decides whether this is the same work. With '
    'untrusted, the result is untrusted input. denied says that a policy has just denied the call. '
    'files describes the workspaces: a call is replayed only with the digest that it had.';
comment on function devart.yield_tool_call is
    'Lets the task be suspended while this call of a function tool is running. The next attempt '
    'treats the call as interrupted.';
comment on function devart.finish_tool_call is
    'Saves the result (JSON text, up to 8 MiB) or the error of a call of a function tool. '
    'context has the fields that the call changed. With had_no_effect, a failed once tool may be '
    'called again without a user''s decision.';
comment on function devart.set_tool_rule is
    'Sets the action (allow, ask or deny) for the tools that match a pattern, such as '
    'github/create_*. For admins.';
comment on function devart.delete_tool_rule is 'Deletes a tool rule. For admins.';
comment on function devart.list_tool_connections is
    'Lists accounts at tool servers, newest first. Members see their own and the shared ones, '
    'applications also those of customers, and admins all. status is requested, connected or '
    'expired.';
comment on function devart.authorize_tool is
    'Starts connecting an account at a tool server. The API calls it, and waits for a gateway to '
    'build the URL of the consent page.';
comment on function devart.confirm_tool_consent is
    'Passes the response of an authorization server to the gateway, if the caller or the customer '
    'is the one who started. The API calls it, and waits for the outcome.';
comment on function devart.disconnect_tool is
    'Deletes a connection with its tokens. Tasks that wait for it continue without it.';

comment on column devart.tool_servers.connect_error is
    'Why the gateway could not connect an account at the latest attempt.';
comment on column devart.tool_servers.account is
    'Whose account calls use: shared, user or customer. Null if the server needs no connection.';
comment on column devart.tool_calls.connection_id is 'The connection whose account the call used.';
comment on column devart.task_waits.connection_id is 'The connection that the task waits for.';
comment on table devart.tool_servers is
    'The MCP servers that gateways have reported. Each is also a service, with the same id.';
comment on table devart.server_tools is 'The tools that each tool server last listed.';
comment on table devart.tool_rules is 'Rules that allow tools, deny them or require approval.';
comment on view devart.tools is 'The tools of all tool servers, with the action that applies.';
comment on table devart.tool_calls is 'One row for each call of a function tool or a tool server.';
comment on column devart.tool_calls.server is 'Null for a function tool.';
comment on column devart.tool_calls.full_arguments is
    'The arguments with the defaults that they omit, for policies and approvers. Null if they omit '
    'none, and for a replay.';
comment on column devart.tool_calls.outcome is
    'running, succeeded, failed, unknown (it may have run), waiting (it suspended the task), '
    'rejected (by an approver) or refused (by devart).';
comment on column devart.tool_calls.replay_of is
    'The call whose outcome was returned. That row has the arguments and the result, unless this '
    'one has its own.';
comment on column devart.tool_calls.attempt_occurrence is
    'The call''s number among the identical calls of its attempt.';
comment on column devart.tool_calls.had_no_effect is 'The tool failed before it did anything.';
comment on column devart.tool_calls.abandoned is 'The client did not wait for the result.';
comment on column devart.tool_calls.extra is
    'JSON text with which an SDK restores the type of the result and the changes to a context.';
comment on column devart.tool_calls.asked_by is
    'The model call that most likely asked for this call.';
comment on column devart.tool_calls.nested_in is 'The keys of the enclosing steps and tool calls.';
comment on column devart.tool_calls.yielded is 'The task could be suspended during this call.';
comment on column devart.model_calls.turn is
    'Digests that locate a task''s call in its conversation. The format may change.';
comment on column devart.model_calls.dropped_thinking is
    'True if the gateway told Anthropic to drop thinking blocks that no longer match the request.';
comment on column devart.model_calls.request_changes is
    'What had changed in a request that was replayed nevertheless.';
