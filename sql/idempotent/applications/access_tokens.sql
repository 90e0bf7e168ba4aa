-- Access tokens, with which a customer's browser follows one task. A token is not a JWT and has no
-- role, so only the functions in this file accept it. It is derived, and nothing is stored.

create or replace function devart_private.access_token(p_task_id uuid, p_expiry bigint)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select format('dvb_%s_%s', p_expiry, encode(sha256(k.secret || sha256(
        'browser'::bytea || k.secret || uuid_send(p_task_id) || int8send(p_expiry))), 'hex'))
    from devart_private.lease_key k
$$;

-- Errors: P0002 no such task, 22023 expires_in_seconds, 42501.
create or replace function devart.create_access_token(
    task_id uuid, expires_in_seconds int default 900
)
returns table (token text, expires_at timestamptz) language plpgsql security definer rows 1
set search_path = pg_catalog, pg_temp as $$
declare
    v_expiry bigint := ceil(extract(epoch from clock_timestamp())) + expires_in_seconds;
begin
    perform devart_private.require_supervisor('tasks');
    perform devart.check_content_access(task_id);
    if coalesce(expires_in_seconds, 0) not between 1 and 86400 then
        perform devart_private.refuse_argument('expires_in_seconds', 'must be from 1 to 86400');
    end if;
    return query select devart_private.access_token(task_id, v_expiry), to_timestamp(v_expiry);
end
$$;

-- Returns the seconds for which the token stays valid. Errors: 28000, P0002 the task is deleted.
create or replace function devart_private.check_access_token(p_task_id uuid, p_token text)
returns float8 language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_expiry bigint := substring(p_token from '^dvb_([0-9]{1,12})_');
    v_left float8 := v_expiry - extract(epoch from statement_timestamp());
begin
    if p_task_id is null or v_expiry is null or devart.constant_time_equals(
        convert_to(devart_private.access_token(p_task_id, v_expiry), 'UTF8'),
        convert_to(p_token, 'UTF8')) is not true
    then
        perform devart_private.refuse_argument(
            'token', 'The access token is invalid, or is for another task.', '28000');
    elsif v_left <= 0 then
        perform devart_private.refuse_argument('token_expiry',
            'The access token has expired. Get a new one from the application.', '28000');
    elsif not exists (select from devart.tasks t where t.id = p_task_id) then
        perform devart_private.refuse_argument('task_id', 'The task has been deleted.', 'P0002');
    end if;
    return v_left;
end
$$;

create or replace function devart_private.output_by_token(p_task_id uuid, p_token text)
returns json language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select devart_private.check_access_token(p_task_id, p_token);
    select devart_private.output_of(p_task_id);
$$;

create or replace function devart_private.read_file_by_token(
    p_task_id uuid, p_file_id uuid, p_start bigint, p_token text
)
returns bytea language sql stable security definer
set search_path = pg_catalog, pg_temp as $$
    select devart_private.check_access_token(p_task_id, p_token);
    select devart_private.file_part(p_task_id, p_file_id, 'output', p_start);
$$;

create or replace function devart_private.answer_by_token(
    p_task_id uuid, p_question_id uuid, p_answer jsonb, p_token text
)
returns void language sql security definer
set search_path = pg_catalog, pg_temp as $$
    select devart_private.check_access_token(p_task_id, p_token);
    select devart_private.record_answer(p_task_id, p_question_id, p_answer, 'customer');
$$;

-- Cancels the task and its descendants. Errors: also 55000 the task has ended, or a cancellation
-- could leave an effect half done.
create or replace function devart_private.cancel_by_token(p_task_id uuid, p_token text)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_tree uuid[];
begin
    perform devart_private.check_access_token(p_task_id, p_token);
    v_tree := devart_private.lock_task_trees(array[p_task_id]);
    perform from devart.tasks t
    where t.id = p_task_id and t.status <> all (devart_private.finished_statuses());
    if not found then
        perform devart_private.refuse_argument('task_id', 'The task has already ended.', '55000');
    end if;
    perform devart_private.require_interruptible(v_tree, 'task_id');
    perform devart_private.cancel_unfinished(v_tree, 'Cancelled by the customer.');
end
$$;
