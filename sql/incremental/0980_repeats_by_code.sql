-- The guard against `once` calls that code repeats with new arguments.

set local role devart_owner;

alter table devart_private.replay_attempts
    -- The calls that were told to ask again, by the key of their step (replay/delayed_calls.sql).
    add column delayed_calls jsonb,
    -- When the attempt last replayed a step or a wait. Recorded only once it has delayed a call.
    add column step_replayed_at timestamptz,
    -- The tools about whose possible repeats the attempt has sent an alert.
    add column alerted_tools text[];

-- An upgrade must not stop a loop that runs unattended. A new database has no settings yet, and
-- gets the default.
insert into devart.system_settings (key, value, description)
select 'repeats_by_code', '"alert"', '' where exists (select from devart.system_settings);
