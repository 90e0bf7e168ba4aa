-- A member's own budget in a project, and requests to raise it. These are approvals with the
-- subject `allowance`, whose subject_id is the budget (see approvals/approvals.sql).

-- Returns the caller's budget in the current project, and their latest request to raise it.
-- Errors: 42501 not a member.
create or replace function devart.my_allowance()
returns table (
    budget_usd numeric, period text, spent_usd numeric, remaining_usd numeric,
    window_end timestamptz, requested_usd numeric, request_status text, request_note text,
    stores_personal_prompts boolean, prompt_role text
)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart_private.person_with_role();
    v_project devart.projects;
    v_budget devart.budgets;
begin
    select p.* into v_project from devart.projects p where p.id = (select devart.current_project());
    select n.* into v_budget from devart.budgets b, devart_private.budget_now(b) n
    where b.scope = 'user' and b.scope_id = devart_private.member_scope_id(v_project.id, v_user_id);
    -- The project's default becomes a budget at the member's first call.
    budget_usd := coalesce(v_budget.budget_usd, v_project.member_budget_usd);
    if budget_usd is null then
        select coalesce(sum(k.usd), 0) into spent_usd
        from devart_private.key_spending(v_project.id) k where k.user_id = v_user_id;
    else
        period := coalesce(v_budget.period, v_project.member_budget_period);
        spent_usd := coalesce(v_budget.spent_usd, 0);
        remaining_usd := greatest(budget_usd - spent_usd - coalesce(v_budget.held_usd, 0), 0);
        window_end := nullif(v_budget.window_end, 'infinity');
    end if;
    select a.cost_usd, a.status, a.note into requested_usd, request_status, request_note
    from devart.approvals a
    where a.subject_id = v_budget.id and a.subject = 'allowance'
      and (a.status = 'PENDING' or a.created_at > now() - interval '30 days')
    order by a.id desc limit 1;
    stores_personal_prompts := v_project.stores_personal_prompts;
    prompt_role := v_project.prompt_role;
    return next;
end
$$;

-- The text of the request that approvers see.
create or replace function devart_private.allowance_terms(
    p_budget devart.budgets, p_member text, p_usd numeric, p_reason text
)
returns bytea language sql stable
set search_path = pg_catalog, pg_temp as $$
    select convert_to(concat_ws(E'\n',
        format('Raise the budget of %s by $%s%s.', p_member, p_usd,
            ' for this ' || nullif(p_budget.period, 'none')),
        format('Spent so far: $%s of $%s.',
            trim_scale(p_budget.spent_usd), trim_scale(p_budget.budget_usd)),
        'Reason: ' || regexp_replace(p_reason, '[[:space:]]+', ' ', 'g')), 'UTF8')
$$;

-- Requests a higher budget for the caller, and returns the approval's id.
-- Errors: 22023, 42501 not a member, 55000 no budget, a pending request or an archived project.
create or replace function devart.request_allowance(amount_usd numeric, reason text default null)
returns uuid language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
declare
    v_user_id uuid := devart_private.person_with_role();
    v_project_id uuid := devart.current_project();
    v_member text := (
        select coalesce(u.email, u.id::text) from auth.users u where u.id = v_user_id);
    v_budget devart.budgets;
    v_id uuid;
begin
    perform devart_private.require_active_project(v_project_id);
    perform devart_private.check_amount('amount_usd', amount_usd, 1e9);
    perform devart_private.check_length('reason', reason, 500);
    if (amount_usd >= 0.01) is not true then
        perform devart_private.refuse_argument('amount_usd', 'must be at least 0.01');
    end if;
    amount_usd := trim_scale(round(amount_usd, 6));
    v_id := devart_private.member_budget(v_project_id, v_user_id);
    select n.* into v_budget from devart.budgets b, devart_private.budget_now(b) n
    where b.id = v_id;
    if not found then
        perform devart_private.refuse_argument(
            'amount_usd', 'You have no budget of your own in this project to raise.', '55000');
    end if;
    insert into devart.approvals as a (
        project_id, subject, subject_id, digest, action, summary, cost_usd, quorum, requested_by,
        detail, expires_at)
    select v_project_id, 'allowance', v_budget.id, sha256(t.terms), t.terms,
        format('%s asks for $%s more', v_member, amount_usd), amount_usd,
        devart_private.setting_number('approval_quorum')::int, v_user_id,
        jsonb_build_object('member', v_member),
        least(v_budget.window_end, now() + make_interval(
            secs => devart_private.setting_number('approval_expiry_seconds')::float8))
    from devart_private.allowance_terms(v_budget, v_member, amount_usd, reason) as t (terms)
    on conflict do nothing
    returning a.id into v_id;
    if not found then
        perform devart_private.refuse_argument(
            'amount_usd', 'Your earlier request is still waiting for a decision.', '55000');
    end if;
    return v_id;
end
$$;

-- Changes the amount of a request. If it needs several approvers, the amount cannot exceed the
-- member's terms, which the other approvers read, also in chats. Errors: 22023.
create or replace function devart_private.change_allowance(
    p_approval devart.approvals, p_usd numeric
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if (p_usd >= 0.01) is not true then
        perform devart_private.refuse_argument('amount_usd', 'must be at least 0.01');
    elsif p_usd > p_approval.cost_usd and p_approval.quorum > 1 then
        perform devart_private.refuse_argument('amount_usd', format(
            'must be at most %s, because the request needs several approvers',
            trim_scale(p_approval.cost_usd)));
    end if;
    update devart.approvals a set cost_usd = round(p_usd, 6) where a.id = p_approval.id;
end
$$;

create or replace function devart_private.approval_decisions_allowance()
returns text[] language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select '{approve,reject}'::text[]
$$;

-- Always true, so that the request can still be rejected after its budget is removed.
create or replace function devart_private.approval_is_current_allowance(p_approval devart.approvals)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select true
$$;

-- Ends the requests of a user in the projects that they have left.
create or replace function devart_private.end_requests_of_former_member()
returns trigger language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
begin
    update devart.approvals a set status = 'EXPIRED', decided_at = now(), decision = 'expire'
    where a.status = 'PENDING' and a.subject = 'allowance' and a.requested_by = old.user_id
      and devart_private.role_in(a.project_id, old.user_id) is null;
    return null;
end
$$;
create or replace trigger user_roles_end_requests after delete or update of role
    on devart.user_roles
    for each row execute function devart_private.end_requests_of_former_member();
create or replace trigger project_members_end_requests after delete on devart.project_members
    for each row execute function devart_private.end_requests_of_former_member();

-- Raises the member's budget for the current window.
-- Errors: 55000 the budget has been removed, or the user has no role.
create or replace function devart_private.approval_granted_allowance(
    p_approval devart.approvals, p_substitute uuid
)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform from devart_private.lock_budgets(array[p_approval.subject_id], true);
    if not found then
        perform devart_private.refuse_argument(
            'approval_id', 'The member''s budget has been removed. Reject the request.', '55000');
    elsif devart_private.role_in(p_approval.project_id, p_approval.requested_by) is null then
        perform devart_private.refuse_argument('approval_id',
            'The user is suspended or has left the project. Reject the request.', '55000');
    end if;
    perform devart_private.raise_limit(p_approval.subject_id, p_approval.cost_usd);
end
$$;

-- Nothing waits for the decision. The member reads it in my_allowance.
create or replace function devart_private.approval_rejected_allowance(
    p_approval devart.approvals, p_why text
)
returns void language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select
$$;
