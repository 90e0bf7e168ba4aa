-- The texts of a turn that can quote code. Its task and its approval lack them if some members of
-- the project may not read prompts.

set local role devart_owner;

alter table devart_private.issue_turns
    add column withheld_message text,
    add column withheld_result jsonb,
    -- An object with the error of each attempt, by its number.
    add column withheld_errors jsonb,
    -- The approver's request for changes.
    add column withheld_note text;

create index issues_project_idx on devart_private.issues (project_id, id);
