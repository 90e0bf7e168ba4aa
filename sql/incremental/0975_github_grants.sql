-- The permissions and events that an installation has accepted. Null until GitHub reports them.
alter table devart_private.github_installations
    add column permissions jsonb,
    add column events jsonb;
