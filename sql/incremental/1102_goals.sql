-- An assignment's goal: a command that passes when the work is done.

set local role devart_owner;

alter table devart_private.issue_turns
    -- The goal's status before any change, if this turn has checked it.
    add column goal_on_base text
        constraint issue_turns_goal_on_base_check check (goal_on_base in ('met', 'failed')),
    -- The SHA-256 of the last lease token whose holder announced that it runs goals.
    add column goal_lease_digest bytea;
