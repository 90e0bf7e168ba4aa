-- The counts of totals: checking, adding, releasing and resetting them.

-- The fields of a total that decide which calls share a count.
create or replace function devart_private.basis_of_total(p_total jsonb)
returns jsonb language plpgsql immutable
set search_path = pg_catalog, pg_temp as $$
declare
    v_period constant text := nullif(p_total ->> 'period', 'none');
begin
    return jsonb_build_object('per', btrim(p_total ->> 'per'), 'period', v_period, 'time_zone',
        case when v_period is not null then coalesce(p_total ->> 'time_zone', 'UTC') end);
end
$$;

-- The end of the total's period that contains p_at, or infinity.
create or replace function devart_private.end_of_total(p_total jsonb, p_at timestamptz)
returns timestamptz language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return (devart_private.budget_window(
        coalesce(p_total ->> 'period', 'none')::devart.budget_period,
        coalesce(p_total ->> 'time_zone', 'UTC'), p_at)).window_end;
end
$$;

-- A verdict that has a count, with a reason if the call would take p_used over the limit.
create or replace function devart_private.with_count(p_verdict jsonb, p_used numeric)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_total constant jsonb := p_verdict #> '{definition,total}';
begin
    if p_used + (p_verdict #>> '{count,amount}')::numeric > (p_verdict #>> '{count,max}')::numeric
    then
        return p_verdict || jsonb_build_object('reason', concat(
            (p_verdict ->> 'reason') || ' ', 'The call would exceed the limit of ',
            left(v_total ->> 'max', 100),
            ' per ' || left(replace(v_total ->> 'per', 'args.', ''), 100),
            ' a ' || nullif(v_total ->> 'period', 'none'), '.'));
    end if;
    return p_verdict;
end
$$;

-- Locks the counts of these verdicts, and creates the missing ones. Returns the verdicts as
-- with_count does, each with its count_id, and with the count among its parts if it is exceeded.
create or replace function devart_private.lock_counts(p_project_id uuid, p_verdicts jsonb)
returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_now constant timestamptz := clock_timestamp();
    v_verdict jsonb;
    v_checked jsonb;
    v_key devart_private.policy_counts;
    v_id uuid;
    v_used numeric;
begin
    for v_index in 0..jsonb_array_length(p_verdicts) - 1 loop
        v_verdict := p_verdicts -> v_index;
        continue when not v_verdict ? 'count';
        v_key.policy := v_verdict ->> 'name';
        v_key.per_digest := v_verdict #>> '{count,digest}';
        v_key.window_end := devart_private.end_of_total(v_verdict #> '{definition,total}', v_now);
        select c.id, c.used into v_id, v_used from devart_private.policy_counts c
        where (c.project_id, c.policy, c.per_digest, c.window_end)
            = (p_project_id, v_key.policy, v_key.per_digest, v_key.window_end)
        for no key update;
        if not found then
            insert into devart_private.policy_counts as c (
                project_id, policy, per_digest, window_end, basis, customer)
            values (p_project_id, v_key.policy, v_key.per_digest, v_key.window_end,
                devart_private.basis_of_total(v_verdict #> '{definition,total}'),
                v_verdict #>> '{count,customer}')
            on conflict on constraint policy_counts_key do update set used = c.used
            returning c.id, c.used into v_id, v_used;
        end if;
        v_checked := devart_private.with_count(v_verdict, v_used);
        if v_checked -> 'reason' is distinct from v_verdict -> 'reason' then
            -- Members can read objections, and a digest without a key would confirm a guess.
            v_checked['parts'] := v_checked -> 'parts' || (
                select to_jsonb('count ' || left(encode(sha256(k.secret || sha256(
                    'count'::bytea || k.secret || uuid_send(p_project_id)
                    || uuid_send(v_key.per_digest) || timestamptz_send(v_key.window_end)
                )), 'hex'), 16))
                from devart_private.lease_key k);
        end if;
        p_verdicts[v_index] := v_checked || jsonb_build_object('count_id', v_id);
    end loop;
    return p_verdicts;
end
$$;

-- Adds a recorded call to the counts that lock_counts has locked for it.
create or replace function devart_private.count_tool_call(
    p_call_id uuid, p_key_id uuid, p_verdicts jsonb
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan
set enable_seqscan = off set jit = off set max_parallel_workers_per_gather = 0 as $$
declare
    v_stores_values constant boolean := devart_private.key_stores_prompts(p_key_id);
    v_entry devart_private.policy_entries;
    v_count jsonb;
begin
    for v_index in 0..jsonb_array_length(p_verdicts) - 1 loop
        v_entry.count_id := p_verdicts -> v_index ->> 'count_id';
        continue when v_entry.count_id is null;
        v_count := p_verdicts -> v_index -> 'count';
        v_entry.call_id := p_call_id;
        v_entry.amount := v_count ->> 'amount';
        v_entry.per := case when v_stores_values then v_count ->> 'per' end;
        update devart_private.policy_counts c
        set used = c.used + v_entry.amount, max = coalesce((v_count ->> 'max')::numeric, c.max)
        where c.id = v_entry.count_id;
        insert into devart_private.policy_entries values (v_entry.*);
    end loop;
end
$$;

-- Subtracts a call that had no effect from its counts. Calling it again changes nothing.
create or replace function devart_private.release_counts(p_call_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform from devart_private.policy_counts c
    where c.id in (
        select e.count_id from devart_private.policy_entries e where e.call_id = p_call_id)
    order by c.policy collate "C" for no key update;
    if found then
        with released as (
            delete from devart_private.policy_entries e where e.call_id = p_call_id returning e.*
        )
        update devart_private.policy_counts c set used = c.used - r.amount
        from released r where c.id = r.count_id;
    end if;
end
$$;

-- Refuses a new definition of a total whose calls would no longer find their counts, and deletes
-- the unused counts of other definitions. Errors: 55000.
create or replace function devart_private.require_same_basis(
    p_project_id uuid, p_policy devart.policies
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_basis constant jsonb := devart_private.basis_of_total(p_policy.definition -> 'total');
begin
    if exists (
        select from devart_private.policy_counts c
        where c.project_id = p_project_id and c.policy = p_policy.name and c.basis <> v_basis
          and c.used > 0 and c.window_end > now()
    ) then
        perform devart_private.refuse_argument('total', format(
            'Changing per, period or time_zone would restart the counts of %1$s. Reset them first '
            'with `devart policy reset %1$s --all`, or use a new name.', p_policy.name), '55000');
    end if;
    delete from devart_private.policy_counts c
    where c.project_id = p_project_id and c.policy = p_policy.name and c.basis <> v_basis
      and c.used = 0;
end
$$;

-- Resets counts of a policy, which may have been deleted, and returns their number. Exactly one of
-- the other arguments selects them. The audit log does not get the value of per.
-- Errors: 22023, P0002 no such count, 42501 not an admin.
create or replace function devart.reset_policy_counts(
    policy text, per text default null, count_id uuid default null, every boolean default false
)
returns int language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_project_id constant uuid := devart.current_project();
    v_digest constant uuid := left(encode(sha256(convert_to(per, 'UTF8')), 'hex'), 32);
    v_counts int;
    v_used numeric;
begin
    perform devart_private.require_admin('people');
    perform devart_private.check_length('policy', coalesce(policy, ''), 64);
    if num_nonnulls(per, count_id, nullif(every, false)) <> 1 then
        perform devart_private.refuse_argument(
            'per', 'Give exactly one of per, count_id and every.');
    end if;
    with deleted as (
        delete from devart_private.policy_counts c
        where c.project_id = v_project_id and c.policy = policy and c.window_end > now()
          and (every or c.per_digest = v_digest or c.id = count_id)
        returning c.used
    )
    select count(*), sum(d.used) into v_counts, v_used from deleted d where d.used > 0;
    if v_counts > 0 then
        insert into devart.audit_log (actor, action, table_name, row_id, after, project_id)
        values (devart_private.actor(), 'reset', 'policy_counts', coalesce(count_id::text, policy),
            jsonb_build_object('name', policy, 'counts', v_counts, 'used', v_used), v_project_id);
    elsif every is not true then
        perform devart_private.refuse_argument(
            case when per is null then 'count_id' else 'per' end,
            format('The policy %s has no such count.', policy), 'P0002');
    elsif not exists (
        select from devart.policies p where p.project_id = v_project_id and p.name = policy
    ) then
        perform devart_private.refuse_argument(
            'policy', format('No policy has the name %s.', policy), 'P0002');
    end if;
    return v_counts;
end
$$;

-- Deletes the counts that consist only of calls that an erasure covers, among those of p_call_ids.
-- Their digests would confirm a guessed value of `per`. Totals by agent or tool, or without `per`,
-- are shared, and stay.
create or replace function devart_private.erase_policy_counts(p_erasure_id uuid, p_call_ids uuid[])
returns void language sql
set search_path = pg_catalog, pg_temp as $$
    delete from devart_private.policy_counts c
    where c.id in (
        select e.count_id from devart_private.policy_entries e where e.call_id = any (p_call_ids))
      and case when c.basis ->> 'per' not in ('agent', 'tool') then not exists (
            select from devart_private.policy_entries e
            where e.count_id = c.id and not devart_private.is_erased(p_erasure_id, e.call_id)
        ) and c.used = (
            select sum(e.amount) from devart_private.policy_entries e where e.count_id = c.id) end
$$;

-- Deletes up to p_limit counts whose period ended a day ago, and the tests that were abandoned.
-- Returns the number of counts.
create or replace function devart_private.forget_policy_counts(p_limit int)
returns int language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_count int;
begin
    if not devart_private.clock_is_steady() then
        return 0;
    end if;
    delete from devart_private.policy_tests t where t.created_at < now() - interval '1 day';
    delete from devart_private.policy_counts c where c.id = any (array(
        select o.id from devart_private.policy_counts o
        where o.window_end < now() - interval '1 day' and o.window_end < 'infinity'
        order by o.window_end limit p_limit for update skip locked));
    get diagnostics v_count = row_count;
    return v_count;
end
$$;
