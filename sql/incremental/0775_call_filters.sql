-- Indexes for listing model calls by user, tag and outcome.

set local role devart_owner;

create index model_calls_user_idx on devart.model_calls (user_id, id) where user_id is not null;
-- Without a pending list, so that no call has to flush one.
create index model_calls_tags_idx on devart.model_calls using gin (tags jsonb_path_ops)
    with (fastupdate = off) where tags - 'devart:customer' <> '{}';

-- An index that names model_calls.outcome, even in its predicate, would prevent the HOT update
-- that ends every call. Filled by 490_call_lists.sql.
create table devart_private.unsuccessful_calls (
    call_id uuid primary key constraint unsuccessful_calls_call_id_fkey
        references devart.model_calls (id) on delete cascade,
    project_id uuid not null,
    outcome devart.model_call_outcome not null
);
create index unsuccessful_calls_outcome_idx
    on devart_private.unsuccessful_calls (project_id, outcome, call_id);
