-- The login of devart-notify, which sends webhooks, Slack messages and traces.

select devart_private.create_bridge('notify');
