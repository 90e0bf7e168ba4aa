-- Descriptions: Webhooks.

comment on function devart.create_webhook_endpoint is
    'Adds a webhook endpoint to the current project, and returns its secret once. For admins.';
comment on function devart.update_webhook_endpoint is
    'Changes, enables or disables a webhook endpoint. Null keeps a value. For admins.';
comment on function devart.rotate_webhook_secret is
    'Returns a new signing secret. The previous one also signs for 24 hours. For admins.';
comment on function devart.delete_webhook_endpoint is 'Deletes a webhook endpoint. For admins.';
comment on function devart.webhook_endpoints is
    'Lists the webhook endpoints of the current project. For admins.';
comment on function devart.webhook_messages is
    'Lists an endpoint''s messages with their deliveries, newest first. For admins.';
comment on function devart.test_webhook_endpoint is 'Sends a test event. For admins.';
comment on function devart.resend_webhook is 'Sends a webhook message again. For admins.';
