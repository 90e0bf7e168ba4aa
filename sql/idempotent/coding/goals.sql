-- An assignment's goal in its turns: which agents may run it, and its status before any change.

-- The payload of a conversation's assignment if that has a goal, and otherwise null.
create or replace function devart_private.goal_of_issue(p_issue_id uuid)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select a.payload from devart_private.assignment_of_issue(p_issue_id) a
    where a.payload ->> 'goal' is not null
$$;

-- Whether a turn has a goal, and its work could still be not needed, since none of it is on GitHub.
create or replace function devart_private.may_be_unneeded(p_turn devart_private.issue_turns)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_turn.subject is not null and p_turn.is_on_branch is not true and i.pull_number is null
        and devart_private.goal_of_issue(i.id) is not null and not exists (
            select from devart_private.issue_turns u
            join devart_private.proposals p on p.task_id = u.task_id
            where u.issue_id = i.id and p.commit_id is not null)
    from devart_private.issues i where i.id = p_turn.issue_id
$$;

-- Whether the bridge must read the base for this attempt. It may have been fixed since the last.
create or replace function devart_private.awaits_base(p_turn devart_private.issue_turns)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select p_turn.commit_id is null or exists (
        select from devart.tasks t
        where t.id = p_turn.task_id and p_turn.base_read_attempt < t.attempt
          and devart_private.may_be_unneeded(p_turn))
$$;

-- The goal as a turn's checkout has it, or null. A dry run never gets beyond the base. A turn with
-- earlier work has recheck_commit instead of checks_base, if the goal has not run on that head.
create or replace function devart_private.goal_of_turn(p_turn devart_private.issue_turns)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object(
        'command', g -> 'goal', 'variables', coalesce(nullif(g -> 'variables', 'null'), '{}'),
        'is_required', i.pull_number is null, 'checks_base', c.checks_base,
        'recheck_commit', case when not c.checks_base and devart_private.may_be_unneeded(p_turn)
            and not exists (
                select from devart_private.issue_turns u
                where u.issue_id = i.id and u.goal_commit = p_turn.base_head)
            then p_turn.base_head end)
    from devart_private.issues i, devart_private.goal_of_issue(i.id) g, lateral (
        select g @> '{"dry_run": true}'
            or p_turn.subject is not null and p_turn.goal_on_base is distinct from 'failed'
                and p_turn.continues is null and i.pull_number is null and not exists (
                    select from devart_private.issue_turns u
                    join devart_private.proposals p on p.task_id = u.task_id
                    where u.issue_id = i.id)) c (checks_base)
    where i.id = p_turn.issue_id and g is not null
$$;

-- Declines a turn with a goal, unless its agent has announced under this lease that it runs goals.
-- Older runners and SDKs cannot do that themselves. Returns the reason, or null if it may go on.
create or replace function devart_private.decline_unless_goal_runs(
    p_task_id uuid, p_lease_token uuid
)
returns text language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_reason constant text := 'The assignment has a goal, which only `devart agent run` of '
        '0.11.0 or later can run, and only in its sandbox. Start a runner without --no-sandbox.';
begin
    if not exists (
        select from devart_private.issue_turns u
        where u.task_id = p_task_id and devart_private.goal_of_issue(u.issue_id) is not null
          and u.goal_lease_digest is distinct from sha256(uuid_send(p_lease_token))
    ) then
        return null;
    end if;
    perform devart.decline_task(p_task_id, p_lease_token, v_reason, true);
    return v_reason;
end
$$;

-- Takes the record of the goal's run before any change, and ends the turn unless an agent has work
-- to do. Errors: those of lock_lease, 22023 run, 42501 a task token, 55000 no such check is due.
create or replace function devart.report_goal(task_id uuid, lease_token uuid, run jsonb)
returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp as $$
#variable_conflict use_variable
declare
    v_turn devart_private.issue_turns;
    v_goal jsonb;
    v_recheck text;
    v_outcome jsonb;
    v_message text;
    v_ends boolean := true;
begin
    perform devart_private.lock_lease(task_id, lease_token);
    if devart.my_task_id() is not null then
        perform devart_private.refuse_argument(
            'run', 'needs the agent''s key instead of a task token', '42501');
    end if;
    select u.* into v_turn from devart_private.issue_turns u where u.task_id = task_id;
    v_goal := devart_private.goal_of_turn(v_turn);
    v_recheck := v_goal ->> 'recheck_commit';
    if v_turn.commit_id is null
       or v_recheck is null and (v_goal @> '{"checks_base": true}') is not true then
        perform devart_private.refuse_argument(
            'task_id', 'The task''s checkout has no goal to check on the base.', '55000');
    end if;
    run := coalesce(jsonb_strip_nulls(run), 'null');
    perform devart_private.check_proposed_json('run', run, devart_private.schema_of_run());
    v_outcome := devart_private.judge_goal(
        jsonb_build_object('command', v_goal -> 'command', 'run', run));
    -- The turn's work is paid for, and its own verification judges the goal.
    if v_recheck is not null and v_outcome ->> 'status' = 'broken' then
        v_outcome := '{"status": "failed"}';
    end if;
    update devart_private.issue_turns u
    set goal_on_base = nullif(v_outcome ->> 'status', 'broken'), goal_commit = case
        when v_outcome ->> 'status' = 'failed' then coalesce(v_recheck, u.commit_id) end
    where u.task_id = task_id;
    if v_outcome ->> 'status' = 'broken' then
        v_message := format('The goal is broken: %s.', left(v_outcome ->> 'cause', 1000));
        perform devart.report_task_failure(task_id, lease_token,
            concat_ws(e'\n', v_message, nullif(right(run ->> 'output', 2000), '')), false);
    else
        v_message := case when v_outcome ->> 'status' = 'met'
            then 'The goal is already met, so no change is needed.'
            else 'The goal is not met, so a change is needed.' end;
        v_ends := v_outcome ->> 'status' = 'met'
            or devart_private.goal_of_issue(v_turn.issue_id) @> '{"dry_run": true}';
        perform devart.complete_task(task_id, lease_token, to_jsonb(v_message)) where v_ends;
    end if;
    return jsonb_build_object(
        'status', v_outcome -> 'status', 'message', v_message, 'ends_turn', v_ends);
end
$$;
