-- Task tokens without an expiry of their own, for programs that cannot refresh one. The API
-- exchanges such a token for the claims of a signed task token, which are then checked as usual.

-- The secret of the token for this lease and agent key. It is derived, so nothing is stored.
create or replace function devart_private.task_token_secret(p_sealed_lease uuid, p_key_id text)
returns bytea language sql stable
set search_path = pg_catalog, pg_temp as $$
    select sha256(k.secret || sha256(
        'task'::bytea || k.secret || uuid_send(p_sealed_lease) || convert_to(p_key_id, 'UTF8')))
    from devart_private.lease_key k
$$;

-- Returns the task token's secret for an agent whose key the API has checked, or no row if the
-- agent does not hold this lease. The token hands the attempt to another program, as `devart agent
-- run` does. That program's own tools run again in every attempt, so only its identical requests
-- are replayed.
create or replace function devart_private.issue_task_token(
    p_agent_id uuid, p_key_id text, p_task_id uuid, p_lease_token uuid
)
returns setof bytea language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform from devart_private.attempt_under(p_agent_id, p_task_id, p_lease_token);
    if found then
        perform devart_private.match_exactly(t.id, t.attempt)
        from devart.tasks t where t.id = p_task_id;
        return next devart_private.task_token_secret(
            devart_private.seal_lease_token(p_lease_token), p_key_id);
    end if;
end
$$;

-- The lease that a token belongs to; no row if the secret is wrong or the lease has ended.
create or replace function devart_private.authenticate_task_token(
    p_task_id uuid, p_key_id text, p_secret bytea
)
returns table (agent_id uuid, attempt int, lease_token uuid) language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select t.agent_id, t.attempt, devart_private.unseal_lease_token(t.lease_token)
    from devart.tasks t
    where t.id = p_task_id and t.status = 'IN_PROGRESS' and t.lease_expires_at > now()
      and devart.constant_time_equals(
          devart_private.task_token_secret(t.lease_token, p_key_id), p_secret)
$$;
