-- How the program in a sandbox shows who it is: by a token that its runner gives it, good once. The
-- API exchanges it for one that is short and counts for the sandbox's task only, as long as lease
-- and sandbox do (pg_devart/src/caller/sandbox_token.rs). A sandbox without a task is nobody.

-- A secret text: 244 random bits.
create or replace function devart_private.new_sandbox_token()
returns text language sql volatile
set search_path = pg_catalog, pg_temp as $$
    select 'dvb_' || replace(gen_random_uuid()::text || gen_random_uuid()::text, '-', '')
$$;

-- What comes after a token. Drawn by lot; or made from it and a key that only the program in the
-- sandbox knows, so that the same question has the same answer.
create or replace function devart_private.next_sandbox_token(p_token text, p_key text)
returns text language sql volatile
set search_path = pg_catalog, pg_temp as $$
    select case when p_key is null then devart_private.new_sandbox_token()
        else 'dvb_' || encode(sha256(convert_to(p_token || ' ' || p_key, 'UTF8')), 'hex') end
$$;

drop function if exists devart_private.sandbox_token(uuid);
drop function if exists devart_private.exchange_sandbox_token(text);

-- A new token for the runner to deliver; the one before counts no more. Null for who needs none:
-- there is no task, it does not run, or has exchanged one in this life. (A life is told by its
-- generation: when it began is known by the clock of its runner, which may differ from ours.)
-- Errors: 55P03 another process acts (sandbox_runners.sql).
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

-- Whom a token is for, and the next token, since this one is used up. No row for one that is
-- unknown or used, or whose lease or sandbox is over. key_id: of the agent's key that the sandbox
-- was asked for with; null: by people.
--
-- An answer may get lost, and the program would be locked out for good. So for a minute the same
-- token with the same idempotency_key is answered the same, unless the next token was used, which
-- shows that the answer arrived; seconds_ago says when it was answered first. The token alone is
-- worth nothing then, as it was: it lies in a file that others may read, or have copied, and the
-- key is known to nobody but who asked first. Nor does asking again make anything last longer.
-- Errors: 22023 an idempotency_key that can be guessed.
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
