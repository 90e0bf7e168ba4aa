-- Rewrites records in old formats, so that no function has to read them.

set local role devart_owner;

-- A request that was stored as two chains of parts becomes two lists.
create function devart_private.chain_as_list(p_day date, p_owner_id uuid, p_last uuid)
returns uuid[] language sql stable
set search_path = pg_catalog, pg_temp as $$
    with recursive chain (digest, depth) as (
        select p_last, 0
        union all
        select (
            select m.previous from devart_private.model_messages m
            where m.day = p_day and m.owner_id = p_owner_id and m.digest = c.digest), c.depth + 1
        from chain c where c.digest is not null
    )
    select array(select c.digest from chain c where c.digest is not null order by c.depth desc)
$$;
update devart_private.model_bodies b
set member_parts = devart_private.chain_as_list(b.day, o.id, b.members),
    message_parts = devart_private.chain_as_list(b.day, o.id, b.messages)
from devart.model_calls c, coalesce(c.task_id, c.agent_id, c.key_id, c.service_id) o (id)
where c.id = b.call_id and b.member_parts is null;
drop function devart_private.chain_as_list;
drop view if exists devart_private.stored_requests cascade;
alter table devart_private.model_bodies drop column members, drop column messages;
alter table devart_private.model_messages drop column previous;

-- These were scheduled before run_at had a range. They stay scheduled, and can be edited again.
update devart.tasks t set run_at = '2999-12-31 00:00+00'
where t.status = 'SCHEDULED' and t.run_at >= '3000-01-01 00:00+00';

-- The marker of such a review has the id of its message.
update devart_private.outbox o
set payload = o.payload || jsonb_build_object('review_id', o.id::text)
where o.topic = 'github.review' and o.payload ->> 'review_id' is null;

comment on column devart.model_calls.finish_reason is
    'length, content_filter or tool_calls. Null for any other end, or if it was not recorded.';
comment on column devart.task_templates.strict_for_each is
    'Whether for_each fails on a field of text that is not JSON. False only for some old versions.';
