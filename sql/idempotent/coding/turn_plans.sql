-- The part of a turn's checkout that follows from its assignment: who makes the change, and whose
-- commands verify it.

-- Every turn counts as untrusted input, so the trust of its assignment decides.
create or replace function devart_private.may_change_workflows(
    p_issue devart_private.coding_conversations
)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select (devart_private.rule_of_issue(p_issue)).allows_workflows is true
        and coalesce(bool_and(t.trust = 'internal'), false)
    from devart_private.assignments a join devart.tasks t on t.id = a.task_id
    where a.issue_id = p_issue.id
$$;

-- Whether a pull request conflicts with its base, and has only the script's work. The script can
-- then make its change again on the base's head.
create or replace function devart_private.has_conflict_of_script(p_turn devart_private.coding_turns)
returns boolean language plpgsql stable
set search_path = pg_catalog, pg_temp as $$
begin
    return p_turn.merge_commit is not null and p_turn.continues is null and exists (
        select from devart_private.pull_readings r, devart_private.proposals p
        where r.issue_id = p_turn.issue_id and r.is_own and r.pull ->> 'head' = p_turn.commit_id
          and r.pull ->> 'merge_state' = 'DIRTY' and p.made_by = 'script'
          and p.id = (devart_private.proposals_up_to(p_turn.issue_id, p_turn.commit_id))[1]);
end
$$;

-- Fixes a turn's revision, its environment and whether it runs the script, once it has its commit.
-- A script runs on the base's files, so that turn continues no patch.
create or replace function devart_private.fix_instructions(p_task_id uuid)
returns void language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_turn devart_private.coding_turns :=
        (select u from devart_private.coding_turns u where u.task_id = p_task_id);
    v_earlier constant devart_private.coding_turns := (
        select u from devart_private.coding_turns u join devart.tasks t on t.id = u.task_id
        where u.issue_id = v_turn.issue_id and u.subject is not null and u.commit_id is not null
          and u.created_at < v_turn.created_at and (t.status = 'DONE' or t.id = v_turn.continues)
        order by u.created_at desc limit 1);
    v_committed constant int :=
        devart_private.revision_of_commit(v_turn.issue_id, v_turn.commit_id);
    v_instructions jsonb;
begin
    v_turn.revision := case when v_turn.is_afresh or v_earlier.task_id is null
            then devart_private.newest_revision(v_turn.issue_id)
        -- These do not carry out a redo that has ended with a question, and no agent's work on the
        -- branch stands for a script that has not run there.
        else coalesce(case when v_turn.continues is null and (
                v_turn.kind in ('update', 'checks', 'trial') or v_turn.kind <> 'redo'
                and devart_private.revised_since(v_turn.issue_id, v_committed) ? 'script')
            then v_committed end, v_earlier.revision, 0) end;
    v_instructions := devart_private.instructions_of_turn(v_turn);
    v_turn.runs_script := v_instructions ? 'script' and v_turn.kind <> 'screening' and (
        v_turn.kind = 'redo'
        or v_turn.kind = 'update' and devart_private.has_conflict_of_script(v_turn)
        or v_turn.is_on_branch is not true and (
            v_turn.continues is null or v_turn.revision <> coalesce(v_earlier.revision, 0)
            or (v_turn.kind = 'outdated' or v_turn.is_afresh is true) and exists (
                select from devart_private.proposals p
                where p.task_id = v_turn.continues and p.made_by = 'script')));
    update devart_private.coding_turns u
    set revision = v_turn.revision, runs_script = v_turn.runs_script,
        continues = case when v_turn.runs_script is not true then u.continues end,
        environment = coalesce(u.environment, v_instructions -> 'environment'),
        has_given_environment = u.environment is null and v_instructions ? 'environment'
    where u.task_id = p_task_id;
end
$$;

-- Stores what the agent that holds this lease has announced, and returns the turn.
create or replace function devart_private.note_features(
    p_turn devart_private.coding_turns, p_agent_id uuid, p_lease_token uuid, p_runs_goals boolean,
    p_features text[]
)
returns devart_private.coding_turns language plpgsql
set search_path = pg_catalog, pg_temp as $$
declare
    v_instructions constant jsonb := devart_private.instructions_of_turn(p_turn);
    v_is_able constant boolean := p_runs_goals is true
        and ('scripts' = any (p_features) or not v_instructions ?| '{only_if,script}') is true;
    v_old constant devart_private.coding_turns := p_turn;
begin
    if v_is_able and (v_instructions ?| '{goal,only_if,script}' or p_turn.kind = 'trial') then
        p_turn.goal_lease_digest := sha256(uuid_send(p_lease_token));
    end if;
    if 'no_agent' = any (p_features) or not v_is_able and v_instructions ? 'script' then
        p_turn.agentless_runners :=
            array_remove(p_turn.agentless_runners, p_agent_id) || p_agent_id;
    end if;
    update devart_private.coding_turns u
    set goal_lease_digest = p_turn.goal_lease_digest, agentless_runners = p_turn.agentless_runners
    where u.task_id = p_turn.task_id and p_turn is distinct from v_old;
    return p_turn;
end
$$;

-- A fork or a replay of a turn has no subject. Neither has a trial, whose proposal is only judged.
create or replace function devart_private.may_propose(p_turn devart_private.coding_turns)
returns boolean language sql immutable
set search_path = pg_catalog, pg_temp as $$
    select (p_turn.subject is not null or p_turn.kind = 'trial') is true
$$;

-- Whether a turn checks the pull request's head even if it changes nothing.
create or replace function devart_private.checks_head_again(p_turn devart_private.coding_turns)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select (p_turn.kind = 'redo' and p_turn.is_on_branch and i.pull_state = 'open') is true
    from devart_private.coding_conversations i where i.id = p_turn.issue_id
$$;

-- A change that needs no approval must not count on commands that nobody has seen.
create or replace function devart_private.may_infer_commands(p_turn devart_private.coding_turns)
returns boolean language sql stable
set search_path = pg_catalog, pg_temp as $$
    select i.number is null and devart_private.may_propose(p_turn) and p_turn.commit_id is not null
        and p_turn.environment is null and p_turn.not_covered is null
        and (devart_private.rule_of_issue(i)).needs_approval is true
    from devart_private.coding_conversations i where i.id = p_turn.issue_id
$$;

-- p_inferred has the environment, which is null if no command works, and not_covered. The first
-- report stands. Errors: 22023, 42501 a task token.
create or replace function devart_private.store_inferred_commands(
    p_turn devart_private.coding_turns, p_inferred jsonb
)
returns devart_private.coding_turns language plpgsql
set search_path = pg_catalog, pg_temp as $$
begin
    if devart.my_task_id() is not null then
        perform devart_private.refuse_argument(
            'inferred', 'needs the agent''s key instead of a task token', '42501');
    end if;
    perform devart_private.check_proposed_json('inferred', p_inferred, '{
        "type": "object", "required": ["not_covered"], "additionalProperties": false,
            "properties": {
            "environment": {}, "not_covered": {
                "type": "array", "maxItems": 50,
                "items": {"type": "string", "maxLength": 2000}}}}');
    if devart_private.may_infer_commands(p_turn) then
        update devart_private.coding_turns u
        set environment = devart_private.checked_environment(
                nullif(p_inferred -> 'environment', 'null'), 'inferred.environment'),
            not_covered = array(select jsonb_array_elements_text(p_inferred -> 'not_covered'))
        where u.task_id = p_turn.task_id returning u.* into p_turn;
    end if;
    return p_turn;
end
$$;

create or replace function devart_private.plan_of_turn(
    p_task devart.tasks, p_turn devart_private.coding_turns,
    p_issue devart_private.coding_conversations
)
returns jsonb language sql stable
set search_path = pg_catalog, pg_temp as $$
    select jsonb_build_object('plan', jsonb_build_object(
        'only_if', devart_private.condition_of_turn(p_turn),
        'script', case when p_turn.runs_script then g -> 'script' end,
        'variables', coalesce(g -> 'variables', '{}'),
        'agent', coalesce(devart_private.agent_of_turn(p_turn, g), 'first'),
        'replaces_change', p_turn.runs_script is true and p_turn.is_on_branch is true,
        'checks_head', devart_private.checks_head_again(p_turn),
        'title', case when p_turn.kind = 'redo' then g -> 'pr_title' end,
        'may_infer', devart_private.may_infer_commands(p_turn),
        'is_inferred', p_turn.not_covered is not null,
        'may_change_workflows', devart_private.may_change_workflows(p_issue),
        'awaits_agent', exists (
            select from devart_private.declined_tasks d
            where d.task_id = p_task.id and d.cause = 'needs_agent'),
        'has_other_agent', p_turn.agentless_runners is not null and exists (
            select from devart.agents a
            where a.project_id = p_task.project_id and a.status in ('IDLE', 'BUSY')
              and a.capabilities @> p_task.required_capabilities
              and (a.takes_general_tasks or p_task.required_capabilities <> '{}')
              and a.id <> all (p_turn.agentless_runners) and not exists (
                  select from devart_private.declined_tasks d
                  where d.task_id = p_task.id and d.agent_id = a.id and d.attempt is not null
                    and d.cause is null))))
    from devart_private.instructions_of_turn(p_turn) g
$$;
