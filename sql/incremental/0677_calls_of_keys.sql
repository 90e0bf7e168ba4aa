-- The key, user and tags of a call. Calls and tool rules by project.

set local role devart_owner;

alter table devart.model_calls
    add column key_id uuid, add column user_id uuid, add column tags jsonb;
alter table devart.tool_calls
    add column key_id uuid, add column user_id uuid, add column tags jsonb;

create index model_calls_key_idx on devart.model_calls (key_id, id) where key_id is not null;
create index model_calls_project_idx on devart.model_calls (project_id, id);
create index tool_calls_project_idx on devart.tool_calls (project_id, id);

-- An agent or a gateway key.
alter table devart_private.refused_calls rename column agent_id to caller_id;

alter table devart.tool_rules
    drop constraint tool_rules_pattern_key,
    add constraint tool_rules_pattern_key unique (project_id, pattern);
