-- Saved views: a user's own named list filters, each stored as a console page and its query string.

-- Returns the calling user's id. Errors: 42501 the caller is not a user with a role.
create or replace function devart_private.person_with_role()
returns uuid language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    if devart.my_user_id() is null or devart.get_my_role() is null then
        raise exception 'only users with a role may do this' using errcode = '42501';
    end if;
    return devart.my_user_id();
end
$$;

-- The caller's views, by page and name. Errors: 42501.
create or replace function devart.saved_views()
returns table (id uuid, page text, name text, query text, updated_at timestamptz)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_person uuid := devart_private.person_with_role();
begin
    return query
    select v.id, v.page, v.name, v.query, v.updated_at from devart_private.saved_views v
    where v.user_id = v_person order by v.page, v.name;
end
$$;

-- Saves a view, replacing one with the same page and name. Returns its id.
-- Errors: 23514 a value is too long, 55000 the user already has 100 views, 42501.
create or replace function devart.save_view(page text, name text, query text)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_person uuid := devart_private.person_with_role();
    v_id uuid;
begin
    insert into devart_private.saved_views as v (user_id, page, name, query)
    values (v_person, save_view.page, save_view.name, save_view.query)
    on conflict on constraint saved_views_name_key do update
        set query = excluded.query, updated_at = now()
    returning v.id into v_id;
    if (select count(*) from devart_private.saved_views v where v.user_id = v_person) > 100 then
        perform devart_private.refuse_argument(
            'name', 'You have reached the limit of 100 saved views. Delete one first.', '55000');
    end if;
    return v_id;
end
$$;

-- Deletes one of the caller's views. Returns whether it existed. Errors: 42501.
create or replace function devart.delete_view(view_id uuid)
returns boolean language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_person uuid := devart_private.person_with_role();
begin
    delete from devart_private.saved_views v
    where v.id = delete_view.view_id and v.user_id = v_person;
    return found;
end
$$;
