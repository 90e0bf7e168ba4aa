-- The configuration as a file: its scope, and names for webhook endpoints.

set local role devart_owner;

alter type devart.area add value 'config';

-- Has a row only within apply_config.
create table devart_private.config_applies (actor text primary key);

-- The URL cannot identify an endpoint in a file, because it can be a secret.
alter table devart_private.webhook_endpoints add column name text;
update devart_private.webhook_endpoints e set name = concat(n.host, '#' || nullif(n.place, 1))
from (
    select o.id, h.host,
        row_number() over (partition by o.project_id, h.host order by o.id) as place
    from devart_private.webhook_endpoints o,
        left(substring(o.url from '//(?:[^/?]*@)?([^/?]+)'), 100) as h (host)
) n
where n.id = e.id;
alter table devart_private.webhook_endpoints alter name set not null,
    add constraint webhook_endpoints_name_key unique (project_id, name);
