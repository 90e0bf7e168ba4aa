-- Each event without a key is kept, so that a task can get the first one after its creation.

set local role devart_owner;

alter table devart.events add column number bigint not null default 0,
    drop constraint events_pkey,
    add constraint events_pkey primary key (name, key, project_id, number);
create sequence devart_private.event_numbers;
create index events_without_key_idx on devart.events (name, project_id, at) where key = '';
