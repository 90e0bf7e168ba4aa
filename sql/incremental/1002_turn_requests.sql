-- Where a turn was requested, what its message includes, and its wait for a provider.

set local role devart_owner;

alter table devart_private.issue_turns
    -- GitHub's id of the first comment of the review thread in which it was requested.
    add column thread_id bigint,
    -- The bridge's keys of the failed checks and the reviews that its message has.
    add column included text[] constraint issue_turns_included_shape_check
        check (array_ndims(included) = 1 and array_lower(included, 1) = 1),
    -- When it began to wait for its model's provider.
    add column outage_since timestamptz;
