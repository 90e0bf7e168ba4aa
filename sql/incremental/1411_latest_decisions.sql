-- When each stop, and each Telegram user's link, was last decided about. A chat command that was
-- sent earlier is refused.

set local role devart_owner;

create table devart_private.latest_decisions (
    subject text primary key,
    decided_at timestamptz not null
);
create index latest_decisions_age_idx on devart_private.latest_decisions (decided_at);

insert into devart_private.latest_decisions
select concat_ws(' ', 'stop', s ->> 'scope', coalesce(s ->> 'scope_id', s ->> 'project_id')),
    max(l.at)
from devart.audit_log l, coalesce(l.after, l.before) s
where l.table_name = 'stops' and l.at > now() - interval '3 days'
group by 1;
