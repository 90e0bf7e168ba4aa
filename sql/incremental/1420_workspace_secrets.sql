-- The runner masks its secrets in a workspace's archives.

-- The key with which the runner encrypts the masked values. Only an attempt of the task gets it.
alter table devart_private.workspaces add column secrets_key uuid;
