-- Gateway keys with their owners and spending.

-- Returns a project's spending in the current month (UTC), by key and user. The nil UUID stands for
-- no key or no user.
create or replace function devart_private.month_spending(p_project_id uuid)
returns table (key_id uuid, user_id uuid, spent_usd numeric) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select d.key_id, d.user_id, sum(d.spent_usd)
    from (
        select r.* from devart_private.report_days r where r.project_id = p_project_id
        union all
        select r.* from devart_private.report_between(
            devart_private.summed_up_to(), 'ffffffff-ffff-ffff-ffff-ffffffffffff', null,
            p_project_id) r
    ) d
    where d.day >= date_trunc('month', now() at time zone 'UTC')::date
    group by d.key_id, d.user_id
$$;

create or replace function devart_private.key_spending(p_project_id uuid)
returns table (key_id uuid, user_id uuid, usd numeric) language sql stable
set search_path = pg_catalog, pg_temp as $$
    select m.* from devart_private.month_spending(p_project_id) m
    where m.key_id <> '00000000-0000-0000-0000-000000000000'
$$;

-- Errors: 22023 max_rows is not 1 to 1000.
create or replace function devart.list_gateway_keys(
    own boolean default false, revoked boolean default false, before uuid default null,
    max_rows int default 50
)
returns table (
    id uuid, name text, prefix text, user_id uuid, owner text, is_own boolean, status text,
    models text[], tools text[], store_prompts boolean, budget_usd numeric, period text,
    spent_usd numeric, created_at timestamptz, expires_at timestamptz, last_used_at timestamptz,
    customer_from_request boolean
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_project_id uuid := devart.current_project();
    v_user_id uuid := devart.my_user_id();
    v_is_admin boolean := not devart_private.is_api_caller() or devart.get_my_role() = 'admin';
begin
    perform devart_private.check_max_rows(max_rows);
    if not devart_private.sees_project(v_project_id) then
        return;
    end if;
    return query
    select k.id, k.name, k.prefix, k.user_id, u.email::text, (k.user_id = v_user_id) is true,
        case when k.revoked_at is not null then 'revoked'
             when k.expires_at <= now() then 'expired'
             when k.user_id is not null and devart_private.role_in(k.project_id, k.user_id) is null
                 then 'suspended'
             else 'active' end,
        k.models, k.tools, k.store_prompts, n.budget_usd::numeric, n.period::text,
        coalesce(n.spent_usd::numeric, m.usd, 0), k.created_at, k.expires_at, k.last_used_at,
        k.customer_from_request
    from (
        select g.* from devart.gateway_keys g
        where g.project_id = v_project_id and (before is null or g.id < before)
          and (revoked or g.revoked_at is null)
          and (g.user_id = v_user_id or own is not true and (g.user_id is null or v_is_admin))
        order by g.id desc limit max_rows) k
    left join auth.users u on u.id = k.user_id
    left join devart.budgets b on b.scope = 'key' and b.scope_id = k.id
    left join devart_private.budget_now(b) n on true
    left join devart_private.key_spending(v_project_id) m on m.key_id = k.id
    order by k.id desc;
end
$$;
