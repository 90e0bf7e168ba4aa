-- The project that a user has chosen for their Telegram commands. Null is their home project.

set local role devart_owner;

alter table devart_private.telegram_links add column chosen_project text;
