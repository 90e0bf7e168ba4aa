-- Creating, changing, rotating and revoking gateway keys. gateway_caller authenticates them.

create or replace trigger gateway_keys_audit
    after insert or delete or update of
        name, user_id, prefix, models, tools, store_prompts, customer_from_request, expires_at,
        revoked_at
    on devart.gateway_keys
    for each row execute function devart_private.audit();

-- Generates a key of the form dvk_<id, 12>_<secret, 32> from the random parts of an agent key. The
-- first 16 characters are the prefix, which is not secret.
create or replace function devart_private.new_key_secret()
returns text language sql
set search_path = pg_catalog, pg_temp as $$
    select 'dvk' || substr(devart.generate_api_key(), 4, 46)
$$;

-- Stores the hash of a secret, and returns the only response that contains the secret.
create or replace function devart_private.issue_key_secret(p_key devart.gateway_keys, p_secret text)
returns jsonb language sql
set search_path = pg_catalog, pg_temp as $$
    insert into devart_private.gateway_key_secrets (prefix, key_id, key_sha256)
    values (left(p_secret, 16), p_key.id, sha256(convert_to(p_secret, 'UTF8')))
    returning jsonb_build_object(
        'id', p_key.id, 'name', p_key.name, 'prefix', prefix, 'api_key', p_secret,
        'expires_at', p_key.expires_at)
$$;

-- Requires the admin rights for both money and agents, because an application's key spends outside
-- every member's budget and calls tools as an agent does. Errors: 42501.
create or replace function devart_private.require_key_admin()
returns void language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_admin('money');
    perform devart_private.require_admin('agents');
end
$$;

-- Locks a key for its owner or an admin. Errors: P0002, 42501.
create or replace function devart_private.key_to_revoke(p_key_id uuid)
returns devart.gateway_keys language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key devart.gateway_keys;
begin
    select k.* into v_key from devart.gateway_keys k
    where k.id = p_key_id and devart_private.sees_project(k.project_id)
      and (k.user_id is null or k.user_id = devart.my_user_id()
           or coalesce(devart.get_my_role(), 'admin') = 'admin')
    for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'key_id', format('No gateway key has the id %s.', p_key_id), 'P0002');
    elsif (v_key.user_id = devart.my_user_id()) is not true then
        perform devart_private.require_key_admin();
    end if;
    return v_key;
end
$$;

-- Like key_to_revoke, but only the owner may change a personal key: an admin must not spend in a
-- member's name. Errors: P0002, 42501, 55000 the key is revoked.
create or replace function devart_private.key_to_change(p_key_id uuid)
returns devart.gateway_keys language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_key devart.gateway_keys;
begin
    perform devart_private.lock_own_account();
    v_key := devart_private.key_to_revoke(p_key_id);
    if v_key.user_id is not null and v_key.user_id is distinct from devart.my_user_id() then
        perform devart_private.refuse_argument(
            'key_id', 'Only its owner can change or rotate a personal key.', '42501');
    elsif v_key.revoked_at is not null then
        perform devart_private.refuse_argument(
            'key_id', 'The key is revoked. Create a new one.', '55000');
    end if;
    return v_key;
end
$$;

-- A member must not spend in a customer's name. Errors: 22023.
create or replace function devart_private.check_customer_from_request(
    p_user_id uuid, p_is_on boolean
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_is_on and p_user_id is not null then
        perform devart_private.refuse_argument(
            'customer_from_request', 'is only for an application''s key');
    end if;
end
$$;

-- Errors: 22023, 23505 the name is taken, 42501, 53400 too many keys, 55000 an archived project or
-- a viewer who needs a budget.
create or replace function devart.create_gateway_key(
    name text, application boolean default false, budget_usd numeric default null,
    period devart.budget_period default null, models text[] default null, tools text[] default null,
    expires_at timestamptz default null, store_prompts boolean default null,
    customer_from_request boolean default false
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_project_id uuid := devart.current_project();
    v_secret text := devart_private.new_key_secret();
    v_user_id uuid;
    v_refusal text;
    v_key devart.gateway_keys;
begin
    perform devart_private.lock_own_account();
    if application then
        perform devart_private.require_key_admin();
    elsif devart.my_user_id() is null then
        perform devart_private.refuse_argument(
            'application', 'Only a user can have a personal key. Create one for an application.',
            '42501');
    else
        v_user_id := devart_private.person_with_role();
    end if;
    perform devart_private.require_active_project(v_project_id);
    v_refusal := devart_private.personal_key_refusal(v_project_id, v_user_id, devart.get_my_role());
    if v_refusal is not null then
        perform devart_private.refuse_argument(
            'project', format('The key was not created: %s.', v_refusal), '55000');
    end if;
    name := btrim(name);
    perform devart_private.check_length('name', coalesce(name, ''), 100);
    if name ~ '[[:cntrl:]]' then
        perform devart_private.refuse_argument('name', 'must not contain control characters');
    end if;
    perform devart_private.check_key_limits(
        v_project_id, to_jsonb(models), to_jsonb(tools), expires_at);
    perform devart_private.check_customer_from_request(v_user_id, customer_from_request);
    if (select count(*) >= 50 from devart.gateway_keys k
        where k.project_id = v_project_id and k.user_id = v_user_id and k.revoked_at is null) then
        perform devart_private.refuse_argument(
            'name', 'You already have 50 keys in this project. Revoke one first.', '53400');
    end if;
    insert into devart.gateway_keys as k (
        project_id, name, user_id, created_by, prefix, models, tools, store_prompts, expires_at,
        customer_from_request
    ) values (
        v_project_id, name, v_user_id, devart.my_id(), left(v_secret, 16), models[:], tools[:],
        coalesce(store_prompts, v_user_id is null), expires_at, customer_from_request is true)
    on conflict do nothing
    returning k.* into v_key;
    if not found then
        perform devart_private.refuse_argument('name', format(
            'A key named %s already exists. Rotate or revoke it, or choose another name.', name),
            '23505');
    end if;
    perform devart_private.set_key_budget(v_key, budget_usd, period);
    return devart_private.issue_key_secret(v_key, v_secret);
end
$$;

-- Errors: those of key_to_change, 22023.
create or replace function devart.update_gateway_key(key_id uuid, changes jsonb)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_key devart.gateway_keys := devart_private.key_to_change(key_id);
begin
    perform devart_private.check_changes(
        changes, '{budget_usd,period,models,tools,expires_at,store_prompts,customer_from_request}');
    perform devart_private.check_key_limits(
        v_key.project_id, changes -> 'models', changes -> 'tools',
        (changes ->> 'expires_at')::timestamptz);
    if jsonb_typeof(changes -> 'store_prompts') <> 'boolean' then
        perform devart_private.refuse_argument('store_prompts', 'must be true or false');
    elsif jsonb_typeof(changes -> 'customer_from_request') <> 'boolean' then
        perform devart_private.refuse_argument('customer_from_request', 'must be true or false');
    elsif changes ? 'period' and not changes ? 'budget_usd' then
        perform devart_private.refuse_argument('budget_usd', 'is required with a period');
    end if;
    v_key := jsonb_populate_record(v_key, changes);
    perform devart_private.check_customer_from_request(v_key.user_id, v_key.customer_from_request);
    update devart.gateway_keys k
    set models = v_key.models, tools = v_key.tools, expires_at = v_key.expires_at,
        store_prompts = v_key.store_prompts, customer_from_request = v_key.customer_from_request
    where k.id = v_key.id;
    if changes ? 'budget_usd' then
        perform devart_private.set_key_budget(
            v_key, (changes ->> 'budget_usd')::numeric,
            (changes ->> 'period')::devart.budget_period);
    end if;
end
$$;

-- Errors: those of key_to_change, 22023, 55000 the key has expired.
create or replace function devart.rotate_gateway_key(key_id uuid, grace_seconds int default 0)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_key devart.gateway_keys := devart_private.key_to_change(key_id);
    v_secret text := devart_private.new_key_secret();
begin
    if (grace_seconds between 0 and 30 * 86400) is not true then
        perform devart_private.refuse_argument('grace_seconds', 'must be 0 to 2592000 (30 days)');
    elsif v_key.expires_at <= now() then
        perform devart_private.refuse_argument(
            'key_id', 'The key has expired. Change its expiry first.', '55000');
    end if;
    delete from devart_private.gateway_key_secrets s
    where s.key_id = v_key.id and (s.prefix <> v_key.prefix or grace_seconds = 0);
    update devart_private.gateway_key_secrets s
    set expires_at = now() + make_interval(secs => grace_seconds) where s.key_id = v_key.id;
    update devart.gateway_keys k set prefix = left(v_secret, 16) where k.id = v_key.id;
    return devart_private.issue_key_secret(v_key, v_secret);
end
$$;

-- Revokes a key, and deletes its secrets and budget. The key's row stays for cost reports.
create or replace function devart_private.end_gateway_key(p_key devart.gateway_keys)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.gateway_keys k set revoked_at = now()
    where k.id = p_key.id and k.revoked_at is null;
    delete from devart_private.gateway_key_secrets s where s.key_id = p_key.id;
    perform devart_private.set_key_budget(p_key, null, null);
end
$$;

-- Revokes a user's keys in the projects that they have left, so that a key which has leaked in the
-- meantime does not work again if they rejoin. A suspension only pauses keys.
create or replace function devart_private.revoke_keys_of_former_member()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.end_gateway_key(k)
    from devart.gateway_keys k join devart.projects p on p.id = k.project_id
    where k.user_id = old.user_id and k.revoked_at is null
      and not exists (
          select from devart.user_roles r
          where r.user_id = k.user_id and (r.role = 'admin' or p.id = devart.default_project()))
      and not exists (
          select from devart.project_members m where m.user_id = k.user_id and m.project_id = p.id);
    return null;
end
$$;
create or replace trigger user_roles_revoke_keys after delete or update of role on devart.user_roles
    for each row execute function devart_private.revoke_keys_of_former_member();
create or replace trigger project_members_revoke_keys after delete on devart.project_members
    for each row execute function devart_private.revoke_keys_of_former_member();

-- Errors: P0002, 42501.
create or replace function devart.revoke_gateway_key(key_id uuid)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.end_gateway_key(devart_private.key_to_revoke(key_id));
end
$$;

-- Errors: 22023, 42501 not an admin of the project.
create or replace function devart.store_personal_prompts(enabled boolean)
returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.require_admin('people');
    if enabled is null then
        perform devart_private.refuse_argument('enabled', 'must be true or false');
    end if;
    update devart.projects p set stores_personal_prompts = enabled
    where p.id = (select devart.current_project());
end
$$;
