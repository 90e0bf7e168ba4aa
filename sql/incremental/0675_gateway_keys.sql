-- Gateway keys of users and applications.

set local role devart_owner;

create table devart.gateway_keys (
    id uuid primary key default devart.uuid_v7(),
    project_id uuid not null,
    name text not null
        constraint gateway_keys_name_check check (char_length(name) between 1 and 100),
    -- Not foreign keys: cost reports name the keys of deleted users too.
    user_id uuid,
    created_by uuid,
    prefix text not null,
    models text[] constraint gateway_keys_models_shape_check
        check (array_ndims(models) = 1 and array_lower(models, 1) = 1),
    tools text[] constraint gateway_keys_tools_shape_check
        check (array_ndims(tools) = 1 and array_lower(tools, 1) = 1),
    store_prompts boolean not null,
    created_at timestamptz not null default now(),
    expires_at timestamptz,
    revoked_at timestamptz,
    last_used_at timestamptz
) with (fillfactor = 85);
create unique index gateway_keys_name_key on devart.gateway_keys (project_id, user_id, name)
    nulls not distinct where revoked_at is null;
create index gateway_keys_list_idx on devart.gateway_keys (project_id, id);
create index gateway_keys_user_idx on devart.gateway_keys (user_id);

-- A key has one secret, and during the grace period of a rotation the previous one too.
create table devart_private.gateway_key_secrets (
    prefix text primary key,
    key_id uuid not null constraint gateway_key_secrets_key_id_fkey
        references devart.gateway_keys (id) on delete cascade,
    key_sha256 bytea not null,
    expires_at timestamptz
);
create index gateway_key_secrets_key_idx on devart_private.gateway_key_secrets (key_id);

alter table devart.projects add column stores_personal_prompts boolean not null default false;
