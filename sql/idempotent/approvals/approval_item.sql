-- Approvals of marketplace items (subject item; see approvals.sql), which the setting
-- marketplace_approval requires. Approval makes the item installable, and rejection deletes it.

-- The text that approvers see and that the digest covers: everything that will be published.
create or replace function devart_private.terms_of_item(p_item devart.marketplace_items)
returns bytea language sql stable
set search_path = pg_catalog, pg_temp as $$
    select convert_to(concat_ws(E'\n',
        format('Let everybody here install the %s %s, version %s.',
               lower(p_item.type::text), p_item.name, p_item.version),
        -- Continuation lines are indented, so that they cannot pass for other fields.
        'Description: ' || replace(p_item.description, E'\n', E'\n    '),
        'Tags: ' || nullif(array_to_string(p_item.tags, ', '), ''),
        'Repository: ' || p_item.repository_url,
        -- An approval's action is limited to 256 KiB, so a large manifest stays compact.
        case when octet_length(m.readable) <= 220000 then m.readable
            else p_item.manifest::text end), 'UTF8')
    from (select jsonb_pretty(p_item.manifest)) as m (readable)
$$;

create or replace function devart_private.ask_about_item(p_item devart.marketplace_items)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart.approvals (
        subject, subject_id, digest, action, summary, quorum, requested_by, expires_at
    )
    select 'item', p_item.id, sha256(t.terms), t.terms,
        format('publish %s %s', p_item.name, p_item.version),
        devart_private.setting_number('approval_quorum')::int, p_item.publisher,
        now() + make_interval(
            secs => devart_private.setting_number('approval_expiry_seconds')::float8)
    from devart_private.terms_of_item(p_item) as t (terms)
$$;

create or replace function devart_private.approval_decisions_item()
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '{approve,reject}'::text[]
$$;

create or replace function devart_private.approval_is_current_item(p_approval devart.approvals)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select exists (
        select from devart.marketplace_items i
        where i.id = p_approval.subject_id and i.status = 'proposed'
          and sha256(devart_private.terms_of_item(i)) = p_approval.digest)
$$;

create or replace function devart_private.approval_granted_item(
    p_approval devart.approvals, p_substitute uuid
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    update devart.marketplace_items i set status = 'active'
    where i.id = p_approval.subject_id and i.status = 'proposed'
$$;

-- Deletes the item, which was never installable, so its version can be used again. The approval
-- keeps the item's text and the reason.
create or replace function devart_private.approval_rejected_item(
    p_approval devart.approvals, p_why text
)
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    delete from devart.marketplace_items i
    where i.id = p_approval.subject_id and i.status = 'proposed'
$$;
