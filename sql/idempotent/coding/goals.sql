-- An assignment's goal and condition in its turns: which agents may run them, and their status
-- before any change.

-- Whether no turn of the conversation has left work for this one.
create or replace function devart_private.has_no_earlier_work(p_turn devart_private.coding_turns)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_turn.kind = 'screening' or p_turn.subject is not null and p_turn.continues is null
        and not i.is_published and not exists (
            select from devart_private.coding_turns u
            join devart_private.proposals p on p.task_id = u.task_id where u.issue_id = i.id)
    from devart_private.coding_conversations i where i.id = p_turn.issue_id
$$;

-- The command of the condition, unless the turn has passed it or is beyond it.
create or replace function devart_private.condition_of_turn(p_turn devart_private.coding_turns)
returns text language sql stable
set search_path = pg_catalog, pg_temp as $$
    select devart_private.instructions_of_turn(p_turn) ->> 'only_if'
    where p_turn.has_passed_condition is not true and (devart_private.has_no_earlier_work(p_turn)
        or p_turn.kind = 'redo' and p_turn.is_on_branch is false)
$$;

-- Whether a turn has a goal, and its work could still be not needed, since none of it is on GitHub.
create or replace function devart_private.may_be_unneeded(p_turn devart_private.coding_turns)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_turn.subject is not null and p_turn.is_on_branch is not true and not i.is_published
        and devart_private.instructions_of_turn(p_turn) ? 'goal' and not exists (
            select from devart_private.coding_turns u
            join devart_private.proposals p on p.task_id = u.task_id
            where u.issue_id = i.id and p.commit_id is not null)
    from devart_private.coding_conversations i where i.id = p_turn.issue_id
$$;

-- Whether the bridge must read the base for this attempt. It may have been fixed since the last.
create or replace function devart_private.awaits_base(p_turn devart_private.coding_turns)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_turn.commit_id is null or exists (
        select from devart.tasks t
        where t.id = p_turn.task_id and p_turn.base_read_attempt < t.attempt
          and devart_private.may_be_unneeded(p_turn))
$$;

-- The goal as a turn's checkout has it, or null. A turn with earlier work has recheck_commit
-- instead of checks_base, if the goal has not run on that head.
create or replace function devart_private.goal_of_turn(p_turn devart_private.coding_turns)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'command', g -> 'goal', 'variables', coalesce(g -> 'variables', '{}'),
        'is_required', not i.is_published or p_turn.kind = 'redo', 'checks_base', c.checks_base,
        'recheck_commit', case when not c.checks_base and devart_private.may_be_unneeded(p_turn)
            and not exists (
                select from devart_private.coding_turns u
                where u.issue_id = i.id and u.goal_commit = p_turn.base_head
                  and coalesce(u.revision, 0) = coalesce(p_turn.revision, 0))
            then p_turn.base_head end)
    from devart_private.coding_conversations i, devart_private.instructions_of_turn(p_turn) g,
        lateral (
        select g ? 'dry_run' and not g ? 'script' or p_turn.goal_on_base is distinct from 'failed'
            and devart_private.has_no_earlier_work(p_turn)) c (checks_base)
    where i.id = p_turn.issue_id and g ? 'goal'
      and (p_turn.kind <> 'screening' or g ->> 'screening' = 'goal' or not g ? 'only_if')
$$;

-- Declines a trial, or a turn with a goal, a condition or a script, unless its agent has announced
-- under this lease that it runs them. An SDK would ignore them. Returns the reason, or null.
create or replace function devart_private.decline_unless_goal_runs(
    p_task_id uuid, p_lease_token uuid
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_reason text;
begin
    select format('The assignment has %s, which only `devart agent run` can run, and only in its '
            'sandbox. Start a runner without --no-sandbox.',
        case when u.kind = 'trial' then 'a trial' when g ? 'script' then 'a script'
            when g ? 'goal' then 'a goal' else 'a condition' end)
    into v_reason from devart_private.coding_turns u, devart_private.instructions_of_turn(u) g
    where u.task_id = p_task_id and (g ?| '{goal,only_if,script}' or u.kind = 'trial')
      and u.goal_lease_digest is distinct from sha256(uuid_send(p_lease_token));
    perform devart.decline_task(p_task_id, p_lease_token, v_reason, true)
    where v_reason is not null;
    return v_reason;
end
$$;

-- The core's Outcome of a run before any change, in which met means that no change is needed.
-- Errors: 55000 no such check is due.
create or replace function devart_private.judge_run_on_base(
    p_turn devart_private.coding_turns, p_run jsonb
)
returns jsonb language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
declare
    v_instructions constant jsonb := devart_private.instructions_of_turn(p_turn);
    v_goal constant jsonb := devart_private.goal_of_turn(p_turn);
    v_command constant text := case p_run ->> 'stage'
        when 'only_if' then devart_private.condition_of_turn(p_turn)
        when 'script' then case when p_turn.runs_script and not v_instructions ? 'goal'
            and p_run @> '{"exit_code": 0}' and not p_run ? 'problem' then '' end
        else case when v_goal @> '{"checks_base": true}' or v_goal ->> 'recheck_commit' is not null
            then v_goal ->> 'command' end end;
    v_outcome jsonb;
begin
    if p_turn.commit_id is null or v_command is null then
        perform devart_private.refuse_argument(
            'task_id', 'The task''s checkout has no goal to check on the base.', '55000');
    elsif p_run ->> 'stage' = 'script' then
        return '{"status": "met"}';
    end if;
    v_outcome := devart_private.judge_goal(jsonb_build_object('command', v_command, 'run', p_run));
    return case
        when v_outcome ->> 'status' <> 'broken' and p_run ->> 'stage' = 'only_if' then
            jsonb_build_object('status',
                case v_outcome ->> 'status' when 'met' then 'failed' else 'met' end)
        -- The turn's work is paid for, and its own verification judges the goal.
        when v_outcome ->> 'status' = 'broken' and v_goal ->> 'recheck_commit' is not null
            then '{"status": "failed"}'
        else v_outcome end;
end
$$;

-- Takes the record of a run before any change: the condition, the goal, or a script that changed
-- nothing. It ends the turn unless there is work to do.
-- Errors: those of lock_lease, 22023 run, 42501 a task token, 55000 no such check is due.
create or replace function devart.report_goal(task_id uuid, lease_token uuid, run jsonb)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_turn devart_private.coding_turns;
    v_goal jsonb;
    v_is_condition boolean;
    v_outcome jsonb;
    v_status text;
    v_message text;
    v_ends boolean;
begin
    perform devart_private.lock_lease(task_id, lease_token);
    if devart.my_task_id() is not null then
        perform devart_private.refuse_argument(
            'run', 'needs the agent''s key instead of a task token', '42501');
    end if;
    select u.* into v_turn from devart_private.coding_turns u where u.task_id = task_id;
    run := coalesce(jsonb_strip_nulls(run), 'null');
    perform devart_private.check_proposed_json('run', run, devart_private.schema_of_run());
    v_outcome := devart_private.judge_run_on_base(v_turn, run);
    v_goal := devart_private.goal_of_turn(v_turn);
    v_status := v_outcome ->> 'status';
    v_is_condition := run ->> 'stage' = 'only_if';
    select v_status <> 'failed' or (v_turn.kind = 'screening' or g ? 'dry_run' and not g ? 'script')
        and (not v_is_condition or v_goal is null)
    into v_ends from devart_private.instructions_of_turn(v_turn) g;
    update devart_private.coding_turns u
    set has_passed_condition = u.has_passed_condition or v_is_condition and v_status = 'failed',
        goal_on_base = case when v_ends or not v_is_condition then nullif(v_status, 'broken') end,
        ruled_out_by = case when v_status = 'met' then run ->> 'stage' end,
        goal_commit = case when v_status = 'failed' and not v_is_condition
            then coalesce(v_goal ->> 'recheck_commit', u.commit_id) end
    where u.task_id = task_id;
    v_message := case
        when v_status = 'broken' then format('The %s is broken: %s.',
            case when v_is_condition then 'condition' else 'goal' end,
            left(v_outcome ->> 'cause', 1000))
        when v_status = 'met' then devart_private.why_ruled_out(run ->> 'stage')
        when v_is_condition then 'The condition is met, so a change may be needed.'
        else 'The goal is not met, so a change is needed.' end;
    if v_status = 'broken' then
        perform devart.report_task_failure(task_id, lease_token,
            -- A program names an unknown option first, and then prints its long usage.
            concat_ws(e'\n', v_message, nullif(case when run ->> 'output' ~ '(?ni)^usage: '
                then substring(left(run ->> 'output', 600) from e'(?i)^(.*?)(?:\nusage: |$)')
                else right(run ->> 'output', 2000) end, '')), false);
    elsif v_ends then
        perform devart.complete_task(task_id, lease_token, to_jsonb(v_message));
    end if;
    return jsonb_build_object('status', v_status, 'message', v_message, 'ends_turn', v_ends);
end
$$;
