-- The setting weak_signs, for a reworded system prompt and for a method's other object.

set local role devart_owner;

-- An upgrade must not stop an agent that runs unattended. A new database has no settings yet, and
-- gets the default.
insert into devart.system_settings (key, value, description)
select 'weak_signs', '"alert"', '' where exists (select from devart.system_settings);
