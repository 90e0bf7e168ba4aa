-- What an approver reviews besides a proposal's diff: its verification and its texts.

set local role devart_owner;

alter table devart_private.proposals
    -- The runner's record. verification_of derives the status from it.
    add column verification jsonb,
    -- The agent's new files and folders that are not proposed.
    add column left_out text[] not null default '{}' constraint proposals_left_out_shape_check
        check (array_ndims(left_out) = 1 and array_lower(left_out, 1) = 1),
    -- digest also covers these four.
    add column commit_message text,
    add column pull_request_title text,
    add column reply text,
    add column merge_commit text,
    -- The user who last edited the texts.
    add column edited_by uuid;

-- A request for changes can have comments on many lines, each with its code.
alter table devart.approval_votes
    drop constraint approval_votes_comment_check,
    add constraint approval_votes_comment_check check (char_length(comment) <= 20000);
