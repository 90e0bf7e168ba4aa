-- Descriptions: Applications.

comment on function devart.task_output is
    'Returns what a customer may see of a task: status, open question, result and output files.';
comment on function devart.create_access_token is
    'Creates a token with which a browser follows, answers and cancels one task through the API.';
comment on function devart.write_streams is
    'Appends to the output streams of running tasks, as POST /api/streams does, except that each '
    'chunk is a string of JSON text. Returns a code for each write: ok, lease_lost, too_large or '
    'invalid_argument.';
comment on function devart.ask_question is
    'Suspends the task until its question is answered or expires, and returns null. The next '
    'attempt gets the outcome. The answer must match the JSON Schema, or without one be a string.';
comment on function devart.answer_question is
    'Answers a task''s open question, or a customer''s confirmation with true or false.';
comment on function devart.conversation_history is
    'Returns the earlier successful turns of a running task''s conversation, newest first. They '
    'are the same in every attempt.';
comment on function devart.conversation_transcripts is
    'Returns a page of a conversation''s turns as the customer saw them, newest first, without '
    'those that were replaced. With customer, the conversation of another customer is empty.';
comment on function devart.earlier_transcripts is
    'Returns a page of the turns before a running task, newest first, with their tool calls. It '
    'includes failed and cancelled turns, but not replaced ones.';
comment on function devart.is_replaced is
    'Returns whether an edit or a regeneration has replaced a turn, and null for any other task.';
comment on function devart.model_history is
    'Returns the turns before a running task for a prompt, oldest first, shortened to max_bytes of '
    'text and max_media_bytes of images. Every attempt gets the same for the same options.';
comment on function devart.upload_file is
    'Stores a file of up to 25 MiB: an output of a running task, or without task_id an input for '
    'create_task. With more, it returns an upload_id to pass with the next part.';
comment on function devart.task_files is 'Lists the input and output files of a task.';
comment on function devart.check_content_access is
    'Raises an error unless the caller may read the files and the stream of a task.';
comment on function devart.read_task_file is
    'Returns the next bytes of a file from the offset start, and none at its end.';
comment on function devart.open_workspace is
    'Opens a workspace for this attempt, and returns its path and saved changes. For the workspace '
    'runner, it voids unused approvals that were requested after the last save.';
comment on function devart.upload_workspace_archive is
    'Stores a part of an archive, and returns the archive_id for its next part and its save.';
comment on function devart.save_workspace is
    'Adds replayed changes and an archive to the state of a workspace. Returns the bytes left.';
comment on function devart.report_lost_state is
    'Voids the unused approvals of a task whose attempt lacks the files of the previous one.';
comment on function devart.task_workspaces is
    'Lists the workspaces of a task, with their archives and changed files.';
comment on function devart.read_workspace_archive is
    'Returns the next bytes of an archive from the offset start, and none at its end.';
comment on function devart.equip_new_task is
    'Used by create_task to apply a task''s budget, input files and options as a turn.';

comment on column devart.tasks.customer is
    'The application''s own id of the customer. Children and copies inherit it.';
comment on column devart.tasks.conversation is
    'Tasks of a project with the same conversation run one by one, in the order of creation.';
comment on column devart.workflow_runs.customer is 'The customer of the run''s tasks.';
comment on column devart.task_waits.question_id is 'Set if an answer can end the wait.';
comment on column devart.task_waits.question is 'The text of the question.';
comment on column devart.task_waits.answer_schema is 'The JSON Schema of the answer.';
