-- Descriptions: Users, settings and operations.

comment on function devart.users is
    'Lists users with their roles. Admins also see viewers and invitations.';
comment on function devart.invite_user is
    'Invites an email address with a role, for seven days. For admins.';
comment on function devart.set_user_suspended is
    'Suspends a user, which ends their sessions and blocks their personal keys, or ends the '
    'suspension. For admins of the installation. Returns the keys that the user issued.';
comment on function devart.user_projects is
    'Lists each user''s role, personal keys and spending this month (UTC), by project. Admins of '
    'the installation get all projects, a project''s admins the current one, and others nothing.';
comment on function devart.keys_to_rotate is
    'Lists the active keys whose issuer has lost the role needed to issue them. Admins of the '
    'installation get all projects, and a project''s admins the current one.';
comment on function devart.admins_to_ask is
    'For a user without a role: the email addresses of up to three admins of the installation. '
    'Empty with open sign-up or Supabase Auth.';
comment on function devart.suspended_users is
    'Lists suspended users. Empty except for admins of the installation.';
comment on function devart.set_group_role is
    'Maps a group of the identity provider to a role in a project, from each user''s next '
    'sign-in. A null role removes the mapping. For admins of the installation.';
comment on function devart.group_roles is
    'Lists the group mappings. For admins of the installation.';
comment on function devart.set_user_role is
    'Sets or, with null, removes another user''s role. Returns the API keys that the user has '
    'issued. For admins.';
comment on function devart.remove_user is
    'Removes another user''s account or invitation. Returns the API keys that the user has '
    'issued. For admins.';
comment on function devart.create_service_account is
    'Creates a service account with scopes and a role no higher than the caller''s. Returns its '
    'first key, which is shown only once.';
comment on function devart.adopt_service_account is
    'Makes the calling admin the issuer of a service account''s active keys.';
comment on function devart.service_account_problem is
    'Returns why a service account or one of its keys does not work, or null.';
comment on function devart.export_config is
    'Returns the installation''s configuration, without defaults and secrets.';
comment on function devart.apply_config is
    'Applies a configuration completely or not at all. Returns the changes and warnings.';
comment on function devart.config_schema is
    'Returns the JSON Schema of a configuration.';
comment on function devart.rotate_service_key is
    'Issues another key for a service account. The older key works until it is revoked; at most '
    'two can be live.';
comment on function devart.revoke_service_key is
    'Revokes a service account''s key at once.';
comment on function devart.service_account_keys is
    'Lists the ids and expiry times of a service account''s live keys, never the keys themselves.';
comment on function devart.delete_service_account is
    'Deletes a service account and revokes its keys.';
comment on function devart.audit_report is
    'Lists audit log entries with names and summaries, newest first, by UTC day, actor and '
    'resource. For admins.';
comment on function devart.audit_entries is
    'Lists audit log entries that match all non-null filters, newest first. For admins.';
comment on function devart.settings is
    'Lists every setting with its value, default, description and JSON Schema.';
comment on function devart.set_setting is
    'Changes a setting, with immediate effect. For admins; audited.';
comment on function devart.reset_setting is
    'Restores a setting''s default, and makes it follow the defaults of future versions. For '
    'admins.';
comment on function devart.health is
    'Reports the state of the scheduler, the gateways, the bridges and the outbox.';
comment on function devart.outbox_rows is
    'Lists outbox messages, oldest first. only_buried selects dead letters.';
comment on function devart.replay_outbox is
    'Retries dead letters, by id or up to 1,000 of a topic. Returns how many.';
comment on function devart.purge_outbox is
    'Deletes dead letters, by id or up to 1,000 of a topic. Returns how many.';
comment on function devart.saved_views is
    'Lists the caller''s saved console views.';
comment on function devart.save_view is
    'Saves a console view for the caller, replacing one with the same page and name.';
comment on function devart.delete_view is
    'Deletes one of the caller''s saved console views.';
