-- Argument validation. An error's message is for users. Its DETAIL is for programs: a JSON object
-- that names the argument, {"field": "<name>"}. For native functions, see pg_devart/src/error.rs.

-- Raises "<p_field> <p_problem>", or p_problem alone if it starts with a capital letter.
-- Errors: p_errcode. A function that runs with its caller's rights cannot call this one and writes
-- DETAIL itself, as create_task does.
create or replace function devart_private.refuse_argument(
    p_field text, p_problem text, p_errcode text default '22023'
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    raise exception '%',
        case when p_problem ~ '^[A-Z]' then p_problem else concat_ws(' ', p_field, p_problem) end
        using errcode = p_errcode, detail = jsonb_build_object('field', p_field)::text;
end
$$;

-- Rejects a time outside the range that all of devart supports (pg_devart/core/src/moment.rs).
-- Accepts null. Errors: 22023.
create or replace function devart_private.check_moment(p_field text, p_at timestamptz)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_at < '1970-01-01 00:00+00' or p_at >= '3000-01-01 00:00+00' then
        perform devart_private.refuse_argument(
            p_field, 'must be from 1970-01-01T00:00:00Z to before 3000-01-01T00:00:00Z');
    end if;
end
$$;

-- Rejects text that is empty or longer than p_most characters. Accepts null. Errors: 22023.
create or replace function devart_private.check_length(p_field text, p_value text, p_most int)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if char_length(p_value) not between 1 and p_most then
        perform devart_private.refuse_argument(
            p_field, format('must be 1 to %s characters long', p_most));
    end if;
end
$$;

-- Errors: 22023.
create or replace function devart_private.check_email(p_email text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if not coalesce(
        p_email ~ '^[^@[:space:][:cntrl:]]{1,64}@[^@[:space:][:cntrl:]]{1,255}$', false
    ) then
        perform devart_private.refuse_argument(
            'email', 'must be an email address, such as ada@example.org');
    end if;
end
$$;

-- Rejects an array that some clients could not decode. Accepts null. Errors: 22023.
create or replace function devart_private.check_list(p_field text, p_list anyarray)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if array_ndims(p_list) > 1 or array_lower(p_list, 1) <> 1
       or exists (select from unnest(p_list) e where e is null) then
        perform devart_private.refuse_argument(
            p_field, 'must be a one-dimensional array with a lower bound of 1 and no nulls');
    end if;
end
$$;

-- Rejects a page size outside 1 to 1000. Errors: 22023.
create or replace function devart_private.check_max_rows(p_max_rows int)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_max_rows is null or p_max_rows not between 1 and 1000 then
        perform devart_private.refuse_argument('max_rows', 'must be from 1 to 1000');
    end if;
end
$$;

-- Checks that p_changes is an object with only the fields in p_fields, and that each value passes
-- check_json. Errors: 22023.
create or replace function devart_private.check_changes(p_changes jsonb, p_fields text[])
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_unknown text;
begin
    if jsonb_typeof(p_changes) <> 'object' then
        perform devart_private.refuse_argument('changes', 'must be an object');
    end if;
    select k into v_unknown from jsonb_object_keys(p_changes) k where k <> all (p_fields) limit 1;
    if found then
        perform devart_private.refuse_argument(
            left(v_unknown, 100), 'is not a field that can be changed');
    end if;
    -- Each value is converted to text before its column's type checks it, and a few kilobytes of
    -- numbers with exponents can expand to gigabytes.
    perform devart_private.check_json(c.value, c.key, 1048576) from jsonb_each(p_changes) c;
end
$$;
