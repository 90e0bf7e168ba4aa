-- The erasures that a restore has undone. Recovery waits until each is repeated or waived.

set local role devart_owner;

create table devart_private.undone_erasures (
    -- The id in the replaced database.
    id uuid primary key,
    project_id uuid not null,
    kind text not null,
    -- Null for a customer or a tag, which are not stored.
    subject_id uuid,
    description text not null
);
