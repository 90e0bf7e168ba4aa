-- Creates and continues assignments. An assignment's task has its prompt as the description, and
-- its other settings as the payload, so that an approval of the task covers them.

-- Returns the environment to store, in the form of a parsed .github/devart.yml. Errors: 22023.
create or replace function devart_private.checked_environment(p_environment jsonb, p_field text)
returns jsonb language plpgsql strict
set search_path = pg_catalog, pg_temp set standard_conforming_strings = on as $$
begin
    perform devart_private.check_json(p_environment, p_field, 1 << 17);
    perform devart_private.check_proposed_json(p_field, p_environment, '{
        "type": "object", "additionalProperties": false, "properties": {
            "setup": {"type": ["string", "null"]}, "services": {"type": ["string", "null"]},
            "reports": {"type": "array", "maxItems": 20, "items": {"type": "string"}},
            "verify": {"type": "array", "items": {
                "type": "object", "required": ["name", "command"], "additionalProperties": false,
                "properties": {
                    "name": {"type": "string", "minLength": 1, "maxLength": 200},
                    "command": {"type": "string", "pattern": "[^ \t\n\r]"}}}}}}');
    return '{"setup": null, "services": null, "verify": []}' || p_environment;
end
$$;

-- Errors: 22023.
create or replace function devart_private.check_prompt(p_field text, p_text text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if p_text is null or p_text !~ '[^[:space:]]' then
        perform devart_private.refuse_argument(p_field, 'must not be empty');
    elsif octet_length(p_text) > 100000 then
        perform devart_private.refuse_argument(
            p_field, 'must have at most 100,000 bytes: attach long texts as files');
    end if;
end
$$;

create or replace function devart_private.title_of_prompt(p_prompt text)
returns text language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select case when char_length(l) > 100 then rtrim(left(l, 99)) || '…' else l end
    from rtrim(substring(p_prompt from '[^[:space:]][^[:cntrl:]]*')) l
$$;

-- Inserts the task of an assignment in this conversation, and starts it if nothing holds it.
-- p_new has the columns that a caller chooses. Errors: 22023, 23503 a dependency.
create or replace function devart_private.insert_assignment(
    p_new devart.tasks, p_issue_id uuid, p_budget_usd numeric, p_files uuid[], p_depends_on uuid[]
)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_id constant uuid := devart.uuid_v7();
begin
    -- One that continues a run's assignment has the same key, and spends the run's budget.
    insert into devart_private.assignments (task_id, issue_id, work, key)
    select v_id, p_issue_id, o.work, o.key from (values (1)) one
    left join devart_private.assignments o on o.task_id = p_new.id;
    insert into devart.tasks (
        id, title, description, priority, payload, required_capabilities, max_retries, status,
        trust, idempotency_key, request_digest, workflow_run_id, kind)
    values (
        v_id, p_new.title, p_new.description, p_new.priority, p_new.payload, '{devart:assignment}',
        0, case when p_new.needs_approval then 'AWAITING_APPROVAL' else 'BLOCKED' end
            ::devart.task_status,
        p_new.trust, p_new.idempotency_key, p_new.request_digest, p_new.workflow_run_id,
        'assignment');
    -- It only lowers what the turns may spend, so the project's limit for a task does not apply.
    insert into devart.budgets (
        project_id, scope, scope_id, budget_usd, with_task, alert_thresholds)
    select devart.current_project(), 'task', v_id, p_budget_usd, true, '{}'
    where p_budget_usd is not null;
    perform devart_private.attach_files(v_id, p_files) where cardinality(p_files) > 0;
    insert into devart.task_dependencies (task_id, depends_on)
    select distinct v_id, d from unnest(p_depends_on) d order by d;
    update devart.tasks t set status = 'TODO'
    where t.id = v_id and t.status = 'BLOCKED' and t.open_dependencies = 0;
    perform devart_private.advance_assignments(array[v_id]);
    return v_id;
end
$$;

-- Errors: 55000 with each missing thing and its fix.
create or replace function devart_private.require_assignable(p_repository text)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    perform devart_private.refuse_argument(
        'repository', string_agg(format('%s To fix it: %s', p.problem, p.fix), e'\n'), '55000')
    from devart.assignment_problems(p_repository) p where p.is_blocking having count(*) > 0;
end
$$;

-- The assignment that the caller made with this idempotency key, or null. Errors: 23505.
create or replace function devart_private.earlier_assignment(p_new devart.tasks)
returns uuid language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_old constant devart.tasks := (
        select t from devart.tasks t
        where t.idempotency_key = p_new.idempotency_key
          and t.project_id = (select devart.current_project())
          and t.created_by is not distinct from devart.my_id());
begin
    if v_old.id is not null and v_old.request_digest is distinct from p_new.request_digest then
        perform devart_private.refuse_argument(
            'idempotency_key', 'was used for another task', '23505');
    end if;
    return v_old.id;
end
$$;

-- environment is a parsed devart.yml, which counts only if the repository has none; an empty one
-- turns inference off. goal is a command that passes when the work is done, and only_if rules the
-- repository out by exiting with 1. script makes the change before any model is called, and prompt
-- may then be null. dry_run proposes nothing. The other optional arguments work as in create_task.
-- Errors: 22023, 23503 a dependency, 23505 the key was used with other arguments, 55000 a rule, the
-- bridge or its credential is missing, 42501.
create or replace function devart.assign(
    prompt text, repository text, title text default null, base text default null,
    environment jsonb default null, budget_usd numeric default null,
    priority devart.task_priority default null, files uuid[] default null,
    depends_on uuid[] default null, needs_approval boolean default false,
    untrusted boolean default false, idempotency_key text default null, goal text default null,
    dry_run boolean default false, only_if text default null, script text default null,
    pr_title text default null, pr_body text default null, labels text[] default null,
    reviewers text[] default null
)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_project_id constant uuid := devart.current_project();
    v_given constant jsonb := jsonb_strip_nulls(jsonb_build_object(
        'only_if', only_if, 'script', script, 'pr_title', pr_title, 'pr_body', pr_body,
        'labels', array_remove(labels, null), 'reviewers', array_remove(reviewers, null)));
    v_rule devart.github_rules;
    v_new devart.tasks;
begin
    perform devart_private.require_supervisor('tasks');
    perform devart_private.check_prompt('prompt', prompt)
    where prompt is not null or script is null;
    perform devart_private.check_length('title', title, 300);
    perform devart_private.check_base(base);
    perform devart_private.check_list('depends_on', depends_on);
    environment := devart_private.checked_environment(nullif(environment, 'null'), 'environment');
    perform devart_private.check_instructions(
        v_given || jsonb_build_object('prompt', prompt, 'goal', goal, 'dry_run', dry_run is true));
    if budget_usd is not null then
        budget_usd := devart_private.validated_amount('budget_usd', budget_usd);
    end if;
    if idempotency_key is not null then
        v_new.idempotency_key := idempotency_key;
        v_new.request_digest := sha256(convert_to(jsonb_build_array(
            'assign', prompt, repository, title, base, environment, trim_scale(budget_usd),
            priority, files, depends_on, needs_approval is true, untrusted is true, goal,
            dry_run is true)::text || coalesce(nullif(v_given, '{}')::text, ''), 'UTF8'));
        -- Makes a repeated request wait for the standbys, as in begin_idempotent.
        perform pg_logical_emit_message(true, 'devart.repeated', '');
        if devart_private.earlier_assignment(v_new) is not null then
            return devart.assignment(devart_private.earlier_assignment(v_new));
        end if;
    end if;
    perform devart_private.require_active_project(v_project_id);
    perform devart_private.require_assignable(repository);
    v_rule := devart_private.rule_of_repository(repository, 'work');
    v_new.title :=
        coalesce(title, devart_private.title_of_prompt(prompt), pr_title, 'Run a script');
    v_new.description := prompt;
    v_new.priority := coalesce(priority, v_rule.priority);
    v_new.needs_approval := needs_approval is true;
    v_new.trust := case when untrusted then 'external' else 'internal' end;
    v_new.payload := jsonb_strip_nulls(jsonb_build_object(
        'repository', repository, 'base', coalesce(base, v_rule.base), 'environment', environment,
        'goal', goal, 'dry_run', nullif(dry_run, false))) || v_given;
    v_new.id := devart_private.insert_assignment(
        v_new, devart_private.begin_conversation(
            v_project_id, repository, v_new.title, v_new.payload ->> 'base'),
        budget_usd, files, depends_on);
    return devart.assignment(v_new.id);
exception when unique_violation then
    -- A concurrent request had the same key.
    if devart_private.earlier_assignment(v_new) is null then
        raise;
    end if;
    return devart.assignment(devart_private.earlier_assignment(v_new));
end
$$;

-- Starts a turn, as a /devart comment does. A failed assignment reopens. After a reply, a new
-- assignment with the same settings follows. id can be any assignment of the conversation.
-- Errors: P0002, 22023 message, 55000 it cannot continue, 42501.
create or replace function devart.continue_assignment(id uuid, message text)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_issue devart_private.coding_conversations;
    v_task devart.tasks;
begin
    perform devart_private.require_supervisor('tasks');
    perform devart_private.check_prompt('message', message);
    perform from devart.tasks t
    where t.id = any (array(
            select o.task_id from devart_private.assignments a
            join devart_private.assignments o on o.issue_id = a.issue_id where a.task_id = id))
      and devart_private.in_project(t.project_id)
    order by t.id for no key update;
    if not found then
        perform devart_private.refuse_argument(
            'id', format('No assignment has the id %s.', id), 'P0002');
    end if;
    v_issue := devart_private.issue_of_assignment(id);
    v_task := devart_private.assignment_of_issue(v_issue.id);
    -- Another message may have added it while this one waited for the lock.
    select t.* into v_task from devart.tasks t where t.id = v_task.id for no key update;
    perform devart_private.refuse_argument('id', w, '55000')
    from devart_private.refusal_of(v_task.id, 'message') w where w is not null;
    perform devart_private.require_active_project(v_task.project_id);
    perform devart_private.require_assignable(v_issue.name);
    if v_task.status = 'DONE' then
        v_task.description := message;
        v_task.idempotency_key := null;
        v_task.request_digest := null;
        v_task.id := devart_private.insert_assignment(v_task, v_issue.id, (
            select b.budget_usd - b.raised_usd from devart.budgets b
            where b.scope = 'task' and b.scope_id = v_task.id), null, null);
    else
        perform devart_private.reopen_assignment(v_task.id);
        perform devart_private.make_way_for_turn(v_issue.id, true);
        perform devart_private.add_issue_turn(jsonb_build_object(
            'issue_id', v_issue.id, 'kind', 'prompt', 'subject', gen_random_uuid(),
            'author', devart.my_id(), 'message', message));
    end if;
    return devart.assignment(v_task.id);
end
$$;
