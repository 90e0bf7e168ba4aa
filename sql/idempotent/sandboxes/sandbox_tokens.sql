-- Authenticates the program in a sandbox. Its runner delivers a single-use token. The API exchanges
-- that for a short-lived token limited to the sandbox's task, which is valid only while the lease
-- and the sandbox last (pg_devart/src/caller/sandbox_token.rs). A sandbox without a task has no
-- identity.

-- Returns a new token with 244 random bits.
create or replace function devart_private.new_sandbox_token()
returns text language sql volatile
set search_path = pg_catalog, pg_temp as $$
    select 'dvb_' || replace(gen_random_uuid()::text || gen_random_uuid()::text, '-', '')
$$;

-- Returns the successor of a token. It is random, or derived from the token and a key that only the
-- sandbox's program knows, so that a repeated request gets the same response.
create or replace function devart_private.next_sandbox_token(p_token text, p_key text)
returns text language sql volatile
set search_path = pg_catalog, pg_temp as $$
    select case when p_key is null then devart_private.new_sandbox_token()
        else 'dvb_' || encode(sha256(convert_to(p_token || ' ' || p_key, 'UTF8')), 'hex') end
$$;

-- Returns a new token for the runner to deliver, and invalidates the previous one. Returns null if
-- the sandbox has no task, is not starting or running, or has exchanged a token since it last
-- started. A start is identified by its generation, because its time comes from the runner's clock,
-- which may differ from the database's.
-- Errors: 55P03 another process is the leader (sandbox_runners.sql).
create or replace function devart_private.sandbox_token(p_id uuid, p_lease_token uuid)
returns text language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_token text := devart_private.new_sandbox_token();
    v_runner text;
begin
    select s.runner into v_runner from devart.agent_sandboxes s where s.id = p_id;
    if not found then
        return null;
    end if;
    perform devart_private.require_sandbox_lead(v_runner, p_lease_token);
    update devart_private.sandbox_identities i
    set token_sha256 = sha256(convert_to(v_token, 'UTF8'))
    from devart.agent_sandboxes s
    where i.sandbox_id = p_id and s.id = p_id and s.status in ('PROVISIONING', 'RUNNING')
      and i.exchanged_generation is distinct from s.begun_generation;
    return case when found then v_token end;
end
$$;

-- Consumes a token, and returns its identity and the next token. Returns no row if the token is
-- unknown or used, or its lease or sandbox has ended. key_id is the agent's API key that requested
-- the sandbox, or null if a user did.
--
-- A lost response would lock the program out permanently. So for one minute, the same token with
-- the same idempotency_key gets the same response, unless the next token has been used. seconds_ago
-- is the age of the first response, so a repeated request extends nothing. The used token alone
-- stays worthless: others may read or copy its file, but only the first caller knows the key.
-- Errors: 22023 the idempotency_key is too short.
create or replace function devart_private.exchange_sandbox_token(
    token text, idempotency_key text default null
)
returns table (
    agent_id uuid, key_id text, task_id uuid, attempt int, lease_token uuid, sandbox_id uuid,
    next_token text, seconds_ago int
)
language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_next text := devart_private.next_sandbox_token(
        exchange_sandbox_token.token, exchange_sandbox_token.idempotency_key);
    v_this_sha256 bytea := sha256(convert_to(exchange_sandbox_token.token, 'UTF8'));
    v_next_sha256 bytea := sha256(convert_to(v_next, 'UTF8'));
begin
    if char_length(exchange_sandbox_token.idempotency_key) < 16 then
        perform devart_private.refuse_argument(
            'idempotency_key', 'must have 16 or more unguessable characters: anyone who knows it '
            'can replay the response');
    end if;
    return query
    update devart_private.sandbox_identities i
    set token_sha256 = v_next_sha256,
        exchanged_at = case when i.token_sha256 = v_this_sha256
            then clock_timestamp() else i.exchanged_at end,
        exchanged_generation = case when i.token_sha256 = v_this_sha256
            then s.begun_generation else i.exchanged_generation end
    from devart.agent_sandboxes s join devart.tasks t on t.id = s.task_id
    where i.token_sha256 = any (array[v_this_sha256, v_next_sha256])
      and (i.token_sha256 = v_this_sha256
           or i.exchanged_at > clock_timestamp() - interval '1 minute')
      and s.id = i.sandbox_id and s.status in ('PROVISIONING', 'RUNNING')
      and t.status = 'IN_PROGRESS' and t.lease_token = i.lease_token
      and t.lease_expires_at > clock_timestamp()
    returning s.agent_id, i.key_id, s.task_id, i.attempt,
        devart_private.unseal_lease_token(i.lease_token), s.id, v_next,
        greatest(0, floor(extract(epoch from clock_timestamp() - i.exchanged_at)))::int;
end
$$;
