-- A file or store has one owner, even if the first calls of two projects end at the same time.

set local role devart_owner;

-- Whether the project owns the object because it used it first.
alter table devart_private.provider_objects
    add column is_first_use boolean not null default false;
create unique index provider_objects_first_use_idx on devart_private.provider_objects (digest)
    where is_first_use;
