-- The login of devart-git, which reaches folders and any remote that git can push to.

select devart_private.create_bridge('git');
