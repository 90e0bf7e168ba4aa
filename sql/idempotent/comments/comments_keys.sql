-- Descriptions: Gateway keys.

comment on function devart.create_gateway_key is
    'Creates a personal key for the calling member or, for admins, an application''s key. models '
    'and tools limit what it may call, and * in them matches any text. Returns id, name, prefix, '
    'expires_at and api_key, which is shown only once.';
comment on function devart.update_gateway_key is
    'Changes a key''s budget_usd, period, models, tools, expires_at, store_prompts or '
    'customer_from_request. Null removes a limit. For the owner of a personal key, and for admins '
    'if it is an application''s.';
comment on function devart.rotate_gateway_key is
    'Gives a key a new secret. The previous one works for grace_seconds more.';
comment on function devart.revoke_gateway_key is 'Revokes a key. For its owner and for admins.';
comment on function devart.list_gateway_keys is
    'Lists the keys that the caller may see, newest first. spent_usd covers the period of the '
    'key''s budget, or else this month (UTC).';
comment on function devart.my_allowance is
    'Returns the calling member''s budget, spending and latest request in the current project, and '
    'the project''s rules for prompts.';
comment on function devart.request_allowance is
    'Asks approvers to raise the calling member''s budget until it resets. Returns the approval''s '
    'id.';
comment on function devart.store_personal_prompts is
    'Sets whether the current project stores the prompts of all personal keys. For its admins.';

comment on table devart.gateway_keys is 'Keys that call models and tools through the gateway.';
comment on column devart.gateway_keys.user_id is 'The owner. Null for an application''s key.';
comment on column devart.gateway_keys.prefix is 'The start of the secret.';
comment on column devart.gateway_keys.models is 'The models that it may call. Null: all.';
comment on column devart.gateway_keys.tools is 'The tools that it may call. Null: all allowed.';
comment on column devart.gateway_keys.last_used_at is 'Accurate to a minute.';
comment on column devart.projects.stores_personal_prompts is
    'Whether the prompts of personal keys are stored even if their owners have not chosen that.';
comment on column devart.model_calls.user_id is 'The owner of the personal key that made the call.';
comment on column devart.model_calls.tags is 'From the header x-devart-tags.';
