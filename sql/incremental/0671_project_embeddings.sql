-- Each project pays for the embeddings of its own texts.

set local role devart_owner;

alter table devart_private.embeddings
    add column project_id uuid not null default '00000000-0000-0000-0000-000000000001';

-- Projects that could not pay for a batch. Their texts are skipped until this time.
create table devart_private.embedding_pauses (
    project_id uuid primary key,
    until timestamptz not null
);
